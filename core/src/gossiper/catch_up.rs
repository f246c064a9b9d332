//! The [channels](crate::channel) of a gossiper. A round that does not fit into datagrams continues
//! as a [transfer](super::transfer) on one of them.
//!
//! Each channel has its own window, so a slow peer delays only its own transfer. A channel keeps
//! the address with which it has begun, whatever the sources of its later packets are.

use alloc::vec::Vec;
use core::cmp::Reverse;

use crate::channel::{Channel, ChannelSettings};
use crate::error::Error;
use crate::gossiper::config::{LINK_PARTS, Pace};
use crate::gossiper::outlet::Outlet;
use crate::gossiper::session::{FIRST_MESSAGE_BYTES, Surroundings};
use crate::gossiper::steps::stays;
use crate::gossiper::transfer::{Goal, Transfer, TransferOutcome};
use crate::host::Host;
use crate::round::packing::nonce;
use crate::seal::SEAL_LEN;
use crate::wire::message::Sender;
use crate::wire::packet::{Offer, Packet, PacketBody};
use crate::wire::short::{ShortId, keyed_hash};
use crate::wire::sketch::MAX_CELLS;

/// The most channels that a host has open for its own transfers, and for those of its peers.
const MAX_OPENED: usize = 32;
const MAX_ACCEPTED: usize = 256;

/// The sketch for a peer that differs in much has at least this size, and so many cells for each
/// update of the last pull. It also has to show what the peer lacks.
const MIN_CELLS: usize = 128;
const CELLS_PER_UPDATE: usize = 3;

/// The way to the other end of a channel.
#[derive(Clone, Debug)]
pub(super) struct Path {
    pub(super) address: Vec<u8>,
    pub(super) is_sealed: bool,
}

/// A peer that has just answered a call.
pub(super) struct Answerer<'a> {
    pub(super) sender: Sender<'a>,
    /// The path to the source of its answer.
    pub(super) path: Path,
    pub(super) trip_ms: u64,
    /// The bytes that the source may get before it has shown that it receives.
    pub(super) credit: usize,
    /// Whether the two hosts differ in more than the sketch in a datagram can show.
    pub(super) differs_much: bool,
}

#[derive(Debug)]
struct Connection {
    path: Path,
    channel: Channel,
    transfer: Transfer,
    /// The nonce of the process to which this host has opened the channel.
    listener: Option<u64>,
}

#[derive(Debug)]
pub(super) struct Channels {
    pace: Pace,
    /// The oldest is first.
    connections: Vec<Connection>,
    /// The secret from which the ids of channels derive, and the number of ids so far.
    id_key: u64,
    id_count: u64,
    /// No pull starts before this time. The last one has brought updates that the host refuses, and
    /// the next one would bring them again.
    rests_until: u64,
    /// The size of the sketch for a peer that differs in much. It follows the last transfers.
    cells: usize,
}

impl Channels {
    pub(super) const fn new(pace: Pace, id_key: u64) -> Self {
        Channels {
            pace,
            connections: Vec::new(),
            id_key,
            id_count: 0,
            rests_until: 0,
            cells: MIN_CELLS,
        }
    }

    /// Starts a transfer. Returns whether it has.
    pub(super) fn open(&mut self, host: &Host, peer: Answerer<'_>, goal: Goal, now: u64) -> bool {
        let is_resting = matches!(goal, Goal::Pull) && now < self.rests_until;
        if is_resting || self.opened().count() >= MAX_OPENED {
            return false;
        }
        let Answerer { sender, path, trip_ms, credit, differs_much } = peer;
        // The channel counts its packets before they are sealed. None is smaller than its overhead.
        let seal_len = if path.is_sealed { SEAL_LEN } else { 0 };
        let credit = credit / (Packet::OVERHEAD + seal_len) * Packet::OVERHEAD;
        let cells = if differs_much { self.cells } else { 0 };
        let settings = self.settings(&path);
        let channel = Channel::open(self.next_id(), sender.nonce, trip_ms, credit, settings, now);
        let transfer = Transfer::open(host, sender.short, goal, cells);
        self.connections.push(Connection { path, channel, transfer, listener: Some(sender.nonce) });
        true
    }

