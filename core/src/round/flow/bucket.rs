//! A token bucket, which turns a rate into the time until the next write.

/// One byte, in the bucket's unit: a rate (bytes per 1,000 s) times milliseconds gives millionths.
pub(super) const BYTE: u64 = 1_000_000;

/// The bucket holds the tokens for this much time, so that one refill can serve several writes.
const MAX_SAVED_MS: u64 = 1000;

/// The fixed-point value of `load` when the writes use 100% of the rate.
const FULL_LOAD: u64 = 1 << 16;

#[derive(Debug, Default)]
pub(super) struct Bucket {
    /// The amount that can be written now, in millionths of a byte. A write can make it negative.
    balance: i64,
    /// The written amount that `refill` has not yet averaged into `load`, in millionths of a byte.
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
