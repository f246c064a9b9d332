//! The reasons why a thread that waits for a node's sockets wakes up.

/// The maximum number of sockets that one poll reports.
pub(crate) const MAX_READY: usize = 64;

/// A socket that has become readable or writable.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Ready {
    pub(crate) token: mio::Token,
    pub(crate) is_readable: bool,
    pub(crate) may_have_ended: bool,
}

/// The reasons why a node's background thread has woken up, besides a deadline.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Causes {
    /// Whether the thread's flag may be set.
    pub(crate) flag: bool,
    /// Whether a socket may be ready.
    pub(crate) sockets: bool,
}

/// The reason why a reader that has borrowed a node's sockets has woken up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(
    not(target_os = "linux"),
    expect(dead_code, reason = "no reader can borrow the sockets")
)]
pub(crate) enum Sleep {
    /// The reader's flag is set, or the time has passed.
    Over,
    SocketIsReady,
    /// A signal handler has run in this thread.
    Interrupted,
}
