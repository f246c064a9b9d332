//! Message handling. A host uses the main modules in this order:
//!
//! 1. [`apply`] applies the peer's updates to the local copies. Shared keys follow different rules,
//!    in `apply_shared`.
//! 2. [`compare`] finds the updates that each of the two hosts lacks.
//! 3. [`answer`] divides the budget of the answer between the next two parts.
//! 4. [`describe`] writes this host's request: a digest, a sketch or a want.
//! 5. [`select`] fills the remaining space with updates that the peer lacks.

pub(crate) mod answer;
pub(crate) mod apply;
pub(crate) mod compare;
pub(crate) mod decide;
pub(crate) mod describe;
mod excerpt;
pub(crate) mod excess;
pub(crate) mod flow;
pub(crate) mod lack;
mod packing;
pub(crate) mod put;
pub(crate) mod resume;
pub(crate) mod sample;
pub(crate) mod select;
pub(crate) mod sizing;
pub(crate) mod terms;
