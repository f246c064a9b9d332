//! A leaky bucket, which turns a rate into the time until the next write.

/// A rate multiplied by milliseconds counts in these parts of a byte.
pub(super) const BYTE: u64 = 1_000_000;

/// The most unused time that a host saves. With it, ticks can be rarer than writes.
const MAX_SAVED_MS: u64 = 1000;

/// The load of a bucket that is never empty.
const FULL_LOAD: u64 = 1 << 16;

#[derive(Debug, Default)]
pub(super) struct Bucket {
    /// The written parts of a byte that the rate has yet to cover.
    level: u64,
    saved_ms: u64,
    /// The mean part of the time that the writes have used.
    load: u64,
}

impl Bucket {
    /// Estimates the rate that the writes need: `rate`, times the ratio of used to unused time. So
    /// a writer asks for more than its rate if it uses more than half of it.
    pub(super) const fn need(&self, rate: u64) -> u64 {
        rate.saturating_mul(self.load) / (FULL_LOAD + 1 - self.load)
    }

    pub(super) const fn delay_ms(&self, rate: u64) -> u64 {
        self.level.div_ceil(rate).saturating_sub(self.saved_ms)
    }

    pub(super) const fn fill(&mut self, size: u64) {
        self.level += size;
    }

    /// Leaves at most `size` that the saved time does not cover.
    pub(super) fn forgive(&mut self, size: u64, rate: u64) {
        self.level = self.level.min(size + rate * self.saved_ms);
    }

    /// Lets time pass. The mean of the load covers about the last `memory_ms`.
    pub(super) fn drain(&mut self, step_ms: u64, rate: u64, memory_ms: u64) {
        let time_ms = self.saved_ms.saturating_add(step_ms);
        let covered = self.level.min(rate.saturating_mul(time_ms));
        self.level -= covered;
        let used_ms = covered.div_ceil(rate);
        self.saved_ms = (time_ms - used_ms).min(MAX_SAVED_MS);
        let sum = (self.load * memory_ms).saturating_add(used_ms.saturating_mul(FULL_LOAD));
        self.load = (sum / memory_ms.saturating_add(step_ms)).min(FULL_LOAD);
    }
}
