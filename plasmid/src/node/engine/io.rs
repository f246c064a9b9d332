//! The interface between the engine and its driver: the time, events and actions. The engine is the
//! node's logic, and the driver does its I/O. *Siblings* are the other nodes of this machine. They
//! exchange changes through the *ring*, a buffer in shared memory.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use plasmid_core::internal::{Invitation, Warning};

use crate::error::Error;
use crate::node::memory::Memory;
use crate::node::seeds::Seed;
use crate::node::status::Status;
use crate::node::trust::Distrust;

/// Ignores the errors after which the host can still gossip: it has left, or its file has failed.
/// The node must keep running, so that peers receive the host's last changes.
pub(super) fn ignore_nonfatal<T: Default>(result: Result<T, Error>) -> Result<T, Error> {
    match result {
        Err(Error::Host(_) | Error::File { .. }) => Ok(T::default()),
        result => result,
    }
}

/// Identifies a connection, or an attempt to open one. An id is never 0, and is never reused.
pub(crate) type LinkId = usize;

/// The operating system probes a connection that is idle for this long. Some firewalls
/// forget one after 30 s.
pub(crate) const KEEP_ALIVE: Duration = Duration::from_secs(25);

/// A change of the ring that a node uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RingStep {
    /// Create a ring. Without `is_forced`, do nothing if the machine has one for this cluster.
    Create {
        is_forced: bool,
    },
    /// Ask a sibling for its ring. There may be no answer.
    Join(Invitation),
    Leave,
}

/// What a failed system call means for the ring.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Setback {
    /// The socket at which a sibling hands out its ring is full or gone. The next request will
    /// probably work.
    Lost,
    /// A process lacks descriptors or memory, which can pass.
    Shortage,
    /// The system does not let this process share memory.
    Refusal,
}

/// The result of resolving one DNS name, or of reading one file of seed addresses.
#[derive(Debug, Default)]
pub(crate) struct Found {
    /// The addresses. A file can also list names, which get lookups of their own.
    pub(crate) seeds: Vec<Seed>,
    /// What is wrong with the name, the file or its lines. Empty for a pipe that was read before.
    pub(crate) problems: Vec<String>,
    /// Whether an empty result means that there is no such seed, and not that the lookup failed.
    pub(crate) is_absent: bool,
}

/// Something that the program asks of the engine.
#[derive(Debug)]
pub(crate) enum Request {
    Join(Join),
    /// Wait for peers to receive this node's state, and finish. `Node::leave` sets the timeout.
    Close(Option<Duration>),
}

/// A call of `Node::join`.
#[derive(Debug)]
pub(crate) struct Join {
    pub(crate) seeds: Vec<Seed>,
    /// The number of different seeds in all calls so far.
    pub(crate) joined: usize,
    /// Whether `wait_ready` has ever returned.
    pub(crate) has_told_ready: bool,
}

/// Work for the node's disk. At most one job of each kind runs at a time.
#[derive(Clone, Debug)]
pub(crate) enum Job {
    /// Write the new shared keys to the data directory, without waiting for the disk.
    Append,
    /// Tick a host that has a file, and make all its files survive a power cut.
    Sync {
        /// Whether the state file must get all that the host has received.
        copies: bool,
        /// The members' addresses, which are saved for finding the cluster after a restart.
        addresses: Vec<SocketAddr>,
    },
}

/// The result of a [`Job`].
#[derive(Debug, Default)]
pub(crate) struct Stored {
    /// Whether the data directory has taken the keys, or the state file the host's changes.
    pub(crate) is_stored: bool,
    /// Whether a sync would make the data directory smaller.
    pub(crate) is_oversized: bool,
    pub(crate) file_problem: Option<String>,
    /// The problems of the data directory, if the job has found out.
    pub(crate) data_problems: Option<Vec<String>>,
    pub(crate) warnings: Vec<String>,
}

/// How closing has gone.
#[derive(Debug, Default)]
pub(crate) struct Ending {
    /// The node's last warnings, about writes that may be lost.
    pub(crate) warnings: Vec<String>,
    /// Set if writes of this node may be lost, although its cluster may live on.
    pub(crate) loss: Option<Error>,
    /// Set if the time was over before enough peers had confirmed.
    pub(crate) unconfirmed: Option<Error>,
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

impl Ends {
    /// Whether the connection stays on this machine.
    pub(crate) fn is_local(self) -> bool {
        self.local.ip() == self.remote.ip()
    }
}

/// Something that has happened outside of the engine.
pub(crate) enum EngineEvent<'a> {
    /// The program has written to the host, or has called `wait_seen`.
    Woken,
    Received(LinkId, &'a [u8]),
    /// The first bytes of a connection have come from a process that this node does not trust.
    Distrusted(LinkId, Distrust, &'a [u8]),
    /// The driver has woken up, and siblings may have written to the ring.
    Rung,
    /// A [`RingStep`] has brought new memory, which replaces any other.
    RingMapped(Memory, Invitation),
    /// A system call for the ring has failed.
    RingFailed(Setback, io::Error),
    /// The driver has read from all sockets that were ready.
    Drained,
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
    /// The answer to [`Action::Verify`], if the machine no longer has this address.
    AddressGone(IpAddr),
    /// An [`Action::Borrow`] has found this port free.
    Borrowed(u16),
    Requested(Request),
    /// An [`Action::Store`] has finished.
    Stored(Job, Stored),
    /// An [`Action::LookUp`] has finished.
    LookedUp(Seed, Found),
}

/// Something that the driver must do.
#[derive(Debug)]
pub(crate) enum Action {
    /// Write these bytes, which are whole frames.
    Send(LinkId, Vec<u8>),
    Ring(RingStep),
    Connect(LinkId, SocketAddr),
    /// Close a connection, or abandon an attempt. The driver reports no more events about it.
    Close(LinkId),
    /// Find out whether the machine still has this address.
    Verify(IpAddr),
    /// Also listen on the first of these ports that is free, in place of any earlier extra port.
    Borrow(Vec<u16>),
    /// Stop listening on the extra port that `Borrow` has opened.
    GiveBack,
    /// Do this job, without blocking.
    Store(Job),
    /// Resolve this name or read this file, without blocking.
    LookUp(Seed),
    /// Show the program the status, if it has changed, and log the notes, without blocking.
    Report(Option<Box<Status>>, Vec<Warning>),
    /// Close all connections and the host. This is the last action.
    Finish(Ending),
}
