//! Clusters of real processes: plasmid nodes compared with Serf.

use std::env;
use std::process::{Child, Stdio};

use super::contestant::{Contestant, Figures, Program, Runs, measure};
use super::table::{Unit, beside, row};
use crate::process::isolated;

/// The names in `faults.py`, and what they mean.
const SITUATIONS: [(&str, &str); 5] = [
    ("partition", "a partition of 6 and 6 heals"),
    ("cable", "a cable is pulled for 30 s, and put back"),
    ("partial", "one of 8 machines reaches only one other"),
    ("growth", "the cluster grows from 62 to 68"),
    ("firewalls", "firewalls drop connections that are idle for 30 s"),
];

pub(crate) fn clusters() -> String {
    let mut table = beside("Serf");
    table.add_rows(cluster(50, &[Program::Nodes, Program::Serf]));
    table.add_rows(cluster(200, &[Program::Nodes]));
    for (situation, text) in SITUATIONS {
        let running = ["plasmid", "Serf"].map(|system| start_faults(situation, system));
        let runs = running.map(|child| Runs::from_iter(child.and_then(finish_faults)));
        if runs.iter().any(Runs::is_empty) {
            eprintln!("SKIPPED: a system failed at {situation:?} (see benches/README.md)");
        }
        table.add_row(row(&format!("false failures when {text}"), Unit::Count, "count", &runs));
    }
    table.to_string()
}

/// Measures a cluster of `count` processes for each system, and returns the rows.
fn cluster(count: usize, systems: &[Program]) -> [Vec<String>; 5] {
    let mut all: Vec<_> = systems.iter().copied().map(Contestant::start).collect();
    for one in &mut all {
        one.ask(&format!("start {count}"));
    }
    let (idle, changes) = (measure(&mut all, "idle"), measure(&mut all, "changes"));
    let name = |text| format!("{count} processes, {text}");
    [
        row(&name("processors while idle"), Unit::Share, "processors", &idle),
        row(&name("bytes a second of each while idle"), Unit::Bytes, "bytes", &idle),
        row(&name("a new process is known by all"), Unit::Time, "join", &changes),
        row(&name("a write is known by all"), Unit::Time, "write", &changes),
        row(&name("a killed process is known by all"), Unit::Time, "kill", &changes),
    ]
}

/// Starts to count how often a system reports a healthy member as failed in a bad network.
fn start_faults(situation: &str, system: &str) -> Option<Child> {
    let mut command = isolated();
    command.args(["python3", concat!(env!("CARGO_MANIFEST_DIR"), "/faults.py")]);
    command.args([situation, system]).arg(env::current_exe().ok()?);
    command.stdout(Stdio::piped()).spawn().ok()
}

fn finish_faults(child: Child) -> Option<Figures> {
    serde_json::from_slice(&child.wait_with_output().ok()?.stdout).ok()
}
