//! The power fails: the process is killed, and the file system loses what was not synced.

mod forgetful;
mod fuse;

use std::io::Write as _;
use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};

use fastrand::Rng;
use plasmid_tests::writer::careless::Fault;

use crate::figures::Figures;
use crate::state::{Mode, State};
use crate::{number, run_all};

use self::fuse::Mounted;

/// The default number of power cuts.
const CUTS: u64 = 60;

/// The path at which a file system is mounted.
fn place(name: &str) -> PathBuf {
    std::env::temp_dir().join(format!("plasmid-killed-{}-{name}", std::process::id()))
}

/// Whether this machine can mount such a file system. If not, this prints the reason.
fn is_possible(what: &str) -> bool {
    let mounted = Mounted::new(&place(what));
    if let Err(error) = &mounted {
        // The test runner would hide the text of `eprintln!`.
        let _ = writeln!(std::io::stderr(), "SKIPPED: {what}: cannot mount a file system: {error}");
    }
    mounted.is_ok()
}

/// Start processes that use one file, until there were so many power cuts. Returns how many of the
/// cuts lost anything.
///
/// After some processes, the power stays. Then the next process reads bytes that may not be
/// durable, and must make them so before anybody sees them.
fn live(
    name: &str,
    cuts: u64,
    seed: u64,
    mode: Mode,
    fault: Fault,
) -> Result<(Figures, u64), String> {
    let text = |error: std::io::Error| format!("the file system: {error}");
    let at = place(name);
    let mut mounted = Mounted::new(&at).map_err(text)?;
    let mut rng = Rng::with_seed(!seed);
    let mut state = State::new(&at.join("state"), seed, mode, fault);
    let mut losses = 0;
    let mut left = cuts;
    while left > 0 {
        state.live()?;
        if rng.u8(..3) == 0 {
            continue;
        }
        left -= 1;
        losses += u64::from(mounted.cut_power(&mut rng).map_err(text)?);
    }
    Ok((state.end()?, losses))
}

#[test]
fn no_acknowledged_change_is_lost_when_the_power_fails() {
    if !is_possible("power cuts") {
        return;
    }
    let (cuts, seed) = (number("CUTS", CUTS), number("SEED", 1));
    let states = cuts.div_ceil(50).max(6);
    let losses = AtomicU64::new(0);
    let sum = run_all("power cuts", states, |at| {
        let mode = [Mode::Full, Mode::Relaxed, Mode::Mixed][at as usize % 3];
        let cuts = cuts.div_ceil(states);
        let (figures, lost) = live(&at.to_string(), cuts, seed << 32 | at, mode, Fault::None)?;
        losses.fetch_add(lost, Ordering::Relaxed);
        Ok(figures)
    });
    let losses = losses.into_inner();
    println!("{losses} of {cuts} power cuts lost something that was not synced");
    assert!(sum.lives >= cuts && sum.acknowledged > cuts, "{sum:?}");
    assert!(cuts < CUTS || losses > 0, "no power cut has lost anything");
}

/// This test shows that the one above can fail.
#[test]
fn a_host_that_does_not_sync_is_found() {
    if !is_possible("power cuts of careless hosts") {
        return;
    }
    for fault in [Fault::NoSync, Fault::NoSyncOfPlace] {
        let name = format!("{fault:?}");
        // Some runs end because the file is damaged. One must end because a change is lost.
        let mut found = (1..=20).map(|seed| {
            live(&name, 200, seed, Mode::Full, fault).expect_err("the host loses changes")
        });
        assert!(found.any(|error| error.contains("lost")), "{fault:?} loses nothing");
    }
}
