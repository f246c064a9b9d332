//! The ideal spread of one update: every round passes it on. No protocol with the same rounds can
//! be faster.

use super::{Spread, Timetable};

/// Returns the ideal spread of one update through `count` hosts, averaged over `runs` runs.
pub fn one_update(count: usize, runs: u64) -> Spread {
    let mut means = Spread::default();
    for seed in 0..runs {
        let (last, mean) = one_run(Timetable::new(seed, count), count);
        means.last += last / runs as f64;
        means.mean += mean / runs as f64;
    }
    means
}

/// Returns the time at which the last host has the update, and the mean time of all hosts.
fn one_run(mut timetable: Timetable, count: usize) -> (f64, f64) {
    let mut has = vec![false; count];
    let (mut missing, mut sum) = (count - 1, 0.0);
    has[timetable.rng.usize(..count)] = true;
    for nth in 0.. {
        let ([initiator, responder], now) = timetable.round(nth);
        if has[initiator] == has[responder] {
            continue;
        }
        (has[initiator], has[responder]) = (true, true);
        sum += now;
        missing -= 1;
        if missing == 0 {
            return (now, sum / (count - 1) as f64);
        }
    }
    unreachable!("there is always another round")
}
