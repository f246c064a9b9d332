//! Hosts with a file, mostly on a simulated disk that fails. No acknowledged change is lost, no
//! reader or peer sees a change that can still be lost, and no version is used for two changes.
//!
//! To try other runs: `RUNS=10000 SEED=50000 cargo test -p plasmid-tests durable::`.

mod bugs;
pub(crate) mod common;
mod copies;
mod corruption;
mod failures;
mod migration;
mod power_cuts;
mod real_files;
mod restarts;
mod shortages;
mod space;
mod threads;
mod time;
