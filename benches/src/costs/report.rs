//! The two tables of `bench costs`.

use std::fmt;

use comfy_table::{CellAlignment, Table, presets};

use super::measure::{Measured, Transfer};

/// The table that compares calls with a `memcpy` of the same bytes.
pub(crate) struct Costs(Table);

impl Costs {
    pub(crate) fn new() -> Self {
        Costs(table(&["workload", "bytes", "ours", "memcpy", "ours : memcpy"]))
    }

    pub(crate) fn row(&mut self, workload: &str, bytes: usize, measured: Measured) {
        self.0.add_row([
            workload.to_owned(),
            bytes.to_string(),
            time(measured.ours_ns),
            time(measured.memcpy_ns),
            format!("{:.1}", measured.ratio),
        ]);
    }
}

impl fmt::Display for Costs {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}\n", self.0)?;
        writeln!(f, "Keys have 16 bytes, and values 64. Medians of 9 runs.")
    }
}

/// The table that compares transfers with the minimum possible number of messages.
pub(crate) struct Transfers(Table);

impl Transfers {
    pub(crate) fn new() -> Self {
        Transfers(table(&[
            "workload",
            "rounds",
            "messages",
            "bytes",
            "least",
            "rounds : least",
            "time",
        ]))
    }

    pub(crate) fn row(&mut self, workload: &str, transfer: Transfer) {
        self.0.add_row([
            workload.to_owned(),
            transfer.rounds.to_string(),
            transfer.messages.to_string(),
            transfer.bytes.to_string(),
            transfer.min_messages.to_string(),
            format!("{:.2}", transfer.rounds as f64 / transfer.min_messages as f64),
            time(transfer.ns),
        ]);
    }
}

impl fmt::Display for Transfers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}\n", self.0)?;
        writeln!(f, "The reader starts each round, so one message per round carries updates.")?;
        writeln!(f, "Least: the bytes missing at the start, divided by the budget.")?;
        writeln!(f, "Medians of 9 seeds. The time includes both hosts.")
    }
}

fn table(header: &[&str]) -> Table {
    let mut table = Table::new();
    table.load_style(presets::ASCII_MARKDOWN);
    table.set_header(header);
    for column in 1..header.len() {
        if let Some(column) = table.column_mut(column) {
            column.set_cell_alignment(CellAlignment::Right);
        }
    }
    table
}

fn time(ns: f64) -> String {
    match ns {
        ns if ns < 1e3 => format!("{ns:.1} ns"),
        ns if ns < 1e6 => format!("{:.1} us", ns / 1e3),
        ns => format!("{:.1} ms", ns / 1e6),
    }
}
