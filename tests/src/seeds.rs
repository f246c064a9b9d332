//! Runs a random test with many seeds, on all processors.
//!
//! The environment variable `RUNS` overrides the number of seeds, and `SEED` sets the first one.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::panic::{self, AssertUnwindSafe};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, Once};
use std::{env, iter, thread};

/// Counts how often each rare situation has occurred, to detect a test that exercises too little.
pub type Coverage = BTreeMap<&'static str, u64>;

/// Reads a number from an environment variable. Panics if the variable is set to something else.
pub fn number(name: &str, default: u64) -> u64 {
    env::var(name).map_or(default, |text| text.parse().expect("the variable is a number"))
}

/// The first seed of a random test. `make search` sets a new one for each run.
pub fn first_seed() -> u64 {
    number("SEED", 1)
}

/// Makes two tests of a function that takes a number of runs: `NAME::quick`, and the ignored
/// `NAME::long`. The environment variable `SEARCH` multiplies the runs of the long one.
#[macro_export]
macro_rules! search {
    ($name:ident, quick: $quick:expr, long: $long:expr) => {
        mod $name {
            #[test]
            fn quick() {
                super::$name($quick);
            }

            #[test]
            #[ignore = "a long random search"]
            fn long() {
                super::$name($long * $crate::seeds::number("SEARCH", 1));
            }
        }
    };
}

/// Calls `run` with many seeds.
///
/// # Panics
///
/// If a run panics. The message explains how to repeat that run. Also if a situation in `minimums`
/// occurs less often than required, on average per run. That check needs at least `default_runs`.
pub fn run_all(default_runs: u64, minimums: &[(&str, f64)], run: impl Fn(u64) -> Coverage + Sync) {
    let (first, runs) = (first_seed(), number("RUNS", default_runs));
    let (next, end) = (AtomicU64::new(first), first + runs);
    let counts = Mutex::new(Coverage::new());
    let run = |seed| {
        for (situation, count) in run(seed) {
            *counts.lock().expect("not poisoned").entry(situation).or_default() += count;
        }
    };
    let fails = |seed: &u64| panic::catch_unwind(AssertUnwindSafe(|| run(*seed))).is_err();
    let search = || {
        let take = || Some(next.fetch_add(1, Ordering::Relaxed)).filter(|seed| *seed < end);
        // The first failure also stops the other threads.
        iter::from_fn(take).find(fails).inspect(|_| next.store(end, Ordering::Relaxed))
    };
    let threads = thread::available_parallelism().map_or(1, usize::from);
    let failed = thread::scope(|scope| {
        let threads: Vec<_> = (0..threads).map(|_| scope.spawn(search)).collect();
        threads.into_iter().filter_map(|thread| thread.join().expect("panics are caught")).min()
    });
    if let Some(seed) = failed {
        panic!("to repeat the failure, run this test with RUNS=1 SEED={seed}");
    }
    let counts = counts.into_inner().expect("not poisoned");
    println!("RUNS={runs} SEED={first}: {counts:?}");
    if runs < default_runs {
        return;
    }
    for (situation, minimum) in minimums {
        let count = counts.get(situation).copied().unwrap_or(0);
        assert!(count as f64 >= minimum * runs as f64, "only {count} {situation} in {runs} runs");
    }
}

/// Like [`run_all`], for a test that counts no situations.
pub fn with_seeds(default_runs: u64, run: impl Fn(u64) + Sync) {
    run_all(default_runs, &[], |seed| {
        run(seed);
        Coverage::new()
    });
}

/// Calls `run`. If it panics, returns the panic message instead of printing it.
pub fn catch<R>(run: impl FnOnce() -> R) -> Result<R, String> {
    // `Some` while this thread is inside `catch`.
    thread_local!(static MESSAGE: RefCell<Option<String>> = const { RefCell::new(None) });
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let print = panic::take_hook();
        panic::set_hook(Box::new(move |info| match MESSAGE.take() {
            Some(_) => MESSAGE.set(Some(info.to_string())),
            None => print(info),
        }));
    });
    MESSAGE.set(Some(String::new()));
    let result = panic::catch_unwind(AssertUnwindSafe(run));
    let message = MESSAGE.take().unwrap_or_default();
    result.map_err(|_| message)
}
