//! The storage interface of a durable host, and its implementation for the file system.

use std::fmt;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::error::{Error, FileError, InvalidOption};
use crate::store::lineage::{FileSample, Lineage};
use crate::store::slot::Note;
use crate::sys::file_system::{Access, File, FileSystem, Kind, Rights, create_anew, with_suffix};
use crate::sys::files;
use crate::sys::real_files::RealFiles;

/// The suffixes that are appended to a state file's path for its lock file and its replacement.
const LOCK_SUFFIX: &str = ".plasmid-lock";
const NEW_SUFFIX: &str = ".plasmid-new";
const DISPLACED_SUFFIX: &str = ".plasmid-displaced";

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

    /// Whether the next host would still find the current file, as this disk has written it. The
    /// host asks before it stores changes, at each tick, and when it closes. The default is
    /// [`Whereabouts::InPlace`].
    ///
    /// # Errors
    ///
    /// Any I/O error. [`io::ErrorKind::AlreadyExists`] if another host has taken the place of the
    /// file. The host then refuses writes, and asks again at each write and each tick.
    fn whereabouts(&mut self) -> io::Result<Whereabouts> {
        Ok(Whereabouts::InPlace)
    }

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

/// What has become of the current file of a [`Disk`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Whereabouts {
    /// The next host would find it.
    InPlace,
    /// Another program has deleted, renamed or overwritten it. The host writes a new one.
    Lost,
    /// It is whole, but its directory has moved. The next host may look in either place, so this
    /// one goes on with the file, and warns.
    Moved,
}

/// A [`Disk`] backed by a local file. A lock file in the same directory prevents other hosts from
/// opening the file at the same time.
///
/// If another program removes the lock file or the directory, the disk creates it again.
#[derive(Debug)]
pub struct FileDisk {
    fs: Arc<dyn FileSystem>,
    /// The path is absolute, so it stays valid when the process changes its working directory.
    path: PathBuf,
    /// The identity of the directory that has the lock file.
    directory: Option<[u64; 2]>,
    /// The current file, once this disk has written it.
    current: Option<File>,
    sample: FileSample,
    /// The file from `create`, until it replaces the current one or is discarded.
    new: Option<(File, FileSample)>,
    lineage: Option<Lineage>,
    lock: File,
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
        FileDisk::open_on(Arc::new(RealFiles), path)
    }

    pub(crate) fn open_on(fs: Arc<dyn FileSystem>, path: &Path) -> Result<Self, Error> {
        FileDisk::lock(fs, path).map_err(|error| Error::file(Some(path), error))
    }

    fn lock(fs: Arc<dyn FileSystem>, given: &Path) -> Result<Self, FileError> {
        let failed = |error: io::Error| FileError::io("open", &error);
        // Resolve symbolic links, so that all links to a file share one lock file, and none of them
        // is replaced.
        let path = fs.resolve(given).map_err(failed)?;
        if [LOCK_SUFFIX, NEW_SUFFIX]
            .iter()
            .any(|suffix| path.as_os_str().as_encoded_bytes().ends_with(suffix.as_bytes()))
        {
            let text = "this name is reserved: choose another suffix";
            return Err(failed(io::Error::new(io::ErrorKind::InvalidFilename, text)));
        }
        check_is_file(given, fs.stat(&path).ok().map(|found| found.kind))?;
        let lock = open_lock_file(&*fs, &path)
            .map_err(|error| explain_missing_directory(&*fs, failed(error), given, &path))?;
        // 0.1.5 locks this file in the same way, so the two exclude each other.
        lock.try_lock().map_err(|error| match error.kind() {
            io::ErrorKind::WouldBlock => FileError::InUse,
            _ => failed(error),
        })?;
        let sample = FileSample::default();
        let directory = identify_directory(&*fs, &path).map_err(failed)?;
        Ok(FileDisk { fs, path, directory, current: None, sample, new: None, lineage: None, lock })
    }

    fn file(&mut self) -> io::Result<(&File, &mut FileSample)> {
        match (&mut self.new, &self.current) {
            (Some((new, sample)), _) => Ok((new, sample)),
            (None, Some(current)) => Ok((current, &mut self.sample)),
            (None, None) => Err(io::ErrorKind::NotFound.into()),
        }
    }

    fn has_lock(&self) -> io::Result<bool> {
        self.is_named(&self.lock, &with_suffix(&self.path, LOCK_SUFFIX))
    }

    /// Whether `path` still names `file`. Unlike `is_at`, this takes no error for a removal.
    fn is_named(&self, file: &File, path: &Path) -> io::Result<bool> {
        let open = file.stat()?;
        match self.fs.stat(path) {
            Ok(named) => Ok(named.identity == open.identity),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
            // A process that has given up its privileges can still use its open files.
            Err(error) if error.kind() == io::ErrorKind::PermissionDenied => Ok(!open.is_deleted),
            Err(error) => Err(error),
        }
    }

    /// Whether the files have left the path together with their directory. A `chroot` or a lazy
    /// unmount looks the same.
    fn has_moved(&self) -> io::Result<bool> {
        let Some(file) = &self.current else { return Ok(false) };
        let is_vacant =
            self.fs.stat(&self.path).is_err_and(|it| it.kind() == io::ErrorKind::NotFound);
        Ok(is_vacant
            && identify_directory(&*self.fs, &self.path)? != self.directory
            && !file.stat()?.is_deleted)
    }

    /// Gives another name to a file that somebody has put in the place of the current one.
    fn spare_foreign_file(&self) -> io::Result<()> {
        if let Some(file) = &self.current
            && !self.is_named(file, &self.path)?
            && self.has_foreign_file()?
        {
            let suffix = format!("{DISPLACED_SUFFIX}-{:016x}", self.fs.random()?);
            self.fs.rename(&self.path, &with_suffix(&self.path, &suffix))?;
        }
        Ok(())
    }

    /// Locks a new lock file, if the old one has lost its name. Fails if another host has opened
    /// the path since then. That host may have ended, but its file still has its writes.
    fn keep_lock(&mut self) -> io::Result<()> {
        if self.has_lock()? || self.has_moved()? {
            return Ok(());
        }
        let directory = self.path.parent().unwrap_or(&self.path);
        self.fs.create_dir_all(directory)?;
        let lock = open_lock_file(&*self.fs, &self.path)?;
        match lock.try_lock() {
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Err(taken()),
            result => result?,
        }
        if self.has_foreign_file()? {
            return Err(taken());
        }
        self.directory = identify_directory(&*self.fs, &self.path)?;
        let former = std::mem::replace(&mut self.lock, lock);
        if let Some(lineage) = self.lineage.take() {
            // Somebody may only have moved the former lock file, and could put it back.
            Note::erase(&*former);
            if self.may_write_lock_file() {
                self.lineage = lineage.move_to(&*self.fs, &self.lock, self.sample);
            }
        }
        Ok(())
    }

    /// The lineage is written into the lock file. A link could lead to somebody else's file.
    fn may_write_lock_file(&self) -> bool {
        let lock_path = with_suffix(&self.path, LOCK_SUFFIX);
        !self.fs.is_link(&lock_path) && self.lock.is_at(&*self.fs, &lock_path)
    }

    /// Whether the path names a file that is neither the current one nor a copy of it.
    fn has_foreign_file(&self) -> io::Result<bool> {
        match self.fs.open(&self.path, Access::Read) {
            Ok(file) => Ok(!self.sample.has_start_of(&file)?),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
            Err(error) => Err(error),
        }
    }
}

