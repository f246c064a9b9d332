//! Statistics for monitoring a node.

use std::time::Duration;

use plasmid_core::RefusedMessages;

/// The statistics of a node. All fields except `peers` are cumulative counters.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Stats {
    /// The number of peers with which the node has a working connection.
    pub peers: u64,
    /// The number of complete rounds.
    pub rounds: u64,
    /// The number of bytes that the node has received.
    pub bytes_in: u64,
    /// The number of bytes that the node has sent.
    pub bytes_out: u64,
    /// The messages that the host has refused, by reason.
    pub refused: RefusedMessages,
}

/// What a node has found out about the liveness of members.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Judgements {
    /// The times that this node has found a member to have failed.
    pub(crate) verdicts: u64,
    /// The reports that their members have answered, including this node.
    pub(crate) refuted: u64,
}

/// The traffic of a node's ring, and the exceptions to fresh reads.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct RingCounts {
    pub(crate) bytes_in: u64,
    pub(crate) bytes_out: u64,
    /// The times that a change of this node has fitted into no push.
    pub(crate) too_large: u64,
    /// The times that this node has lacked records, and has needed a round.
    pub(crate) gaps: u64,
    /// The live members of this machine that are not in a ring with this node.
    pub(crate) outsiders: u64,
}

/// All that the engine counts. Programs build [`Stats`] themselves, so it cannot get fields.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Counts {
    pub(crate) network: Stats,
    pub(crate) judgements: Judgements,
    pub(crate) ring: RingCounts,
    /// The time since the last complete round with a member, if there is any.
    pub(crate) behind: Duration,
    /// The connections that the node has closed because it was full.
    pub(crate) dismissed: u64,
}
