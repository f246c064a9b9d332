//! The results table: plasmid's result, a baseline and their ratio.

use comfy_table::{CellAlignment, Table, presets};

use super::contestant::Runs;
use crate::clock::median;

/// The unit of a result, which determines its formatting.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Unit {
    Time,
    Bytes,
    Share,
    Rounds,
    Count,
}

impl Unit {
    fn show(self, value: f64) -> String {
        match self {
            Unit::Time if value < 1e3 => format!("{value:.1} ns"),
            Unit::Time if value < 1e6 => format!("{:.1} us", value / 1e3),
            Unit::Time => format!("{:.1} ms", value / 1e6),
            Unit::Bytes if value < 1e3 => format!("{value:.1} B"),
            Unit::Bytes => format!("{value:.0} B"),
            Unit::Share => format!("{:.0} %", value * 100.0),
            Unit::Rounds => format!("{value:.2}"),
            Unit::Count => format!("{value:.0}"),
        }
    }
}

/// Returns an empty Markdown table that compares plasmid with `peer`.
pub(crate) fn beside(peer: &str) -> Table {
    let mut table = Table::new();
    table.load_style(presets::ASCII_MARKDOWN);
    table.set_header(["workload", "plasmid", peer, "ratio"]);
    for column in table.column_iter_mut().skip(1) {
        column.set_cell_alignment(CellAlignment::Right);
    }
    table
}

/// Returns a row with each program's median of `figure`. If there are two programs, the row ends
/// with the median of the per-run ratios.
pub(crate) fn row(workload: &str, unit: Unit, figure: &str, all: &[Runs]) -> Vec<String> {
    let mut cells = vec![workload.to_owned()];
    for runs in all {
        if runs.is_empty() {
            cells.push("skipped".to_owned());
        } else {
            cells.push(unit.show(median(runs.iter().map(|run| run[figure]))));
        }
    }
    if let [ours, theirs] = all
        && !all.iter().any(Runs::is_empty)
    {
        let pairs = ours.iter().zip(theirs);
        let ratio = median(pairs.map(|(ours, theirs)| theirs[figure] / ours[figure]));
        cells.extend(ratio.is_finite().then(|| format!("{ratio:.2}x")));
    }
    cells
}
