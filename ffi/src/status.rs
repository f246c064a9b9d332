//! Status codes, and their mapping from Rust errors.

use std::borrow::Cow;
use std::ffi::{CStr, c_char};

use plasmid::{Error, ErrorKind, ViolatedLimit};

/// The result of a function: `PLASMID_OK` or an error code. Future versions may add codes, so treat
/// an unknown code as an error. Each code keeps its number and its meaning.
pub type plasmid_status = i32;

/// Success.
pub const PLASMID_OK: plasmid_status = 0;

/// There is no such key or participant, or an iterator has reached its end.
pub const PLASMID_NOT_FOUND: plasmid_status = 1;

/// The output buffer is too short. `*out_len` is set to the required capacity. The call has no
/// other effect.
pub const PLASMID_BUFFER_TOO_SHORT: plasmid_status = 2;

/// An argument is not valid, for example a NULL pointer or an unknown option.
pub const PLASMID_INVALID_ARGUMENT: plasmid_status = 3;

/// A message, snapshot or file is corrupt, or is not in plasmid's format. The host and the file are
/// unchanged. If a stream or an exchange returns this status, close the connection.
pub const PLASMID_MALFORMED: plasmid_status = 4;

/// A limit would be exceeded. The error text and `plasmid_error_limit` name the limit. Nothing has
/// changed, unless it is a peer that refuses a write.
pub const PLASMID_LIMIT: plasmid_status = 5;

/// Another thread is using this stream, exchange, batch, receipt or iterator. Nothing has changed.
/// Try again.
pub const PLASMID_BUSY: plasmid_status = 6;

/// The message, snapshot or file belongs to another cluster, or the file belongs to another
/// participant. Nothing has changed.
pub const PLASMID_FOREIGN: plasmid_status = 7;

/// The host refuses writes because another process is using its id. Nothing has changed.
///
/// This is a configuration error: stop one of the two processes. The host accepts writes again once
/// the other process has been silent for a minute, or immediately after `plasmid_host_renew`.
///
/// A host that was inherited through fork() also returns this status. In the child, create a new
/// host with a different id.
pub const PLASMID_CONFLICT: plasmid_status = 8;

/// The library has a bug (a Rust panic), or the operating system could not provide random numbers,
/// memory, a thread or a file descriptor.
///
/// If a panic interrupted a change, every later call on the handle and on its host also returns
/// this status. Read the error text, and free the handle.
pub const PLASMID_INTERNAL: plasmid_status = 9;

/// An I/O error occurred on the host's file. The error text includes the operating system's error.
///
/// A host that was already open refuses writes. After a shortage of space or descriptors, it writes
/// again by itself. After any other error, free the host and open the file again.
pub const PLASMID_STORE: plasmid_status = 10;

/// The host has left the cluster (`plasmid_host_leave`), so it refuses writes to its own map.
/// Nothing has changed. Call `plasmid_host_renew` to rejoin.
pub const PLASMID_LEFT: plasmid_status = 11;

/// The host or its node has been closed, so the host is read-only. Nothing has changed.
pub const PLASMID_CLOSED: plasmid_status = 12;

/// Another host has the file open, in this process or in another one. Nothing has changed.
pub const PLASMID_IN_USE: plasmid_status = 13;

/// The message is not sealed, but this host has secrets (`plasmid_config_add_secret`). Nothing has
/// changed. If the sender belongs to this cluster, it needs the same secrets.
pub const PLASMID_UNSEALED: plasmid_status = 14;

/// The message is sealed with a secret that this host does not have. Nothing has changed. If the
/// sender belongs to this cluster, check that both hosts have the same secrets.
pub const PLASMID_UNKNOWN_SECRET: plasmid_status = 15;

/// The timeout of a blocking call expired.
pub const PLASMID_TIMED_OUT: plasmid_status = 16;

/// A node cannot listen on an address, or cannot use it as a seed. The error text gives the reason.
/// Nothing has changed.
pub const PLASMID_ADDRESS: plasmid_status = 17;

/// The node is closed, but no member that stays is known to have its last shared writes or
/// messages. The error text gives the reason.
pub const PLASMID_UNCONFIRMED: plasmid_status = 18;

// Never reuse the number of a status code, even after the code is removed. 1012 is taken.

/// Return the name of a status, such as `"PLASMID_NOT_FOUND"`, or `"unknown status"`. The string is
/// static and NUL-terminated.
#[unsafe(no_mangle)]
pub extern "C" fn plasmid_status_name(status: plasmid_status) -> *const c_char {
    name(status).as_ptr()
}

