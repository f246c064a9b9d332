//! Decides how many segments may be under way: the *window*.
//!
//! A radio loses packets without being full, so loss alone says little. The window follows the
//! delay instead, as in TCP Vegas: a round trip that takes longer than the shortest one shows a
//! queue. The window keeps a few segments in that queue, so the link is busy and pings still pass.

/// The window of a new channel.
pub(super) const FIRST: u64 = 4;

/// The number of segments that may wait in a queue.
const MAX_QUEUED: u64 = 2;

/// A longer wait in a queue halves the window, however few segments cause it.
const MAX_QUEUE_MS: u64 = 1000;

/// The bounds of the delay that counts as jitter, and not as a queue.
const MIN_JITTER_MS: u64 = 5;
const MAX_JITTER_MS: u64 = 60;

/// The shortest of up to this many round trips shows the queue.
const SAMPLES: u64 = 8;

/// The number of segments from which the share of losses is judged.
const LOSS_SAMPLES: u64 = 32;

/// The round trips of the segments that were sent with the present window.
#[derive(Clone, Copy, Debug)]
struct Samples {
    first_serial: u64,
    count: u64,
    shortest_ms: u64,
    /// Whether the sender has used the window. An unused one must not grow.
    was_used: bool,
}

impl Samples {
    const fn from(first_serial: u64) -> Self {
        Samples { first_serial, count: 0, shortest_ms: u64::MAX, was_used: false }
    }
}

#[derive(Debug)]
pub(super) struct CongestionWindow {
    size: u64,
    max: u64,
    /// Until the first sign of congestion, the window doubles with each round trip.
    is_starting: bool,
    /// The shortest round trip so far.
    base_ms: u64,
    /// The number of segments in the queue, by the last round trip alone.
    queued: u64,
    samples: Samples,
    arrived: u64,
    lost: u64,
}

impl CongestionWindow {
    pub(super) fn new(max: u64) -> Self {
        CongestionWindow {
            size: FIRST.min(max),
            max,
            is_starting: true,
            base_ms: u64::MAX,
            queued: 0,
            samples: Samples::from(0),
            arrived: 0,
            lost: 0,
        }
    }

    pub(super) const fn size(&self) -> u64 {
        self.size
    }

    /// The microseconds between two segments. They spread a window over most of a round trip,
    /// because a burst would overflow a short queue.
    pub(super) const fn gap_us(&self, trip_ms: u64) -> u64 {
        let spread_us = if self.is_starting { 500 * trip_ms } else { 800 * trip_ms };
        spread_us / self.size
    }

    /// Records that `count` segments have arrived, of `under_way`.
    pub(super) fn on_arrived(&mut self, count: u64, under_way: u64) {
        let is_used = 2 * under_way >= self.size;
        self.samples.was_used |= is_used;
        if self.is_starting && is_used && self.queued <= MAX_QUEUED {
            self.resize(self.size + count);
        }
        self.arrived += count;
        self.judge_losses();
    }

    /// A loss at a queue probably means that the queue is full, however short it is.
    pub(super) fn on_lost(&mut self) {
        if self.queued > 0 {
            self.shrink_to(self.size - 1);
        }
        self.lost += 1;
        self.judge_losses();
    }

    /// A link without a queue shows no delay when it is full. It loses most segments instead.
    fn judge_losses(&mut self) {
        if self.arrived + self.lost < LOSS_SAMPLES {
            return;
        }
        if self.lost > self.arrived {
            self.shrink_to(self.size / 2);
        }
        self.arrived = 0;
        self.lost = 0;
    }

    /// Records the round trip of the transmission `serial`. `next_serial` has not been sent yet.
    pub(super) fn on_trip(&mut self, serial: u64, ms: u64, jitter_ms: u64, next_serial: u64) {
        self.base_ms = self.base_ms.min(ms);
        let calm_ms = self.base_ms + jitter_ms.clamp(MIN_JITTER_MS, MAX_JITTER_MS);
        self.queued = self.size * ms.saturating_sub(calm_ms) / ms.max(1);
        if serial < self.samples.first_serial {
            return;
        }
        self.samples.count += 1;
        self.samples.shortest_ms = self.samples.shortest_ms.min(ms);
        if ms - self.base_ms > MAX_QUEUE_MS {
            self.shrink_to(self.size / 2);
        } else if self.samples.count >= SAMPLES.min(self.size) {
            self.follow_queue(calm_ms);
        } else {
            return;
        }
        self.samples = Samples::from(next_serial);
    }

    /// A round trip of up to `calm_ms` shows no queue.
    fn follow_queue(&mut self, calm_ms: u64) {
        let trip_ms = self.samples.shortest_ms;
        let queue_ms = trip_ms.saturating_sub(calm_ms);
        let queued = self.size * queue_ms / trip_ms.max(1);
        let may_grow = self.samples.was_used && !self.is_starting;
        if queued > MAX_QUEUED {
            self.shrink_to(self.size - queued + MAX_QUEUED);
        } else if may_grow && queue_ms == 0 {
            self.resize(self.size + self.size / 4 + 1);
        } else if may_grow && queued < MAX_QUEUED {
            self.resize(self.size + 1);
        }
    }

    fn shrink_to(&mut self, size: u64) {
        self.is_starting = false;
        self.resize(size);
    }

    fn resize(&mut self, size: u64) {
        self.size = size.clamp(1, self.max);
    }
}
