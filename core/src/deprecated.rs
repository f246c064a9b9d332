//! The names of earlier releases, as aliases and thin wrappers over the current interface.
//!
//! `docs/reference/upgrading.md` lists the changes that a program still needs.

#![allow(deprecated)]

pub(crate) mod changes;
mod errors;
pub(crate) mod persist;
mod read;
pub(crate) mod slip;
pub(crate) mod turns;
