//! Records which peers have this host's state. A *receipt* says how much of it one peer holds.
//! Calls such as `Host::wait_seen` (*waits*) block until enough receipts cover their data.
//!
//! Only what a peer has shown or said is entered here, never what was merely sent to it. Each
//! of the pending [`waiters`] has a [`goal`], which is a query on this table.

pub(crate) mod goal;
pub(crate) mod quorum;
pub(crate) mod waiters;

use std::collections::{BTreeMap, BTreeSet};

use plasmid_core::wire::ShortId;
use plasmid_core::{Host, MemberState, Participant, Status};

/// When the table has this many more peers than the host knows, it drops the non-members.
const MAX_PEERS: usize = 1024;

/// A moment in the life of a host. A peer that holds it has all that the host had then.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Position {
    /// The number of waits that had begun. A wait's own number is its *ticket*.
    pub(crate) ticket: u64,
    /// The number of shared sets and deletes that the host had made.
    pub(crate) writes: u64,
    /// The number of shared sets and deletes that the host had made or received.
    pub(crate) changes: u64,
    /// The generation and version of its own map.
    pub(crate) own: (u64, u64),
}

impl Position {
    /// The current position. Read `ticket` first, so `host` has the data of all waits up to it.
    pub(crate) fn of(host: &Host, ticket: u64) -> Self {
        let writes = host.shared_write_count();
        let changes = host.shared_change_count();
        Position { ticket, writes, changes, own: host.view().reached() }
    }
}

/// An update that a peer does not accept.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Refused {
    pub(crate) writer: ShortId,
    /// The shared key, or `writer` again for its own map.
    pub(crate) subject: ShortId,
}

/// What one peer holds, has stored, and has refused.
#[derive(Clone, Debug, Default)]
pub(crate) struct Receipt {
    /// The peer's *generation*, which identifies its run. A later run may have lost the state.
    generation: u64,
    /// The peer holds this position, except for what it `refuses`.
    pub(crate) holds: Position,
    /// What the peer refuses. For each writer, this lists at most one shared key and its own map.
    pub(crate) refuses: Vec<Refused>,
    /// The last ticket whose state the peer has stored, or for which it has no disk.
    pub(crate) stored: u64,
    /// The last ticket whose state it has failed to store.
    pub(crate) unstored: u64,
    /// The host's count of shared changes after the last one that came from this peer.
    brought: u64,
}

impl Receipt {
    /// Returns a shared key or the own map of `writer` that the peer refuses, if any.
    pub(crate) fn refused(&self, writer: ShortId) -> Option<ShortId> {
        self.refuses.iter().find(|one| one.writer == writer).map(|one| one.subject)
    }
}

/// The receipts of a host's peers.
#[derive(Debug, Default)]
pub(crate) struct Receipts {
    peers: BTreeMap<Vec<u8>, Receipt>,
    /// The highest `brought` among the dropped peers.
    orphaned: u64,
    /// The machine of this host's node, as in its *card*: what a node gossips about itself.
    pub(crate) machine: Option<String>,
    /// The members that a wait needs, but that the host's gossiper cannot call.
    pub(crate) out_of_reach: BTreeSet<ShortId>,
}

impl Receipts {
    /// Records that the peer, in this generation, holds a position except for what it `refuses`.
    pub(crate) fn note_holds(
        &mut self,
        host: &Host,
        peer: (&[u8], u64),
        holds: Position,
        refuses: Vec<Refused>,
    ) {
        if let Some(receipt) = self.of_process(host, peer)
            && holds >= receipt.holds
        {
            receipt.holds = holds;
            receipt.refuses = refuses;
        }
    }

    /// Records that the peer, in this generation, holds the shared keys of a position.
    pub(crate) fn note_shared(&mut self, host: &Host, peer: (&[u8], u64), position: Position) {
        if let Some(Receipt { holds, .. }) = self.of_process(host, peer) {
            holds.writes = holds.writes.max(position.writes);
            holds.changes = holds.changes.max(position.changes);
        }
    }

    /// Returns the receipt of a member in this generation, unless a later one has replaced it.
    fn of_process(
        &mut self,
        host: &Host,
        (peer, generation): (&[u8], u64),
    ) -> Option<&mut Receipt> {
        if host.id() == peer || is_visitor(peer) {
            return None;
        }
        let receipt = self.entry(host, peer);
        if generation > receipt.generation {
            *receipt = Receipt { generation, brought: receipt.brought, ..Receipt::default() };
        }
        (generation == receipt.generation).then_some(receipt)
    }

    /// Records whether the peer has stored the state of `ticket`, which it holds.
    #[cfg(feature = "node")]
    pub(crate) fn note_stored(&mut self, peer: &[u8], ticket: u64, is_stored: bool) {
        if let Some(Receipt { stored, unstored, .. }) = self.peers.get_mut(peer) {
            let last = if is_stored { stored } else { unstored };
            *last = ticket.max(*last);
        }
    }

    /// Records that `peer` has brought the host's shared change with this number.
    #[cfg(feature = "node")]
    pub(crate) fn note_source(&mut self, host: &Host, peer: &[u8], change: u64) {
        let receipt = self.entry(host, peer);
        receipt.brought = receipt.brought.max(change);
    }

