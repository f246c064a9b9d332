//! The error types.

pub(crate) mod kind;
pub(crate) mod limit;

use std::fmt;
use std::io;
use std::path::{Path, PathBuf};

use crate::sys;
use crate::sys::files::{is_held, lacks_descriptors};

/// The error type of this crate. Unless a variant documents otherwise, the failed call had no
/// effect.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Error {
    /// The protocol core refused the call.
    Host(plasmid_core::Error),
    /// The host's file cannot be opened, read or written.
    ///
    /// If the file was already open, the host refuses writes. Reading still works.
    ///
    /// After a shortage of disk space, descriptors or memory, each write and each tick tries again.
    /// The host first stores the change whose write had failed, which then becomes visible. The
    /// same holds if the host's files were removed, and another host has taken their path.
    ///
    /// Any other error is permanent, because it is unknown which of the last changes reached the
    /// disk. Reopen the file to continue.
    File {
        /// The path of the file, or `None` for a custom [`Disk`](crate::Disk).
        path: Option<PathBuf>,
        /// The reason.
        error: FileError,
    },
    /// The host was inherited through a fork. The child must create its own host with another id.
    Forked,
    /// The host was closed. Reading still works.
    Closed,
    /// An earlier call panicked, so the host may be inconsistent and refuses every call. This is a
    /// bug in the library, or in a closure passed to [`Host::change`](crate::Host::change).
    Panicked,
    /// The operating system could not provide random numbers. In WebAssembly, the program has not
    /// called `set_platform`.
    Entropy,
    /// The process has too many open files.
    Descriptors,
    /// The operating system could not start a thread. A [`Gossiper`](crate::Gossiper) needs none.
    Threads,
    /// A node cannot use an address, or its cluster name is empty. The text gives the reason.
    Address(String),
    /// A wait timed out. The text describes the condition that was not met. In WebAssembly, every
    /// wait that would block fails with this error at once.
    TimedOut(String),
    /// A node has closed, but no member that stays is known to have its last shared writes or
    /// messages. The text gives the reason.
    Unconfirmed(String),
    /// An option or an environment variable is invalid.
    Option(InvalidOption),
    /// So many peers have refused a write that too few are left to confirm it. The write stays on
    /// this host.
    #[non_exhaustive]
    Refused {
        /// Names each of these peers, and the limit or the clock that is the cause.
        text: String,
        /// The name of the first such limit, the size that exceeds it, and the peer's maximum.
        /// `None` if the peer does not publish its limits, or if none of them is clearly exceeded.
        limit: Option<(&'static str, u64, u64)>,
        /// The name and the maximum of a limit whose use this host cannot measure, and which the
        /// text gives as the cause. [`Error::limit`] returns this if `limit` is `None`.
        #[doc(hidden)]
        likely_limit: Option<(&'static str, u64)>,
    },
}

/// The error for an unknown option name or an invalid value. Its message lists the valid choices.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InvalidOption(pub(crate) String);

/// The reason why a host's file cannot be used. Unless a variant documents otherwise, the file is
/// unchanged.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum FileError {
    /// An I/O operation failed. The file may contain all, some or none of the last changes.
    Io {
        /// The operation that failed, such as `read`.
        doing: &'static str,
        /// The kind of I/O error.
        kind: io::ErrorKind,
        /// The operating system's error code, if there is one. On Unix, it is an `errno`.
        code: Option<i32>,
        /// A human-readable description.
        text: String,
    },
    /// Another host has the file open, in this process or in another one.
    InUse,
    /// The file is not a `plasmid` state file.
    NotAState,
    /// The file belongs to another participant, or to another cluster.
    Foreign,
    /// The file was written by a newer version of this library.
    Newer {
        /// The version of the file's format.
        format: u32,
    },
    /// Data that had been stored durably is missing or corrupt.
    Damaged {
        /// The offset at which the invalid data starts.
        at: u64,
    },
    /// The contents violate a rule of the format, which the text describes.
    Malformed(&'static str),
}

impl Error {
    pub(crate) fn file(path: Option<&Path>, error: FileError) -> Self {
        Error::File { path: path.map(Path::to_owned), error }
    }

    /// The kind of the I/O error, if this is one.
    pub(crate) const fn io_kind(&self) -> Option<io::ErrorKind> {
        match self {
            Error::File { error: FileError::Io { kind, .. }, .. } => Some(*kind),
            _ => None,
        }
    }

    /// Whether a file operation lacked space, descriptors or memory, or another program had the
    /// file open. Such an error can be temporary.
    pub(crate) fn is_shortage(&self) -> bool {
        use io::ErrorKind::{FileTooLarge, OutOfMemory, QuotaExceeded, StorageFull};
        let Error::File { error: FileError::Io { kind, code, .. }, .. } = self else {
            return false;
        };
        matches!(kind, StorageFull | QuotaExceeded | FileTooLarge | OutOfMemory)
            || lacks_descriptors(*code)
            || is_held(*code)
    }
}

impl InvalidOption {
    /// Fails on a platform without files.
    pub(crate) fn check_has_files() -> Result<(), Self> {
        let text = "WebAssembly has no files: store a snapshot of the host, and restore it";
        if sys::HAS_FILES { Ok(()) } else { Err(InvalidOption(text.to_owned())) }
    }
}

impl FileError {
    pub(crate) fn io(doing: &'static str, error: &io::Error) -> Self {
        FileError::advising(doing, error, "")
    }

    /// Like [`io`](FileError::io), for a state file. Its host gives it up after an unknown error.
    pub(crate) fn of_state_file(doing: &'static str, error: &io::Error) -> Self {
        FileError::advising(doing, error, "; open the file again to continue")
    }

    /// `advice` follows the text of an error whose cause is unknown.
    fn advising(doing: &'static str, error: &io::Error, advice: &str) -> Self {
        let text = match error.kind() {
            io::ErrorKind::NotFound => "its directory does not exist".to_owned(),
            io::ErrorKind::NotADirectory => "a part of its path is not a directory".to_owned(),
            io::ErrorKind::IsADirectory => "it is a directory, not a file".to_owned(),
            io::ErrorKind::PermissionDenied => "this process has no permission".to_owned(),
            io::ErrorKind::StorageFull => "the disk is full; free some space".to_owned(),
            io::ErrorKind::QuotaExceeded => format!("{error}; free some space"),
            io::ErrorKind::FileTooLarge => format!("{error}; raise the limit (ulimit -f)"),
            io::ErrorKind::OutOfMemory => error.to_string(),
            _ if lacks_descriptors(error.raw_os_error()) => Error::Descriptors.to_string(),
            _ if is_held(error.raw_os_error()) => "another program has it open".to_owned(),
            io::ErrorKind::ResourceBusy if doing == "replace" => {
                "it is a mount point; mount its directory instead".to_owned()
            }
            // Opening the same path again cannot help, so do not suggest it.
            io::ErrorKind::AlreadyExists
            | io::ErrorKind::InvalidFilename
            | io::ErrorKind::InvalidInput
            | io::ErrorKind::ReadOnlyFilesystem => error.to_string(),
            _ => format!("{error}{advice}"),
        };
        FileError::Io { doing, kind: error.kind(), code: error.raw_os_error(), text }
    }

    fn fmt(&self, path: &str, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let restore = "keep a copy of it, and then restore a backup or choose another path";
        match self {
            FileError::Io { doing, text, .. } => write!(f, "cannot {doing} {path}: {text}"),
            FileError::InUse => write!(
                f,
                "another host has {path} open: close that host first, or if its process has ended, \
                 the children that it has forked"
            ),
            FileError::NotAState => {
                write!(f, "{path} is not a plasmid state file: choose another path")
            }
            FileError::Foreign => write!(
                f,
                "{path} belongs to another participant or cluster: choose another path, or open it \
                 with the same id and cluster as before"
            ),
            FileError::Newer { format } => write!(
                f,
                "a newer version of plasmid has written {path} (format {format}): use that version"
            ),
            FileError::Damaged { at: 0 } => write!(
                f,
                "{path} is damaged at byte 0: {restore}. If it is empty because it was created in \
                 advance, delete it: a host creates its own file"
            ),
            FileError::Damaged { at } => write!(f, "{path} is damaged at byte {at}: {restore}"),
            FileError::Malformed(rule) => write!(f, "{path} is damaged ({rule}): {restore}"),
        }
    }
}

impl From<plasmid_core::Error> for Error {
    fn from(error: plasmid_core::Error) -> Self {
        Error::Host(error)
    }
}

impl From<InvalidOption> for Error {
    fn from(error: InvalidOption) -> Self {
        Error::Option(error)
    }
}

impl fmt::Display for InvalidOption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for InvalidOption {}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Error::Host(error) => error.fmt(f),
            Error::File { path: Some(path), error } => {
                error.fmt(&format!("'{}'", path.display()), f)
            }
            Error::File { path: None, error } => error.fmt("the host's file", f),
            Error::Forked => f.write_str(
                "the host belongs to the parent process; after a fork, create a node or a host \
                 with a new id",
            ),
            Error::Closed => {
                f.write_str("the host is closed, so it no longer changes: create a new one")
            }
            Error::Panicked => f.write_str("an earlier call has panicked, so the host is unusable"),
            Error::Entropy => f.write_str(sys::NO_ENTROPY),
            Error::Descriptors => {
                f.write_str("too many open files: close some, or raise the limit (ulimit -n)")
            }
            Error::Threads => f.write_str(
                "cannot start a thread, because this process forbids threads or has too many: \
                 allow more (ulimit -u, or `insecure-fork-wanted` in HAProxy), or use a gossiper, \
                 which needs no thread",
            ),
            Error::Address(text)
            | Error::TimedOut(text)
            | Error::Unconfirmed(text)
            | Error::Refused { text, .. } => f.write_str(text),
            Error::Option(error) => error.fmt(f),
        }
    }
}

impl std::error::Error for Error {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            // `Display` already prints the inner error, so skip it in the chain.
            Error::Host(error) => error.source(),
            _ => None,
        }
    }
}
