//! The names of the first release, as aliases and thin wrappers over the current interface.
//!
//! `docs/reference/first-release.md` lists them, and the changes that no alias can save a program.
//! The crates `plasmid-store` and `plasmid-shared` only re-export [`store`] and [`shared`].

#![allow(deprecated)]

mod errors;
mod host;
pub mod shared;
pub mod store;

#[deprecated(note = "use `plasmid::core::wire`")]
pub use plasmid_core::wire;
pub use plasmid_core::{ChangeKind, Checkpoint, Kept, Recovery, Turns, Unsaved};
