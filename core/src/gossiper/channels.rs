//! The [channels](crate::channel) of a gossiper. A round that does not fit into datagrams continues
//! as a [transfer](super::transfer) on one of them.
//!
//! Each channel has its own window, so a slow peer delays only its own transfer. The sources of its
//! packets can be forged, so only the answer to a call changes the address of a channel.

use alloc::boxed::Box;
use alloc::vec::Vec;

use crate::channel::{Channel, ChannelSettings};
use crate::error::Error;
use crate::gossiper::config::{LINK_PARTS, Pace};
use crate::gossiper::connections::{Connection, Connections, Path};
use crate::gossiper::freshness::Pull;
use crate::gossiper::outlet::Outlet;
use crate::gossiper::session::Surroundings;
use crate::gossiper::steps::stays;
use crate::gossiper::transfer::{Goal, Transfer, TransferOutcome};
use crate::host::Host;
use crate::seal::SEAL_LEN;
use crate::stream::cursor::Mark;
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
pub(crate) struct Channels {
    pace: Pace,
    connections: Connections,
    /// The secret from which the ids of channels derive, and the number of ids so far.
    id_key: u64,
    id_count: u64,
    /// No pull starts before this time. The last one has brought updates that the host refuses, and
    /// the next one would bring them again.
    rests_until: u64,
    /// The size of the sketch for a peer that differs in much. It is a moving average.
    cells: usize,
}

impl Channels {
    pub(super) fn new(pace: Pace, id_key: u64) -> Self {
        Channels {
            pace,
            connections: Connections::default(),
            id_key,
            id_count: 0,
            rests_until: 0,
            cells: MIN_CELLS,
        }
    }

