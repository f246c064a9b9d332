//! A cluster of node processes, with assertions about its state.

use std::collections::BTreeMap;
use std::process;
use std::thread;
use std::time::{Duration, Instant};

use crate::nodes::process::Process;

/// The time limit for a cluster to converge.
const CONVERGE_WITHIN: Duration = Duration::from_secs(30);

/// The interval between polls of a cluster.
const PAUSE: Duration = Duration::from_millis(200);

/// The processes of one cluster.
#[derive(Debug)]
pub(crate) struct Cluster {
    /// The cluster name, which is unique to the test.
    pub(crate) name: String,
    pub(crate) processes: Vec<Process>,
    /// The number of values that the processes have written.
    written: usize,
}

impl Cluster {
    /// Starts four nodes on this machine.
    pub(crate) fn start(test: &str, secrets: &[&str]) -> Cluster {
        let name = format!("{test}-{}", process::id());
        let processes = ["a", "b", "c", "d"].map(|id| Process::start(&name, id, secrets)).into();
        Cluster { name, processes, written: 0 }
    }

    /// Makes every process write a new own key and a new shared key, with values of `length` bytes.
    pub(crate) fn write(&mut self, length: usize) {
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
        self.wait(|process| {
            let states = states(process);
            if states == alive { Ok(()) } else { Err(format!("sees {states:?}")) }
        });
        self.wait_values();
    }

    /// Waits until every node has every value that was written.
    #[track_caller]
    pub(crate) fn wait_values(&mut self) {
        let written = self.written.to_string();
        self.wait(|process| {
            let held = process.ask("held");
            if held == written { Ok(()) } else { Err(format!("holds {held} of {written} values")) }
        });
    }

    /// Polls each process until `check` succeeds. Panics if the cluster takes too long.
    #[track_caller]
    pub(crate) fn wait(&mut self, mut check: impl FnMut(&mut Process) -> Result<(), String>) {
        let end = Instant::now() + CONVERGE_WITHIN;
        for process in &mut self.processes {
            while let Err(problem) = check(process) {
                if Instant::now() > end {
                    let (id, report) = (process.id.clone(), process.report());
                    panic!("after {CONVERGE_WITHIN:?}, {id} {problem}: {report:#}");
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
