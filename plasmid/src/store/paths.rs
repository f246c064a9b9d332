//! Names and creates the files beside a state file.

use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};

use crate::sys::file_system::{File, FileSystem, Rights};

pub(crate) fn with_suffix(path: &Path, suffix: &str) -> PathBuf {
    let mut name = OsString::from(path);
    name.push(suffix);
    name.into()
}

/// Creates an empty file at `path`, with the owner and the permissions of the file `model`, if that
/// exists. The contents may be confidential, and its owner must still be able to read them.
pub(crate) fn create_like(fs: &dyn FileSystem, path: &Path, model: &Path) -> io::Result<File> {
    // A file that a crash has left can be read-only, or another user's.
    match fs.remove(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => fs.create(path, Rights::Like(model)),
    }
}
