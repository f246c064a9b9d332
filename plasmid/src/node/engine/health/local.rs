//! Local health: how steadily this node itself runs, judged by how late its own timers fire.
//!
//! A node that lags must not blame its peers for late answers, and should not forward changes
//! for them as their *parent*. It is the best judge of its own lag. Each peer sees different
//! samples, and one slow peer would blame every parent in turn. So the node *steps back*: it
//! publishes that it is *impaired*, and all nodes then choose it last as a parent. Its *siblings*
//! are the other nodes of its machine.

use std::time::Duration;

use fastrand::Rng;

use crate::node::engine::times::{
    DEMOTION, GIVE_UP, LATE, MAX_PATIENCE, MOMENT, PAUSE, PROPAGATION, RECENT, TICK, WARM_UP,
};

/// The ticks for which a node forwards before it steps back, by the number of its impaired
/// siblings.
const MIN_TERMS: [u32; 3] = [1, 4, 60];

#[derive(Debug)]
pub(crate) struct LocalHealth {
    /// The sum of the recent delays. It halves with each tick.
    pub(crate) lag: Duration,
    impaired_until: Duration,
    /// The number of ticks for which this node has forwarded, and the number after which it steps
    /// back for a stall.
    term: u32,
    min_term: u32,
    /// The deadline of a timer whose only purpose is to measure lag. It runs while the node
    /// forwards.
    sample_at: Duration,
    /// The time by which the node should have read the input that queued up during a long pause.
    pub(crate) awake_at: Duration,
    /// The last long pause or jump of the clock. A member's silence counts only from then on.
    pub(crate) resumed_at: Duration,
    /// The wall-clock time minus the uptime. It changes when the system clock jumps.
    clock_offset: Duration,
    rng: Rng,
}

impl LocalHealth {
    pub(crate) const fn new(rng: Rng) -> Self {
        LocalHealth {
            lag: Duration::ZERO,
            impaired_until: Duration::ZERO,
            term: 0,
            min_term: 1,
            sample_at: Duration::MAX,
            awake_at: Duration::ZERO,
            resumed_at: Duration::ZERO,
            clock_offset: Duration::MAX,
            rng,
        }
    }

    /// Whether this node has read all that has waited during a pause. Those bytes may come from a
    /// member that has died since.
    pub(crate) fn is_awake(&self, now: Duration) -> bool {
        now >= self.awake_at
    }

    /// Whether the peers may still be giving up on this node, because it was paused.
    pub(crate) fn has_just_woken(&self, now: Duration) -> bool {
        !self.awake_at.is_zero() && now < self.awake_at + RECENT
    }

    /// Records a wakeup of the engine that was due at `planned`. If the delay shows that this
    /// process was paused, returns the length of the pause.
    pub(crate) fn on_wake(
        &mut self,
        planned: Duration,
        wall: Duration,
        now: Duration,
    ) -> Option<Duration> {
        let delay = now.saturating_sub(planned.min(self.sample_at));
        if self.sample_at <= now {
            self.schedule_sample(now);
        }
        // A forward jump of the system clock makes all members look silent, as a pause does.
        let before = std::mem::replace(&mut self.clock_offset, wall.saturating_sub(now));
        if delay > GIVE_UP || self.clock_offset > before.saturating_add(TICK) {
            self.resumed_at = now;
        }
        if delay > MOMENT {
            self.lag += delay.min(TICK);
            if self.lag > LATE && (self.term >= self.min_term || self.is_impaired(now)) {
                self.impair(now);
            }
        }
        if delay > MAX_PATIENCE {
            self.awake_at = now + PROPAGATION;
        }
        (delay > PAUSE).then_some(delay)
    }

    /// The interval is random, so that samples cannot keep missing a CPU quota's periodic stalls.
    fn schedule_sample(&mut self, now: Duration) {
        self.sample_at = now + LATE.mul_f64(0.33 + self.rng.f64() * 0.67);
    }

    /// Each impaired sibling makes this node wait longer before it steps back. If the whole machine
    /// is slow, a change of the parent only adds to its load.
    pub(crate) fn on_tick(&mut self, is_forwarding: bool, impaired_siblings: usize, now: Duration) {
        let counts = self.lag < LATE || now > WARM_UP;
        self.term = if is_forwarding { self.term.saturating_add(counts.into()) } else { 0 };
        self.lag /= 2;
        self.min_term = MIN_TERMS[impaired_siblings.min(MIN_TERMS.len() - 1)];
        if !is_forwarding {
            self.sample_at = Duration::MAX;
        } else if self.sample_at == Duration::MAX {
            self.schedule_sample(now);
        }
    }

    /// Records that this node has stalled, or has refused an update that others hold.
    pub(crate) fn impair(&mut self, now: Duration) {
        self.impaired_until = now + DEMOTION;
    }

    pub(crate) fn is_impaired(&self, now: Duration) -> bool {
        now < self.impaired_until
    }

    pub(crate) const fn next_at(&self) -> Duration {
        self.sample_at
    }
}
