//! What a part gets with each event: the time, what nearly all parts read, and the way out.

use std::time::Duration;

use crate::host::Host;
use crate::node::card::Phase;
use crate::node::engine::command::{Command, Commands};
use crate::node::engine::links::Links;
use crate::node::engine::membership::roster::Roster;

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
    pub(super) out: &'a mut Commands,
}

impl Context<'_> {
    pub(super) fn ask(&mut self, command: Command) {
        self.out.push_back(command);
    }

    pub(super) fn ask_if(&mut self, is_needed: bool, command: Command) {
        self.out.extend(is_needed.then_some(command));
    }
}
