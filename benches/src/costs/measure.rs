//! Times calls against a `memcpy` baseline, and repeats transfers with several seeds.

use std::hint::black_box;
use std::time::{Duration, Instant};

use plasmid_core::Error;

use crate::clock::median;

/// The number of runs per row. The tables show the medians.
const RUNS: usize = 9;

/// The result of one row.
pub(crate) struct Measured {
    /// The median time of one call, in nanoseconds.
    pub(crate) ours_ns: f64,
    /// The median time of a `memcpy` of the same size, in nanoseconds.
    pub(crate) memcpy_ns: f64,
    /// The median of the per-run ratios of call time to `memcpy` time. Background load slows both
    /// alike, so it barely affects the ratio.
    pub(crate) ratio: f64,
}

/// Compares the time per call with a `memcpy` of `bytes` bytes. `run` must do its own setup, make
/// `calls` calls, and return the time of only those calls.
pub(crate) fn compare_with_memcpy(
    calls: usize,
    bytes: usize,
    mut run: impl FnMut() -> Duration,
) -> Measured {
    let source = vec![0x5a_u8; bytes];
    let mut target = vec![0_u8; bytes];
    let mut runs = Vec::new();
    // Run 0 only warms up the caches and the allocator.
    for number in 0..=RUNS {
        let ours = run().as_secs_f64() * 1e9 / calls as f64;
        let memcpy = copy_ns(&source, &mut target);
        if number > 0 {
            runs.push((ours, memcpy, ours / memcpy));
        }
    }
    Measured {
        ours_ns: median(runs.iter().map(|run| run.0)),
        memcpy_ns: median(runs.iter().map(|run| run.1)),
        ratio: median(runs.iter().map(|run| run.2)),
    }
}

/// Returns the total time of `call(0)` to `call(count - 1)`.
pub(crate) fn time_calls(
    count: usize,
    mut call: impl FnMut(usize) -> Result<(), Error>,
) -> Duration {
    let start = Instant::now();
    for at in 0..count {
        call(at).expect("the benchmark stays within the limits");
    }
    start.elapsed()
}

/// Returns the nanoseconds per `memcpy`, averaged over many, because reading the clock takes longer
/// than a short `memcpy`.
fn copy_ns(source: &[u8], target: &mut [u8]) -> f64 {
    let copies = (16_000_000 / source.len().max(1)).clamp(1, 100_000);
    let start = Instant::now();
    for _ in 0..copies {
        black_box(&mut *target).copy_from_slice(black_box(source));
    }
    start.elapsed().as_secs_f64() * 1e9 / copies as f64
}

/// The cost of bringing a host up to date.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Transfer {
    pub(crate) rounds: usize,
    pub(crate) messages: usize,
    /// The bytes of all messages.
    pub(crate) bytes: usize,
    /// The lower bound: the minimum number of messages that could hold the missing updates.
    pub(crate) min_messages: usize,
    pub(crate) ns: f64,
}

/// Runs `transfer` with `RUNS` seeds, and returns the median of each field.
pub(crate) fn over_seeds(
    mut transfer: impl FnMut(u64) -> Result<Transfer, Error>,
) -> Result<Transfer, Error> {
    let all = (1..=RUNS as u64).map(&mut transfer).collect::<Result<Vec<Transfer>, Error>>()?;
    let count = |of: fn(&Transfer) -> usize| median(all.iter().map(|one| of(one) as f64)) as usize;
    Ok(Transfer {
        rounds: count(|one| one.rounds),
        messages: count(|one| one.messages),
        bytes: count(|one| one.bytes),
        min_messages: count(|one| one.min_messages),
        ns: median(all.iter().map(|one| one.ns)),
    })
}
