//! The storage interface of a durable host, and its implementation for the file system.

use std::ffi::OsString;
use std::fmt;
use std::fs::{self, File, OpenOptions, TryLockError};
use std::io;
use std::path::{Path, PathBuf};

use crate::error::{Error, FileError};

/// The suffixes that are appended to a state file's path for its lock file and its replacement.
const LOCK_SUFFIX: &str = ".plasmid-lock";
const NEW_SUFFIX: &str = ".plasmid-new";

/// The storage of one host: a file that is appended to, and occasionally replaced by a new file.
/// Most programs use a [`FileDisk`], through [`DurableState::new`](crate::DurableState::new).
///
/// Written bytes are durable only after [`sync`](Disk::sync). Until then, a crash can lose any of
/// them, in any order. A replaced file is durable only after [`sync_place`](Disk::sync_place).
pub trait Disk: fmt::Debug + Send {
    /// Reads the whole file. Returns `None` if it does not exist.
    ///
    /// # Errors
    ///
    /// Any I/O error.
    fn read(&mut self) -> io::Result<Option<Vec<u8>>>;

    /// Creates an empty file that will replace the current one. Later calls of
    /// [`write`](Disk::write) and [`sync`](Disk::sync) use the new file.
    ///
    /// # Errors
    ///
    /// Any I/O error.
    fn create(&mut self) -> io::Result<()>;

    /// Writes `bytes` at offset `at`, which is never beyond the end of the file.
    ///
    /// # Errors
    ///
    /// Any I/O error. Some of the bytes may have been written.
    fn write(&mut self, at: u64, bytes: &[u8]) -> io::Result<()>;

    /// Makes the written bytes durable, like `fsync`.
    ///
    /// # Errors
    ///
    /// Any I/O error. It is then unknown which bytes are durable.
    fn sync(&mut self) -> io::Result<()>;

    /// Atomically replaces the current file with the one from [`create`](Disk::create).
    ///
    /// # Errors
    ///
    /// Any I/O error.
    fn replace(&mut self) -> io::Result<()>;

    /// Deletes a file from [`create`](Disk::create) that has not replaced the current one. This is
    /// only cleanup, so errors can be ignored.
    fn discard(&mut self) {}

    /// Called after a [`discard`](Disk::discard), if [`replace`](Disk::replace) was not tried.
    /// Makes [`write`](Disk::write) and [`sync`](Disk::sync) use the current file again, and
    /// returns `true`.
    ///
    /// The default returns `false`. If a shortage then prevents a new file, the host refuses writes
    /// until it can create one.
    fn resume(&mut self) -> bool {
        false
    }

    /// Makes the last [`replace`](Disk::replace) durable, like `fsync` on the directory.
    ///
    /// # Errors
    ///
    /// Any I/O error.
    fn sync_place(&mut self) -> io::Result<()>;
}

/// A [`Disk`] backed by a local file. A lock file in the same directory prevents other hosts from
/// opening the file at the same time.
#[derive(Debug)]
pub struct FileDisk {
    /// The path is absolute, so it stays valid when the process changes its working directory.
    path: PathBuf,
    /// The current file, once this disk has written it.
    current: Option<File>,
    /// The file from `create`, until it replaces the current one or is discarded.
    new: Option<File>,
    /// The lock file, which stays locked until the `FileDisk` is dropped.
    lock: File,
    /// The id of the process that holds the lock.
    process: u32,
}

impl FileDisk {
    /// Locks the file at `path`. Only the lock file is created at this point.
    ///
    /// # Errors
    ///
    /// [`FileError::InUse`] if another host uses the file, and otherwise [`FileError::Io`]. Paths
    /// that end in `.plasmid-lock` or `.plasmid-new` are reserved
    /// ([`io::ErrorKind::InvalidFilename`]).
    pub fn open(path: &Path) -> Result<Self, Error> {
        FileDisk::lock(path).map_err(|error| Error::file(Some(path), error))
    }

