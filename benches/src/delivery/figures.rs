//! The results of runs, and the statistics behind them. Times are in nanoseconds.

use std::collections::BTreeMap;

use super::client::Sample;
use super::member::Written;

/// The results of one run, by name.
pub(super) type Figures = BTreeMap<String, f64>;

/// Returns the smallest value that at least `percent` of the values do not exceed.
fn percentile(sorted: &[u64], percent: usize) -> Option<f64> {
    let rank = (sorted.len() * percent).div_ceil(100);
    sorted.get(rank.checked_sub(1)?).map(|value| *value as f64)
}

/// Returns the median and the 99th percentile of `times`, unless there are none.
fn distribution(mut times: Vec<u64>) -> Figures {
    times.sort_unstable();
    let figure = |(name, percent): (&str, _)| Some((name.into(), percentile(&times, percent)?));
    [("median", 50), ("p99", 99)].into_iter().filter_map(figure).collect()
}

/// Returns the figures of a run on a schedule, from the samples of each member.
///
/// A value that a member reads again counts for the share `read`, but not for the times. With
/// several `machines`, so does a value from the same machine.
pub(super) fn of_run(
    start: u64,
    written: &[Written],
    samples: Vec<Vec<Sample>>,
    machines: u64,
) -> Figures {
    let writes = written.iter().map(|[count, ..]| count).sum::<u64>().max(1) as f64;
    let late = written.iter().map(|&[.., late]| late).max().unwrap_or(0);
    let readers = samples.len() as f64 - 1.0;
    let (mut read, mut ages) = (0, Vec::new());
    for (reader, mut samples) in (0..).zip(samples) {
        read += samples.len();
        samples.retain(|&(_, time, _)| time >= start);
        samples.retain(|(writer, ..)| machines == 1 || writer % machines != reader % machines);
        samples.sort_unstable();
        samples.dedup_by_key(|&mut (writer, time, _)| (writer, time));
        ages.extend(samples.iter().map(|&(_, _, age)| age));
    }
    let mut figures = distribution(ages);
    figures.insert("read".into(), read as f64 / (writes * readers));
    figures.insert("late".into(), late as f64);
    figures
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_percentile_is_one_of_the_values() {
        let values: Vec<u64> = (1..=200).collect();
        let found = [50, 99, 100].map(|percent| percentile(&values, percent));
        assert_eq!(found, [Some(100.0), Some(198.0), Some(200.0)]);
        assert_eq!(percentile(&[], 50), None);
    }

    #[test]
    fn values_that_are_read_again_raise_the_share_but_not_the_times() {
        let again = vec![(0, 100, 7), (0, 110, 5), (0, 100, 900), (0, 99, 800)];
        let figures = of_run(100, &[[2, 110, 3]], vec![vec![], again, vec![(0, 110, 4)]], 1);
        let found = ["read", "median", "p99", "late"].map(|name| figures[name]);
        assert_eq!(found, [1.25, 5.0, 7.0, 3.0]);
    }
}
