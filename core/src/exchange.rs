//! The parts of a round, in the order in which a host uses them:
//!
//! 1. [`apply`]: the updates that the peer has sent go into the copies here. Those of shared keys
//!    follow other rules, in `apply_shared`.
//! 2. [`compare`]: what does each of the two hosts lack?
//! 3. [`answer`]: how is the room of the answer shared?
//! 4. [`describe`]: what does this host say about its own copies?
//! 5. [`select`]: which of the updates that the peer lacks fit beside that?

pub(crate) mod answer;
pub(crate) mod apply;
mod apply_shared;
pub(crate) mod compare;
mod decide;
pub(crate) mod describe;
mod fragment;
mod packing;
pub(crate) mod resume;
pub(crate) mod sample;
pub(crate) mod select;
pub(crate) mod terms;