    /// Starts a transfer. The peer may lack the changes after `mark`. Returns whether it has.
    pub(super) fn open(
        &mut self,
        host: &Host,
        peer: Answerer<'_>,
        goal: Goal,
        mark: Mark,
        now: u64,
    ) -> bool {
        let is_resting = matches!(goal, Goal::Pull) && now < self.rests_until;
        if is_resting || self.connections.opened().count() >= MAX_OPENED {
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
        let listener = Some(sender.nonce);
        self.connections.add(Connection { path, channel, transfer, listener, mark }, now);
        true
    }

    /// Handles a packet that has come by `path`. Returns the outcome to which it leads.
    pub(super) fn receive(
        &mut self,
        around: &mut Surroundings<'_>,
        outlet: &mut Outlet,
        packet: Packet<'_>,
        path: &Path,
    ) -> Result<Option<TransferOutcome>, Error> {
        let Some(mut connection) = self.take_owner(&packet, path) else {
            if let PacketBody::Open(offer) = packet.body
                && packet.to == around.host.view().env.nonce
                && stays(around.host)
            {
                self.accept(around, outlet, offer, path.clone());
            }
            return Ok(None);
        };
        let Connection { channel, transfer, .. } = &mut *connection;
        let bytes = channel.receive(packet.body, &mut self.connections.uplink, around.now);
        let result = transfer.receive(around, channel, &bytes);
        if matches!(transfer.goal(), Some(Goal::Pull)) && transfer.has_refused() {
            self.rests_until = around.now + self.pace.timeout_ms;
        }
        // The host that has opened a channel also ends it.
        let is_over = result.is_err() || transfer.goal().is_some() && matches!(result, Ok(Some(_)));
        match result {
            Ok(Some(TransferOutcome::Undecoded { cells, .. })) => {
                self.cells = self.cells.max(2 * cells)
            }
            Ok(Some(TransferOutcome::Synced { updates, .. })) if is_over => {
                let needed = (CELLS_PER_UPDATE * updates).min(2 * self.cells);
                self.cells = self.cells.midpoint(needed).clamp(MIN_CELLS, MAX_CELLS);
            }
            _ => {}
        }
        if is_over {
            connection.close(around.host, outlet);
        } else {
            transfer.feed(around, channel);
            if let Some(peer) = transfer.brings_all_of() {
                self.close_pull(around.host, outlet, peer);
            }
        }
        self.connections.put(connection);
        result
    }

    fn take_owner(&mut self, packet: &Packet<'_>, path: &Path) -> Option<Box<Connection>> {
        let owner = if matches!(packet.body, PacketBody::Open(_)) {
            // A copy of an `Open` from elsewhere gets a channel of its own, so it cannot take one.
            self.connections.all().find(|it| it.channel.owns(packet) && it.path == *path)
        } else {
            self.connections.get(packet.to).filter(|it| it.path.is_sealed == path.is_sealed)
        };
        self.connections.take(owner?.channel.id())
    }

    fn accept(
        &mut self,
        around: &mut Surroundings<'_>,
        outlet: &mut Outlet,
        offer: Offer,
        path: Path,
    ) {
        let settings = self.settings(&path);
        let channel = Channel::accept(self.next_id(), offer, settings, around.now);
        let transfer = Transfer::accept(around.host);
        let mark = around.whole_pushes_since;
        let mut connection = Connection { path, channel, transfer, listener: None, mark };
        if self.connections.accepted_count() < MAX_ACCEPTED || self.drop_unproven(around.now) {
            self.connections.add(connection, around.now);
        } else {
            // The peer tries again with its next round.
            connection.close(around.host, outlet);
        }
    }

    /// An `Open` can be forged, so one that nobody has followed up in time makes room. Returns
    /// whether there was one.
    fn drop_unproven(&mut self, now: u64) -> bool {
        let unproven = self.connections.all().filter(|it| it.transfer.peer().is_none());
        let oldest = unproven.map(|it| (it.channel.started_at(), it.channel.id())).min();
        match oldest {
            Some((started_at, id)) if started_at + self.pace.retry_ms() <= now => {
                self.connections.take(id).is_some()
            }
            _ => false,
        }
    }

    /// The connection stays until the next [`transmit`](Channels::transmit). So the pushes still
    /// know that the last changes have come from a pull.
    fn close(&mut self, host: &mut Host, outlet: &mut Outlet, id: u64) {
        if let Some(mut connection) = self.connections.take(id) {
            connection.close(host, outlet);
            self.connections.put(connection);
        }
    }

    /// Closes the pull from a peer, if there is one.
    pub(super) fn close_pull(&mut self, host: &mut Host, outlet: &mut Outlet, peer: ShortId) {
        let pull = self.connections.with(peer).find(|it| it.is_pull());
        if let Some(id) = pull.map(|it| it.channel.id()) {
            self.close(host, outlet, id);
        }
    }

    /// Records that a peer has answered a call. Drops the channels to an earlier process of it.
    pub(super) fn on_answer(&mut self, peer: Sender<'_>, trip_ms: u64, now: u64) {
        for id in self.ids_with(peer.short) {
            if let Some(mut connection) = self.connections.take(id)
                && connection.listener.is_none_or(|nonce| nonce == peer.nonce)
            {
                connection.channel.on_other_trip(trip_ms, now);
                self.connections.put(connection);
            }
        }
    }

    /// Sends the further packets for a member to the new address at which it has answered.
    pub(super) fn redirect(&mut self, member: ShortId, address: &[u8]) {
        for id in self.ids_with(member) {
            let Some(mut connection) = self.connections.take(id) else { continue };
            connection.path.address = address.into();
            self.connections.put(connection);
        }
    }

    fn ids_with(&self, peer: ShortId) -> Vec<u64> {
        self.connections.with(peer).map(|it| it.channel.id()).collect()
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
        let newest = self.pulls().last()?.id();
        let peer = self.connections.get(newest)?.transfer.peer();
        self.close(host, outlet, newest);
        peer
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
        let is_needless = |it: &&Connection| match it.transfer.goal() {
            Some(Goal::Confirm(claim)) => claim.ticket == farewell,
            Some(Goal::Pull) | None => true,
        };
        let needless = self.connections.all().filter(is_needless);
        for id in Vec::from_iter(needless.map(|it| it.channel.id())) {
            self.close(host, outlet, id);
        }
    }

    pub(super) fn clear(&mut self) {
        self.connections = Connections::default();
    }

    /// Queues the packets that are due, and drops the channels that are over.
    pub(super) fn transmit(&mut self, around: &mut Surroundings<'_>, outlet: &mut Outlet) {
        while let Some(mut connection) = self.connections.take_with_signal(around.now) {
            if let Some(packet) = connection.channel.next_signal(around.now) {
                connection.path.send(around.host, outlet, packet);
            }
            if connection.channel.is_closed() {
                self.connections.end(*connection);
            } else {
                self.connections.put(connection);
            }
        }
        while outlet.channel_wait_ms() == 0
            && let Some(mut connection) = self.connections.take_with_data(around.now)
        {
            let Connection { path, channel, transfer, .. } = &mut *connection;
            if let Some(packet) = channel.next_data(&mut self.connections.uplink, around.now) {
                path.send(around.host, outlet, packet);
            }
            transfer.feed(around, channel);
            self.connections.put(connection);
        }
    }

    /// The time at which [`transmit`](Channels::transmit) has work. No channel gets room for data
    /// before `room_at`.
    pub(super) fn due(&self, room_at: u64) -> Option<u64> {
        let data_due = self.connections.data_due().map(|due| due.max(room_at));
        self.connections.signal_due().into_iter().chain(data_due).min()
    }

    /// Whether a round with `peer` has been under way for more than an interval. A round in
    /// datagrams would take a part of a link that is probably slow.
    pub(super) fn is_long_busy_with(&self, peer: ShortId, now: u64) -> bool {
        self.connections.with(peer).any(|it| self.is_long_busy(it, now))
    }

    /// All such peers, each with the mark after which it may lack changes.
    pub(super) fn long_busy_peers(&self, now: u64) -> impl Iterator<Item = (ShortId, Mark)> {
        let busy = self.connections.all().filter(move |it| self.is_long_busy(it, now));
        busy.filter_map(|it| Some((it.transfer.peer()?, it.mark)))
    }

    fn is_long_busy(&self, connection: &Connection, now: u64) -> bool {
        connection.is_busy() && connection.channel.started_at() + self.pace.interval_ms < now
    }

    /// Whether a round in datagrams should bring `peer` no updates. They would repeat those on its
    /// channel, or take the outlet from a channel that waits for it.
    pub(super) fn keeps_updates_from(&self, peer: Option<ShortId>, now: u64) -> bool {
        self.connections.data_due().is_some_and(|due| due < now)
            || peer.is_some_and(|peer| self.connections.with(peer).any(Connection::is_busy))
    }

    /// The peers of this host's transfers that have needed more than an interval for a packet.
    pub(super) fn stalled_peers(&self, now: u64) -> Vec<ShortId> {
        let is_stalled = |it: &&Connection| it.channel.delay_ms(now) > self.pace.interval_ms;
        self.connections.opened().filter(is_stalled).filter_map(|it| it.transfer.peer()).collect()
    }

    pub(super) fn is_receiving_from(&self, peer: ShortId) -> bool {
        self.connections
            .with(peer)
            .any(|it| it.transfer.is_receiving() && it.transfer.is_in_round())
    }

    pub(super) fn is_confirming(&self, peer: ShortId) -> bool {
        self.connections.with(peer).any(|it| matches!(it.transfer.goal(), Some(Goal::Confirm(_))))
    }

    pub(crate) fn is_confirming_any(&self) -> bool {
        self.connections.opened().any(|it| !it.is_pull())
    }

    pub(super) fn oldest_pull(&self) -> Option<Pull> {
        let pull = self.connections.opened().find(|it| it.is_pull())?;
        Some(Pull { peer: pull.transfer.peer()?, started_at: pull.channel.started_at() })
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &Connection> {
        self.connections.all()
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
        self.connections.opened().filter(|it| it.is_pull()).map(|it| &it.channel)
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
