//! A latency histogram.

use std::time::Instant;

/// A log-linear histogram of call durations, with a relative error of at most 1/16.
pub(crate) struct Latencies {
    /// The number of calls per bucket. There are 16 buckets for each power of two of nanoseconds.
    counts: Vec<u64>,
    count: u64,
    max: u64,
}

impl Default for Latencies {
    fn default() -> Self {
        Latencies { counts: vec![0; 64 * 16], count: 0, max: 0 }
    }
}

impl Latencies {
    /// Runs `call` and records its duration.
    pub(crate) fn time<R>(&mut self, call: impl FnOnce() -> R) -> R {
        let start = Instant::now();
        let result = call();
        let ns = start.elapsed().as_nanos() as u64;
        let low_bits = (64 - ns.leading_zeros()).saturating_sub(5);
        self.counts[(low_bits as usize) * 16 + (ns >> low_bits) as usize] += 1;
        self.count += 1;
        self.max = self.max.max(ns);
        result
    }

    pub(crate) fn add(&mut self, other: &Latencies) {
        self.counts.iter_mut().zip(&other.counts).for_each(|(all, more)| *all += more);
        self.count += other.count;
        self.max = self.max.max(other.max);
    }

    pub(crate) const fn count(&self) -> u64 {
        self.count
    }

    /// The longest duration, in nanoseconds.
    pub(crate) const fn max(&self) -> u64 {
        self.max
    }

    /// Returns a quantile in nanoseconds. A `fraction` of 0.99 gives the 99th percentile.
    pub(crate) fn quantile(&self, fraction: f64) -> f64 {
        let wanted = (self.count as f64 * fraction) as u64;
        let mut seen = 0;
        for (at, count) in self.counts.iter().enumerate() {
            seen += count;
            if seen > wanted {
                // Convert the bucket index back to a duration. Buckets below 32 are exact. The rest
                // encode a shift and the top five bits (16 to 31).
                let (low_bits, high) = if at < 32 { (0, at) } else { (at / 16 - 1, at % 16 + 16) };
                return ((high + 1) << low_bits) as f64;
            }
        }
        self.max as f64
    }
}
