//! The storage interface of a durable host, and its implementation for the file system.

use std::fmt;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use crate::error::{Error, FileError, InvalidOption};
use crate::store::held_file::HeldFile;
use crate::store::lineage::{Lineage, Sample};
use crate::store::lock_file;
use crate::store::paths::{create_like, resolve, with_suffix};
use crate::sys::files;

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

    /// A random number that stays the same from one host to the next, as long as each finds the
    /// file as the last one has left it. A restored or copied file must get another number. A host
    /// calls this after [`read`](Disk::read).
    ///
    /// The hosts of one lineage continue each other's shares of totals. The default is `None`, and
    /// each host then starts new shares.
    fn lineage(&self) -> Option<u64> {
        None
    }
}

/// A [`Disk`] backed by a local file. A lock file in the same directory prevents other hosts from
/// opening the file at the same time.
#[derive(Debug)]
pub struct FileDisk {
    /// The path is absolute, so it stays valid when the process changes its working directory.
    path: PathBuf,
    /// The current file, once this disk has written it.
    current: Option<File>,
    sample: Sample,
    /// The file from `create`, until it replaces the current one or is discarded.
    new: Option<(File, Sample)>,
    lineage: Option<Lineage>,
    lock: HeldFile,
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
        InvalidOption::check_has_files()?;
        FileDisk::lock(path).map_err(|error| Error::file(Some(path), error))
    }

    fn lock(given: &Path) -> Result<Self, FileError> {
        let failed = |error: io::Error| FileError::io("open", &error);
        // Resolve symbolic links, so that all links to a file share one lock file, and none of them
        // is replaced.
        let path = resolve(given).map_err(failed)?;
        if [LOCK_SUFFIX, NEW_SUFFIX]
            .iter()
            .any(|suffix| path.as_os_str().as_encoded_bytes().ends_with(suffix.as_bytes()))
        {
            let text = "this name is reserved: choose another suffix";
            return Err(failed(io::Error::new(io::ErrorKind::InvalidFilename, text)));
        }
        let state = fs::metadata(&path).ok();
        check_is_file(given, state.as_ref())?;
        let lock = lock_file::lock(&with_suffix(&path, LOCK_SUFFIX), state.as_ref());
        let lock = lock.map_err(|error| explain_missing_directory(error, given, &path))?;
        Ok(FileDisk {
            path,
            current: None,
            sample: Sample::default(),
            new: None,
            lineage: None,
            lock,
        })
    }

    fn file(&mut self) -> io::Result<(&File, &mut Sample)> {
        match (&mut self.new, &self.current) {
            (Some((new, sample)), _) => Ok((new, sample)),
            (None, Some(current)) => Ok((current, &mut self.sample)),
            (None, None) => Err(io::ErrorKind::NotFound.into()),
        }
    }
}

/// Refuses a path that names something other than a file, before a lock file is left beside it.
fn check_is_file(path: &Path, found: Option<&fs::Metadata>) -> Result<(), FileError> {
    let last = path.as_os_str().as_encoded_bytes().last();
    let text = match found {
        Some(found) if found.is_dir() => {
            return Err(FileError::io(
                "read",
                &io::Error::from_raw_os_error(files::IS_A_DIRECTORY),
            ));
        }
        Some(found) if !found.is_file() => "it is a device, a pipe or a socket, not a file",
        _ if last.is_some_and(|last| std::path::is_separator(char::from(*last))) => {
            "it names a directory: add the name of a file"
        }
        _ => return Ok(()),
    };
    Err(FileError::io("open", &io::Error::new(io::ErrorKind::InvalidFilename, text)))
}

/// Adds the cause to the error of a missing directory, if the path as `given` does not show it.
fn explain_missing_directory(mut error: FileError, given: &Path, resolved: &Path) -> FileError {
    if let FileError::Io { kind: io::ErrorKind::NotFound, text, .. } = &mut error {
        if given.is_symlink() {
            *text = format!("it links to '{}', whose directory does not exist", resolved.display());
        } else if given.as_os_str().as_encoded_bytes().starts_with(b"~") {
            text.push_str("; only a shell expands ~, so write out the home directory");
        }
    }
    error
}

impl Disk for FileDisk {
    fn read(&mut self) -> io::Result<Option<Vec<u8>>> {
        let bytes = match fs::read(&self.path) {
            Ok(bytes) => Some(bytes),
            Err(error) if error.kind() == io::ErrorKind::NotFound => None,
            Err(error) => return Err(error),
        };
        let lock_path = with_suffix(&self.path, LOCK_SUFFIX);
        let (lineage, sample) =
            Lineage::of(bytes.as_deref().unwrap_or_default(), &self.lock, &lock_path).unzip();
        (self.lineage, self.sample) = (lineage, sample.unwrap_or_default());
        Ok(bytes)
    }

    fn create(&mut self) -> io::Result<()> {
        let file = create_like(&with_suffix(&self.path, NEW_SUFFIX), &self.path)?;
        self.new = Some((file, Sample::default()));
        Ok(())
    }

    fn write(&mut self, at: u64, bytes: &[u8]) -> io::Result<()> {
        let (file, sample) = self.file()?;
        files::write_all_at(file, at, bytes).map(|()| sample.on_write(at, bytes))
    }

    fn sync(&mut self) -> io::Result<()> {
        let samples = [self.sample, *self.file()?.1];
        if let Some(lineage) = &self.lineage {
            lineage.note(&self.lock, samples);
        }
        files::sync(self.file()?.0)
    }

    fn replace(&mut self) -> io::Result<()> {
        files::replace(&with_suffix(&self.path, NEW_SUFFIX), &self.path, &mut self.current)?;
        let (file, sample) = self.new.take().unzip();
        (self.current, self.sample) = (file, sample.unwrap_or_default());
        Ok(())
    }

    fn discard(&mut self) {
        self.new = None;
        let _ = fs::remove_file(with_suffix(&self.path, NEW_SUFFIX));
    }

    fn resume(&mut self) -> bool {
        self.current.is_some()
    }

    fn sync_place(&mut self) -> io::Result<()> {
        let parent = self.path.parent().filter(|parent| !parent.as_os_str().is_empty());
        files::sync_name(self.current.as_ref(), parent.unwrap_or(Path::new(".")))
    }

    fn lineage(&self) -> Option<u64> {
        self.lineage.as_ref().map(|lineage| lineage.number)
    }
}