    /// Handles a packet that has come by `path`. Returns the outcome to which it leads.
    pub(super) fn receive(
        &mut self,
        around: &mut Surroundings<'_>,
        outlet: &mut Outlet,
        packet: Packet<'_>,
        path: Path,
    ) -> Result<Option<TransferOutcome>, Error> {
        // A copy of an `Open` from elsewhere gets a channel of its own, so it cannot take this one.
        let is_open = matches!(packet.body, PacketBody::Open(_));
        let is_it = |it: &Connection| {
            it.channel.owns(&packet)
                && it.path.is_sealed == path.is_sealed
                && (!is_open || it.path.address == path.address)
        };
        let Some(at) = self.connections.iter().position(is_it) else {
            if let PacketBody::Open(offer) = packet.body
                && packet.to == around.host.view().env.nonce
                && stays(around.host)
            {
                self.accept(around.host, offer, path, around.now);
            }
            return Ok(None);
        };
        let Connection { channel, transfer, .. } = &mut self.connections[at];
        let result = transfer.receive(around, channel, packet.body);
        if matches!(transfer.goal(), Some(Goal::Pull)) && transfer.has_refused() {
            self.rests_until = around.now + self.pace.timeout_ms;
        }
        // The host that has opened a channel also ends it.
        let is_over = result.is_err() || transfer.goal().is_some() && matches!(result, Ok(Some(_)));
        match result {
            Ok(Some(TransferOutcome::Undecoded { cells, .. })) => {
                self.cells = self.cells.max(2 * cells)
            }
            Ok(Some(TransferOutcome::CaughtUp { updates, .. })) if is_over => {
                let needed = (CELLS_PER_UPDATE * updates).min(2 * self.cells);
                self.cells = needed.max(self.cells - self.cells / 8).clamp(MIN_CELLS, MAX_CELLS);
            }
            _ => {}
        }
        if is_over {
            self.connections[at].close(around.host, outlet);
        } else if let Some(replaced) = self.pull_replaced_by(at) {
            self.connections[replaced].close(around.host, outlet);
        }
        result
    }

    fn accept(&mut self, host: &Host, offer: Offer, path: Path, now: u64) {
        if self.connections.len() - self.opened().count() >= MAX_ACCEPTED {
            // An `Open` can be forged, so one that nobody has followed up makes room.
            let is_unproven = |it: &Connection| it.transfer.peer().is_none();
            let Some(oldest) = self.connections.iter().position(is_unproven) else { return };
            self.connections.remove(oldest);
        }
        let settings = self.settings(&path);
        let channel = Channel::accept(self.next_id(), offer, settings, now);
        let transfer = Transfer::accept(host);
        self.connections.push(Connection { path, channel, transfer, listener: None });
    }

    /// If the transfer `at` brings all updates of its peer too, returns the pull from that peer.
    fn pull_replaced_by(&self, at: usize) -> Option<usize> {
        let other = &self.connections[at].transfer;
        if matches!(other.goal(), Some(Goal::Pull)) || !other.is_receiving() {
            return None;
        }
        self.connections.iter().position(|it| it.is_pull() && it.transfer.peer() == other.peer())
    }

    /// Records that a peer has answered a call. Drops the channels to an earlier process of it.
    pub(super) fn on_answer(&mut self, peer: Sender<'_>, trip_ms: u64, now: u64) {
        for it in self.connections.iter_mut().filter(|it| it.transfer.peer() == Some(peer.short)) {
            it.channel.on_other_trip(trip_ms, now);
        }
        self.connections.retain(|it| {
            it.transfer.peer() != Some(peer.short) || it.listener.is_none_or(|it| it == peer.nonce)
        });
    }

    /// Closes the newest pull if the one before it is at least half as fast. That one has only been
    /// stalled for a moment, or by this host's own link. Both would bring the same state.
    /// Returns the peer of the closed pull.
    pub(super) fn end_needless_pull(
        &mut self,
        host: &mut Host,
        outlet: &mut Outlet,
        now: u64,
    ) -> Option<ShortId> {
        let delays_ms = Vec::from_iter(self.pull_delays_ms(now));
        let [.., earlier_ms, newest_ms] = delays_ms[..] else { return None };
        if earlier_ms > 2 * newest_ms {
            return None;
        }
        let newest = self.connections.iter_mut().rfind(|it| it.is_pull())?;
        newest.close(host, outlet);
        newest.transfer.peer()
    }

    /// Closes the channels of a host that may now end, so that no packets go to its successor.
    /// `farewell` is the ticket of its departure. A channel with another ticket serves a
    /// `wait_seen` of the program, and stays open.
    pub(super) fn close_after_farewell(
        &mut self,
        host: &mut Host,
        outlet: &mut Outlet,
        farewell: u64,
    ) {
        for connection in &mut self.connections {
            match connection.transfer.goal() {
                Some(Goal::Confirm(claim)) if claim.ticket != farewell => {}
                _ => connection.close(host, outlet),
            }
        }
    }

    pub(super) fn clear(&mut self) {
        self.connections.clear();
    }

    /// Queues the packets that are due, and drops the channels that are over.
    pub(super) fn transmit(&mut self, around: &mut Surroundings<'_>, outlet: &mut Outlet) {
        let now = around.now;
        for Connection { path, channel, transfer, .. } in &mut self.connections {
            transfer.feed(around, channel);
            while let Some(packet) = channel.next_signal(now) {
                path.send(around.host, outlet, packet);
            }
        }
        // On a full link, short messages go first, and long ones one after the other. So one peer
        // soon has a large value and passes it on, where all would otherwise wait for their copies.
        // The peer that has most of a value goes first, even if a pause has given it a new channel.
        let mut in_turn = Vec::from_iter(&mut self.connections);
        in_turn.sort_by_key(|it| Reverse(it.transfer.peer_partial_len()));
        for is_short in [true, false] {
            for Connection { path, channel, .. } in &mut in_turn {
                while (channel.unsent_len() < FIRST_MESSAGE_BYTES / 2 || !is_short)
                    && outlet.channel_wait_ms() == 0
                    && let Some(packet) = channel.next_data(now)
                {
                    path.send(around.host, outlet, packet);
                }
            }
        }
        self.connections.retain(|it| !it.channel.is_over(now));
    }

