//! Statistics for monitoring a node.

use std::time::Duration;

use plasmid_core::RefusedMessages;

/// The statistics of a node. All public fields except `peers` are cumulative counters.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Stats {
    /// The number of peers with which the node has a working connection.
    pub peers: u64,
    /// The number of complete gossip rounds.
    pub rounds: u64,
    /// The number of bytes that the node has received.
    pub bytes_in: u64,
    /// The number of bytes that the node has sent.
    pub bytes_out: u64,
    /// The messages that the host has refused, by reason.
    pub refused: RefusedMessages,
    pub(crate) judgements: Judgements,
    pub(crate) ring: RingCounts,
    /// How old the node's state may be. Zero if the node knows no member.
    pub(crate) behind: Duration,
    /// The connections that the node has closed because it had too many.
    pub(crate) dismissed: u64,
}

/// What a node has found out about the liveness of members.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Judgements {
    /// The times that this node has found a member to have failed.
    pub(crate) verdicts: u64,
    /// The times that a member, or this node, was reported as silent and then proved to be alive.
    pub(crate) refuted: u64,
}

/// The traffic of a node's *ring*, the shared memory through which the nodes of one machine send
/// each other their changes. Also counts the cases in which the ring could not deliver a change.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct RingCounts {
    pub(crate) bytes_in: u64,
    pub(crate) bytes_out: u64,
    /// The times that a change of this node did not fit into a message of the ring.
    pub(crate) too_large: u64,
    /// The times that this node has missed changes in the ring, and has needed a gossip round.
    pub(crate) gaps: u64,
    /// The live members of this machine that are not in a ring with this node.
    pub(crate) outsiders: u64,
}
