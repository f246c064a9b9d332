//! The table of the delivery times.

use std::fmt;

use comfy_table::{Table, presets};

use super::contest::Outcome;
use super::setup::{Setup, System};

#[derive(Default)]
pub(super) struct Rows(Vec<[String; 12]>);

impl Rows {
    /// Adds the delivery times of clusters that ran at the same rate.
    pub(super) fn add(&mut self, rate: f64, all: &[Outcome]) {
        let redis = all.iter().find(|one| one.setup.system == System::Redis);
        for one in all {
            let Setup { system, language, machines, processes, writers, .. } = one.setup;
            let read = one.get("read").map(|share| format!("{:.1} %", share * 100.0));
            let note = if one.is_complete() { "" } else { ", incomplete" };
            let ratios = match redis {
                Some(redis) if system != System::Redis => ratios(one, redis),
                _ => None,
            };
            self.0.push([
                language.name().to_owned(),
                machines.to_string(),
                processes.to_string(),
                writers.to_string(),
                rate.to_string(),
                one.setup.label(),
                time(one, "median"),
                time(one, "p99"),
                time(one, "processor"),
                read.map_or_else(|| absent(one), |read| read + note),
                time(one, "late"),
                ratios.unwrap_or_default(),
            ]);
        }
    }
}

/// Returns our median and our 99th percentile, as multiples of theirs.
fn ratios(ours: &Outcome, theirs: &Outcome) -> Option<String> {
    let median = ours.get("median")? / theirs.get("median")?;
    let p99 = ours.get("p99")? / theirs.get("p99")?;
    Some(format!("{median:.2}x, {p99:.2}x"))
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

impl fmt::Display for Rows {
    /// Writes the table as Markdown.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let header =
            "language|machines|processes|writers|rate|system|median|99 %|processor|read|late|ratio";
        let mut table = Table::new();
        table.load_style(presets::ASCII_MARKDOWN);
        table.set_header(header.split('|')).add_rows(&self.0);
        write!(f, "{table}")
    }
}