    fn entry(&mut self, host: &Host, peer: &[u8]) -> &mut Receipt {
        if self.peers.len() >= MAX_PEERS + host.view().count() {
            let Receipts { peers, orphaned, .. } = self;
            peers.retain(|id, receipt| {
                let is_member =
                    host.participant(id).is_some_and(|it| it.status() == Status::Present);
                if !is_member {
                    *orphaned = receipt.brought.max(*orphaned);
                }
                is_member
            });
        }
        self.peers.entry(peer.to_vec()).or_default()
    }

    /// Returns the receipt of a peer, unless it has gone or restarted since.
    pub(crate) fn get(&self, host: &Host, peer: &[u8]) -> Option<&Receipt> {
        self.peers.get(peer).filter(|receipt| stays(host, peer, receipt.generation))
    }

    /// Returns the machine on the card of a peer, unless it is this one.
    pub(crate) fn other_machine<'a>(&self, host: &'a Host, peer: &[u8]) -> Option<&'a [u8]> {
        let machine = machine_of(host, peer)?;
        (machine != self.machine.as_ref()?.as_bytes()).then_some(machine)
    }

    /// Whether the card of a peer names this machine.
    pub(crate) fn is_sibling(&self, host: &Host, peer: &[u8]) -> bool {
        self.machine.as_ref().is_some_and(|own| machine_of(host, peer) == Some(own.as_bytes()))
    }

    /// Iterates over the peers that have a receipt, whether it still counts or not.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&[u8], &Receipt)> {
        self.peers.iter().map(|(peer, receipt)| (&peer[..], receipt))
    }

    /// The number of the host's shared writes that some peer has received, even if it has gone.
    #[cfg(feature = "node")]
    pub(crate) fn received_writes(&self, host: &Host) -> u64 {
        let own = host.view().short_id(host.id());
        let accepting = self.peers.values().filter(|receipt| receipt.refused(own).is_none());
        accepting.map(|receipt| receipt.holds.writes).max().unwrap_or(0)
    }

    /// Whether a running peer has this program's last broadcast message. True if it has sent none.
    #[cfg(feature = "node")]
    pub(crate) fn have_messages(&self, host: &Host) -> bool {
        let has_last = |receipt: &Receipt| receipt.holds.own.1 >= host.last_message();
        !host.has_unacked_messages() || self.of_running(host).any(has_last)
    }

    /// Whether the host may be the last one with some shared write. This covers its own writes and
    /// those from peers that have gone, until a running peer holds them.
    #[cfg(feature = "node")]
    pub(crate) fn is_last_holder(&self, host: &Host) -> bool {
        let is_gone = |peer| !stays(host, peer, u64::MAX) || has_failed(host, peer);
        let gone = self.iter().filter(|(peer, _)| is_gone(peer));
        let changes = gone.map(|(_, receipt)| receipt.brought).fold(self.orphaned, u64::max);
        let writes = host.unexpired_write_count();
        let mut running = self.of_running(host);
        (changes > 0 || writes > 0)
            && !running.any(|one| one.holds.changes >= changes && one.holds.writes >= writes)
    }

    /// Whether a peer that has left or stopped has brought shared writes which no member that stays
    /// is known to hold, not even a failed one.
    #[cfg(feature = "node")]
    pub(crate) fn is_sole_heir(&self, host: &Host) -> bool {
        let departed = self.iter().filter(|(peer, _)| !stays(host, peer, u64::MAX));
        let changes = departed.map(|(_, receipt)| receipt.brought).fold(self.orphaned, u64::max);
        let mut staying = self.peers.keys().filter_map(|peer| self.get(host, peer));
        changes > 0 && !staying.any(|one| one.holds.changes >= changes)
    }

    /// The receipts of the peers that stay, and have not failed.
    #[cfg(feature = "node")]
    fn of_running<'a>(&'a self, host: &'a Host) -> impl Iterator<Item = &'a Receipt> {
        let peers = self.peers.keys().filter(|peer| !has_failed(host, peer));
        peers.filter_map(|peer| self.get(host, peer))
    }
}

#[cfg(feature = "node")]
fn has_failed(host: &Host, peer: &[u8]) -> bool {
    host.participant(peer).is_some_and(|member| member.member_state() == MemberState::Failed)
}

fn machine_of<'a>(host: &'a Host, peer: &[u8]) -> Option<&'a [u8]> {
    let mut lines = host.participant(peer)?.card()?.split(|byte| *byte == b'\n');
    lines.find_map(|line| line.strip_prefix(b"machine "))
}

/// Whether the peer still runs in this generation, as far as the host knows. One that has left or
/// stopped may not have passed the state on. A peer that has never written has no map, and counts
/// as running.
pub(crate) fn stays(host: &Host, peer: &[u8], generation: u64) -> bool {
    let runs = |member: Participant<'_>| {
        member.status() == Status::Present
            && member.member_state() != MemberState::Stopped
            && member.generation() <= generation
    };
    !is_visitor(peer) && host.participant(peer).is_none_or(runs)
}

/// A *visitor* is a short command. It holds only some keys, also if it has a map to send a message.
pub(crate) fn is_visitor(peer: &[u8]) -> bool {
    peer.starts_with(Host::VISITOR_PREFIX)
}
