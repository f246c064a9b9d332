//! `bench costs`: compares single operations with a lower bound. For a call, the bound is a
//! `memcpy` of the same bytes. For a transfer, it is the minimum number of messages that could hold
//! the updates.
//!
//! Keys have 16 bytes and values 64, unless stated otherwise. The ratios are similar across
//! machines, but the absolute times are not.

use plasmid_core::Error;

mod catching_up;
mod changes;
mod compaction;
mod fragments;
mod hosts;
mod measure;
mod report;
mod writing;

use report::{Costs, Transfers};

/// Returns two tables: one of calls, and one of transfers.
pub(crate) fn run() -> Result<String, Error> {
    let mut costs = Costs::new();
    writing::report(&mut costs)?;
    compaction::report(&mut costs)?;
    changes::report(&mut costs)?;

    let mut transfers = Transfers::new();
    catching_up::report(&mut transfers)?;
    fragments::report(&mut transfers)?;

    Ok(format!("{costs}\n{transfers}"))
}