    /// The time at which [`transmit`](Channels::transmit) has work. No channel gets room for data
    /// before `room_at`.
    pub(super) fn due(&self, room_at: u64) -> Option<u64> {
        let channels = self.connections.iter().map(|it| &it.channel);
        let data = channels.clone().filter_map(Channel::data_due).map(|due| due.max(room_at));
        channels.map(Channel::signal_due).chain(data).min()
    }

    /// Whether a round with `peer` has been under way for more than an interval. A round in
    /// datagrams would take a part of a link that is probably slow.
    pub(super) fn is_long_busy_with(&self, peer: ShortId, now: u64) -> bool {
        let is_old = |it: &Connection| it.channel.started_at() + self.pace.interval_ms < now;
        self.connections.iter().any(|it| it.is_busy_with(peer) && is_old(it))
    }

    /// Whether a round in datagrams should bring `peer` no updates. They would repeat those on its
    /// channel, or take the outlet from a channel that waits for it.
    pub(super) fn keeps_updates_from(&self, peer: Option<ShortId>, now: u64) -> bool {
        self.connections.iter().any(|it| {
            let is_held_back = it.channel.data_due().is_some_and(|due| due < now);
            is_held_back || peer.is_some_and(|peer| it.is_busy_with(peer))
        })
    }

    /// The peers of this host's transfers that have needed more than an interval for a packet.
    pub(super) fn stalled_peers(&self, now: u64) -> Vec<ShortId> {
        let stalled = self.opened().filter(|it| it.channel.delay_ms(now) > self.pace.interval_ms);
        stalled.filter_map(|it| it.transfer.peer()).collect()
    }

    pub(super) fn is_receiving_from(&self, peer: ShortId) -> bool {
        let mut transfers = self.connections.iter().map(|it| &it.transfer);
        transfers.any(|it| it.peer() == Some(peer) && it.is_receiving() && it.is_in_round())
    }

    pub(super) fn is_confirming(&self, peer: ShortId) -> bool {
        let mut transfers = self.connections.iter().map(|it| &it.transfer);
        transfers.any(|it| it.peer() == Some(peer) && matches!(it.goal(), Some(Goal::Confirm(_))))
    }

    pub(super) fn is_pulling(&self) -> bool {
        self.pulls().next().is_some()
    }

    /// Whether a pull has brought something within the last interval.
    pub(super) fn is_pull_flowing(&self, now: u64) -> bool {
        self.pulls().any(|channel| channel.silence_ms(now) <= self.pace.interval_ms)
    }

    /// For each pull, how long it needs for what a new one would bring in a round trip.
    pub(super) fn pull_delays_ms(&self, now: u64) -> impl Iterator<Item = u64> {
        self.pulls().map(move |channel| channel.delay_ms(now).max(channel.first_window_ms(now)))
    }

    fn pulls(&self) -> impl Iterator<Item = &Channel> {
        self.connections.iter().filter(|it| it.is_pull()).map(|it| &it.channel)
    }

    fn opened(&self) -> impl Iterator<Item = &Connection> {
        self.connections.iter().filter(|it| it.transfer.goal().is_some())
    }

    const fn settings(&self, path: &Path) -> ChannelSettings {
        let Pace { budget, timeout_ms, bytes_per_second, .. } = self.pace;
        ChannelSettings {
            packet_bytes: if path.is_sealed { budget - SEAL_LEN } else { budget },
            bytes_per_second: bytes_per_second - bytes_per_second / LINK_PARTS,
            timeout_ms,
        }
    }

    fn next_id(&mut self) -> u64 {
        self.id_count += 1;
        keyed_hash(self.id_key, self.id_count, b"")
    }
}

impl Connection {
    const fn is_pull(&self) -> bool {
        matches!(self.transfer.goal(), Some(Goal::Pull))
    }

    fn is_busy_with(&self, peer: ShortId) -> bool {
        let is_busy = self.transfer.is_in_round() || self.channel.unsent_len() > 0;
        is_busy && self.transfer.peer() == Some(peer)
    }

    fn close(&mut self, host: &mut Host, outlet: &mut Outlet) {
        if let Some(packet) = self.channel.close() {
            self.path.send(host, outlet, packet);
        }
    }
}

impl Path {
    fn send(&self, host: &mut Host, outlet: &mut Outlet, packet: Vec<u8>) {
        let nonce = nonce(host.data.state.rng.u64(..));
        match host.config().secrets.first() {
            Some(secret) if self.is_sealed => {
                outlet.add(&self.address, secret.seal(&packet, nonce))
            }
            _ => outlet.add(&self.address, packet),
        }
    }
}
