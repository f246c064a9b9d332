//! The participants' maps. Each has one writer, its owner, and the other hosts hold copies of it.
//!
//! Start with [`Replica`](copy::Replica), which is one copy. [`copies`] keeps all of them. The
//! owner writes through [`own`], and programs read through
//! [`Participant`](participant::Participant). [`catch_up`] has the rules for a copy that has missed
//! a compaction, and [`identity`] those for new generations.

pub(crate) mod acks;
pub(crate) mod alive;
pub(crate) mod catch_up;
pub(crate) mod change;
pub(crate) mod copies;
pub(crate) mod copy;
pub(crate) mod evidence;
pub(crate) mod expiry;
pub(crate) mod extras;
pub(crate) mod former;
pub(crate) mod id;
pub(crate) mod identity;
pub(crate) mod log;
pub(crate) mod member_state;
pub(crate) mod own;
pub(crate) mod participant;
pub(crate) mod sent;
pub(crate) mod silence;
pub(crate) mod status;
pub(crate) mod suspects;
pub(crate) mod table;
