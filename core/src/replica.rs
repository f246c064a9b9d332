//! The state that a host holds. It has two kinds of maps: the participants' maps in [`copies`], and
//! the shared map in [`shared`]. The other modules serve both kinds.
//!
//! Start with [`State`](state::State), through which all changes go. Readers and outgoing messages
//! use the read-only [`View`](view::View).

pub(crate) mod clock;
pub(crate) mod copies;
mod delivery;
pub(crate) mod excess;
pub(crate) mod fragments;
pub(crate) mod held;
mod indexing;
pub(crate) mod journal;
pub(crate) mod messages;
pub(crate) mod shared;
pub(crate) mod state;
pub(crate) mod stored;
pub(crate) mod totals;
mod tracking;
pub(crate) mod view;
