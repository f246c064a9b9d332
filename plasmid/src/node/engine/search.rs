//! The state of a node's search for its cluster.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::node::card::Phase;
use crate::node::control::Progress;

/// What a node has found out about the state of its cluster.
#[derive(Debug, Default)]
pub(super) struct Search {
    pub(super) started_at: Duration,
    /// The settled members whose whole state this node has received, with their phases.
    pub(super) synced: BTreeMap<Vec<u8>, Phase>,
    /// The phase of each live member, as of the last scan.
    pub(super) phases: BTreeMap<Vec<u8>, Phase>,
    /// The host's count of changes of members at the last scan.
    pub(super) scanned: u64,
    pub(super) progress: Progress,
}
