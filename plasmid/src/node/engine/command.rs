//! What the parts of the engine ask for. The engine passes each command to the part that does it.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

use plasmid_core::internal::Control;
use plasmid_core::wire::ShortId;

use crate::node::card::tag::Tag;
use crate::node::engine::io::{Action, LinkId, Note, RingStep};
use crate::node::engine::links::link::{CloseReason, Hold};
use crate::receipts::Position;

#[derive(Debug)]
pub(crate) enum Command {
    /// For the driver.
    Act(Action),

    // For the links.
    Ping(LinkId),
    Send(LinkId, Control),
    /// The connection is on a route from now on.
    Route(LinkId),
    /// Its peer holds the state at this position.
    Confirm(LinkId, Position),
    Hold(LinkId, Hold),
    Release(LinkId, Hold),
    Close(LinkId, CloseReason),

    // For discovery.
    /// Call this address now, unless a call has just begun.
    Redial(SocketAddr),
    /// End the backoff of the addresses at which live members have answered before.
    Retry,
    /// Keep connections with these members, whose receipts are needed.
    Want(BTreeSet<Vec<u8>>),

    // For health.
    /// Get a sign of life from this member.
    Ask(Tag),
    /// Get a sign of life on this connection, with a round and a ping.
    ProbeLink(LinkId),
    /// Ping this connection if it has been quiet for that long.
    Test(LinkId, Duration),

    // For the other parts, one each.
    /// The layout must choose again, because a connection has become late or timely.
    Reroute {
        is_late: bool,
    },
    Round(LinkId, Urgency),
    /// Give this peer the next write first.
    Prefer(ShortId),
    Ring(RingStep),
    /// Read the cards, and publish this node's own.
    ReadCards,
    /// Announce that the node leaves or stops.
    Depart,
    /// Store all that the host holds now.
    Store,
    Log(String),
    /// Log this, and list it as a problem for a while.
    Complain(Note),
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
