//! Decides how long a gossiper waits for an answer, and when its link has room for the next one.

use crate::gossiper::config::{LINK_PARTS, Pace, transmission_ms};
use crate::wire::bounds::MIN_BUDGET;

#[derive(Debug)]
pub(super) struct Congestion {
    pace: Pace,
    /// The mean round-trip time and its mean deviation, in eighths of a millisecond.
    trip: Option<(u64, u64)>,
    /// The time at which the host's link has carried all answers so far, at its configured speed.
    busy_until: u64,
}

impl Congestion {
    pub(super) const fn new(pace: Pace) -> Self {
        Congestion { pace, trip: None, busy_until: 0 }
    }

    /// The time that a round trip may take, if one to that peer may take `peer_ms`.
    pub(super) fn trip_ms(&self, peer_ms: u64) -> u64 {
        let own_ms = transmission_ms(MIN_BUDGET, self.pace.bytes_per_second);
        self.trip.map_or(0, |(mean, _)| mean / 8).max(peer_ms).max(own_ms)
    }

    /// The time after which a request or its answer is probably lost. A round trip to that peer may
    /// take `peer_ms`, which can be far more than the mean.
    pub(super) fn retry_ms(&self, peer_ms: u64) -> u64 {
        let usual_ms = self.trip.map(|(mean, deviation)| (2 * mean + 4 * deviation) / 8 + 10);
        let own_ms = transmission_ms(self.pace.budget, self.pace.bytes_per_second);
        usual_ms.unwrap_or(self.pace.retry_ms()).max(2 * peer_ms) + own_ms
    }

    pub(super) fn on_trip(&mut self, ms: u64) {
        let trip = 8 * ms;
        let (mean, deviation) = self.trip.unwrap_or((trip, trip / 4));
        self.trip = Some(((7 * mean + trip) / 8, (3 * deviation + mean.abs_diff(trip)) / 4));
    }

    /// Counts an answer or a packet towards the part of the host's link that is left for answers.
    pub(super) fn on_received(&mut self, len: usize, now: u64) {
        let ms = transmission_ms(len, self.pace.bytes_per_second) * LINK_PARTS / (LINK_PARTS - 1);
        self.busy_until = self.busy_until.max(now) + ms;
    }

    /// The time from which the host's link has room for another answer with updates.
    pub(super) const fn free_at(&self) -> u64 {
        self.busy_until.saturating_sub(self.pace.interval_ms)
    }
}
