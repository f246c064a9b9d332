//! A *channel* is a reliable byte stream in both directions, over datagrams that can be lost,
//! repeated or reordered. It knows no keys, members, addresses or secrets.
//!
//! | Part | Decides |
//! |---|---|
//! | [`sender`] | which segment to send, and which one is lost |
//! | [`window`] | how many segments may be under way |
//! | [`trip`] | how long a round trip takes |
//! | [`receiver`] | which bytes are complete, and what to acknowledge |
//!
//! One end sends `Open`, and the other answers with `Accept`. Each tells a random id, and only
//! packets with that id reach it. So an end sends data only after a packet has shown that its peer
//! receives at the address to which the caller sends. That proof ends with the channel.
//!
//! All times are milliseconds.

mod receiver;
mod sender;
mod trip;
pub(crate) mod window;

use alloc::vec::Vec;

use crate::channel::receiver::Receiver;
use crate::channel::sender::SegmentSender;
use crate::channel::trip::Trip;
use crate::channel::window::{CongestionWindow, Uplink};
use crate::wire::packet::{Offer, Packet, PacketBody};

/// A channel makes at least this many attempts without progress. Once it is open, it also outlasts
/// as many round trips, and as many packets at the rate of its peer.
const MIN_PATIENCE: u64 = 30;

/// The longest round trip that an end assumes before it has measured one.
const MAX_FIRST_TRIP_MS: u64 = 60_000;

/// After this many segments, their mean distance shows the speed of a channel, and not its start.
const MIN_TIMED_SEGMENTS: u64 = 16;

#[derive(Clone, Copy, Debug)]
pub(crate) struct ChannelSettings {
    /// The size of the largest packet.
    pub(crate) packet_bytes: usize,
    /// The most that this end wants to receive. 0 is no limit.
    pub(crate) bytes_per_second: u64,
    /// The channel ends after this long without progress.
    pub(crate) timeout_ms: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ChannelStage {
    /// This end repeats its `Open`, as long as that costs no more than `credit` bytes.
    Opening {
        due: u64,
        attempts: u32,
        credit: usize,
    },
    /// This end answers each `Open` once, until another packet arrives.
    Accepting {
        owes_answer: bool,
    },
    Open,
    Closed,
}

/// One end of a channel.
#[derive(Debug)]
pub(crate) struct Channel {
    own: Offer,
    /// The id of the other end, or the listener until that has accepted.
    peer: u64,
    stage: ChannelStage,
    sender: SegmentSender,
    receiver: Receiver,
    settings: ChannelSettings,
    started_at: u64,
    /// The last time at which the peer has acknowledged a further segment, or has sent a new
    /// transmission. So an end that waits for bytes lasts as long as its peer keeps trying.
    /// The last arrival of a new transmission, or of the Ack of a further segment.
    progress_at: u64,
}

impl Channel {
    /// Opens a channel to `listener`. `id` must be hard to guess. Until the peer has accepted, the
    /// packets have at most `credit` bytes together.
    pub(crate) fn open(
        id: u64,
        listener: u64,
        trip_ms: u64,
        credit: usize,
        settings: ChannelSettings,
        now: u64,
    ) -> Self {
        let stage = ChannelStage::Opening { due: now, attempts: 0, credit };
        Channel::new(id, listener, stage, trip_ms, settings, now)
    }

    /// Accepts the channel that an `Open` has offered. `id` must be hard to guess.
    pub(crate) fn accept(id: u64, offer: Offer, settings: ChannelSettings, now: u64) -> Self {
        let stage = ChannelStage::Accepting { owes_answer: true };
        let mut channel = Channel::new(id, offer.id, stage, offer.trip_ms, settings, now);
        channel.sender.limit_rate(offer.bytes_per_second);
        channel
    }

    fn new(
        id: u64,
        peer: u64,
        stage: ChannelStage,
        trip_ms: u64,
        settings: ChannelSettings,
        now: u64,
    ) -> Self {
        let trip_ms = trip_ms.min(MAX_FIRST_TRIP_MS);
        let trip = Trip::new(trip_ms, settings.timeout_ms / MIN_PATIENCE);
        Channel {
            own: Offer { id, bytes_per_second: settings.bytes_per_second, trip_ms },
            peer,
            stage,
            sender: SegmentSender::new(settings.packet_bytes - Packet::OVERHEAD, trip),
            receiver: Receiver::default(),
            settings,
            started_at: now,
            progress_at: now,
        }
    }

