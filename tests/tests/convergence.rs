//! Honest hosts stay correct under random faults, and converge when the faults stop.
//!
//! To try other schedules: `RUNS=100000 SEED=50000 cargo test -p plasmid-tests convergence::`.

mod copies;
mod forgotten;
mod large_rounds;
mod long_schedules;
mod shared_map;
