//! Decides how many segments may be under way: the *window*. It follows losses, as that of TCP
//! does, so the two share a link. The channels of one gossiper together behave like one.
//!
//! But a radio loses packets without being full. So only an *overload* proves congestion: more
//! losses than arrivals, or a very long queue.
//!
//! | Phase | An arrival | A loss | An overload |
//! |---|---|---|---|
//! | The start | doubles the window in a round trip | is ignored | shrinks it |
//! | Later | adds a segment in a round trip | shrinks it, down to a *floor* | shrinks it |
//!
//! The start ends at an overload, at a loss in a long queue, or at the largest window. The floor is
//! a small part of the window at that time, or at a later overload. So random loss slows a transfer
//! by a bounded factor, and most of a full link is left to others.
//!
//! A window that follows the delay would flood a policer, and starve behind another program's
//! queue.

/// The window of a gossiper's only channel at its start.
pub(super) const FIRST: u64 = 4;

/// The first windows of many channels have this size together, but each has at least one segment.
const FIRST_TOTAL: f64 = 24.0;

/// A loss shrinks the window to this part, as in CUBIC (RFC 9438).
const AFTER_LOSS: f64 = 0.7;

/// A window below this size grows by the same step as one of this size. A window of two segments
/// would otherwise grow so fast that its link drops half of them.
const SMALL: f64 = 16.0;

/// The window is divided by this number to get its floor.
const FLOOR_PARTS: u64 = 3;

/// A longer wait in a queue is an overload, because it makes pings late.
const MAX_QUEUE_MS: u64 = 1000;

/// A long queue leaves all channels together this many segments. With fewer, the link would idle.
const MIN_TOTAL: f64 = 2.0;

/// Beyond this wait, a start grows slowly and heeds losses. A slow link would otherwise be
/// overloaded for seconds.
const START_QUEUE_MS: u64 = 250;

/// Losses are an overload once they exceed the arrivals by this many. At a random loss of 30 %,
/// that happens about once in 100,000 segments.
const MAX_EXCESS_LOSSES: u64 = 12;

/// The same limit for all channels together. It is higher, because this count sees losses in
/// bursts, and not in the order of sending.
const MAX_SHARED_EXCESS_LOSSES: u64 = 32;

/// After all channels have overloaded their uplink, no start ignores a loss for this many arrivals.
/// Otherwise each start in turn would overload it again.
const CAUTIOUS_ARRIVALS: u64 = 1000;

/// After this many losses, a window starts again. A short outage may have left it a low floor.
const LOSSES_PER_START: u64 = 48;

/// The load that all channels of one gossiper put on its outgoing link.
#[derive(Debug, Default)]
pub(crate) struct Uplink {
    /// The number of the other channels that are sending, and the sum of their windows.
    other_senders: u64,
    other_windows: u64,
    /// By how many the recent losses of all channels exceed their arrivals. One of many channels
    /// sends too few segments to notice an overload soon by itself.
    excess_losses: u64,
    /// The number of further arrivals for which no start ignores a loss.
    caution: u64,
}

impl Uplink {
    /// Counts a channel that is sending. [Remove](Uplink::remove) it before it is used again.
    pub(crate) const fn add(&mut self, window: u64) {
        self.other_senders += 1;
        self.other_windows += window;
    }

    pub(crate) const fn remove(&mut self, window: u64) {
        self.other_senders -= 1;
        self.other_windows -= window;
    }

    const fn senders(&self) -> f64 {
        (self.other_senders + 1) as f64
    }

    const fn on_arrived(&mut self, count: u64) {
        self.excess_losses = self.excess_losses.saturating_sub(count);
        self.caution = self.caution.saturating_sub(count);
    }

    /// Returns whether the loss shows an overload by several channels.
    fn on_lost(&mut self) -> bool {
        self.excess_losses = (self.excess_losses + 1).min(MAX_SHARED_EXCESS_LOSSES);
        let is_overloaded =
            self.other_senders > 0 && self.excess_losses == MAX_SHARED_EXCESS_LOSSES;
        if is_overloaded {
            self.caution = CAUTIOUS_ARRIVALS;
        }
        is_overloaded
    }
}

/// The window of one channel. An *index* counts its transmissions of segments, from 1 on.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CongestionWindow {
    /// The size in segments. A size below 1 stretches the gap between two segments.
    size: f64,
    floor: u64,
    max: f64,
    is_starting: bool,
    /// The shortest round trip so far.
    base_ms: u64,
    /// Whether the last round trip has waited for more than [`START_QUEUE_MS`].
    has_queue: bool,
    /// By how many the recent losses exceed the arrivals between them.
    excess_losses: u64,
    losses_since_start: u64,
    last_sent: u64,
    last_lost: u64,
    /// The window shrinks once in a round trip. It has done so for the indexes up to this one.
    shrunk_until: u64,
}

