//! Decides when a node starts rounds.
//!
//! A node starts one round per second. It starts extra rounds for pushes that may be
//! lost, and for peers that accept no pushes. A token bucket limits the rate of these rounds.
//! Tokens are measured in time: the bucket refills by one second per second.
//!
//! In a flood of changes, a round mostly finds those whose pushes are on their way, and sends them
//! again. That slows the pushes down, so the next round finds even more. Most periodic rounds are
//! then replaced by pings.

use std::time::Duration;

use fastrand::Rng;

/// The mean interval between the rounds of an idle node.
const IDLE_INTERVAL: Duration = Duration::from_secs(1);

/// The refill time that one round takes from the token bucket. This sustains 50 rounds per second.
const ROUND_COST: Duration = Duration::from_millis(20);

/// The capacity of the token bucket, which allows a burst of 25 rounds.
const BUCKET_CAPACITY: Duration = Duration::from_millis(500);

/// More changes than this between two periodic rounds are a flood. A sketch can tell about as many
/// differences apart.
const FLOOD_CHANGES: u64 = 2_500;

/// In a flood, this many periodic rounds in a row are replaced by pings. A round can then
/// take a line for each key, so each `KEYS_PER_PING` keys add one, up to the second number.
const PINGS: (usize, usize) = (9, 59);
const KEYS_PER_PING: usize = 1_000;

/// Each periodic round lets this many later ones go to watched members, where they save a ping. The
/// others must still reach every connection before it counts as idle.
const LENT_ROUNDS: u32 = 2;

/// The schedule and rate limit of a node's rounds. Times are relative to the start of the node.
#[derive(Debug)]
pub(crate) struct Pacer {
    /// The time at which the token bucket will be full again.
    full_at: Duration,
    /// The time of the next periodic round.
    regular_at: Duration,
    /// The host's count of changes: now, and at the last round or ping.
    changes: (u64, u64),
    /// The number of pings since the last round.
    pings: usize,
    /// The number of the host's participants and shared keys.
    keys: usize,
    /// The number of periodic rounds that can be lent.
    lendable: u32,
}

impl Pacer {
    pub(crate) const fn new() -> Self {
        Pacer {
            full_at: Duration::ZERO,
            regular_at: Duration::ZERO,
            changes: (0, 0),
            pings: 0,
            keys: 0,
            lendable: 0,
        }
    }

    /// Whether the rate limit allows a round for local writes.
    pub(crate) fn can_start(&self, now: Duration) -> bool {
        self.allowed_at() <= now
    }

    /// Whether a periodic round is due.
    pub(crate) fn is_due(&self, now: Duration) -> bool {
        self.regular_at <= now
    }

    /// Records the host's current counts of changes and of keys.
    pub(crate) const fn set_counts(&mut self, counts: (u64, usize)) {
        (self.changes.0, self.keys) = counts;
    }

    /// Whether a ping can stand in for the round that is due.
    pub(crate) fn prefers_ping(&self) -> bool {
        let is_flood = self.changes.0 - self.changes.1 > FLOOD_CHANGES;
        is_flood && self.pings < PINGS.1.min(PINGS.0 + self.keys / KEYS_PER_PING)
    }

    /// Skips a periodic round in favour of one that starts now. Returns `false` if it cannot.
    pub(crate) fn lend_round(&mut self) -> bool {
        let can_lend = self.lendable > 0 && !self.prefers_ping();
        if can_lend {
            (self.lendable, self.regular_at) = (self.lendable - 1, self.regular_at + IDLE_INTERVAL);
        }
        can_lend
    }

    /// Charges a round or a ping to the token bucket, and schedules the next rounds.
    pub(crate) fn on_round_started(&mut self, is_ping: bool, now: Duration, rng: &mut Rng) {
        (self.changes.1, self.pings) = (self.changes.0, if is_ping { self.pings + 1 } else { 0 });
        self.full_at = self.full_at.max(now) + ROUND_COST;
        if self.regular_at <= now {
            self.lendable = (self.lendable + LENT_ROUNDS).min(2 * LENT_ROUNDS);
        }
        // Add jitter, so that nodes that start together do not stay in lockstep.
        self.regular_at = now + IDLE_INTERVAL.mul_f64(0.75 + rng.f64() / 2.0);
    }

    /// The time at which the next round should start.
    pub(crate) fn next_at(&self, has_local_writes: bool) -> Duration {
        if has_local_writes { self.allowed_at().min(self.regular_at) } else { self.regular_at }
    }

    fn allowed_at(&self) -> Duration {
        (self.full_at + ROUND_COST).saturating_sub(BUCKET_CAPACITY)
    }
}
