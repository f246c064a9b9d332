//! The interface between the engine and its driver: the time, events and actions.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use crate::node::seeds::Seed;

/// Identifies a connection, or an attempt to open one. An id is never 0, and is never reused.
pub(crate) type LinkId = usize;

/// The result of looking up one name or one file.
#[derive(Debug, Default)]
pub(crate) struct Found {
    /// The addresses. A file can also list names, which get lookups of their own.
    pub(crate) seeds: Vec<Seed>,
    /// What is wrong with the name, the file or its lines. A drained pipe has none.
    pub(crate) problems: Vec<String>,
    /// Whether an empty result means that there is no such seed, and not that the lookup failed.
    pub(crate) is_absent: bool,
}

impl Found {
    /// Whether the result is final. A name server that does not answer proves nothing.
    pub(crate) const fn is_definite(&self) -> bool {
        !self.seeds.is_empty() || self.is_absent
    }
}

/// The calls of `Node::join` that the engine has not seen yet.
#[derive(Debug)]
pub(crate) struct Join {
    pub(crate) seeds: Vec<Seed>,
    /// The number of all calls so far.
    pub(crate) number: u64,
    /// Whether `wait_ready` has ever returned.
    pub(crate) has_told_ready: bool,
}

/// The current time.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Now {
    /// The monotonic time since the start of the node.
    pub(crate) uptime: Duration,
    /// The time since the Unix epoch, by the machine's clock. It can be wrong, and can jump.
    pub(crate) wall: Duration,
}

/// The addresses of the two ends of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Ends {
    pub(crate) local: SocketAddr,
    pub(crate) remote: SocketAddr,
}

/// Something that has happened outside of the engine.
#[derive(Debug)]
pub(crate) enum Event<'a> {
    /// The program has written to the host, or has called `wait_seen`.
    Woken,
    Received(LinkId, &'a [u8]),
    /// The socket has not taken all bytes of the last [`Action::Send`]. The driver keeps the rest.
    Blocked(LinkId),
    /// The socket has taken the rest.
    Unblocked(LinkId),
    /// An [`Action::Connect`] has succeeded.
    Connected(LinkId, Ends),
    ConnectFailed(LinkId, io::Error),
    /// Another process has connected. The id comes from `Engine::new_id`.
    Accepted(LinkId, Ends),
    /// The peer has closed the connection, or the network has failed.
    Closed(LinkId),
    /// The program has added seeds.
    Join(Join),
    /// An [`Action::LookUp`] has finished.
    LookedUp(Seed, Found),
}

/// Something that the driver must do.
#[derive(Debug)]
pub(crate) enum Action {
    /// Write these bytes, which are whole frames.
    Send(LinkId, Vec<u8>),
    Connect(LinkId, SocketAddr),
    /// Close a connection, or abandon an attempt. The driver reports no more events about it.
    Close(LinkId),
    /// Tick the host, which has a file, without blocking. This stores its new card.
    Store,
    /// Resolve this name or read this file, without blocking.
    LookUp(Seed),
}
