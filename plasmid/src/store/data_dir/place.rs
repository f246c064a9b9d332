//! The path of a data directory, and the names of one cluster's files in it.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use crate::error::{Error, FileError};
use crate::sys::file_system::{Access, File, FileSystem, Rights};
use crate::sys::files;

/// The suffix of a complete file, of one that is being created, and of one with damage.
pub(super) const KEYS: &str = ".keys";
pub(super) const NEW: &str = ".new";
pub(super) const DAMAGED: &str = ".damaged";

/// The suffix of the [file of a slot](super::slot_file).
pub(super) const SLOT: &str = ".slot";

const MAX_QUEUE_MS: u32 = 1000;

/// ext4 counts up to this many bytes as free that not even root gets.
const KEPT_BY_EXT4: u64 = 16 << 20;

#[derive(Debug)]
pub(super) struct Directory {
    pub(super) fs: Arc<dyn FileSystem>,
    pub(super) path: PathBuf,
    /// The start of the names of this cluster's files. Clusters can share a directory.
    prefix: String,
}

impl Directory {
    /// Creates the directory if necessary.
    pub(super) fn create(
        fs: Arc<dyn FileSystem>,
        path: &Path,
        cluster_hash: u64,
    ) -> Result<Directory, Error> {
        let failed = |error: io::Error| match error.kind() {
            ErrorKind::AlreadyExists => io_error(path, "open", &ErrorKind::NotADirectory.into()),
            _ => io_error(path, "create", &error),
        };
        if path.as_os_str().is_empty() {
            return Err(failed(io::Error::new(ErrorKind::InvalidFilename, "the path is empty")));
        }
        let path = fs.resolve(path).map_err(failed)?;
        fs.create_dir_all(&path).map_err(failed)?;
        Ok(Directory { fs, path, prefix: format!("{cluster_hash:016x}-") })
    }

    pub(super) fn exists(&self) -> bool {
        self.fs.stat(&self.path).is_ok()
    }

    /// The bytes that this process can still write. A volume that does not tell counts as endless.
    pub(super) fn free_bytes(&self) -> u64 {
        let Some(free) = self.fs.free_space(&self.path) else { return u64::MAX };
        free.for_all.max(free.for_root.saturating_sub(KEPT_BY_EXT4))
    }

    /// If not all processes have room to replace their files of `len` bytes at once, waits a while
    /// for a lock on the directory. The lock lasts until the result is dropped.
    pub(super) fn queue(&self, len: u64) -> Option<File> {
        if self.free_bytes() / 2 >= len.saturating_mul(self.list().ok()?.len() as u64) {
            return None;
        }
        let directory = self.fs.open(&self.path, Access::Read).ok()?;
        for _ in 0..MAX_QUEUE_MS {
            match directory.try_lock() {
                Ok(()) => return Some(directory),
                Err(error) if error.kind() == ErrorKind::WouldBlock => {
                    self.fs.sleep(Duration::from_millis(1));
                }
                Err(_) => return None,
            }
        }
        None
    }

    /// The number in the name of a file. `None` if a user has chosen the name.
    pub(super) fn number(&self, path: &Path) -> Option<u64> {
        u64::from_str_radix(path.file_stem()?.to_str()?.strip_prefix(&self.prefix)?, 16).ok()
    }

    /// Returns the path for a new file. It has the highest number.
    pub(super) fn new_name(&self, suffix: &str) -> Result<PathBuf, Error> {
        let last = self.list()?.iter().filter_map(|path| self.number(path)).max().unwrap_or(0);
        // Other processes can be choosing a name too.
        let random = self.fs.random().map_err(|_| Error::Entropy)?;
        let next = last.wrapping_add(1 + (random >> 20));
        Ok(self.path.join(format!("{}{next:016x}{suffix}", self.prefix)))
    }

    /// Creates an empty file with a new name, and claims it.
    pub(super) fn create_and_claim(&self, suffix: &str) -> Result<(File, PathBuf), Error> {
        let mut attempts = 1;
        loop {
            let path = self.new_name(suffix)?;
            // Root may run only once, or become the directory's user later, as a server does.
            let created = self.fs.create(&path, Rights::PrivateIn(&self.path));
            let claimed = created.and_then(|file| {
                file.claim()?;
                self.fs.stat(&path)?;
                Ok(file)
            });
            let error = match claimed {
                Ok(file) => return Ok((file, path)),
                Err(error) => error,
            };
            let _ = self.fs.remove(&path);
            // Another process can claim and delete the file in the moment after its creation.
            let is_race = matches!(error.kind(), ErrorKind::NotFound | ErrorKind::WouldBlock);
            if attempts == 10 || !is_race {
                return Err(self.error("write to", &error));
            }
            attempts += 1;
        }
    }

    /// The complete and the unfinished files of this cluster, sorted.
    pub(super) fn list(&self) -> Result<Vec<PathBuf>, Error> {
        self.list_with(&[KEYS, NEW])
    }

    pub(super) fn list_with(&self, suffixes: &[&str]) -> Result<Vec<PathBuf>, Error> {
        let mut paths = Vec::new();
        for name in self.fs.list(&self.path).map_err(|error| self.error("read", &error))? {
            let Some(name) = name.to_str() else { continue };
            if name.starts_with(&self.prefix) && suffixes.iter().any(|it| name.ends_with(it)) {
                paths.push(self.path.join(name));
            }
        }
        paths.sort();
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