/// Returns `None` if the directory is gone. Any other error must not look like a move.
fn identify_directory(fs: &dyn FileSystem, state: &Path) -> io::Result<Option<[u64; 2]>> {
    let Some(directory) = state.parent() else { return Ok(None) };
    match fs.stat(directory) {
        Ok(found) => Ok(Some(found.identity)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

fn taken() -> io::Error {
    let text = "its lock file was removed, and another host or another file has taken the path \
                since. This host stores nothing until that host is closed and its file is moved \
                away";
    io::Error::new(io::ErrorKind::AlreadyExists, text)
}

fn open_lock_file(fs: &dyn FileSystem, state: &Path) -> io::Result<File> {
    let path = with_suffix(state, LOCK_SUFFIX);
    // The target of a link may not exist yet.
    match fs.create(&fs.resolve(&path)?, Rights::OwnerOf(state)) {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => fs.open(&path, Access::Write),
        created => created,
    }
}

/// Refuses a path that names something other than a file, before a lock file is left beside it.
fn check_is_file(path: &Path, found: Option<Kind>) -> Result<(), FileError> {
    let last = path.as_os_str().as_encoded_bytes().last();
    let text = match found {
        Some(Kind::Directory) => {
            let error = io::Error::from_raw_os_error(files::IS_A_DIRECTORY);
            return Err(FileError::io("read", &error));
        }
        Some(Kind::Other) => "it is a device, a pipe or a socket, not a file",
        _ if last.is_some_and(|last| std::path::is_separator(char::from(*last))) => {
            "it names a directory: add the name of a file"
        }
        _ => return Ok(()),
    };
    Err(FileError::io("open", &io::Error::new(io::ErrorKind::InvalidFilename, text)))
}

/// Adds the cause to the error of a missing directory, if the path as `given` does not show it.
fn explain_missing_directory(
    fs: &dyn FileSystem,
    mut error: FileError,
    given: &Path,
    resolved: &Path,
) -> FileError {
    if let FileError::Io { kind: io::ErrorKind::NotFound, text, .. } = &mut error {
        if fs.is_link(given) {
            *text = format!("it links to '{}', whose directory does not exist", resolved.display());
        } else if given.as_os_str().as_encoded_bytes().starts_with(b"~") {
            text.push_str("; only a shell expands ~, so write out the home directory");
        }
    }
    error
}

impl Disk for FileDisk {
    fn read(&mut self) -> io::Result<Option<Vec<u8>>> {
        let mut bytes = Vec::new();
        let mut found = None;
        match self.fs.open(&self.path, Access::Read) {
            Ok(file) => {
                bytes.try_reserve_exact(usize::try_from(file.stat()?.len).unwrap_or(usize::MAX))?;
                file.reader().read_to_end(&mut bytes)?;
                found = Some(FileSample::new(&file)?);
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => return Err(error),
        }
        self.sample = found.unwrap_or_default();
        if self.may_write_lock_file() {
            self.lineage = Lineage::find(&*self.fs, &self.lock, &bytes, &mut self.sample);
        }
        Ok(if found.is_some() { Some(bytes) } else { None })
    }

    fn create(&mut self) -> io::Result<()> {
        self.keep_lock()?;
        if !self.has_lock()? {
            return Err(io::Error::new(io::ErrorKind::NotFound, "its directory has moved"));
        }
        self.spare_foreign_file()?;
        if self.fs.stat(&self.path).is_err()
            && let Some(directory) = self.path.parent()
        {
            // The directory can be new too. A power cut would then take the file along.
            self.lock.sync_names_above(directory)?;
        }
        let rights = Rights::Like(&self.path);
        let file = create_anew(&*self.fs, &with_suffix(&self.path, NEW_SUFFIX), rights)?;
        let sample = FileSample::new(&file)?;
        self.new = Some((file, sample));
        Ok(())
    }

    fn write(&mut self, at: u64, bytes: &[u8]) -> io::Result<()> {
        let (file, sample) = self.file()?;
        file.write_at(at, bytes).map(|()| sample.on_write(at, bytes))
    }

    fn sync(&mut self) -> io::Result<()> {
        let samples = [self.sample, *self.file()?.1];
        if let Some(lineage) = &self.lineage {
            let _ = lineage.note(samples).write(&*self.fs, &*self.lock);
        }
        self.file()?.0.sync()?;
        // A host that has opened the path during this write may not have read it.
        self.keep_lock()
    }

    fn replace(&mut self) -> io::Result<()> {
        // Not every file system can replace an open file.
        self.current = None;
        self.fs.rename_patiently(&with_suffix(&self.path, NEW_SUFFIX), &self.path)?;
        let (file, sample) = self.new.take().unzip();
        self.current = file;
        self.sample = sample.unwrap_or_default();
        Ok(())
    }

    fn discard(&mut self) {
        self.new = None;
        // Without the lock, the name can belong to the new file of another host.
        if !matches!(self.has_lock(), Ok(false)) {
            let _ = self.fs.remove(&with_suffix(&self.path, NEW_SUFFIX));
        }
    }

    fn resume(&mut self) -> bool {
        self.current.is_some()
    }

    fn sync_place(&mut self) -> io::Result<()> {
        match (&self.current, self.path.parent()) {
            (Some(file), Some(directory)) => file.sync_name(directory),
            _ => Ok(()),
        }
    }

    fn whereabouts(&mut self) -> io::Result<Whereabouts> {
        self.keep_lock()?;
        let Some(file) = &self.current else { return Ok(Whereabouts::Lost) };
        if self.is_named(file, &self.path)? && self.sample.fits(file)? {
            Ok(Whereabouts::InPlace)
        } else if self.has_moved()? {
            Ok(Whereabouts::Moved)
        } else {
            Ok(Whereabouts::Lost)
        }
    }

    fn lineage(&self) -> Option<u64> {
        self.lineage.as_ref().map(Lineage::number)
    }
}

impl Drop for FileDisk {
    fn drop(&mut self) {
        if let Some(lineage) = &self.lineage {
            let mut note = lineage.note([self.sample; 2]);
            note.is_closed = true;
            let _ = note.write(&*self.fs, &*self.lock);
        }
    }
}
