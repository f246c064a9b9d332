//! What a host knows about its [stubs](super::freeing), and about the clock by which it makes them.

use crate::wire::shared::{SharedValue, time_of};

/// A longer time between two ticks may be a jump of the clock.
const MAX_STEP_MS: u64 = 60_000;

#[derive(Debug, Default)]
pub(crate) struct Stubs {
    /// An upper bound on the expiry times of those that it gossips.
    pub(super) latest_end_ms: u64,
    /// The start and the end of the last time that the host has not seen pass.
    jump: (u64, u64),
}

impl Stubs {
    /// Records a write that the host stores.
    pub(super) fn note(&mut self, write: &SharedValue<'_>) {
        if write.is_stub() {
            self.latest_end_ms = self.latest_end_ms.max(write.expiry_ms());
        }
    }

    /// Records that the clock has moved.
    pub(super) fn note_step(&mut self, from_ms: u64, to_ms: u64) {
        if to_ms.saturating_sub(from_ms) > MAX_STEP_MS {
            self.jump = (from_ms, to_ms);
        }
        // A step back undoes that much of the jump.
        self.jump.1 = self.jump.1.saturating_sub(from_ms.saturating_sub(to_ms));
    }

    /// The time at which a value has surely expired. The part of its TTL that the last jump has
    /// covered must pass again.
    pub(super) fn sure_end_ms(&self, end_ms: u64, version: u64) -> u64 {
        let start_ms = self.jump.0.max(time_of(version));
        if end_ms <= start_ms { end_ms } else { end_ms + self.jump.1.saturating_sub(start_ms) }
    }
}