pub(crate) const fn name(status: plasmid_status) -> &'static CStr {
    match status {
        PLASMID_OK => c"PLASMID_OK",
        PLASMID_NOT_FOUND => c"PLASMID_NOT_FOUND",
        PLASMID_BUFFER_TOO_SHORT => c"PLASMID_BUFFER_TOO_SHORT",
        PLASMID_INVALID_ARGUMENT => c"PLASMID_INVALID_ARGUMENT",
        PLASMID_MALFORMED => c"PLASMID_MALFORMED",
        PLASMID_LIMIT => c"PLASMID_LIMIT",
        PLASMID_BUSY => c"PLASMID_BUSY",
        PLASMID_FOREIGN => c"PLASMID_FOREIGN",
        PLASMID_CONFLICT => c"PLASMID_CONFLICT",
        PLASMID_INTERNAL => c"PLASMID_INTERNAL",
        PLASMID_STORE => c"PLASMID_STORE",
        PLASMID_LEFT => c"PLASMID_LEFT",
        PLASMID_CLOSED => c"PLASMID_CLOSED",
        PLASMID_IN_USE => c"PLASMID_IN_USE",
        PLASMID_UNSEALED => c"PLASMID_UNSEALED",
        PLASMID_UNKNOWN_SECRET => c"PLASMID_UNKNOWN_SECRET",
        PLASMID_TIMED_OUT => c"PLASMID_TIMED_OUT",
        PLASMID_ADDRESS => c"PLASMID_ADDRESS",
        PLASMID_UNCONFIRMED => c"PLASMID_UNCONFIRMED",
        _ => c"unknown status",
    }
}

/// The error of a call: the status to return, and the details to record in the handle.
///
/// Its conversions are not inlined, because every function of the interface would contain them.
pub(crate) struct Failure {
    pub(crate) status: plasmid_status,
    pub(crate) text: Cow<'static, str>,
    /// Boxed, because the result of every call has room for a failure.
    pub(crate) limit: Option<Box<ViolatedLimit>>,
}

/// The result of a call.
pub(crate) type Outcome<T = ()> = Result<T, Failure>;

impl Failure {
    pub(crate) fn new(status: plasmid_status, text: impl Into<Cow<'static, str>>) -> Self {
        Failure { status, text: text.into(), limit: None }
    }

    pub(crate) fn not_found(text: &'static str) -> Self {
        Failure::new(PLASMID_NOT_FOUND, text)
    }

    pub(crate) fn invalid(text: impl Into<Cow<'static, str>>) -> Self {
        Failure::new(PLASMID_INVALID_ARGUMENT, text)
    }

    pub(crate) fn panicked() -> Self {
        Failure::new(PLASMID_INTERNAL, "a call has panicked: free this handle")
    }
}

impl Clone for Failure {
    #[cold]
    #[inline(never)]
    fn clone(&self) -> Self {
        Failure { status: self.status, text: self.text.clone(), limit: self.limit.clone() }
    }
}

impl<E: Into<Error>> From<E> for Failure {
    #[cold]
    #[inline(never)]
    fn from(error: E) -> Self {
        let error = error.into();
        Failure {
            status: status_of_kind(error.kind()),
            text: error.to_string().into(),
            limit: error.limit().map(Box::new),
        }
    }
}

const fn status_of_kind(kind: ErrorKind) -> plasmid_status {
    match kind {
        ErrorKind::InvalidArgument | ErrorKind::InvalidSecret | ErrorKind::OwnParticipant => {
            PLASMID_INVALID_ARGUMENT
        }
        ErrorKind::Limit => PLASMID_LIMIT,
        ErrorKind::Budget => PLASMID_BUFFER_TOO_SHORT,
        ErrorKind::UnknownParticipant => PLASMID_NOT_FOUND,
        ErrorKind::Malformed | ErrorKind::Damaged => PLASMID_MALFORMED,
        ErrorKind::Foreign => PLASMID_FOREIGN,
        ErrorKind::Unsealed => PLASMID_UNSEALED,
        ErrorKind::UnknownSecret => PLASMID_UNKNOWN_SECRET,
        ErrorKind::Conflict => PLASMID_CONFLICT,
        ErrorKind::Left => PLASMID_LEFT,
        ErrorKind::Closed => PLASMID_CLOSED,
        ErrorKind::Store => PLASMID_STORE,
        ErrorKind::InUse => PLASMID_IN_USE,
        ErrorKind::Address => PLASMID_ADDRESS,
        ErrorKind::TimedOut => PLASMID_TIMED_OUT,
        ErrorKind::Unconfirmed => PLASMID_UNCONFIRMED,
        // `System`, `Internal`, and kinds that the library may add.
        _ => PLASMID_INTERNAL,
    }
}
