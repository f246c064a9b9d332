//! The targets, and the tables that compare the results with them.

use std::fmt;

use comfy_table::{Table, presets};

use super::cluster::PERIODS;
use super::contest::Outcome;
use super::setup::{Language, Setup, System};

/// The maximum time that the other readers may be behind, while one reader is frozen.
const MAX_BEHIND: f64 = 100e6;
/// Memory is flat if its peak in the last third is at most this multiple of the middle third's.
const MAX_GROWTH: f64 = 1.1;
/// The maximum mean time of `set` in a large state, as a multiple of that in a small one.
const MAX_SET_RATIO: f64 = 1.5;
/// The maximum processor time of 99 % of the calls of `set`.
const MAX_SET_COST: f64 = 100e3;

/// Upper limits for figures, as multiples of the same figures of another cluster.
struct Target {
    baseline: Setup,
    limits: Vec<(&'static str, f64)>,
}

/// Returns the target for the delivery in a cluster, if it has one.
fn target(setup: Setup) -> Option<Target> {
    if setup.system != System::Plasmid {
        return None;
    }
    let both = |median, p99| vec![("median", median), ("p99", p99)];
    let limits = match setup.language {
        Language::Python | Language::JavaScript => vec![("median", 1.0)],
        Language::Rust => both(0.9, 1.5),
    };
    let plain = Setup { is_shared: false, has_secret: false, listeners: None, ..setup };
    Some(Target { baseline: Setup { system: System::Redis, ..plain }, limits })
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Verdict {
    Met,
    Missed,
    Skipped,
}

/// The rows of the three tables, and the verdicts in them.
#[derive(Default)]
pub(super) struct Tables {
    delivery: Vec<Vec<String>>,
    calls: Vec<Vec<String>>,
    frozen: Vec<Vec<String>>,
    verdicts: Vec<Verdict>,
}

impl Tables {
    /// Adds the delivery times of clusters that ran at the same rate.
    pub(super) fn add_delivery(&mut self, rate: f64, all: &[Outcome]) {
        for one in all {
            let Setup { language, processes, writers, .. } = one.setup;
            let read = one.get("read").map(|share| format!("{:.1} %", share * 100.0));
            let note = if one.is_complete() { "" } else { ", incomplete" };
            let mut row = vec![
                language.name().to_owned(),
                processes.to_string(),
                writers.to_string(),
                rate.to_string(),
                one.setup.label(),
                time(one, "median"),
                time(one, "p99"),
                read.map_or_else(|| absent(one), |read| read + note),
                time(one, "late"),
            ];
            row.extend(self.compare(one, target(one.setup), all));
            self.delivery.push(row);
        }
    }

    /// Adds the times of the calls that write. The smallest state of each kind is the baseline.
    pub(super) fn add_calls(&mut self, all: &[Outcome]) {
        let size = all.iter().map(|one| one.setup.size).min().unwrap_or_default();
        for one in all.iter().filter(|one| one.setup.system == System::Plasmid) {
            let baseline = Setup { size, ..one.setup };
            let target = Target { baseline, limits: vec![("mean call", MAX_SET_RATIO)] };
            let label = format!("{} processes, {}", one.setup.processes, one.setup.label());
            let cost = one.get("cost").map(|cost| {
                format!("{}, {}", time(one, "cost"), self.judge(false, cost <= MAX_SET_COST))
            });
            let mut row = vec![
                label,
                cost.unwrap_or_default(),
                time(one, "mean call"),
                time(one, "worst call"),
            ];
            row.extend(self.compare(one, (one.setup != baseline).then_some(target), all));
            self.calls.push(row);
        }
    }

    /// Returns the cells `ratio`, `target` and `met`. An incomplete run misses its target.
    fn compare(&mut self, ours: &Outcome, target: Option<Target>, all: &[Outcome]) -> [String; 3] {
        let Some(Target { baseline, limits }) = target else { return Default::default() };
        let Some(theirs) = all.iter().find(|one| one.setup == baseline) else {
            return Default::default();
        };
        let (mut ratios, mut texts, mut is_met) = (Vec::new(), Vec::new(), ours.is_complete());
        for (figure, limit) in limits {
            let ratio =
                ours.get(figure).zip(theirs.get(figure)).map(|(ours, theirs)| ours / theirs);
            is_met &= ratio.is_some_and(|ratio| ratio <= limit);
            ratios.extend(ratio.map(|ratio| format!("{ratio:.2}x")));
            texts.push(format!("{limit}x"));
        }
        let name = match baseline.system {
            System::Plasmid if baseline.size != ours.setup.size => {
                format!("size {}", baseline.size)
            }
            system => system.name().to_owned(),
        };
        ratios.extend((!ours.is_skipped && !ours.is_complete()).then(|| "incomplete".to_owned()));
        let met = self.judge(ours.is_skipped || theirs.is_skipped, is_met);
        [ratios.join(", "), format!("<= {} {name}", texts.join(", ")), met]
    }

    pub(super) fn add_frozen(&mut self, one: &Outcome) {
        let count = |figure| one.get(figure).map_or_else(|| absent(one), |n| format!("{n:.0}"));
        let is_within = |figure, max| one.get(figure).is_some_and(|value| value <= max);
        let mut add = |what: &str, result: String, target: Option<(String, bool)>| {
            let (target, met) = target
                .map(|(target, is_met)| (target, self.judge(one.is_skipped, is_met)))
                .unwrap_or_default();
            let label = format!("{} writing, {}", one.setup.writers, one.setup.label());
            self.frozen.push(vec![label, what.to_owned(), result, target, met]);
        };
        add("writes a second", count("rate"), None);
        add("behind, median", time(one, "median"), None);
        for (what, figure) in [("behind, 99 %", "p99"), ("behind, worst", "worst")] {
            let target = (format!("<= {} ms", MAX_BEHIND / 1e6), is_within(figure, MAX_BEHIND));
            add(what, time(one, figure), Some(target));
        }
        for role in ["writer", "reader"] {
            let peaks: Vec<f64> =
                (0..PERIODS).filter_map(|period| one.get(&format!("{role} {period}"))).collect();
            let shown: Vec<_> = peaks.iter().map(|bytes| format!("{:.0}", bytes / 1e6)).collect();
            let target = (format!("grows <= {MAX_GROWTH}x"), is_flat(&peaks));
            add(&format!("memory of a {role}, MB"), shown.join(", "), Some(target));
        }
        let target = ("0".to_owned(), is_within("failed", 0.0));
        add("healthy members reported as failed", count("failed"), Some(target));
    }

    /// Counts a verdict, and returns its cell.
    fn judge(&mut self, is_skipped: bool, is_met: bool) -> String {
        let (verdict, cell) = match (is_skipped, is_met) {
            (true, _) => (Verdict::Skipped, "skipped"),
            (false, true) => (Verdict::Met, "yes"),
            (false, false) => (Verdict::Missed, "NO"),
        };
        self.verdicts.push(verdict);
        cell.to_owned()
    }
}

fn is_flat(peaks: &[f64]) -> bool {
    let (third, max) = (peaks.len() / 3, |part: &[f64]| part.iter().copied().fold(0.0, f64::max));
    third > 0 && max(&peaks[2 * third..]) <= MAX_GROWTH * max(&peaks[third..2 * third])
}

fn time(one: &Outcome, figure: &str) -> String {
    match one.get(figure) {
        Some(time) if time < 1e4 => format!("{:.2} us", time / 1e3),
        Some(time) if time < 1e6 => format!("{:.0} us", time / 1e3),
        Some(time) => format!("{:.2} ms", time / 1e6),
        None => absent(one),
    }
}

fn absent(one: &Outcome) -> String {
    if one.is_skipped { "skipped" } else { "failed" }.to_owned()
}

impl fmt::Display for Tables {
    /// Writes the tables as Markdown, followed by the number of targets met.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let delivery =
            "language|processes|writers|rate|system|median|99 %|read|late|ratio|target|met";
        for (header, rows) in [
            (delivery, &self.delivery),
            (
                "`set` on a gossiping node|processor, 99 % <= 100 us|mean|worst|ratio|target|met",
                &self.calls,
            ),
            ("overload, one frozen reader|figure|result|target|met", &self.frozen),
        ] {
            if !rows.is_empty() {
                let mut table = Table::new();
                table.load_style(presets::ASCII_MARKDOWN);
                table.set_header(header.split('|')).add_rows(rows);
                write!(f, "{table}\n\n")?;
            }
        }
        let count = |what| self.verdicts.iter().filter(|verdict| **verdict == what).count();
        let [yes, no, skipped] = [Verdict::Met, Verdict::Missed, Verdict::Skipped].map(count);
        write!(f, "Targets: {yes} met, {no} not met, {skipped} skipped.")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn outcome(system: System, [median, p99, complete]: [f64; 3]) -> Outcome {
        let figures = [("median", median), ("p99", p99), ("complete", complete)];
        let runs = vec![figures.map(|(name, value)| (name.to_owned(), value)).into()];
        Outcome { setup: Setup { system, ..Setup::DEFAULT }, is_skipped: false, runs }
    }

    #[test]
    fn a_target_needs_both_figures_and_a_complete_run() {
        let mut tables = Tables::default();
        for ours in [[90., 300., 1.], [91., 300., 1.], [90., 301., 1.], [90., 300., 0.]] {
            let all = [outcome(System::Plasmid, ours), outcome(System::Redis, [100., 200., 1.])];
            tables.add_delivery(1_000.0, &all);
        }
        let missed = Verdict::Missed;
        assert_eq!(tables.verdicts, [Verdict::Met, missed, missed, missed]);
    }

    #[test]
    fn memory_may_grow_only_at_the_start() {
        assert!(is_flat(&[10.0, 40.0, 50.0, 48.0, 52.0, 49.0]));
        assert!(!is_flat(&[50.0, 55.0, 60.0, 65.0, 70.0, 75.0]));
        assert!(!is_flat(&[]));
    }
}
