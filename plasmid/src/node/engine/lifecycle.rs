//! The two parts that say whether a node is searching, ready, closing or closed.
//!
//! ```text
//! Starting ⇄ Searched → Unseeded or Ready      the phase, which the search decides
//!          running → closing → closed          a node can start to close in any phase
//! ```
//!
//! The [`search`] goes on during the [`closing`], because the node's writes must reach the cluster.

pub(super) mod closing;
pub(super) mod search;
