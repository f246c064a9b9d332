//! Lets a unit test say that it cannot run here.

use std::io::{Write as _, stderr};

/// Prints the reason. The test runner would hide the text of `eprintln!` if the test passes.
pub(crate) fn skip(reason: &str) {
    let _ = writeln!(stderr(), "SKIPPED: {reason}");
}
