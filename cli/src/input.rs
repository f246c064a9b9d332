//! Reads files and standard input, up to a limit.

use std::fs::File;
use std::io::{self, IsTerminal as _, Read};
use std::path::Path;

use crate::failure::{Failure, Result};
use crate::output::tell;
use crate::sys::END_OF_INPUT;

/// The name that stands for standard input.
pub(crate) const STDIN: &str = "-";

/// The name of an input, for messages.
pub(crate) fn name(path: &Path) -> String {
    if path == Path::new(STDIN) { "standard input".to_owned() } else { path.display().to_string() }
}

/// Reads all bytes. Returns `None` as soon as it is clear that there are more than `max`.
pub(crate) fn read(path: &Path, max: u64) -> Result<Option<Vec<u8>>> {
    let result = if path == Path::new(STDIN) {
        if io::stdin().is_terminal() {
            tell(&format!("reading from the terminal until {END_OF_INPUT}"));
        }
        read_at_most(io::stdin(), max)
    } else {
        File::open(path).and_then(|file| match file.metadata()?.len() > max {
            true => Ok(None),
            false => read_at_most(file, max),
        })
    };
    result.map_err(|error| Failure::usage(format!("cannot read {}: {error}", name(path))))
}

fn read_at_most(reader: impl Read, max: u64) -> io::Result<Option<Vec<u8>>> {
    let mut bytes = Vec::new();
    reader.take(max.saturating_add(1)).read_to_end(&mut bytes)?;
    Ok(Some(bytes).filter(|bytes| bytes.len() as u64 <= max))
}
