//! Deprecated: use `plasmid::Host`. This crate keeps the programs of release a18b765 working.

#![forbid(unsafe_code)]
#![allow(deprecated)]

pub use plasmid::deprecated::shared::{InTurns, Outcome, Process, SharedError, SharedHost};
