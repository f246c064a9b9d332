//! What a part gets with each event, and the commands that it returns.

use std::collections::{BTreeSet, VecDeque};
use std::net::SocketAddr;
use std::time::Duration;

use plasmid_core::Control;
use plasmid_core::wire::ShortId;

use crate::host::Host;
use crate::node::card::Phase;
use crate::node::card::tag::Tag;
use crate::node::engine::io::{Action, LinkId, Note, RingStep};
use crate::node::engine::links::Links;
use crate::node::engine::links::link::{CloseReason, Hold, Link};
use crate::node::engine::membership::roster::{Member, Roster};
use crate::wait::receipts::Position;

/// The time, what nearly all parts read, and the way out.
pub(super) struct Context<'a> {
    pub(super) now: Duration,
    pub(super) host: &'a Host,
    pub(super) links: &'a Links,
    pub(super) roster: &'a Roster,
    pub(super) phase: Phase,
    /// Whether any member has completed a round with this node, and so may know its id.
    pub(super) has_met_peer: bool,
    /// Whether the node is a visitor that has just started, and whose waits need no further member.
    /// Most exit within milliseconds.
    pub(super) is_brief: bool,
    pub(super) out: &'a mut VecDeque<Command>,
}

impl<'a> Context<'a> {
    /// The members with which this node has a connection that it can watch.
    pub(super) fn peers(&self) -> impl Iterator<Item = &'a Member> + use<'a> {
        let roster = self.roster;
        self.links.linked().iter().filter_map(|id| roster.with_id(id))
    }

    pub(super) fn is_linked(&self, member: &Member) -> bool {
        self.links.linked().contains(&member.id)
    }

    pub(super) fn ask(&mut self, command: Command) {
        self.out.push_back(command);
    }

    pub(super) fn ask_if(&mut self, is_needed: bool, command: Command) {
        self.out.extend(is_needed.then_some(command));
    }

    /// Pings a connection that has been quiet for `time`, so that health finds out if it is late.
    pub(super) fn test(&mut self, id: LinkId, time: Duration) {
        let is_quiet = |it: &Link| it.received.is_none_or(|(_, last)| last + time <= self.now);
        let is_due = self.links.get(id).is_some_and(|link| is_quiet(link) && !link.is_waiting);
        self.ask_if(is_due, Command::Ping(id));
    }
}

/// What a part asks for. The engine passes each command to the part that does it.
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

    // For discovery.
    /// Call this address now, unless a call is under way.
    Redial(SocketAddr),
    /// End the backoff of the addresses at which live members have answered before.
    Retry,
    /// Keep connections with these members, whose receipts are needed.
    Want(BTreeSet<Vec<u8>>),

    // For the other parts, one each.
    /// Get a sign of life from this member.
    Ask(Tag),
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
    /// Store all that the host holds now.
    Store,
    Log(String),
    /// Log this, and list it as a problem for a while.
    Complain(Note),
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
