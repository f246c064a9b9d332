//! The stored corpus: a minimal set of inputs that preserves the coverage found by fuzzing.
//!
//! `tests/corpus` has one file per target, with one hex-encoded input per line. That keeps diffs
//! readable and avoids hundreds of small files. libFuzzer needs one file per input, so [`unpack`]
//! and [`pack`] convert between the two layouts.

use std::path::{Path, PathBuf};
use std::{fs, io};

use crate::fuzz::TARGETS;
use crate::words;

fn path(target: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("corpus").join(target)
}

/// Reads the stored inputs of a target.
///
/// # Errors
///
/// Any I/O error, or [`io::ErrorKind::InvalidData`] if a line is not hex.
pub fn read(target: &str) -> io::Result<Vec<Vec<u8>>> {
    let text = fs::read_to_string(path(target))?;
    let invalid = |error| io::Error::new(io::ErrorKind::InvalidData, error);
    text.lines().map(|line| words::hex(line).map_err(invalid)).collect()
}

/// Writes each stored input to its own file in `directory/<target>/`.
///
/// # Errors
///
/// The same as for [`read`].
pub fn unpack(directory: &Path) -> io::Result<()> {
    for (target, _) in TARGETS {
        let directory = directory.join(target);
        fs::create_dir_all(&directory)?;
        for (number, input) in read(target)?.iter().enumerate() {
            fs::write(directory.join(number.to_string()), input)?;
        }
    }
    Ok(())
}

/// Replaces the stored corpus with the files in `directory/<target>/`.
///
/// # Errors
///
/// Any I/O error.
pub fn pack(directory: &Path) -> io::Result<()> {
    for (target, _) in TARGETS {
        let files = fs::read_dir(directory.join(target))?;
        let mut inputs: Vec<Vec<u8>> =
            files.map(|file| fs::read(file?.path())).collect::<io::Result<_>>()?;
        inputs.sort_by_key(|input| (input.len(), input.clone()));
        let line = |input: &Vec<u8>| words::digits(input) + "\n";
        fs::write(path(target), inputs.iter().map(line).collect::<String>())?;
    }
    Ok(())
}
