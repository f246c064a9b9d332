//! What one step of the [protocol](super::protocol) hands to the next.

use alloc::vec::Vec;

use crate::control::ReceivedPush;
use crate::data::outbox::Source;
use crate::messages::section::Facts;
use crate::round::Plan;
use crate::round::context::Context;
use crate::round::lack::Lack;
use crate::state::pins::Pin;
use crate::wire::deadlines::Deadline;
use crate::wire::ledger::LedgerObjection;
use crate::wire::push::Features;
use crate::wire::rates::Rates;
use crate::wire::short::ShortId;
use crate::wire::time::SharedUsage;

/// The plan for a Syn, the first message of a round. [`Host::begin`](crate::Host::begin) creates
/// it, and [`View::syn`](crate::View::syn) builds the message from it.
#[derive(Debug)]
pub struct Opening {
    pub(super) plan: Plan,
    pub(super) objections: Vec<LedgerObjection>,
    pub(super) rates: Option<Rates>,
    pub(super) facts: Facts,
}

/// The result of applying a message.
#[derive(Clone, Debug, Default)]
pub struct Applied {
    pub(crate) cx: Context,
    /// Where the changes came from. Set only if the host forwards them to other peers.
    pub(crate) source: Option<Source>,
    /// The room that the shared keys take, if the sender is a visitor.
    pub(crate) usage: SharedUsage,
    /// The write rates of the host before this message, if it has flow control.
    pub(crate) rates: Option<Rates>,
    pub(crate) facts: Facts,
    /// The lines of the section `deadlines`, sorted.
    pub(crate) deadlines: Vec<Deadline>,
}

/// The answer to a message.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Answer {
    /// The message to send back to the peer, or `None` if the round is over.
    pub message: Option<Vec<u8>>,
    /// Whether to start another round immediately: the received message contained new updates, and
    /// the peer has more. This is set at only one of the two hosts, even if both lack updates.
    pub again: bool,
    pub(crate) cx: Context,
    /// The other host of the round. It is 0 for a push, and for a sender with this host's id.
    pub(crate) peer: ShortId,
    /// Snapshots of maps and keys that the host must keep while the peer is still fetching them.
    pub(crate) pins: Vec<Pin>,
    /// Whether the received message came from another process that uses this host's id.
    pub(crate) is_for_twin: bool,
    /// Whether the sender of the received message may lack all of this host's map.
    pub(crate) may_lack_host: bool,
    /// Whether the received message arrived on a read-only exchange.
    pub(crate) is_for_follower: bool,
    /// The protocol features that the sender of the received message has announced.
    pub(crate) features: Features,
    /// Whether the received message brought the first ledger (the record of replaced shared values)
    /// from any peer, and that ledger differs from this host's.
    pub(crate) is_first_ledger: bool,
    /// Whether the received message has shown that this host has all shared writes of the peer.
    pub(crate) has_all_shared: bool,
    /// Set if the received message was a push: changes that the peer has sent without a request.
    pub(crate) push: Option<ReceivedPush>,
    /// The updates that the received message has shown the peer to lack. For a datagram, these are
    /// only the forgotten deletes.
    pub(crate) lacks: Vec<Lack>,
    /// Whether the peer of a stream has lately skipped a write of this host.
    pub(crate) has_peer_skipped: bool,
    /// Whether the received message or this answer has [cut](crate::round::cut) the round short.
    pub(crate) is_cut: bool,
    /// Whether the peer has declined the rest of this host's updates in this round.
    pub(crate) is_declined: bool,
}

impl Answer {
    /// Whether the peer will reply to this answer. If not, the round is complete.
    pub const fn asks(&self) -> bool {
        self.cx.asks
    }
}
