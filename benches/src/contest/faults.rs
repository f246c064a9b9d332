//! Bad networks: how often plasmid and Serf report a healthy member as failed.

use std::env;
use std::path::Path;
use std::process::{Child, Stdio};

use super::table::{Rows, Unit};
use crate::process::isolated;

/// The names in `faults.py`, and what they mean.
const SITUATIONS: [(&str, &str); 5] = [
    ("partition", "a partition of 6 and 6 heals"),
    ("cable", "a cable is pulled for 30 s, and put back"),
    ("partial", "one of 8 machines reaches only one other"),
    ("growth", "the cluster grows from 62 to 68"),
    ("firewalls", "firewalls drop connections that are idle for 30 s"),
];

pub(super) fn false_failures(rows: &mut Rows) {
    for (situation, text) in SITUATIONS {
        let running = ["plasmid", "Serf"].map(|system| (system, start(situation, system)));
        let [ours, serf] = running.map(|(system, child)| {
            let count = child.and_then(finish);
            if count.is_none() {
                eprintln!("SKIPPED: {system} failed at {situation:?} (see benches/README.md)");
            }
            count
        });
        let name = format!("false failures when {text}");
        rows.add_compared(name, Unit::Count, ours, ("Serf", serf));
    }
}

fn start(situation: &str, system: &str) -> Option<Child> {
    let mut command = isolated();
    command.arg("python3").arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("faults.py"));
    command.args([situation, system]).arg(env::current_exe().ok()?);
    command.stdout(Stdio::piped()).spawn().ok()
}

fn finish(child: Child) -> Option<f64> {
    serde_json::from_slice(&child.wait_with_output().ok()?.stdout).ok()
}
