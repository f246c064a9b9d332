//! What each part of the engine gets with an event: the time, common state, and the command queue.

use std::collections::VecDeque;
use std::time::Duration;

use crate::host::Host;
use crate::node::card::{Card, Phase};
pub(super) use crate::node::engine::command::{Command, Urgency};
use crate::node::engine::health::Health;
use crate::node::engine::links::Links;
use crate::node::engine::membership::roster::{Roster, RosterEntry};
use crate::node::engine::storage::Storage;

pub(super) struct Context<'a> {
    pub(super) now: Duration,
    pub(super) host: &'a Host,
    pub(super) links: &'a Links,
    pub(super) roster: &'a Roster,
    /// This node's published membership data. `None` for a *visitor*, which never becomes a member.
    pub(super) card: Option<&'a Card>,
    pub(super) health: &'a Health,
    pub(super) storage: &'a Storage,
    pub(super) phase: Phase,
    /// Whether any member has completed a round with this node, and so may know its id.
    pub(super) has_met_peer: bool,
    /// Whether the node is a visitor that has just started, and needs no further member to confirm
    /// a write. Most visitors exit within milliseconds.
    pub(super) is_brief: bool,
    pub(super) out: &'a mut VecDeque<Command>,
}

impl<'a> Context<'a> {
    /// The members with which this node has a connection on which it would notice their silence.
    pub(super) fn peers(&self) -> impl Iterator<Item = &'a RosterEntry> + use<'a> {
        let roster = self.roster;
        self.links.linked().iter().filter_map(|id| roster.with_id(id))
    }

    pub(super) fn is_linked(&self, member: &RosterEntry) -> bool {
        self.links.linked().contains(&member.id)
    }

    #[inline(never)]
    pub(super) fn ask(&mut self, command: Command) {
        self.out.push_back(command);
    }
}
