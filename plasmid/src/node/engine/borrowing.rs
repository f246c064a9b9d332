//! Keeps the lowest free default port of a machine open, because seeds without a port lead there.
//!
//! A reload starts the new workers before it ends the old ones, and so leaves the low ports free.
//! The worker with the lowest port then *borrows* one, and listens there too. It gives the port
//! back when a starting node *knocks*: that node connects, and closes without sending anything.

use std::ops::Range;
use std::time::Duration;

use crate::node::engine::io::Ends;
use crate::node::engine::roster::Roster;
use crate::node::seeds::FIRST_PORT;

/// The time that a node has to take the port after its knock.
const PAUSE: Duration = Duration::from_secs(1);

#[derive(Debug)]
pub(super) struct Borrowing {
    /// The node's own port, unless the program has chosen it or other machines cannot reach it.
    own: Option<u16>,
    borrowed: Option<u16>,
    paused_until: Duration,
}

impl Borrowing {
    pub(super) const fn new(own: Option<u16>) -> Self {
        Borrowing { own, borrowed: None, paused_until: Duration::ZERO }
    }

    pub(super) const fn port(&self) -> Option<u16> {
        self.borrowed
    }

    /// Returns the ports of which the node should borrow the lowest free one.
    pub(super) fn wish(&self, roster: &Roster, now: Duration) -> Option<Range<u16>> {
        let lowest = self.borrowed.or(self.own).filter(|_| self.paused_until <= now)?;
        let up = roster.members().iter().filter(|member| member.is_up());
        let siblings = up.filter(|member| member.position.is_beside(roster.position()));
        let mut ports = siblings.flat_map(|member| &member.addresses).map(|at| at.port());
        let lower = FIRST_PORT..lowest;
        (!lower.is_empty() && !ports.any(|port| lower.contains(&port))).then_some(lower)
    }

    pub(super) const fn on_borrowed(&mut self, port: u16) {
        self.borrowed = Some(port);
    }

    /// Records that a caller has closed without a word. Returns whether the port must be closed.
    pub(super) fn on_knock(&mut self, ends: Ends, now: Duration) -> bool {
        let is_knock = self.borrowed.take_if(|port| ends.is_local() && ends.local.port() == *port);
        is_knock.inspect(|_| self.paused_until = now + PAUSE).is_some()
    }
}