    /// The id by which packets address this end.
    pub(crate) const fn id(&self) -> u64 {
        self.own.id
    }

    /// Whether a packet is for this end.
    pub(crate) fn owns(&self, packet: &Packet<'_>) -> bool {
        match packet.body {
            PacketBody::Open(offer) => offer.id == self.peer,
            _ => packet.to == self.own.id,
        }
    }

    /// Handles a packet that this end [owns](Channel::owns). Returns the next bytes of the stream.
    pub(crate) fn receive(
        &mut self,
        body: PacketBody<'_>,
        uplink: &mut Uplink,
        now: u64,
    ) -> Vec<u8> {
        match (self.stage, body) {
            (_, PacketBody::Close) => self.stage = ChannelStage::Closed,
            (ChannelStage::Accepting { .. }, PacketBody::Open(_)) => {
                self.stage = ChannelStage::Accepting { owes_answer: true };
            }
            (ChannelStage::Opening { .. }, PacketBody::Accept(offer)) => {
                self.stage = ChannelStage::Open;
                self.peer = offer.id;
                self.progress_at = now;
                self.sender.limit_rate(offer.bytes_per_second);
            }
            (ChannelStage::Accepting { .. } | ChannelStage::Open, PacketBody::Data(data)) => {
                self.stage = ChannelStage::Open;
                if self.receiver.on_data(data) {
                    self.progress_at = now;
                }
                return self.receiver.take_bytes();
            }
            (ChannelStage::Open, PacketBody::Ack(ack)) => {
                let has_progress = self.sender.on_ack(ack, uplink, now);
                if has_progress {
                    self.progress_at = now;
                }
            }
            _ => {}
        }
        Vec::new()
    }

    /// Records a round trip to the peer outside of the channel. It counts only after a timeout
    /// without progress. One late packet could otherwise keep a dead channel for 30 times as long.
    pub(crate) const fn on_other_trip(&mut self, ms: u64, now: u64) {
        if self.progress_at + self.settings.timeout_ms <= now {
            self.sender.restart_trip(ms);
        }
    }

    /// Appends bytes to the stream. The caller limits [`unsent_len`](Channel::unsent_len).
    pub(crate) fn write(&mut self, bytes: &[u8], now: u64) {
        self.sender.write(bytes, now);
    }

    /// The number of bytes that have not been sent yet.
    pub(crate) fn unsent_len(&self) -> usize {
        self.sender.unsent_len()
    }

    /// Whether the peer lacks bytes of the stream.
    pub(crate) fn is_sending(&self) -> bool {
        self.sender.unsent_len() > 0 || self.sender.has_unacked()
    }

    pub(crate) const fn window(&self) -> &CongestionWindow {
        &self.sender.window
    }

    /// Goes on with the window of an earlier channel on the same way. Call this before any write.
    pub(crate) const fn inherit(&mut self, window: CongestionWindow) {
        self.sender.window = window;
    }

    /// The total time for which this end has had unsent bytes.
    pub(crate) const fn busy_ms(&self) -> u64 {
        self.sender.busy_ms()
    }

    /// Returns the next packet without bytes of the stream. These are small, and should not wait.
    pub(crate) fn next_signal(&mut self, now: u64) -> Option<Vec<u8>> {
        if self.deadline() <= now {
            // Only a peer that lacks bytes is waiting. Any other one has probably ended.
            let is_awaited = self.sender.has_unacked();
            let packet = self.close();
            return if is_awaited { packet } else { None };
        }
        match self.stage {
            ChannelStage::Opening { due, attempts, credit } if due <= now => {
                let packet = self.encode(PacketBody::Open(self.own));
                let Some(credit) = credit.checked_sub(packet.len()) else {
                    self.stage = ChannelStage::Closed;
                    return None;
                };
                let due = now + self.sender.trip().retry_ms(attempts);
                self.stage = ChannelStage::Opening { due, attempts: attempts + 1, credit };
                Some(packet)
            }
            ChannelStage::Accepting { owes_answer: true } => {
                self.stage = ChannelStage::Accepting { owes_answer: false };
                Some(self.encode(PacketBody::Accept(self.own)))
            }
            ChannelStage::Open => {
                let body = match self.receiver.take_ack() {
                    Some(ack) => PacketBody::Ack(ack),
                    None => PacketBody::Data(self.sender.next_probe(now)?),
                };
                Some(self.encode(body))
            }
            _ => None,
        }
    }

