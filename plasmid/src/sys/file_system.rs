//! The interface through which the code for the state file and the data directory reaches the disk.
//!
//! [`RealFiles`](super::real_files::RealFiles) implements it for programs. The tests run the same
//! callers on a fake disk.

use std::ffi::OsString;
use std::fmt::Debug;
use std::io::{self, Read};
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The files of one machine, as one process sees them.
///
/// A power cut can lose written bytes until [`OpenFile::sync`]. It can undo a creation, a rename
/// or a removal until [`OpenFile::sync_name`].
pub(crate) trait FileSystem: Debug + Send + Sync + RefUnwindSafe {
    fn open(&self, path: &Path, access: Access) -> io::Result<File>;

    /// Creates a file for reading and writing. Fails if the name is taken.
    fn create(&self, path: &Path, rights: Rights<'_>) -> io::Result<File>;

    /// Opens a file, and *claims* it until it is closed. Only one process can have the claim, but
    /// others can still read the file. Fails with `WouldBlock` if another process has the claim.
    fn claim(&self, path: &Path) -> io::Result<File>;

    /// Describes the file at `path`, or the target of a symbolic link.
    fn stat(&self, path: &Path) -> io::Result<Stat>;

    fn is_link(&self, path: &Path) -> bool;

    /// Returns an absolute path without symbolic links, even if the file does not exist yet. So it
    /// names the same file after the working directory or a link has changed.
    fn resolve(&self, path: &Path) -> io::Result<PathBuf>;

    fn list(&self, directory: &Path) -> io::Result<Vec<OsString>>;

    fn create_dir_all(&self, path: &Path) -> io::Result<()>;

    /// Renames a file, and replaces any file at `to`. Not every system can replace an open file.
    fn rename(&self, from: &Path, to: &Path) -> io::Result<()>;

    /// Like [`rename`](FileSystem::rename), but retries briefly while another program has the file
    /// open.
    fn rename_patiently(&self, from: &Path, to: &Path) -> io::Result<()>;

    fn remove(&self, path: &Path) -> io::Result<()>;

    /// The room on the volume of `path`, if the volume tells.
    fn free_space(&self, path: &Path) -> Option<FreeSpace>;

    /// A text that changes each time the machine starts. Only Linux tells one.
    fn boot_id(&self) -> Option<String>;

    fn host_name(&self) -> OsString;

    /// The clock that stamps the files, as the time since the Unix epoch.
    fn now(&self) -> Duration;

    fn sleep(&self, time: Duration);

    /// A number for a name that no other process chooses.
    fn random(&self) -> io::Result<u64>;
}

/// An open file. Its claim and its lock end when it is dropped, or when this process ends.
pub(crate) type File = Box<dyn OpenFile>;

pub(crate) trait OpenFile: Debug + Send + Sync + UnwindSafe + RefUnwindSafe {
    fn read_at(&self, at: u64, buffer: &mut [u8]) -> io::Result<usize>;

    fn write_at(&self, at: u64, bytes: &[u8]) -> io::Result<()>;

    /// Writes at the present end of the file, even if another program has moved that.
    fn append(&self, bytes: &[u8]) -> io::Result<()>;

    fn set_len(&self, len: u64) -> io::Result<()>;

    /// Makes the contents durable.
    fn sync(&self) -> io::Result<()>;

    /// Makes this file's new name durable, and all other names in `directory`.
    fn sync_name(&self, directory: &Path) -> io::Result<()>;

    fn stat(&self) -> io::Result<Stat>;

    /// A number, such as the creation time, that distinguishes files that reuse one
    /// `Stat::identity`. No program can set it. `None` if the file system has no such number. It
    /// can be a constant where identities are never reused.
    fn birth(&self) -> Option<u64>;

    /// Takes the [claim](FileSystem::claim) of a file that this process has just created.
    fn claim(&self) -> io::Result<()>;

    /// Locks the file, or fails with `WouldBlock`. On Windows, no other process can read it then.
    fn try_lock(&self) -> io::Result<()>;
}

impl dyn OpenFile {
    /// Reads the file from its start.
    pub(crate) fn reader(&self) -> impl Read {
        self.reader_at(0)
    }

