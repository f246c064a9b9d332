//! Decides when a node begins rounds.
//!
//! A quiet node begins one round a second. After a change, it begins more at once, so that the
//! change spreads fast. A budget limits these calls. So the nodes never spend all their time on
//! gossip, however much they write.

use std::time::Duration;

use fastrand::Rng;

/// The time between two rounds of a quiet node.
const IDLE_INTERVAL: Duration = Duration::from_secs(1);

/// The price of a round. A node can spend one second each second, so it begins 50 rounds a second
/// for long.
const ROUND_COST: Duration = Duration::from_millis(20);

/// The savings of a node that was quiet. They pay for 25 rounds at once.
const BUCKET_CAPACITY: Duration = Duration::from_millis(500);

/// The part of its savings that a node keeps for its own changes: ten rounds.
const RESERVE: Duration = Duration::from_millis(200);

/// The mean time between two calls that pass on the changes of other hosts.
const FORWARD_INTERVAL: Duration = Duration::from_millis(10);

/// A node stops passing on changes when so many peers in a row knew them already.
const MAX_IN_SYNC_STREAK: u32 = 5;

/// The times of a node's next rounds. All times count from the start of the node.
#[derive(Debug)]
pub(crate) struct Pacer {
    /// Every round so far is paid for at this time.
    full_at: Duration,
    /// The next regular round begins at this time.
    regular_at: Duration,
    /// The next call that passes on changes of other hosts. `None`: there is nothing to pass on.
    forward_at: Option<Duration>,
    /// The number of peers in a row that knew everything already.
    in_sync_streak: u32,
}

impl Pacer {
    pub(crate) const fn new() -> Self {
        Pacer {
            full_at: Duration::ZERO,
            regular_at: Duration::ZERO,
            forward_at: None,
            in_sync_streak: 0,
        }
    }

    /// Other hosts have brought changes, which this node must pass on.
    pub(crate) fn on_remote_change(&mut self, now: Duration, rng: &mut Rng) {
        self.in_sync_streak = 0;
        let next = now + FORWARD_INTERVAL.mul_f64(rng.f64());
        self.forward_at = Some(self.forward_at.map_or(next, |at| at.min(next)));
    }

    /// A round is complete. `is_informed`: nothing differed between the two hosts.
    pub(crate) fn on_round_completed(&mut self, was_in_sync: bool) {
        self.in_sync_streak = if was_in_sync { self.in_sync_streak + 1 } else { 0 };
        if self.in_sync_streak >= MAX_IN_SYNC_STREAK {
            self.forward_at = None;
        }
    }

    /// Whether the node can begin a round that carries its own changes.
    pub(crate) fn can_start(&self, now: Duration) -> bool {
        self.allowed_at() <= now
    }

    /// Whether another call is due: the regular one, or one that passes on changes of other hosts.
    pub(crate) fn is_due(&self, now: Duration) -> bool {
        self.due_at() <= now
    }

    /// A round begins now.
    pub(crate) fn on_round_started(&mut self, now: Duration, rng: &mut Rng) {
        self.full_at = self.full_at.max(now) + ROUND_COST;
        // Nodes that start together must not call at the same times for ever, so the pauses differ.
        self.regular_at = now + IDLE_INTERVAL.mul_f64(0.75 + rng.f64() / 2.0);
        if let Some(at) = self.forward_at.as_mut().filter(|at| **at <= now) {
            *at = now + FORWARD_INTERVAL.mul_f64(0.5 + rng.f64());
        }
    }

    /// The time of the next call. `has_own`: the node has changes of its own to tell.
    pub(crate) fn next_at(&self, has_local_writes: bool) -> Duration {
        if has_local_writes { self.allowed_at().min(self.due_at()) } else { self.due_at() }
    }

    fn allowed_at(&self) -> Duration {
        (self.full_at + ROUND_COST).saturating_sub(BUCKET_CAPACITY)
    }

    /// The time at which the next regular call is due, or the next one that passes on changes. The
    /// latter keep some savings for the node's own changes.
    fn due_at(&self) -> Duration {
        let forward = self.forward_at.map(|at| at.max(self.allowed_at() + RESERVE));
        forward.map_or(self.regular_at, |at| at.min(self.regular_at))
    }
}
