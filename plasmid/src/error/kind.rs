//! The one classification of errors, which each binding translates to its own classes or codes.

use std::path::Path;

use plasmid_core::Error as Core;

use crate::error::{Error, FileError};

/// The class of an [`Error`], returned by [`Error::kind`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum ErrorKind {
    /// An option or an environment variable is invalid.
    InvalidArgument,
    /// A secret is invalid, or the list of secrets is empty.
    InvalidSecret,
    /// An argument, an option or a message violates a limit, of this host or of a peer.
    Limit,
    /// The size limit (`budget`) that the caller has passed is too small for any message.
    Budget,
    /// The host knows no participant with the given id.
    UnknownParticipant,
    /// The host was asked to evict itself.
    OwnParticipant,
    /// The bytes are not a valid message or snapshot.
    Malformed,
    /// A message, a snapshot or a file belongs to another cluster or participant.
    Foreign,
    /// A message is not encrypted, but the host has secrets.
    Unsealed,
    /// A message is encrypted with a secret that the host does not have.
    UnknownSecret,
    /// Another process uses the host's id, or the host was inherited through a fork.
    Conflict,
    /// The host has left its cluster.
    Left,
    /// The host is closed.
    Closed,
    /// A file cannot be read or written.
    Store,
    /// Another host has the file open.
    InUse,
    /// A file is damaged, too new, or not a state file.
    Damaged,
    /// A node cannot use an address, or has no cluster name.
    Address,
    /// A wait has timed out, or a call that does not wait needs a member that is ready.
    TimedOut,
    /// A node has closed, and its last writes may be lost.
    Unconfirmed,
    /// The operating system has no descriptors, threads or random numbers left.
    System,
    /// The library has a bug.
    Internal,
}

impl ErrorKind {
    /// A stable name in capitals, such as `TIMED_OUT`.
    pub const fn code(self) -> &'static str {
        match self {
            ErrorKind::InvalidArgument => "INVALID_ARGUMENT",
            ErrorKind::InvalidSecret => "INVALID_SECRET",
            ErrorKind::Limit => "LIMIT",
            ErrorKind::Budget => "BUDGET",
            ErrorKind::UnknownParticipant => "UNKNOWN_PARTICIPANT",
            ErrorKind::OwnParticipant => "OWN_PARTICIPANT",
            ErrorKind::Malformed => "MALFORMED",
            ErrorKind::Foreign => "FOREIGN",
            ErrorKind::Unsealed => "UNSEALED",
            ErrorKind::UnknownSecret => "UNKNOWN_SECRET",
            ErrorKind::Conflict => "CONFLICT",
            ErrorKind::Left => "LEFT",
            ErrorKind::Closed => "CLOSED",
            ErrorKind::Store => "STORE",
            ErrorKind::InUse => "IN_USE",
            ErrorKind::Damaged => "DAMAGED",
            ErrorKind::Address => "ADDRESS",
            ErrorKind::TimedOut => "TIMED_OUT",
            ErrorKind::Unconfirmed => "UNCONFIRMED",
            ErrorKind::System => "SYSTEM",
            ErrorKind::Internal => "INTERNAL",
        }
    }
}

impl Error {
    /// The class of this error.
    pub const fn kind(&self) -> ErrorKind {
        match self {
            Error::Host(error) => core_kind(error),
            Error::File { error, .. } => match error {
                FileError::Io { .. } => ErrorKind::Store,
                FileError::InUse => ErrorKind::InUse,
                FileError::Foreign => ErrorKind::Foreign,
                FileError::NotAState
                | FileError::Newer { .. }
                | FileError::Damaged { .. }
                | FileError::Malformed(_) => ErrorKind::Damaged,
            },
            Error::Forked => ErrorKind::Conflict,
            Error::Closed => ErrorKind::Closed,
            Error::Panicked => ErrorKind::Internal,
            Error::Entropy | Error::Descriptors | Error::Threads => ErrorKind::System,
            Error::Address(_) => ErrorKind::Address,
            Error::TimedOut(_) => ErrorKind::TimedOut,
            Error::Unconfirmed(_) => ErrorKind::Unconfirmed,
            Error::Refused { .. } => ErrorKind::Limit,
            Error::Option(_) => ErrorKind::InvalidArgument,
        }
    }

    /// The operating system's error code (`errno`) of a failed file operation. On Windows, it is
    /// the nearest `errno` of the C library, and [`FileError::Io`] has the original code.
    pub const fn os_code(&self) -> Option<i32> {
        match self {
            Error::File { error: FileError::Io { kind, code: Some(code), .. }, .. } => {
                Some(crate::sys::files::errno(*kind, *code))
            }
            _ => None,
        }
    }

    /// The path of the file that this error is about.
    pub fn path(&self) -> Option<&Path> {
        match self {
            Error::File { path, .. } => path.as_deref(),
            _ => None,
        }
    }
}

const fn core_kind(error: &Core) -> ErrorKind {
    match error {
        Core::Malformed(_) => ErrorKind::Malformed,
        Core::Foreign => ErrorKind::Foreign,
        Core::Unsealed => ErrorKind::Unsealed,
        Core::UnknownSecret => ErrorKind::UnknownSecret,
        Core::InvalidSecret | Core::NoSecret => ErrorKind::InvalidSecret,
        Core::Limit { .. } | Core::Overflow => ErrorKind::Limit,
        Core::Untimed => ErrorKind::InvalidArgument,
        Core::BudgetTooSmall { .. } => ErrorKind::Budget,
        Core::Conflict => ErrorKind::Conflict,
        Core::Left => ErrorKind::Left,
        Core::UnknownParticipant => ErrorKind::UnknownParticipant,
        Core::OwnParticipant => ErrorKind::OwnParticipant,
        Core::Store => ErrorKind::Store,
        Core::NotReady => ErrorKind::TimedOut,
        _ => ErrorKind::Internal,
    }
}
