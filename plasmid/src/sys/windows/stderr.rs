//! Prints to standard error.

use std::io::{self, Write as _};

/// Prints a warning, and returns whether it did. A pipe cannot be polled, so it can block.
#[doc(hidden)]
pub fn try_warn(text: &str) -> bool {
    writeln!(io::stderr(), "plasmid: {text}").is_ok()
}
