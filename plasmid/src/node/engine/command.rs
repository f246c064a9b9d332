//! What the parts of the engine ask for. The engine passes each command to the part that does it.

use std::collections::{BTreeSet, VecDeque};
use std::net::SocketAddr;
use std::time::Duration;

use plasmid_core::Control;
use plasmid_core::wire::ShortId;

use crate::node::card::tag::Tag;
use crate::node::engine::io::{Action, LinkId, Note, RingStep};
use crate::wait::receipts::Position;

/// The commands that the engine has yet to pass on, with the oldest first.
pub(super) type Commands = VecDeque<Command>;

#[derive(Debug)]
pub(super) enum Command {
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

    // For health.
    /// Get a sign of life from this member.
    Ask(Tag),
    /// Likewise with a round, and on a new connection if necessary.
    Probe(Tag),
    /// Probe all connections, because a fault seldom hits only one.
    Sweep,
    /// Ping this connection if it has been quiet for that long.
    Test(LinkId, Duration),
    /// Count this member like one that has closed its last connection.
    Lose(Tag),

    // For the other parts, one each.
    /// Liveness has something new to judge.
    Judge,
    /// The layout must choose again, because a connection has become late or timely.
    Reroute {
        is_late: bool,
    },
    Round(LinkId, Urgency),
    /// Call this address now, unless a call is under way.
    Redial(SocketAddr),
    /// Keep connections with these members, whose receipts are needed.
    Want(BTreeSet<Vec<u8>>),
    /// Give this peer the next write first.
    Prefer(ShortId),
    Ring(RingStep),
    /// Read the cards, and publish this node's own.
    ReadCards,
    /// Store all that the host holds now.
    Store,
    Log(String),
    /// Log this, and list it as a problem for a while.
    Complain(Note),
}

/// A reason for which a connection sends nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Hold {
    /// The socket has yet to take some bytes.
    Socket,
    /// The answer would replace an earlier process with this node's default id.
    Id,
    /// The answer would confirm a write that is not stored yet.
    Store,
    /// The answer would ask for the large state that another connection already brings.
    Download,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CloseReason {
    /// The peer has closed the connection, or the network has failed.
    Disconnected,
    /// This host has refused a message. The error is [`Conflict`](plasmid_core::Error::Conflict) if
    /// the sender has this host's id.
    Refused(plasmid_core::Error),
    /// The caller has no secret, but the name of this cluster. So it has certainly meant to join.
    LacksSecret,
    /// No data has arrived before the deadline.
    TimedOut,
    /// This node drops the connection without a word.
    Abandoned,
    /// The connection leads back to this node. Some networks give every machine the same address.
    Own,
    /// One end has said that it closes the connection, so the other suspects no crash. Either the
    /// called end has too many, or the connection carries no pushes, or both.
    Parted { is_full: bool, is_spare: bool },
}

/// The urgency with which a round should start.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Urgency {
    /// When the rate limit allows.
    Paced,
    /// At once, in place of the next periodic round.
    Early,
    /// At once, because somebody waits for it.
    Now,
}
