//! A cluster of node processes, with assertions about its state.

use std::collections::BTreeMap;
use std::process;
use std::thread;
use std::time::{Duration, Instant};

use crate::nodes::process::Process;

/// The command-line argument that sets a secret.
pub(crate) const SECRET: &str =
    "secret=0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";

/// The time limit for a cluster to converge.
const CONVERGE_WITHIN: Duration = Duration::from_secs(30);

/// The interval between polls of a cluster.
const PAUSE: Duration = Duration::from_millis(200);

/// The processes of one cluster.
#[derive(Debug)]
pub(crate) struct Cluster {
    /// The cluster name, which is unique to the test.
    name: String,
    pub(crate) processes: Vec<Process>,
    /// The number of values that the processes have written.
    written: usize,
}

impl Cluster {
    pub(crate) fn new(test: &str) -> Cluster {
        let name = format!("{test}-{}", process::id());
        Cluster { name, processes: Vec::new(), written: 0 }
    }

    /// Starts a node on this machine.
    pub(crate) fn start(&mut self, id: &str, arguments: &[&str]) {
        self.processes.push(Process::start(&self.name, id, arguments));
    }

    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// Makes every process write one new key to its own map and one to the shared map.
    pub(crate) fn write(&mut self) {
        self.write_large(1);
    }

    /// Like [`write`](Cluster::write), but with values of `length` bytes.
    pub(crate) fn write_large(&mut self, length: usize) {
        for process in &mut self.processes {
            let command = format!("write {}-{} {length}", process.id, self.written);
            let answer = process.ask(&command);
            assert_eq!(answer, "ok");
            self.written += 2;
        }
    }

    /// Waits until every node sees all nodes as alive, and has every value that was written.
    #[track_caller]
    pub(crate) fn wait_converged(&mut self) {
        let alive = self.processes.iter().map(|one| (one.id.clone(), "alive".to_owned())).collect();
        self.wait(CONVERGE_WITHIN, |process| {
            let states = states(process);
            if states == alive { Ok(()) } else { Err(format!("sees {states:?}")) }
        });
        self.wait_values();
    }

    /// Waits until every node has every value that was written.
    #[track_caller]
    pub(crate) fn wait_values(&mut self) {
        let written = self.written.to_string();
        self.wait(CONVERGE_WITHIN, |process| {
            let held = process.ask("held");
            if held == written { Ok(()) } else { Err(format!("holds {held} of {written} values")) }
        });
    }

    /// Polls each process until `check` succeeds. Panics if that takes longer than `within` in
    /// total.
    #[track_caller]
    pub(crate) fn wait(
        &mut self,
        within: Duration,
        mut check: impl FnMut(&mut Process) -> Result<(), String>,
    ) {
        let end = Instant::now() + within;
        for process in &mut self.processes {
            while let Err(problem) = check(process) {
                if Instant::now() > end {
                    let (id, report) = (process.id.clone(), process.report());
                    panic!("after {within:?}, {id} {problem}: {report:#}");
                }
                thread::sleep(PAUSE);
            }
        }
    }
}

/// Asserts that no node in `processes` has ever marked another of them as failed.
#[track_caller]
pub(crate) fn assert_none_failed(processes: &mut [Process]) {
    let ids: Vec<String> = processes.iter().map(|process| process.id.clone()).collect();
    for process in processes {
        let failed = process.ask("failed");
        let wrong: Vec<&str> = failed.split(' ').filter(|id| ids.iter().any(|i| i == id)).collect();
        assert!(wrong.is_empty(), "{} marked {wrong:?} as failed", process.id);
    }
}

/// The state of each member, as one node sees it.
fn states(process: &mut Process) -> BTreeMap<String, String> {
    let text = |value: &serde_json::Value| value.as_str().expect("a string").to_owned();
    let report = process.report();
    let members = report["members"].as_array().expect("a list");
    members.iter().map(|member| (text(&member["id"]), text(&member["state"]))).collect()
}
