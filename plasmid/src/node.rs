//! The node: a host that discovers its cluster and gossips over TCP in a background thread.

pub(crate) mod builder;
mod card;
mod engine;
mod mailbox;
mod memory;
pub(crate) mod net;
mod network;
mod options;
mod report;
pub(crate) mod ring;
mod ring_end;
pub(crate) mod seeds;
#[cfg(test)]
mod simulation;
mod stats;
mod status;
mod survey;
pub(crate) mod trust;

use std::fmt;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::JoinHandle;
use std::time::Duration;

use plasmid_core::{MemberState, Status};

use crate::error::Error;
use crate::host::Host;
use crate::node::card::Card;
use crate::node::mailbox::Mailbox;
use crate::node::seeds::SeedParser;

pub use crate::node::card::place::Place;
pub use crate::node::mailbox::Event;
pub use crate::node::options::NodeOptions;
pub use crate::node::stats::Stats;

/// A host that discovers the other hosts of its cluster, and gossips with them automatically.
///
/// ```
/// use plasmid::{Node, NodeOptions};
///
/// # fn main() -> Result<(), plasmid::Error> {
/// // Processes that use the same cluster name find each other.
/// let node = Node::start("shop", NodeOptions::default())?;
///
/// // Only this node writes this key. The key disappears with the node.
/// node.host().set("load", "17")?;
///
/// // Every node may write this key. The newest write wins, and the value outlives its writer.
/// node.host().shared().set("flags/checkout", "new")?;
/// # Ok(())
/// # }
/// ```
///
/// The node runs in the background, and calls [`Host::tick`] automatically. Dropping the node
/// [closes](Node::close) it.
///
/// In a [forked child](crate::was_forked), an inherited node does not run. It has no events or
/// addresses, and its statistics are zero. Every read and write of its host fails.
pub struct Node {
    host: Host,
    mailbox: Arc<Mailbox>,
    /// The thread that runs the engine. It ends the node's other threads.
    thread: Mutex<Option<JoinHandle<()>>>,
    /// Whether seeds may be on other machines.
    allows_remote: bool,
}

/// A member of the cluster, as returned by [`Node::members`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    /// The id of the member.
    pub id: Vec<u8>,
    /// Whether the member is alive.
    pub state: MemberState,
    /// The addresses at which the member accepts connections, in order of preference. Empty if it
    /// does not listen.
    pub addresses: Vec<SocketAddr>,
    /// The version of plasmid that the member's last node or gossiper has published, such as
    /// `0.2.0`. `None` if it has had neither, and for members of 0.1.5.
    pub version: Option<String>,
}

impl Node {
    /// The node's host, for reading and writing. All its methods can be called from any thread.
    pub const fn host(&self) -> &Host {
        &self.host
    }

    /// Returns the addresses at which this node accepts connections, in order of preference. A node
    /// that listens on a wildcard address learns them from its connections.
    pub fn addresses(&self) -> Vec<SocketAddr> {
        if self.is_forked() {
            return Vec::new();
        }
        self.mailbox.status(|status| status.addresses.clone())
    }

    /// Returns all members that have not left or been evicted, including this node.
    ///
    /// # Errors
    ///
    /// Same as [`Host::get`].
    pub fn members(&self) -> Result<Vec<Member>, Error> {
        self.host.read(|host| {
            let all = host.view().participants().into_iter();
            let members = all.filter(|one| one.status() == Status::Present).map(|member| Member {
                id: member.id().to_vec(),
                state: member.member_state(),
                addresses: Card::parse(member.card().unwrap_or_default()).addresses,
                version: member.library_version().map(String::from),
            });
            members.collect()
        })
    }

    /// Returns the machine and the zone of a member. An unknown member has neither.
    ///
    /// # Errors
    ///
    /// Same as [`Host::get`].
    pub fn place(&self, member: impl AsRef<[u8]>) -> Result<Place, Error> {
        Ok(self.card_of(member.as_ref())?.unwrap_or_default().place)
    }

    fn card_of(&self, member: &[u8]) -> Result<Option<Card>, Error> {
        self.host.read(|host| host.participant(member)?.card().map(Card::parse))
    }

    /// Adds seeds, in the format of [`NodeOptions::seeds`]. Returns without waiting for a
    /// connection.
    ///
    /// # Errors
    ///
    /// [`Error::Address`] if any seed is invalid. None is added in that case.
    pub fn join(&self, addresses: &[impl AsRef<str>]) -> Result<(), Error> {
        self.host.check_open()?;
        self.mailbox.join(SeedParser::new(self.allows_remote).items(addresses)?);
        Ok(())
    }

    /// Waits until this node has completed a round with a peer, and so has received that peer's
    /// state. A node on this machine that is starting too does not count while a seed has yet to
    /// answer. Most programs need [`wait_ready`](Node::wait_ready) instead. An event loop can
    /// call either with a timeout of zero.
    ///
    /// # Errors
    ///
    /// [`Error::TimedOut`] after `timeout`, with the reason, such as a seed that did not answer.
    /// [`Error::Closed`] and [`Error::Forked`].
    pub fn wait_joined(&self, timeout: Duration) -> Result<(), Error> {
        self.host.check_open()?;
        self.mailbox.wait_joined(timeout)
    }

