//! Reports the power cut test as skipped in builds without FUSE.

use std::io::Write as _;

#[test]
fn no_acknowledged_change_is_lost_when_the_power_fails() {
    // The test runner would hide the text of `eprintln!`.
    let why = "built without the feature `fuse`, or not for Linux";
    let _ = writeln!(std::io::stderr(), "SKIPPED: power cuts: {why}");
}
