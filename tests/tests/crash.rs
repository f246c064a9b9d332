//! Crash tests with real processes. A process writes to a durable host and is killed at a random
//! moment: while it writes, answers a message, opens or replaces the file, or closes the host.
//!
//! The next process must find every acknowledged change in the file, and no change that was never
//! written. No version may be used for two different changes. One peer outlives all processes, and
//! must get in sync with each of them.
//!
//! `power` adds power cuts, on a file system that loses data that was not fsynced.
//!
//! The environment variable `SEED` selects different runs.

mod in_use;
mod ledger;
mod moment;
#[cfg(target_os = "linux")]
mod power;
mod scenario;
mod writer;

use std::sync::Mutex;
use std::thread;

use plasmid_tests::seeds::{Coverage, first_seed};
use plasmid_tests::writer::faulty_disk::Fault;

use crate::crash::scenario::{Mode, Scenario, directory};

/// The number of scenarios that run in parallel, each with its own file.
const PARALLELISM: usize = 4;

/// Calls `run` for each index below `scenarios`, in parallel. Prints and returns the total.
fn run_all(scenarios: u64, run: impl Fn(u64) -> Result<Coverage, String> + Sync) -> Coverage {
    let sum = Mutex::new(Coverage::new());
    let work = |first| {
        for at in (first as u64..scenarios).step_by(PARALLELISM) {
            for (situation, count) in run(at).unwrap_or_else(|error| panic!("file {at}: {error}")) {
                *sum.lock().expect("no thread has panicked").entry(situation).or_default() += count;
            }
        }
    };
    thread::scope(|scope| {
        for first in 0..PARALLELISM {
            scope.spawn(move || work(first));
        }
    });
    let sum = sum.into_inner().expect("no thread has panicked");
    println!("{sum:?}");
    sum
}

/// Runs one process after another until `kills` of them have been killed.
fn run_with_kills(scenario: &mut Scenario, kills: u64) -> Result<(), String> {
    while scenario.coverage.get("kills") < Some(&kills) {
        scenario.run_process()?;
    }
    Ok(())
}

#[test]
fn no_acknowledged_change_is_lost_when_a_process_is_killed() {
    check_kills(100);
}

#[test]
#[ignore = "starts over a thousand processes"]
fn no_acknowledged_change_is_lost_in_a_thousand_kills() {
    check_kills(1_000);
}

fn check_kills(kills: u64) {
    let seed = first_seed();
    // `make search` runs several seeds at a time.
    let directory = directory(&format!("kills-{kills}-{seed}"));
    let scenarios = kills.div_ceil(50).max(12);
    let sum = run_all(scenarios, |at| {
        let mode = [Mode::Full, Mode::Relaxed, Mode::Mixed][at as usize % 3];
        let path = directory.join(at.to_string());
        let mut scenario = Scenario::new(&path, seed << 32 | at, mode, Fault::None);
        run_with_kills(&mut scenario, kills.div_ceil(scenarios))?;
        scenario.end()
    });
    std::fs::remove_dir_all(directory).expect("a writable directory");
    assert!(sum["kills"] >= kills);
    assert!(sum["acknowledged changes"] > kills && sum["sent entries"] > kills);
    // A few hundred processes are enough to hit each of the rare moments.
    let moments = ["kills while opening", "kills while replacing", "kills while closing"];
    assert!(kills < 400 || moments.iter().all(|moment| sum[moment] > 0));
}

/// Checks the test itself: it must detect a disk that delays writes.
#[test]
fn delayed_writes_are_detected() {
    let path = directory("late").join("state");
    let mut scenario = Scenario::new(&path, 1, Mode::Full, Fault::Late);
    let found =
        run_with_kills(&mut scenario, 100).expect_err("the host loses acknowledged changes");
    assert!(found.contains("lost"), "{found}");
}
