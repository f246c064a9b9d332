//! A token bucket, which turns a rate into the time until the next write.

/// A rate multiplied by milliseconds counts in these parts of a byte.
pub(super) const BYTE: u64 = 1_000_000;

/// The most unused time that a host saves. With it, ticks can be rarer than writes.
const MAX_SAVED_MS: u64 = 1000;

/// The load of writes that use the whole rate.
const FULL_LOAD: u64 = 1 << 16;

#[derive(Debug, Default)]
pub(super) struct Bucket {
    /// The parts of a byte that can be written at once. A write can make it negative.
    balance: i64,
    /// The written parts of a byte that the load has yet to count.
    uncounted: u64,
    /// The mean part of the rate that the writes have used.
    load: u64,
}

impl Bucket {
    /// Estimates the rate that the writes need: `rate`, times the ratio of used to unused time. So
    /// a writer asks for more than its rate if it uses more than half of it.
    pub(super) const fn need(&self, rate: u64) -> u64 {
        rate.saturating_mul(self.load) / (FULL_LOAD + 1 - self.load)
    }

    pub(super) fn delay_ms(&self, rate: u64) -> u64 {
        self.balance.min(0).unsigned_abs().div_ceil(rate)
    }

    /// Counts a write. Of the debt of earlier writes, at most `max_debt` remains.
    pub(super) fn take(&mut self, size: u64, rate: u64, max_debt: u64) {
        let before = self.balance.clamp(-max_debt.cast_signed(), max_balance(rate));
        self.balance = before - size.cast_signed();
        self.uncounted = (self.uncounted + size).min(max_balance(rate).abs_diff(self.balance));
    }

    /// Lets time pass. The mean of the load covers about the last `memory_ms`.
    pub(super) fn refill(&mut self, step_ms: u64, rate: u64, memory_ms: u64) {
        let added = rate.saturating_mul(step_ms);
        self.balance = self.balance.saturating_add_unsigned(added).min(max_balance(rate));
        let used = self.uncounted.min(added);
        self.uncounted -= used;
        let used = u128::from(used) * u128::from(FULL_LOAD) / u128::from(rate);
        let sum = u128::from(self.load * memory_ms) + used;
        self.load = (sum / (u128::from(memory_ms) + u128::from(step_ms))) as u64;
    }
}

const fn max_balance(rate: u64) -> i64 {
    (rate * MAX_SAVED_MS).cast_signed()
}
