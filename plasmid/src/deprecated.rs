//! The names of the first release, as aliases and thin wrappers over the current interface.
//!
//! `docs/reference/upgrading.md` lists the changes that a program still needs.
//! The crates `plasmid-store` and `plasmid-shared` only re-export [`store`] and [`shared`].

#![allow(deprecated)]

mod errors;
mod host;
pub mod shared;
pub mod store;

#[deprecated(note = "use `plasmid::core::wire`")]
pub use plasmid_core::wire;
pub use plasmid_core::{ChangeKind, Checkpoint, Kept, Recovery, Turns, Unsaved};
