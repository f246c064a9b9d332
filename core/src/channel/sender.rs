//! The sending half of a channel: cuts the stream into segments, and repeats those that are lost.
//!
//! Silence never counts as a loss, because the link may only be slow. A segment is lost if the peer
//! lacks it although a later transmission has arrived (RFC 8985). After the last segment, a tiny
//! *probe* is that later transmission.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use crate::channel::receiver::{MAX_BYTES, MAX_SEGMENTS};
use crate::channel::trip::Trip;
use crate::channel::window::{CongestionWindow, Uplink};
use crate::wire::packet::{Ack, DataPacket, Packet};

/// The number of transmissions whose times are kept for measuring round trips.
const MAX_TIMED: usize = 4 * MAX_SEGMENTS as usize;

#[derive(Clone, Copy, Debug)]
struct Transmission {
    serial: u64,
    at: u64,
    /// Its number among the transmissions of segments, or 0 for a probe.
    index: u64,
    /// Whether it has a whole segment. On a slow link, a shorter packet has a shorter round trip.
    is_full: bool,
}

#[derive(Debug)]
struct Segment {
    number: u64,
    bytes: Vec<u8>,
    last: Transmission,
}

#[derive(Debug)]
pub(super) struct SegmentSender {
    unsent: VecDeque<u8>,
    /// The time for which there have been unsent bytes, counted up to `counted_until`.
    busy_ms: u64,
    counted_until: u64,
    /// The segments that the peer has not acknowledged, in the order of their last transmissions.
    under_way: VecDeque<Segment>,
    segment_bytes: usize,
    /// The number of the first segment that the peer lacks.
    first_missing: u64,
    next_number: u64,
    next_serial: u64,
    /// The highest serial that has arrived. Serials start at 1.
    arrived_serial: u64,
    /// The transmissions after that one.
    timed: VecDeque<Transmission>,
    trip: Trip,
    /// How much longer than a later transmission a segment may take, before it counts as lost.
    reorder_ms: u64,
    pub(super) window: CongestionWindow,
    /// The most that the peer wants to receive. 0 is no limit.
    bytes_per_second: u64,
    /// The earliest time of the next segment, in microseconds.
    paced_until_us: u64,
    /// The time of the last transmission or of the last news from the peer.
    active_at: u64,
    /// The number of probes since the last news.
    probes: u32,
}

impl SegmentSender {
    pub(super) fn new(segment_bytes: usize, trip: Trip) -> Self {
        SegmentSender {
            unsent: VecDeque::new(),
            busy_ms: 0,
            counted_until: 0,
            under_way: VecDeque::new(),
            segment_bytes,
            first_missing: 0,
            next_number: 0,
            next_serial: 1,
            arrived_serial: 0,
            timed: VecDeque::new(),
            trip,
            reorder_ms: 1,
            window: CongestionWindow::new(max_segments(segment_bytes)),
            bytes_per_second: 0,
            paced_until_us: 0,
            active_at: 0,
            probes: 0,
        }
    }

    pub(super) const fn limit_rate(&mut self, bytes_per_second: u64) {
        self.bytes_per_second = bytes_per_second;
    }

    pub(super) const fn trip(&self) -> Trip {
        self.trip
    }

    pub(super) const fn restart_trip(&mut self, ms: u64) {
        self.trip.restart(ms);
    }

    /// The time that a full packet takes at the rate of the peer.
    pub(super) fn packet_ms(&self) -> u64 {
        self.rate_gap_us(self.segment_bytes) / 1000
    }

    pub(super) fn write(&mut self, bytes: &[u8], now: u64) {
        self.restart_pacing(now);
        self.count_busy_time(now);
        self.unsent.extend(bytes);
    }

    pub(super) const fn busy_ms(&self) -> u64 {
        self.busy_ms
    }

    /// Call this before `unsent` changes.
    fn count_busy_time(&mut self, now: u64) {
        if !self.unsent.is_empty() {
            self.busy_ms += now - self.counted_until;
        }
        self.counted_until = now;
    }

    pub(super) fn unsent_len(&self) -> usize {
        self.unsent.len()
    }

    pub(super) fn has_unacked(&self) -> bool {
        !self.under_way.is_empty()
    }

