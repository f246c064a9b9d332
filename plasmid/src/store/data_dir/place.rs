//! The path of a data directory, and the names of one cluster's files in it.

use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::thread;
use std::time::Duration;

use crate::error::{Error, FileError};
use crate::process::random;
use crate::store::held_file::HeldFile;
use crate::store::paths::resolve;
use crate::sys::files;

/// The suffix of a complete file, of one that is being created, and of one with damage.
pub(super) const KEYS: &str = ".keys";
pub(super) const NEW: &str = ".new";
pub(super) const DAMAGED: &str = ".damaged";

/// The suffix of the lock of a [slot](super::slot).
pub(super) const SLOT: &str = ".slot";

const MAX_QUEUE_MS: u32 = 1000;

#[derive(Debug)]
pub(super) struct Place {
    pub(super) path: PathBuf,
    /// The start of the names of this cluster's files. Clusters can share a directory.
    prefix: String,
    /// Tells the free bytes of the volume of a path.
    pub(super) gauge: fn(&Path) -> Option<u64>,
}

impl Place {
    /// Creates the directory if necessary.
    pub(super) fn create(path: &Path, cluster_hash: u64) -> Result<Place, Error> {
        let failed = |error: io::Error| match error.kind() {
            ErrorKind::AlreadyExists => io_error(path, "open", &ErrorKind::NotADirectory.into()),
            _ => io_error(path, "create", &error),
        };
        if path.as_os_str().is_empty() {
            return Err(failed(io::Error::new(ErrorKind::InvalidFilename, "the path is empty")));
        }
        let path = resolve(path).and_then(|path| fs::create_dir_all(&path).map(|()| path));
        Ok(Place {
            path: path.map_err(failed)?,
            prefix: format!("{cluster_hash:016x}-"),
            gauge: files::free_bytes,
        })
    }

    /// The free bytes of the volume. One that does not tell counts as endless.
    pub(super) fn free_bytes(&self) -> u64 {
        (self.gauge)(&self.path).unwrap_or(u64::MAX)
    }

    /// If not all processes have room to replace their files of `len` bytes at once, waits a while
    /// for this one's turn. The turn lasts until the result is dropped.
    pub(super) fn queue(&self, len: u64) -> Option<HeldFile> {
        let is_tight = self.free_bytes() / 2 < len.saturating_mul(self.list().ok()?.len() as u64);
        let directory = HeldFile::new(is_tight.then(|| File::open(&self.path))?.ok()?);
        for _ in 0..MAX_QUEUE_MS {
            match directory.try_lock() {
                Err(TryLockError::WouldBlock) => thread::sleep(Duration::from_millis(1)),
                result => return result.ok().map(|()| directory),
            }
        }
        None
    }

    /// The number in the name of a file. `None` if a user has chosen the name.
    pub(super) fn number(&self, path: &Path) -> Option<u64> {
        u64::from_str_radix(path.file_stem()?.to_str()?.strip_prefix(&self.prefix)?, 16).ok()
    }

    /// Returns the path of a new file, without its suffix. It has the highest number.
    pub(super) fn new_name(&self) -> Result<PathBuf, Error> {
        let last = self.list()?.iter().filter_map(|path| self.number(path)).max().unwrap_or(0);
        // Other processes can be choosing a name too.
        let next = last.wrapping_add(1 + (random()? >> 20));
        Ok(self.path.join(format!("{}{next:016x}", self.prefix)))
    }

    /// The complete and the unfinished files of this cluster.
    pub(super) fn list(&self) -> Result<Vec<PathBuf>, Error> {
        self.list_with(&[KEYS, NEW])
    }

    pub(super) fn list_with(&self, suffixes: &[&str]) -> Result<Vec<PathBuf>, Error> {
        let failed = |error| self.error("read", &error);
        let mut paths = Vec::new();
        for entry in fs::read_dir(&self.path).map_err(failed)? {
            let name = entry.map_err(failed)?.file_name();
            let is_ours = |name: &str| {
                name.starts_with(&self.prefix) && suffixes.iter().any(|it| name.ends_with(it))
            };
            paths.extend(name.to_str().is_some_and(is_ours).then(|| self.path.join(&name)));
        }
        Ok(paths)
    }

    /// The error for a volume without room.
    pub(super) fn full(&self) -> Error {
        self.error("write to", &files::disk_full())
    }

    pub(super) fn error(&self, doing: &'static str, error: &io::Error) -> Error {
        io_error(&self.path, doing, error)
    }
}

pub(super) fn io_error(path: &Path, doing: &'static str, error: &io::Error) -> Error {
    Error::file(Some(path), FileError::io(doing, error))
}

/// Whether a file is complete. An unfinished one has nothing that no other file has.
pub(super) fn has_keys(path: &Path) -> bool {
    path.to_string_lossy().ends_with(KEYS)
}