    fn lock(path: &Path) -> Result<Self, FileError> {
        let failed = |error: io::Error| FileError::io("open", &error);
        // Resolve symbolic links, so that all links to a file share one lock file.
        let path = fs::canonicalize(path).or_else(|_| std::path::absolute(path)).map_err(failed)?;
        if [LOCK_SUFFIX, NEW_SUFFIX]
            .iter()
            .any(|suffix| path.as_os_str().as_encoded_bytes().ends_with(suffix.as_bytes()))
        {
            let text = "this name is reserved: choose another suffix";
            return Err(failed(io::Error::new(io::ErrorKind::InvalidFilename, text)));
        }
        let options = OpenOptions::new().write(true).create(true).truncate(false).to_owned();
        let lock = options.open(with_suffix(&path, LOCK_SUFFIX)).map_err(failed)?;
        match lock.try_lock() {
            Ok(()) => {
                Ok(FileDisk { path, current: None, new: None, lock, process: std::process::id() })
            }
            Err(TryLockError::WouldBlock) => Err(FileError::InUse),
            Err(TryLockError::Error(error)) => Err(failed(error)),
        }
    }

    fn file(&self) -> io::Result<&File> {
        self.new
            .as_ref()
            .or(self.current.as_ref())
            .ok_or_else(|| io::Error::from(io::ErrorKind::NotFound))
    }
}

/// Unlocks explicitly: closing the lock file would not release the lock while a forked child has it
/// open. A child must not unlock, because that would release its parent's lock.
impl Drop for FileDisk {
    fn drop(&mut self) {
        if self.process == std::process::id() {
            let _ = self.lock.unlock();
        }
    }
}

fn with_suffix(path: &Path, suffix: &str) -> PathBuf {
    let mut name = OsString::from(path);
    name.push(suffix);
    name.into()
}

impl Disk for FileDisk {
    fn read(&mut self) -> io::Result<Option<Vec<u8>>> {
        match fs::read(&self.path) {
            Ok(bytes) => Ok(Some(bytes)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    fn create(&mut self) -> io::Result<()> {
        let file = File::create(with_suffix(&self.path, NEW_SUFFIX))?;
        // Preserve the permissions, because the contents may be confidential.
        match fs::metadata(&self.path) {
            Ok(before) => file.set_permissions(before.permissions())?,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => return Err(error),
        }
        self.new = Some(file);
        Ok(())
    }

    fn write(&mut self, at: u64, bytes: &[u8]) -> io::Result<()> {
        write_all_at(self.file()?, at, bytes)
    }

    fn sync(&mut self) -> io::Result<()> {
        self.file()?.sync_data()
    }

    fn replace(&mut self) -> io::Result<()> {
        fs::rename(with_suffix(&self.path, NEW_SUFFIX), &self.path)?;
        self.current = self.new.take();
        Ok(())
    }

    fn discard(&mut self) {
        self.new = None;
        let _ = fs::remove_file(with_suffix(&self.path, NEW_SUFFIX));
    }

    fn resume(&mut self) -> bool {
        self.current.is_some()
    }

    /// Syncs the parent directory on Unix. On other platforms that is automatic or impossible.
    fn sync_place(&mut self) -> io::Result<()> {
        if cfg!(unix) {
            let parent = self.path.parent().filter(|parent| !parent.as_os_str().is_empty());
            File::open(parent.unwrap_or(Path::new(".")))?.sync_all()?;
        }
        Ok(())
    }
}

#[cfg(unix)]
fn write_all_at(file: &File, at: u64, bytes: &[u8]) -> io::Result<()> {
    std::os::unix::fs::FileExt::write_all_at(file, bytes, at)
}

#[cfg(not(unix))]
fn write_all_at(mut file: &File, at: u64, bytes: &[u8]) -> io::Result<()> {
    use std::io::{Seek as _, SeekFrom, Write as _};
    file.seek(SeekFrom::Start(at))?;
    file.write_all(bytes)
}