impl CongestionWindow {
    pub(super) fn new(max: u64) -> Self {
        CongestionWindow {
            size: FIRST.min(max) as f64,
            floor: 0,
            max: max as f64,
            is_starting: true,
            base_ms: u64::MAX,
            has_queue: false,
            excess_losses: 0,
            losses_since_start: 0,
            last_sent: 0,
            last_lost: 0,
            shrunk_until: 0,
        }
    }

    pub(crate) const fn is_starting(&self) -> bool {
        self.is_starting
    }

    pub(crate) fn size(&self) -> u64 {
        (self.size + 0.5).max(1.0) as u64
    }

    /// The microseconds between two segments. They spread a window over most of a round trip,
    /// because a burst would overflow a short queue.
    pub(super) fn gap_us(&self, trip_ms: u64) -> u64 {
        let spread_us = if self.is_starting { 500 * trip_ms } else { 800 * trip_ms };
        (spread_us as f64 / self.size) as u64
    }

    /// Records a transmission, and returns its index.
    pub(super) fn on_sent(&mut self, uplink: &Uplink) -> u64 {
        if self.last_sent == 0 {
            self.size = (FIRST_TOTAL / uplink.senders()).clamp(1.0, self.size);
        }
        self.last_sent += 1;
        self.last_sent
    }

    /// Records that `count` segments have arrived, of `under_way`.
    pub(super) fn on_arrived(&mut self, count: u64, under_way: u64, uplink: &mut Uplink) {
        uplink.on_arrived(count);
        let is_used = 2.0 * under_way as f64 >= self.size;
        if !is_used {
            return;
        }
        // TCP adds 1 / window for each arrival. Here all channels divide that among themselves.
        // Those with small windows count for less, so that slow peers do not hold back a fast one.
        let parts = uplink.senders().min(1.0 + uplink.other_windows as f64 / self.size);
        let is_doubling = self.is_starting && !self.has_queue;
        let step = if is_doubling { 1.0 } else { 1.0 / (parts * self.size).max(SMALL) / parts };
        self.size = (self.size + step * count as f64).min(self.max);
        if self.is_starting && self.size == self.max {
            self.end_start(uplink);
        }
    }

    /// Records the loss of a transmission. Losses are reported in the order of their indexes.
    pub(super) fn on_lost(&mut self, index: u64, uplink: &mut Uplink) {
        let arrived = index - self.last_lost - 1;
        self.last_lost = index;
        self.excess_losses =
            (self.excess_losses.saturating_sub(arrived) + 1).min(MAX_EXCESS_LOSSES);
        let is_overloaded = uplink.on_lost() || self.excess_losses == MAX_EXCESS_LOSSES;
        if index <= self.shrunk_until {
            return;
        }
        if is_overloaded || self.is_starting && (self.has_queue || uplink.caution > 0) {
            self.on_overload(self.size / 2.0, uplink);
        } else if !self.is_starting {
            self.shrink_to((AFTER_LOSS * self.size).max(self.floor as f64));
            self.losses_since_start += 1;
            self.is_starting = self.losses_since_start == LOSSES_PER_START;
        }
    }

    /// Records the round trip of a transmission.
    pub(super) fn on_trip(&mut self, index: u64, ms: u64, uplink: &Uplink) {
        self.base_ms = self.base_ms.min(ms);
        let queue_ms = ms - self.base_ms;
        self.has_queue = queue_ms > START_QUEUE_MS;
        if queue_ms <= MAX_QUEUE_MS || index <= self.shrunk_until {
            return;
        }
        let min = MIN_TOTAL / uplink.senders();
        if self.size > 1.5 * min {
            let half_full = self.size * (self.base_ms + MAX_QUEUE_MS / 2) as f64 / ms as f64;
            self.on_overload(half_full.max(min), uplink);
        } else {
            // So few segments cause no queue. Another program does, or the route has become longer.
            self.base_ms = ms;
            self.is_starting = true;
        }
    }

    fn on_overload(&mut self, size: f64, uplink: &Uplink) {
        self.shrink_to(size);
        self.end_start(uplink);
    }

    fn end_start(&mut self, uplink: &Uplink) {
        // One channel can have had most of the link for a moment. The floors of all must fit.
        let mean = (uplink.other_windows + self.size()) / (uplink.other_senders + 1);
        self.floor = mean.min(self.size()) / FLOOR_PARTS;
        self.is_starting = false;
        self.losses_since_start = 0;
    }

    const fn shrink_to(&mut self, size: f64) {
        self.size = size;
        self.shrunk_until = self.last_sent;
    }
}
