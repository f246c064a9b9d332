//! Clusters of real processes: plasmid nodes compared with Serf.

use super::contestant::{Contestant, Program, measure, start};
use super::faults::false_failures;
use super::table::{Rows, Unit};

const CHANGES: [(&str, &str); 6] = [
    ("join, median", "a new process is known by one half"),
    ("join, last", "a new process is known by all"),
    ("write, median", "a write is known by one half"),
    ("write, last", "a write is known by all"),
    ("kill, median", "a killed process is known by one half"),
    ("kill, last", "a killed process is known by all"),
];

pub(crate) fn clusters() -> Rows {
    let mut rows = Rows::default();
    let mut all = clusters_of(50, &[Program::Nodes, Program::Serf]);
    let runs = measure(&mut all, "idle");
    let name = "50 idle processes, processors";
    rows.add_paired(name, (Unit::Share, "processors"), (&runs[0], &runs[1]));
    let name = "50 idle processes, bytes a second of each";
    rows.add_paired(name, (Unit::Bytes, "bytes"), (&runs[0], &runs[1]));
    let runs = measure(&mut all, "changes");
    for (figure, name) in CHANGES {
        let name = format!("50 processes, {name}");
        rows.add_paired(name, (Unit::Time, figure), (&runs[0], &runs[1]));
    }
    drop(all);

    let mut ours = clusters_of(200, &[Program::Nodes]);
    let runs = measure(&mut ours, "idle");
    let name = "200 idle processes, processors";
    rows.add(name, Unit::Share, runs[0].median("processors"));
    let runs = measure(&mut ours, "changes");
    for (figure, name) in CHANGES {
        let name = format!("200 processes, {name}");
        rows.add(name, Unit::Time, runs[0].median(figure));
    }
    drop(ours);
    false_failures(&mut rows);
    rows
}

/// Starts a cluster of `count` processes for each system.
fn clusters_of(count: usize, systems: &[Program]) -> Vec<Contestant> {
    let mut all = start(systems);
    for one in &mut all {
        one.ask(&format!("start {count}"));
    }
    all
}
