//! The open [channels](crate::channel) of a gossiper, each with its address and its transfer.
//!
//! A seed can have hundreds. So they are indexed, and no packet visits them all. A caller
//! [takes](Connections::take) one out to change it, and then [puts](Connections::put) it back.

use alloc::boxed::Box;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use core::cmp::Reverse;

use crate::channel::Channel;
use crate::channel::window::{CongestionWindow, Uplink};
use crate::gossiper::outlet::Outlet;
use crate::gossiper::session::FIRST_MESSAGE_BYTES;
use crate::gossiper::transfer::{Goal, Transfer};
use crate::host::Host;
use crate::round::packing::nonce;
use crate::stream::cursor::Mark;
use crate::wire::short::ShortId;

/// The most windows of ended channels that are kept.
const MAX_WINDOWS: usize = 256;

/// The way to the other end of a channel.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Path {
    pub(super) address: Vec<u8>,
    pub(super) is_sealed: bool,
}

impl Path {
    pub(super) fn send(&self, host: &mut Host, outlet: &mut Outlet, packet: Vec<u8>) {
        let nonce = nonce(host.data.state.rng.u64(..));
        match host.config().secrets.first() {
            Some(secret) if self.is_sealed => {
                outlet.add(&self.address, secret.seal(&packet, nonce))
            }
            _ => outlet.add(&self.address, packet),
        }
    }
}

#[derive(Debug)]
pub(super) struct Connection {
    pub(super) path: Path,
    pub(super) channel: Channel,
    pub(super) transfer: Transfer,
    /// The nonce of the process to which this host has opened the channel.
    pub(super) listener: Option<u64>,
    /// The point in this host's changes from which its pushes to the peer are repeated.
    pub(super) mark: Mark,
}

/// The order in which channels get a full outlet. Short messages go first, and long ones one after
/// the other. So one peer soon has a large value and passes it on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Priority {
    is_long: bool,
    /// The peer that has most of a value goes first, even if it has yielded and has a new channel.
    peer_partial_len: Reverse<u64>,
    started_at: u64,
}

impl Connection {
    pub(super) const fn is_pull(&self) -> bool {
        matches!(self.transfer.goal(), Some(Goal::Pull))
    }

    pub(super) fn is_busy(&self) -> bool {
        self.transfer.is_in_round() || self.channel.unsent_len() > 0
    }

    /// Tells the peer that the channel ends.
    pub(super) fn close(&mut self, host: &mut Host, outlet: &mut Outlet) {
        if let Some(packet) = self.channel.close() {
            self.path.send(host, outlet, packet);
        }
    }

    fn priority(&self) -> Priority {
        Priority {
            is_long: self.channel.unsent_len() >= FIRST_MESSAGE_BYTES / 2,
            peer_partial_len: Reverse(self.transfer.peer_partial_len()),
            started_at: self.channel.started_at(),
        }
    }
}

/// The connections by the ids of their channels. Each index pairs its key with such an id.
#[derive(Debug, Default)]
pub(super) struct Connections {
    all: BTreeMap<u64, Box<Connection>>,
    /// The connections that this host has opened, by their start times.
    opened: BTreeSet<(u64, u64)>,
    by_peer: BTreeSet<(ShortId, u64)>,
    by_signal_due: BTreeSet<(u64, u64)>,
    by_data_due: BTreeSet<(u64, u64)>,
    /// The connections that have data to send now, and wait for room in the outlet.
    ready: BTreeSet<(Priority, u64)>,
    /// The windows of ended channels, each with the time at which it is outdated. Each start
    /// overloads a slow link, so a series of short transfers goes on with one window (RFC 9040).
    windows: BTreeMap<Path, (CongestionWindow, u64)>,
    /// The load of the sending connections, except for the ready ones and one that is taken out.
    pub(super) uplink: Uplink,
}

impl Connections {
    /// Adds a new connection.
    pub(super) fn add(&mut self, mut connection: Connection, now: u64) {
        self.windows.retain(|_, (_, outdated_at)| now < *outdated_at);
        if let Some((window, _)) = self.windows.get(&connection.path) {
            connection.channel.inherit(*window);
        }
        self.put(Box::new(connection));
    }

    /// Ends a connection that was taken out.
    pub(super) fn end(&mut self, Connection { path, channel, .. }: Connection) {
        if !channel.window().is_starting() && self.windows.len() < MAX_WINDOWS {
            self.windows.insert(path, (*channel.window(), channel.deadline()));
        }
    }

    pub(super) fn put(&mut self, connection: Box<Connection>) {
        let Connection { channel, transfer, .. } = &*connection;
        let id = channel.id();
        if transfer.goal().is_some() {
            self.opened.insert((channel.started_at(), id));
        }
        self.by_peer.extend(transfer.peer().map(|peer| (peer, id)));
        self.by_signal_due.insert((channel.signal_due(), id));
        self.by_data_due.extend(channel.data_due().map(|due| (due, id)));
        if channel.is_sending() {
            self.uplink.add(channel.window().size());
        }
        self.all.insert(id, connection);
    }

    pub(super) fn take(&mut self, id: u64) -> Option<Box<Connection>> {
        let connection = self.all.remove(&id)?;
        let Connection { channel, transfer, .. } = &*connection;
        self.opened.remove(&(channel.started_at(), id));
        if let Some(peer) = transfer.peer() {
            self.by_peer.remove(&(peer, id));
        }
        self.by_signal_due.remove(&(channel.signal_due(), id));
        if let Some(due) = channel.data_due() {
            self.by_data_due.remove(&(due, id));
        }
        let was_ready = self.ready.remove(&(connection.priority(), id));
        if channel.is_sending() && !was_ready {
            self.uplink.remove(channel.window().size());
        }
        Some(connection)
    }

    /// Takes a connection whose next signal is due.
    pub(super) fn take_with_signal(&mut self, now: u64) -> Option<Box<Connection>> {
        let (due, id) = *self.by_signal_due.first()?;
        if due <= now { self.take(id) } else { None }
    }

    /// Takes the first of the connections whose data is due.
    pub(super) fn take_with_data(&mut self, now: u64) -> Option<Box<Connection>> {
        while let Some(&(due, id)) = self.by_data_due.first()
            && due <= now
        {
            self.by_data_due.pop_first();
            let connection = &self.all[&id];
            self.ready.insert((connection.priority(), id));
            self.uplink.remove(connection.channel.window().size());
        }
        self.take(self.ready.first()?.1)
    }

    pub(super) fn signal_due(&self) -> Option<u64> {
        Some(self.by_signal_due.first()?.0)
    }

    pub(super) fn data_due(&self) -> Option<u64> {
        if self.ready.is_empty() { Some(self.by_data_due.first()?.0) } else { Some(0) }
    }

    pub(super) fn get(&self, id: u64) -> Option<&Connection> {
        self.all.get(&id).map(Box::as_ref)
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &Connection> {
        self.all.values().map(Box::as_ref)
    }

    /// The connections that this host has opened, oldest first.
    pub(super) fn opened(&self) -> impl Iterator<Item = &Connection> {
        self.opened.iter().map(|(_, id)| &*self.all[id])
    }

    pub(super) fn with(&self, peer: ShortId) -> impl Iterator<Item = &Connection> {
        self.by_peer.range((peer, 0)..=(peer, u64::MAX)).map(|(_, id)| &*self.all[id])
    }

    pub(super) fn accepted_count(&self) -> usize {
        self.all.len() - self.opened.len()
    }
}
