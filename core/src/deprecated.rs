//! The names of the first release, as aliases and thin wrappers over the current interface.
//!
//! `docs/reference/first-release.md` lists them, and the changes that no alias can save a program.

#![allow(deprecated)]

pub(crate) mod changes;
mod errors;
pub(crate) mod persist;
mod read;
pub(crate) mod turns;
pub(crate) mod wire;
