//! Estimates the round-trip time and its variation, as RFC 9002 does.

/// A wait is at least this much longer than a round trip, because clocks and timers are coarse.
const MIN_MARGIN_MS: u64 = 3;

/// The wait for an answer doubles after each this many attempts. The attempts are tiny, and random
/// loss often hits a few in a row.
const ATTEMPTS_PER_DOUBLING: u32 = 3;

/// A sender waits at most this many times `max_retry_ms` before its first probe.
const FIRST_PROBE_WAITS: u64 = 4;

/// A sender with room in its window waits at most this many times `max_retry_ms`.
const MAX_GAP_WAITS: u64 = 8;

#[derive(Clone, Copy, Debug)]
pub(super) struct Trip {
    /// The moving average and the mean deviation, in eighths of a millisecond.
    mean: u64,
    deviation: u64,
    latest_ms: u64,
    /// The longest wait between two attempts, unless a round trip takes longer.
    max_retry_ms: u64,
}

impl Trip {
    pub(super) const fn new(ms: u64, max_retry_ms: u64) -> Self {
        Trip { mean: 8 * ms, deviation: 2 * ms, latest_ms: ms, max_retry_ms }
    }

    /// Forgets the earlier samples.
    pub(super) const fn restart(&mut self, ms: u64) {
        *self = Trip::new(ms, self.max_retry_ms);
    }

    pub(super) const fn add_sample(&mut self, ms: u64) {
        self.deviation = (3 * self.deviation + self.mean.abs_diff(8 * ms)) / 4;
        self.latest_ms = ms;
        self.mean = (7 * self.mean + 8 * ms) / 8;
    }

    pub(super) const fn mean_ms(&self) -> u64 {
        self.mean / 8
    }

    pub(super) const fn latest_ms(&self) -> u64 {
        self.latest_ms
    }

    /// The longest gap between two segments. The peer gives up after a timeout without any.
    pub(super) const fn max_gap_us(&self) -> u64 {
        1000 * MAX_GAP_WAITS * self.max_retry_ms
    }

    /// The time to wait for an answer after `attempts` earlier ones without any.
    pub(super) fn retry_ms(&self, attempts: u32) -> u64 {
        let late_ms = (self.mean + (4 * self.deviation).max(self.mean / 8)) / 8;
        let backoff = (attempts / ATTEMPTS_PER_DOUBLING).min(16);
        let max_ms = self.max_retry_ms.max(self.mean_ms()) + MIN_MARGIN_MS;
        ((late_ms + MIN_MARGIN_MS) << backoff).min(max_ms)
    }

    /// The wait before a probe. It does not grow with long round trips, because enough probes must
    /// fit into a timeout. The queue that has made them long may be gone, or unknown to the peer.
    pub(super) fn probe_ms(&self, attempts: u32) -> u64 {
        let waits = if attempts == 0 { FIRST_PROBE_WAITS } else { 1 };
        self.retry_ms(attempts).min(waits * self.max_retry_ms + MIN_MARGIN_MS)
    }
}
