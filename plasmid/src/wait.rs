//! Waiting for a host: for its changes, and for its peers to confirm that they have its data.
//!
//! Every wait rests on a [`Signal`](crate::wake::signal::Signal). A [`News`](news::News) is
//! signalled by everything that can end a wait, also by the readiness and the events of a node. So
//! a binding needs one descriptor, and no timer.
//!
//! In [`delivery`], each stream works out what its peer holds, and enters that into the host's
//! table of [receipts](crate::receipts). [`seen`] blocks until enough peers there have the data.

mod deadline;
pub(crate) mod delivery;
pub(crate) mod news;
mod objection;
pub(crate) mod seen;
pub(crate) mod sleeper;