    pub(crate) fn reader_at(&self, at: u64) -> impl Read {
        Reader { file: self, at }
    }

    /// Makes the name of this file's `directory` durable, which can be new. So can those above it.
    pub(crate) fn sync_names_above(&self, directory: &Path) -> io::Result<()> {
        use io::ErrorKind::{PermissionDenied, ReadOnlyFilesystem};
        for above in directory.ancestors().skip(1) {
            match self.sync_name(above) {
                // No process of this service has created anything there.
                Err(error) if matches!(error.kind(), PermissionDenied | ReadOnlyFilesystem) => {}
                result => result?,
            }
        }
        Ok(())
    }

    /// Whether `path` still names this file.
    pub(crate) fn is_at(&self, fs: &dyn FileSystem, path: &Path) -> bool {
        match (fs.stat(path), self.stat()) {
            (Ok(named), Ok(open)) => named.identity == open.identity,
            _ => false,
        }
    }
}

struct Reader<'a> {
    file: &'a dyn OpenFile,
    at: u64,
}

impl Read for Reader<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let len = self.file.read_at(self.at, buffer)?;
        self.at += len as u64;
        Ok(len)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Access {
    Read,
    /// Reading and writing. If the process may not write the file, it can only read it.
    Write,
}

/// The owner and the permissions of a new file. Only a privileged process can give a file away.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Rights<'a> {
    /// Only the owner of this directory can read it.
    PrivateIn(&'a Path),
    /// It has the usual permissions, and the owner of this file if that exists.
    OwnerOf(&'a Path),
    /// It has the owner and the permissions of this file. Without that file, it is private.
    Like(&'a Path),
}

/// The free bytes of a volume.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FreeSpace {
    /// The bytes that every user can write.
    pub(crate) for_all: u64,
    /// The free bytes including root's reserve, or 0 if this process has no such reserve. Root may
    /// not get all of them.
    pub(crate) for_root: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    File,
    Directory,
    /// A device, a pipe or a socket.
    Other,
}

/// What a file system tells about a file. The times count from the Unix epoch.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Stat {
    pub(crate) kind: Kind,
    pub(crate) len: u64,
    /// The id of the user. It is 0 for root, and on a platform without owners.
    pub(crate) owner: u32,
    /// The numbers of the volume and of the file. Windows has 0 for the first.
    pub(crate) identity: [u64; 2],
    /// The time of the last write. A program that restores a backup can set it.
    pub(crate) modified: Duration,
    /// The time of the last change of any kind, which no program can set. `None` on Windows.
    pub(crate) changed: Option<Duration>,
    /// Whether the file has lost its last name, so that it ends when it is closed.
    pub(crate) is_deleted: bool,
}

impl Stat {
    /// Converts the part of a file's metadata that every platform has.
    pub(super) fn portable(file: &std::fs::Metadata) -> Stat {
        let kind = match (file.is_file(), file.is_dir()) {
            (true, _) => Kind::File,
            (_, true) => Kind::Directory,
            _ => Kind::Other,
        };
        let modified = file.modified().unwrap_or(std::time::UNIX_EPOCH);
        Stat {
            kind,
            len: file.len(),
            owner: 0,
            identity: [0; 2],
            modified: modified.duration_since(std::time::UNIX_EPOCH).unwrap_or_default(),
            changed: None,
            is_deleted: false,
        }
    }
}

pub(crate) fn with_suffix(path: &Path, suffix: &str) -> PathBuf {
    let mut name = OsString::from(path);
    name.push(suffix);
    name.into()
}

/// Creates an empty file at `path`, in the place of any other.
pub(crate) fn create_anew(
    fs: &dyn FileSystem,
    path: &Path,
    rights: Rights<'_>,
) -> io::Result<File> {
    // Do not reuse a file that a crash has left: it can be read-only, or another user's.
    match fs.remove(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => fs.create(path, rights),
    }
}
