//! The lock that keeps other hosts from a state file.
//!
//! All releases lock the same file with `flock`, so they exclude each other. Such a lock lasts
//! while any process has the descriptor, so a forked child closes its copy.

use std::fs::{File, Metadata, OpenOptions, TryLockError};
use std::io;
use std::path::Path;

use crate::error::FileError;
use crate::sys::files::copy_owner;
use crate::sys::fork::Registration;

/// A lock file, which stays locked until it is dropped.
#[derive(Debug)]
pub(super) struct LockFile {
    /// Declared before `file`, so that it is dropped first.
    registration: Registration,
    /// `None` only while it is dropped.
    file: Option<File>,
    /// The id of the process that holds the lock.
    process: u32,
}

impl LockFile {
    /// Locks the file at `path`. If it is new, it gets the owner of the state file, `state`.
    pub(super) fn lock(path: &Path, state: Option<&Metadata>) -> Result<Self, FileError> {
        let failed = |error: io::Error| FileError::io("open", &error);
        let file = open(path, state).map_err(failed)?;
        let registration = Registration::new(&file);
        match file.try_lock() {
            Ok(()) => Ok(LockFile { registration, file: Some(file), process: std::process::id() }),
            Err(TryLockError::WouldBlock) => Err(FileError::InUse),
            Err(TryLockError::Error(error)) => Err(failed(error)),
        }
    }
}

fn open(path: &Path, state: Option<&Metadata>) -> io::Result<File> {
    match File::create_new(path) {
        Ok(file) => state.map_or(Ok(()), |state| copy_owner(state, &file)).map(|()| file),
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {
            let opened = OpenOptions::new().write(true).create(true).truncate(false).open(path);
            // The file may be another user's. Only network file systems need it open for writing.
            opened.or_else(|error| match error.kind() {
                io::ErrorKind::PermissionDenied => File::open(path),
                _ => Err(error),
            })
        }
        Err(error) => Err(error),
    }
}

/// Unlocks explicitly, because a child that has not called [`was_forked`](crate::was_forked) still
/// has the descriptor. A child must not unlock, because that would release its parent's lock.
impl Drop for LockFile {
    fn drop(&mut self) {
        self.registration.forget_if_closed(&mut self.file);
        if let Some(file) = self.file.as_ref().filter(|_| self.process == std::process::id()) {
            let _ = file.unlock();
        }
    }
}
