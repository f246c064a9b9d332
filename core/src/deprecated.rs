//! The names of earlier releases, as aliases and thin wrappers over the current interface.
//!
//! `docs/reference/first-release.md` lists those of the first, and the changes that no alias can
//! save a program.

#![allow(deprecated)]

pub(crate) mod changes;
mod errors;
pub(crate) mod persist;
mod read;
pub(crate) mod slip;
pub(crate) mod turns;
