//! A file whose lock belongs to this process alone.
//!
//! A lock by `flock` lasts while any process has the descriptor. So a forked child closes its copy.

use std::fs::{self, File};
use std::ops::Deref;
use std::path::Path;

use crate::sys::files::identity;
use crate::sys::fork::Registration;

/// An open file. Any lock on it ends when it is dropped, or when this process ends.
#[derive(Debug)]
pub(super) struct HeldFile {
    /// Declared before `file`, so that it is dropped first.
    registration: Registration,
    /// `None` only while it is dropped.
    file: Option<File>,
    /// The id of the process that has opened the file.
    process: u32,
}

impl HeldFile {
    pub(super) fn new(file: File) -> Self {
        let registration = Registration::new(&file);
        HeldFile { registration, file: Some(file), process: std::process::id() }
    }

    /// Whether `path` still names this file.
    pub(super) fn is_at(&self, path: &Path) -> bool {
        let both = fs::metadata(path).ok().zip(self.metadata().ok());
        both.is_some_and(|(named, held)| identity(&named) == identity(&held))
    }
}

impl Deref for HeldFile {
    type Target = File;

    fn deref(&self) -> &File {
        self.file.as_ref().expect("only `drop` takes the file")
    }
}

/// Unlocks explicitly, because a child that has not called [`was_forked`](crate::was_forked) still
/// has the descriptor. A child must not unlock, because that would release its parent's lock.
impl Drop for HeldFile {
    fn drop(&mut self) {
        self.registration.forget_if_closed(&mut self.file);
        if let Some(file) = self.file.as_ref().filter(|_| self.process == std::process::id()) {
            let _ = file.unlock();
        }
    }
}
