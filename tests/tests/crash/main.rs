//! Processes that write to a host with a file and are killed at any moment: while they write,
//! answer a message, open the file, replace it, or close the host.
//!
//! The next process opens the file. Then every acknowledged change must be there, and nothing that
//! nobody wrote. No version may ever name two changes. A peer lives through all processes, and must
//! always hold what the last one holds.
//!
//! With the feature `fuse`, the power fails too. The files are then on a file system that forgets
//! what was not synced.
//!
//! `KILLS` is the number of processes that are killed, `CUTS` that of power cuts, and `SEED`
//! selects other runs.

mod figures;
mod in_use;
mod ledger;
mod life;
mod moment;
#[cfg(all(feature = "fuse", target_os = "linux"))]
mod power;
#[cfg(not(all(feature = "fuse", target_os = "linux")))]
mod powerless;
mod process;
mod state;

use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;
use std::{env, thread};

use plasmid_tests::writer::careless::Fault;

use crate::figures::Figures;
use crate::state::{Mode, State, folder};

/// The default number of processes that are killed.
const KILLS: u64 = 100;

/// The number of files that are in use at the same time.
const AT_ONCE: usize = 4;

fn number(name: &str, default: u64) -> u64 {
    env::var(name).map_or(default, |value| value.parse().expect("a number"))
}

/// Call `run` for each of `states` files, several at a time. Prints and returns the sum.
fn run_all(
    what: &str,
    states: u64,
    run: impl Fn(u64) -> Result<Figures, String> + Sync,
) -> Figures {
    let begun = Instant::now();
    let (next, sum) = (AtomicU64::new(0), Mutex::new(Figures::default()));
    let (next, sum, run) = (&next, &sum, &run);
    thread::scope(|scope| {
        for _ in 0..AT_ONCE {
            scope.spawn(move || {
                loop {
                    let at = next.fetch_add(1, Ordering::Relaxed);
                    if at >= states {
                        return;
                    }
                    let figures = run(at).unwrap_or_else(|error| panic!("file {at}: {error}"));
                    sum.lock().expect("no thread has panicked").add(figures);
                }
            });
        }
    });
    let (sum, seconds) = (*sum.lock().expect("no thread has panicked"), begun.elapsed());
    println!("{what} in {:.1} s: {sum:?}", seconds.as_secs_f64());
    sum
}

/// Start processes that use a file, until so many of them were killed.
fn live(state: &mut State, kills: u64) -> Result<(), String> {
    while state.figures.kills < kills {
        state.live()?;
    }
    Ok(())
}

#[test]
fn no_acknowledged_change_is_lost_when_a_process_is_killed() {
    let (kills, seed) = (number("KILLS", KILLS), number("SEED", 1));
    let folder = folder("kills");
    let states = kills.div_ceil(50).max(12);
    let sum = run_all("kills", states, |at| {
        let mode = [Mode::Full, Mode::Relaxed, Mode::Mixed][at as usize % 3];
        let path = folder.join(at.to_string());
        let mut state = State::new(&path, seed << 32 | at, mode, Fault::None);
        live(&mut state, kills.div_ceil(states))?;
        state.end()
    });
    assert!(sum.kills >= kills && sum.acknowledged > kills && sum.shown > kills, "{sum:?}");
    // A few hundred processes are enough to hit each of the rare moments.
    let is_short = kills < 400;
    assert!(is_short || (sum.opening > 0 && sum.replacing > 0 && sum.closing > 0), "{sum:?}");
}

/// This test shows that the one above can fail.
#[test]
fn a_host_that_writes_too_late_is_found() {
    let path = folder("late").join("state");
    let mut state = State::new(&path, 1, Mode::Full, Fault::Late);
    let found = live(&mut state, 100).expect_err("the host loses acknowledged changes");
    assert!(found.contains("lost"), "{found}");
}