    /// Returns whether a further segment has arrived.
    pub(super) fn on_ack(&mut self, ack: Ack, uplink: &mut Uplink, now: u64) -> bool {
        if ack.serial >= self.next_serial {
            return false;
        }
        self.restart_pacing(now);
        let before = self.under_way.len() as u64;
        for segment in self.under_way.iter().filter(|it| ack.covers(it.number)) {
            // An earlier transmission has arrived after all, so wait longer for the next one.
            if segment.last.serial > ack.serial {
                self.reorder_ms += self.trip.mean_ms() / 8 + 1;
                self.reorder_ms = self.reorder_ms.min(2 * self.trip.mean_ms());
            }
        }
        self.under_way.retain(|it| !ack.covers(it.number));
        self.first_missing = ack.next.clamp(self.first_missing, self.next_number);
        let count = before - self.under_way.len() as u64;
        if ack.serial > self.arrived_serial {
            self.arrived_serial = ack.serial;
            self.active_at = now;
            self.probes = 0;
            self.measure(uplink, now);
        }
        self.window.on_arrived(count, before, uplink);
        count > 0
    }

    fn measure(&mut self, uplink: &Uplink, now: u64) {
        while let Some(first) = self.timed.front().copied()
            && first.serial <= self.arrived_serial
        {
            self.timed.pop_front();
            if first.serial == self.arrived_serial {
                let ms = now - first.at;
                self.trip.add_sample(ms);
                if first.is_full {
                    self.window.on_trip(first.index, ms, uplink);
                }
            }
        }
    }

    /// The time at which a segment can be sent, if no acknowledgement comes before.
    pub(super) fn data_due(&self) -> Option<u64> {
        let ready_at = if self.has_new_segment() { 0 } else { self.first_loss_at()? };
        Some(ready_at.max(self.paced_until_us / 1000))
    }

    /// Returns a lost segment, or else a new one. It must be [due](SegmentSender::data_due).
    pub(super) fn next_data(&mut self, uplink: &mut Uplink, now: u64) -> Option<DataPacket<'_>> {
        let (number, bytes) = if self.first_loss_at().is_some_and(|at| at <= now) {
            let lost = self.under_way.pop_front()?;
            self.window.on_lost(lost.last.index, uplink);
            (lost.number, lost.bytes)
        } else {
            self.count_busy_time(now);
            let len = self.segment_bytes.min(self.unsent.len());
            self.next_number += 1;
            (self.next_number - 1, self.unsent.drain(..len).collect())
        };
        let index = self.window.on_sent(uplink);
        let window_gap_us = self.window.gap_us(self.trip.mean_ms()).min(self.trip.max_gap_us());
        self.paced_until_us += window_gap_us.max(self.rate_gap_us(bytes.len()));
        let last = self.transmit(index, bytes.len(), now);
        self.under_way.push_back(Segment { number, bytes, last });
        Some(DataPacket { serial: last.serial, number, bytes: &self.under_way.back()?.bytes })
    }

    pub(super) fn probe_due(&self) -> Option<u64> {
        let is_unanswered = self.under_way.back()?.last.serial > self.arrived_serial;
        is_unanswered.then(|| self.active_at + self.trip.probe_ms(self.probes))
    }

    pub(super) fn next_probe(&mut self, now: u64) -> Option<DataPacket<'static>> {
        if self.probe_due()? > now {
            return None;
        }
        self.probes += 1;
        Some(DataPacket { serial: self.transmit(0, 0, now).serial, number: 0, bytes: &[] })
    }

    fn transmit(&mut self, index: u64, len: usize, now: u64) -> Transmission {
        let is_full = len == self.segment_bytes;
        let transmission = Transmission { serial: self.next_serial, at: now, index, is_full };
        self.next_serial += 1;
        self.active_at = now;
        if self.timed.len() == MAX_TIMED {
            self.timed.pop_front();
        }
        self.timed.push_back(transmission);
        transmission
    }

    /// A caller that is late may catch up, but a wait for the peer or for bytes allows no burst.
    fn restart_pacing(&mut self, now: u64) {
        if self.data_due().is_none_or(|due| due > now) {
            self.paced_until_us = self.paced_until_us.max(1000 * now);
        }
    }

    fn has_new_segment(&self) -> bool {
        !self.unsent.is_empty()
            && (self.under_way.len() as u64) < self.window.size()
            && self.next_number - self.first_missing < max_segments(self.segment_bytes)
    }

    /// The time at which the oldest transmission counts as lost, and no longer as reordered, if a
    /// later one has overtaken it.
    fn first_loss_at(&self) -> Option<u64> {
        let first = self.under_way.front()?.last;
        let is_overtaken = first.serial <= self.arrived_serial;
        is_overtaken.then(|| first.at + self.trip.latest_ms() + self.reorder_ms)
    }

    fn rate_gap_us(&self, segment_bytes: usize) -> u64 {
        let bytes = (segment_bytes + Packet::OVERHEAD) as u64;
        (1_000_000 * bytes).checked_div(self.bytes_per_second).unwrap_or(0)
    }
}

/// The most segments that may lie between the first missing one and the last one sent.
fn max_segments(segment_bytes: usize) -> u64 {
    ((MAX_BYTES / segment_bytes) as u64).clamp(2, MAX_SEGMENTS)
}
