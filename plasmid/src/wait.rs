//! Waiting for a host: for its changes, and for the receipts of its peers.
//!
//! Every wait rests on a [`Waker`](crate::waker::Waker), which is a descriptor that an event loop
//! can poll. A [`News`](news::News) is signalled by everything that can end a wait, also by the
//! readiness and the events of a node. So a binding needs one descriptor, and no timer.
//!
//! Each stream follows its [`delivery`], and enters the result into the host's table of
//! [receipts](crate::receipts). [`seen`] blocks until that table meets the goal of a wait.

pub(crate) mod delivery;
pub(crate) mod news;
mod objection;
pub(crate) mod pause;
pub(crate) mod seen;
