//! Deprecated: use `plasmid::Host`. This crate keeps the programs of the first release working.

#![forbid(unsafe_code)]
#![allow(deprecated)]

pub use plasmid::deprecated::shared::{InTurns, Outcome, Process, SharedError, SharedHost};