    /// Waits until this node has the state of its cluster, and returns `true`. Returns `false` as
    /// soon as it is clear that nobody has any. If the cluster can span machines, its members first
    /// get three seconds to call.
    ///
    /// A seed that is silent or refuses connections may hide the cluster, so the wait continues.
    /// Within ten seconds, a node stops waiting if it has stored keys, or another seed answers.
    ///
    /// A node that was ready stays ready, and a default id does not change afterwards, unless a
    /// running member turns out to have the same one.
    ///
    /// An event loop can call this with a timeout of zero whenever the host's
    /// [`News`](crate::News) is signalled.
    ///
    /// # Errors
    ///
    /// Same as [`wait_joined`](Node::wait_joined).
    pub fn wait_ready(&self, timeout: Duration) -> Result<bool, Error> {
        self.host.check_open()?;
        self.mailbox.wait_ready(timeout)
    }

    /// Returns the recent events with a [`number`](Event::number) greater than `after`. If there
    /// are none, waits for one. The result is empty if `timeout` passes or the node is closed
    /// first.
    ///
    /// Each event also goes to the crate `log`, as a warning with the target `plasmid`.
    pub fn events(&self, after: u64, timeout: Duration) -> Vec<Event> {
        if self.is_forked() {
            return Vec::new();
        }
        self.mailbox.wait_events(after, timeout)
    }

    /// Passes each past and future event to `printer`, for a language that has no logger. It runs
    /// in the node's thread, so it must neither block nor use the node. If it returns `false`, it
    /// gets that event again with the next one.
    #[doc(hidden)]
    pub fn set_printer(&self, printer: Option<fn(&str) -> bool>) {
        if !self.is_forked() {
            self.mailbox.set_printer(printer);
        }
    }

    /// Returns the statistics of the network. [`counters`](Node::counters) has these and more.
    pub fn stats(&self) -> Stats {
        if self.is_forked() {
            return Stats::default();
        }
        let refused = self.host.read(plasmid_core::Host::refused_messages).unwrap_or_default();
        Stats { refused, ..self.mailbox.stats() }
    }

    /// Closes the node. It first waits until three other hosts have received its state, or all of
    /// them if there are fewer. Meanwhile, writes fail with [`Error::Closed`].
    ///
    /// If shared writes could be lost, it waits up to two seconds, or up to five minutes while a
    /// large state delays them. Otherwise it waits at most a quarter of a second.
    ///
    /// A node with a file remains a member, and resumes when the file is reopened. A node without a
    /// file leaves the cluster permanently. A second call does nothing.
    ///
    /// # Errors
    ///
    /// [`Error::Unconfirmed`] if its shared writes or messages may be lost, unless the cluster ends
    /// with it. [`Error::File`] if the file cannot be written. The node is closed anyway.
    pub fn close(&self) -> Result<(), Error> {
        self.begin_close();
        self.wait_closed(Duration::MAX)
    }

    /// Starts to [close](Node::close) the node, without blocking.
    pub fn begin_close(&self) {
        if !self.is_forked() {
            self.mailbox.close(None);
        }
    }

    /// Waits for the end of [`begin_close`](Node::begin_close). An event loop can call this with a
    /// timeout of zero whenever the host's [`News`](crate::News) is signalled.
    ///
    /// # Errors
    ///
    /// [`Error::TimedOut`] if the node still runs after `timeout`. Otherwise the same as
    /// [`close`](Node::close).
    pub fn wait_closed(&self, timeout: Duration) -> Result<(), Error> {
        if self.is_forked() {
            return Ok(());
        }
        if !self.mailbox.wait_end(timeout) {
            return Err(Error::TimedOut("the node is not closed yet".to_owned()));
        }
        if let Some(thread) = self.thread.lock().unwrap_or_else(PoisonError::into_inner).take() {
            // `join` cannot fail, because the thread catches its panics.
            let _ = thread.join();
        }
        // Close the host here too, because the node's thread leaves it open if that thread fails.
        self.mailbox.take_close_error().map_or_else(|| self.host.close(), Err)
    }

    /// Leaves the cluster, and closes the node. Waits until three other hosts have learned of the
    /// departure, or all of them if there are fewer.
    ///
    /// A node that is later started with the same file rejoins with an empty map.
    ///
    /// An event loop takes three steps instead: [`Host::leave`], a
    /// [`begin_wait_seen`](Host::begin_wait_seen) for the whole state, and then
    /// [`begin_close`](Node::begin_close).
    ///
    /// # Errors
    ///
    /// [`Error::TimedOut`] if too few hosts confirm within `timeout`. The node is closed anyway.
    /// Otherwise the same as [`Host::leave`].
    pub fn leave(&self, timeout: Duration) -> Result<(), Error> {
        self.host.leave()?;
        self.mailbox.close(Some(timeout));
        match (self.wait_closed(Duration::MAX), self.mailbox.take_leave_error()) {
            (Ok(()) | Err(Error::Unconfirmed(_)), Some(timed_out)) => Err(timed_out),
            (closed, _) => closed,
        }
    }

    /// Whether the node was inherited through a fork. If so, its threads do not exist in this
    /// process, and any of its locks may be held forever.
    fn is_forked(&self) -> bool {
        self.host.is_inherited()
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        if self.is_forked() {
            // The thread does not exist here. Dropping its handle would detach another thread.
            std::mem::forget(self.thread.get_mut().unwrap_or_else(PoisonError::into_inner).take());
        }
        // A destructor cannot return an error.
        let _ = self.close();
    }
}

impl fmt::Debug for Node {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Node").field("host", &self.host).finish_non_exhaustive()
    }
}
