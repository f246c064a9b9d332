//! The place where a host is stored: a file, or something else that behaves like one.

use std::ffi::OsString;
use std::fmt;
use std::fs::{self, File, OpenOptions, TryLockError};
use std::io;
use std::path::{Path, PathBuf};

use crate::error::{Error, FileError};

/// The endings of the two files beside a state: the lock, and the next version of the file.
const LOCK_SUFFIX: &str = ".plasmid-lock";
const NEW_SUFFIX: &str = ".plasmid-new";

/// The place of one host: a file that grows at its end, and that is replaced by a new one now and
/// then. Most programs use a [`FileDisk`], which [`DurableState::new`](crate::DurableState::new)
/// opens.
///
/// Written bytes are durable only after [`sync`](Disk::sync). Until then, a crash can lose any of
/// them, in any order. A replaced file is durable only after [`sync_place`](Disk::sync_place).
pub trait Disk: fmt::Debug + Send {
    /// All bytes of the file. `None`: there is no file.
    ///
    /// # Errors
    ///
    /// The error of the system.
    fn read(&mut self) -> io::Result<Option<Vec<u8>>>;

    /// Begin a new, empty file beside the present one. From now on, [`write`](Disk::write) and
    /// [`sync`](Disk::sync) use the new file.
    ///
    /// # Errors
    ///
    /// The error of the system.
    fn create(&mut self) -> io::Result<()>;

    /// Write bytes at a position. The position is never beyond the end of the file.
    ///
    /// # Errors
    ///
    /// The error of the system. Some of the bytes may have been written.
    fn write(&mut self, at: u64, bytes: &[u8]) -> io::Result<()>;

    /// Make the written bytes durable.
    ///
    /// # Errors
    ///
    /// The error of the system. Nobody knows then which bytes are durable.
    fn sync(&mut self) -> io::Result<()>;

    /// Replace the present file with the new one, in one step.
    ///
    /// # Errors
    ///
    /// The error of the system.
    fn replace(&mut self) -> io::Result<()>;

    /// Delete the new file before it has replaced the present one. If this fails, nothing is lost.
    fn discard(&mut self) {}

    /// Make the last [`replace`](Disk::replace) durable.
    ///
    /// # Errors
    ///
    /// The error of the system.
    fn sync_place(&mut self) -> io::Result<()>;
}

/// A file of this machine. While it is open, no other host can open it, because there is a lock
/// file beside it.
#[derive(Debug)]
pub struct FileDisk {
    /// The path is absolute, so it stays valid when the process changes its working directory.
    path: PathBuf,
    file: Option<File>,
    /// The lock is held until this is dropped.
    lock: File,
    /// The id of the process that holds the lock.
    process: u32,
}

impl FileDisk {
    /// Lock the file at `path`. This creates the lock file, and nothing else yet.
    ///
    /// # Errors
    ///
    /// [`FileError::InUse`] if another host uses the file, and otherwise [`FileError::Io`]. A path
    /// that ends like a lock file is refused ([`io::ErrorKind::InvalidFilename`]).
    pub fn open(path: &Path) -> Result<Self, Error> {
        FileDisk::lock(path).map_err(|error| Error::file(Some(path), error))
    }

    fn lock(path: &Path) -> Result<Self, FileError> {
        let failed = |error: io::Error| FileError::io("open", &error);
        // A file has one lock, even if several symbolic links lead to it.
        let path = fs::canonicalize(path).or_else(|_| std::path::absolute(path)).map_err(failed)?;
        if [LOCK_SUFFIX, NEW_SUFFIX]
            .iter()
            .any(|suffix| path.as_os_str().as_encoded_bytes().ends_with(suffix.as_bytes()))
        {
            let text = "this name is reserved: choose another ending";
            return Err(failed(io::Error::new(io::ErrorKind::InvalidFilename, text)));
        }
        let options = OpenOptions::new().write(true).create(true).truncate(false).to_owned();
        let lock = options.open(with_suffix(&path, LOCK_SUFFIX)).map_err(failed)?;
        match lock.try_lock() {
            Ok(()) => Ok(FileDisk { path, file: None, lock, process: std::process::id() }),
            Err(TryLockError::WouldBlock) => Err(FileError::InUse),
            Err(TryLockError::Error(error)) => Err(failed(error)),
        }
    }

    fn file(&self) -> io::Result<&File> {
        self.file.as_ref().ok_or_else(|| io::Error::from(io::ErrorKind::NotFound))
    }
}

/// A forked child shares the lock. So closing the file is not enough to release it, and the child
/// must not release it.
impl Drop for FileDisk {
    fn drop(&mut self) {
        if self.process == std::process::id() {
            let _ = self.lock.unlock();
        }
    }
}

/// The path of the file beside `path` whose name has the given ending.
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
        // The new file gets the permissions of the present one, because its contents may be secret.
        match fs::metadata(&self.path) {
            Ok(before) => file.set_permissions(before.permissions())?,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => return Err(error),
        }
        self.file = Some(file);
        Ok(())
    }

    fn write(&mut self, at: u64, bytes: &[u8]) -> io::Result<()> {
        write_all_at(self.file()?, at, bytes)
    }

    fn sync(&mut self) -> io::Result<()> {
        self.file()?.sync_data()
    }

    fn replace(&mut self) -> io::Result<()> {
        fs::rename(with_suffix(&self.path, NEW_SUFFIX), &self.path)
    }

    fn discard(&mut self) {
        self.file = None;
        let _ = fs::remove_file(with_suffix(&self.path, NEW_SUFFIX));
    }

    /// Only Unix can sync a directory. Elsewhere the system does it by itself, or cannot do it.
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
