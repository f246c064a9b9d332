//! The lock that keeps other hosts from a state file.
//!
//! All releases lock the same file with `flock`, so they exclude each other.

use std::fs::{File, Metadata, OpenOptions, TryLockError};
use std::io;
use std::path::Path;

use crate::error::FileError;
use crate::store::held_file::HeldFile;
use crate::sys::files::copy_owner;

/// Locks the file at `path`, until the result is dropped. If the file is new, it gets the owner of
/// the state file, `state`.
pub(super) fn lock(path: &Path, state: Option<&Metadata>) -> Result<HeldFile, FileError> {
    let failed = |error: io::Error| FileError::io("open", &error);
    let file = HeldFile::new(open(path, state).map_err(failed)?);
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(TryLockError::WouldBlock) => Err(FileError::InUse),
        Err(TryLockError::Error(error)) => Err(failed(error)),
    }
}

fn open(path: &Path, state: Option<&Metadata>) -> io::Result<File> {
    match File::create_new(path) {
        Ok(file) => state.map_or(Ok(()), |state| copy_owner(state, &file)).map(|()| file),
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {
            let opened =
                OpenOptions::new().read(true).write(true).create(true).truncate(false).open(path);
            // The file may be another user's. Only network file systems need it open for writing.
            opened.or_else(|error| match error.kind() {
                io::ErrorKind::PermissionDenied => File::open(path),
                _ => Err(error),
            })
        }
        Err(error) => Err(error),
    }
}