    /// The time at which [`next_signal`](Channel::next_signal) has a packet, or the channel ends.
    pub(crate) fn signal_due(&self) -> u64 {
        let due = match self.stage {
            ChannelStage::Opening { due, .. } => Some(due),
            ChannelStage::Accepting { owes_answer: true } | ChannelStage::Closed => Some(0),
            ChannelStage::Open if self.receiver.owes_ack() => Some(0),
            ChannelStage::Open => self.sender.probe_due(),
            ChannelStage::Accepting { .. } => None,
        };
        due.unwrap_or(u64::MAX).min(self.deadline())
    }

    /// Returns the next packet with bytes of the stream.
    pub(crate) fn next_data(&mut self, uplink: &mut Uplink, now: u64) -> Option<Vec<u8>> {
        if self.data_due()? > now {
            return None;
        }
        let data = self.sender.next_data(uplink, now)?;
        Some(Packet { to: self.peer, body: PacketBody::Data(data) }.encode())
    }

    /// The time at which [`next_data`](Channel::next_data) has a packet, if none arrives.
    pub(crate) fn data_due(&self) -> Option<u64> {
        if self.is_open() { self.sender.data_due() } else { None }
    }

    /// Ends the channel at once. Returns a packet that saves the peer its wait for the timeout.
    pub(crate) fn close(&mut self) -> Option<Vec<u8>> {
        let knows_peer = matches!(self.stage, ChannelStage::Accepting { .. } | ChannelStage::Open);
        self.stage = ChannelStage::Closed;
        knows_peer.then(|| self.encode(PacketBody::Close))
    }

    /// Whether the peer has shown that it receives this end's packets, and has not closed.
    pub(crate) fn is_open(&self) -> bool {
        self.stage == ChannelStage::Open
    }

    /// Whether an end has closed the channel, or this one has given up.
    pub(crate) fn is_closed(&self) -> bool {
        self.stage == ChannelStage::Closed
    }

    pub(crate) const fn started_at(&self) -> u64 {
        self.started_at
    }

    /// How long the channel needs to bring a packet: the longest of a round trip, the mean time
    /// between two segments, and the time since the last one.
    pub(crate) fn delay_ms(&self, now: u64) -> u64 {
        // An end that mostly receives has few samples, so one pause raises its mean for long.
        let trip_ms = self.sender.trip().mean_ms().min(self.sender.trip().latest_ms());
        trip_ms.max(self.gap_ms(now)).max(self.silence_ms(now))
    }

    /// The time since the last progress.
    pub(crate) const fn silence_ms(&self, now: u64) -> u64 {
        now - self.progress_at
    }

    /// How long the channel needs to bring as much as a new one brings in its first round trip. It
    /// does not count the time that this end's own limit takes. 0 until enough has arrived.
    pub(crate) fn first_window_ms(&self, now: u64) -> u64 {
        if self.receiver.count() < MIN_TIMED_SEGMENTS {
            return 0;
        }
        let ChannelSettings { packet_bytes, bytes_per_second, .. } = self.settings;
        let own_ms = (1000 * packet_bytes as u64).checked_div(bytes_per_second).unwrap_or(0);
        window::FIRST * self.gap_ms(now).saturating_sub(own_ms)
    }

    fn gap_ms(&self, now: u64) -> u64 {
        (now - self.started_at) / (self.receiver.count() + 1)
    }

    /// The time at which the channel ends, unless it makes progress.
    pub(crate) fn deadline(&self) -> u64 {
        let mut patience_ms = self.settings.timeout_ms;
        // A stranger may have caused the estimates of a channel that is not open yet.
        if self.is_open() {
            let step_ms = self.sender.trip().mean_ms().max(self.sender.packet_ms());
            patience_ms = patience_ms.max(MIN_PATIENCE * step_ms);
        }
        self.progress_at + patience_ms
    }

    fn encode(&self, body: PacketBody<'_>) -> Vec<u8> {
        Packet { to: self.peer, body }.encode()
    }
}

#[cfg(test)]
mod tests;
