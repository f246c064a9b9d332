//! What the parts of the engine ask for. The engine passes each command to the part that does it.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

use plasmid_core::internal::{Control, Warning};
use plasmid_core::wire::ShortId;

use crate::node::card::tag::Tag;
use crate::node::engine::io::{Action, LinkId, RingStep};
use crate::node::engine::links::link::{CloseReason, Hold};
use crate::receipts::Position;

#[derive(Debug)]
pub(crate) enum Command {
    /// An action for the driver, which does the engine's I/O.
    Act(Action),

    // For the part that owns the connections.
    Ping(LinkId),
    Send(LinkId, Control),
    /// Start to send new changes on this connection as they occur.
    Route(LinkId),
    /// Record that the connection's peer holds this host's state up to this position.
    Confirm(LinkId, Position),
    Hold(LinkId, Hold),
    Release(LinkId, Hold),
    Close(LinkId, CloseReason),

    // For discovery.
    /// Connect to this address now, unless an attempt has just begun.
    Redial(SocketAddr),
    /// End the backoff of the addresses at which live members have answered before.
    Retry,
    /// Keep connections with these members, because the program waits for them to confirm a write.
    Want(BTreeSet<Vec<u8>>),

    // For health.
    /// Get a sign of life from this member.
    Ask(Tag),
    /// Get a sign of life on this connection, with a round of gossip and a ping.
    ProbeLink(LinkId),
    /// Ping this connection if it has been quiet for that long.
    Test(LinkId, Duration),

    // For the other parts, one each.
    /// Choose the routes of changes again, as a connection's answers have become late or timely.
    Reroute {
        is_late: bool,
    },
    Round(LinkId, Urgency),
    /// Give this peer the next write first.
    Prefer(ShortId),
    Ring(RingStep),
    /// Read the membership data that the other nodes publish, and publish this node's own.
    ReadCards,
    /// Announce that the node leaves or stops.
    Depart,
    /// Store all that the host holds now.
    Store,
    Log(Warning),
    /// Log this, and list it as a problem for a while.
    Complain(Warning),
}

/// The urgency with which a round should start.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Urgency {
    /// When the rate limit allows.
    Paced,
    /// At once, in place of the next periodic round.
    Early,
    /// At once, because somebody waits for it.
    Now,
}
