//! The participants' maps. Each has one writer, its owner, and the other hosts hold copies of it.
//!
//! Start with [`Replica`](copy::Replica), which is one copy. [`copies`] keeps all of them. The
//! owner writes through [`own`], a peer's updates enter through [`merge`], and programs read
//! through [`Participant`](participant::Participant). [`catch_up`] has the rules for a copy that
//! has missed a compaction, and [`identity`] those for new generations.

pub(crate) mod acks;
pub(crate) mod catch_up;
pub(crate) mod change;
pub(crate) mod copies;
pub(crate) mod copy;
pub(crate) mod event;
pub(crate) mod evidence;
pub(crate) mod expiry;
pub(crate) mod extras;
pub(crate) mod id;
pub(crate) mod identity;
pub(crate) mod log;
pub(crate) mod merge;
pub(crate) mod own;
pub(crate) mod participant;
pub(crate) mod perishable;
pub(crate) mod senders;
pub(crate) mod sent;
pub(crate) mod silence;
pub(crate) mod suspects;
pub(crate) mod table;
