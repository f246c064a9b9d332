//! The results table: plasmid's result, a baseline and their ratio.

use std::fmt;

use comfy_table::{CellAlignment, Table, presets};

use super::contestant::Runs;

/// The figures that most programs answer with, and their units.
pub(crate) const NS: (Unit, &str) = (Unit::Time, "ns");
pub(crate) const BYTES: (Unit, &str) = (Unit::Bytes, "bytes");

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

/// One line of the table.
struct Row {
    workload: String,
    unit: Unit,
    ours: Option<f64>,
    theirs: Option<(String, Option<f64>)>,
    ratio: Option<f64>,
}

#[derive(Default)]
pub(crate) struct Rows(Vec<Row>);

impl Rows {
    /// Adds a row without a baseline.
    pub(crate) fn add(&mut self, workload: impl Into<String>, unit: Unit, ours: Option<f64>) {
        let workload = workload.into();
        self.0.push(Row { workload, unit, ours, theirs: None, ratio: None });
    }

    /// Adds a row that compares two programs whose runs alternated. The ratio is the median of the
    /// per-run ratios.
    pub(crate) fn add_paired(
        &mut self,
        workload: impl Into<String>,
        (unit, figure): (Unit, &str),
        (ours, theirs): (&Runs, &Runs),
    ) {
        self.0.push(Row {
            workload: workload.into(),
            unit,
            ours: ours.median(figure),
            theirs: Some((theirs.program.name().to_owned(), theirs.median(figure))),
            ratio: ours.ratio(theirs, figure),
        });
    }

    /// Adds a row that compares `ours` with a named baseline value.
    pub(crate) fn add_compared(
        &mut self,
        workload: impl Into<String>,
        unit: Unit,
        ours: Option<f64>,
        (name, other): (&str, Option<f64>),
    ) {
        self.0.push(Row {
            workload: workload.into(),
            unit,
            ours,
            theirs: Some((name.to_owned(), other)),
            ratio: ours.zip(other).map(|(ours, other)| other / ours).filter(|r| r.is_finite()),
        });
    }
}

impl fmt::Display for Rows {
    /// Writes the table as Markdown.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut table = Table::new();
        table.load_style(presets::ASCII_MARKDOWN);
        table.set_header(["workload", "ours", "theirs", "of", "ratio"]);
        for column in [1, 2, 4] {
            if let Some(column) = table.column_mut(column) {
                column.set_cell_alignment(CellAlignment::Right);
            }
        }
        for row in &self.0 {
            table.add_row(row.cells());
        }
        write!(f, "{table}")
    }
}

impl Row {
    fn cells(&self) -> [String; 5] {
        let show = |value: Option<f64>| match value {
            Some(value) => self.unit.show(value),
            None => "skipped".to_owned(),
        };
        let (name, theirs) = match &self.theirs {
            Some((name, theirs)) => (name.clone(), show(*theirs)),
            None => (String::new(), String::new()),
        };
        let ratio = match self.ratio {
            Some(ratio) if ratio < 10.0 => format!("{ratio:.2}x"),
            Some(ratio) => format!("{ratio:.0}x"),
            None => String::new(),
        };
        [self.workload.clone(), show(self.ours), theirs, name, ratio]
    }
}
