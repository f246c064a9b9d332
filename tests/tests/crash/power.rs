//! Simulates power cuts: the process is killed, and the file system loses data that was not synced.

mod directory;
mod fuse;

use std::path::PathBuf;

use fastrand::Rng;
use plasmid_tests::seeds::{Coverage, first_seed};
use plasmid_tests::writer::faulty_disk::Fault;

use crate::crash::run_all;
use crate::crash::scenario::{Mode, Scenario};

use self::fuse::Mounted;

fn mount_point(name: &str) -> PathBuf {
    std::env::temp_dir().join(format!("plasmid-killed-{}-{name}", std::process::id()))
}

/// Runs processes on one file until `cuts` power cuts have happened.
///
/// One in three processes ends without a power cut. The next process then reads bytes that may not
/// be durable, and must sync them before it shows them to readers or peers.
fn run_with_cuts(
    name: &str,
    cuts: u64,
    seed: u64,
    mode: Mode,
    fault: Fault,
) -> Result<Coverage, String> {
    let text = |error: std::io::Error| format!("the file system: {error}");
    let at = mount_point(name);
    let mut mounted = Mounted::new(&at).expect("this test needs the right to mount FUSE");
    let mut rng = Rng::with_seed(!seed);
    let mut scenario = Scenario::new(&at.join("state"), seed, mode, fault);
    let mut losses = 0;
    let mut left = cuts;
    while left > 0 {
        scenario.run_process()?;
        if rng.u8(..3) == 0 {
            continue;
        }
        left -= 1;
        losses += u64::from(mounted.cut_power(&mut rng).map_err(text)?);
    }
    scenario.coverage.insert("cuts that lost data", losses);
    scenario.end()
}

#[test]
#[ignore = "mounts a FUSE file system"]
fn no_acknowledged_change_is_lost_when_the_power_fails() {
    let (cuts, seed) = (300_u64, first_seed());
    let scenarios = cuts.div_ceil(50);
    let sum = run_all(scenarios, |at| {
        let mode = [Mode::Full, Mode::Relaxed, Mode::Mixed][at as usize % 3];
        let cuts = cuts.div_ceil(scenarios);
        run_with_cuts(&at.to_string(), cuts, seed << 32 | at, mode, Fault::None)
    });
    assert!(sum["processes"] >= cuts && sum["acknowledged changes"] > cuts);
    assert!(sum["cuts that lost data"] > 0, "no power cut has lost anything");
}

/// Checks the test itself: it must detect a missing fsync of the file or of the directory.
#[test]
#[ignore = "mounts a FUSE file system"]
fn a_missing_fsync_is_detected() {
    for fault in [Fault::NoSync, Fault::NoDirectorySync] {
        let name = format!("{fault:?}");
        // Every run fails, some with a corrupt file. At least one must report a lost change.
        let mut found = (1..=20).map(|seed| {
            run_with_cuts(&name, 200, seed, Mode::Full, fault).expect_err("the host loses changes")
        });
        assert!(found.any(|error| error.contains("lost")), "{fault:?} loses nothing");
    }
}
