//! The copies that a host holds of every participant's state, its own included.
//!
//! A [`Replica`](copy::Replica) is one copy. The shared keys have a [store](key_store) of their
//! own. All changes go through [`State`](state::State). Readers and outgoing messages use the
//! read-only [`View`](view::View).

pub(crate) mod admit;
mod alive;
mod blocks;
pub(crate) mod catch_up;
pub(crate) mod change;
pub(crate) mod clock;
pub(crate) mod copy;
pub(crate) mod evidence;
pub(crate) mod excess;
pub(crate) mod expiry;
pub(crate) mod extras;
pub(crate) mod forget;
pub(crate) mod former;
pub(crate) mod fragments;
mod freeing;
pub(crate) mod held;
pub(crate) mod id;
pub(crate) mod journal;
mod key_changes;
mod key_store;
mod key_table;
pub(crate) mod ledger;
pub(crate) mod losses;
pub(crate) mod member_state;
pub(crate) mod participant;
mod ranking;
pub(crate) mod refusal;
pub(crate) mod remembered;
mod set_aside;
pub(crate) mod shared;
pub(crate) mod shared_map;
pub(crate) mod shared_write;
mod spans;
pub(crate) mod state;
pub(crate) mod status;
pub(crate) mod stored;
pub(crate) mod stored_ledger;
pub(crate) mod stubs;
pub(crate) mod suspects;
pub(crate) mod table;
mod tie_cache;
pub(crate) mod time_source;
pub(crate) mod tracking;
pub(crate) mod view;
mod withhold;
