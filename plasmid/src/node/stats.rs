//! Statistics for monitoring a node.

use plasmid_core::RefusedMessages;

/// The statistics of a node. All fields except `peers` are cumulative counters.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Stats {
    /// The number of open outbound connections on which a peer has answered.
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
