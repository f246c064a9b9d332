//! Finds the other nodes of this machine (*siblings*) by *calling* (connecting to) local ports.
//!
//! The scan starts with one call at a time, because the first node that answers names all others.
//! Nodes that start together would otherwise all connect to each other. Only closed or silent ports
//! allow more calls at once. A node also leaves the scan of 127.0.0.1 to a sibling with a lower
//! port, because it waits for that sibling's search anyway.

use std::collections::{BTreeSet, VecDeque};
use std::net::{Ipv4Addr, SocketAddr};

use crate::node::engine::context::Context;
use crate::node::engine::discovery::history::{History, Outcome};
use crate::node::engine::membership::roster::{Roster, RosterEntry};
use crate::node::engine::times::PROMPT;

/// The maximum number of calls at a time. Each takes a descriptor that the program may need.
pub(super) const MAX_SCANNING: usize = 8;

/// A port whose program stays silent this many times has no node behind it.
const MAX_SILENT_ATTEMPTS: u32 = 2;

#[derive(Debug)]
pub(super) struct Scan {
    /// The addresses at which other nodes on this machine may listen, with the untried ones first.
    ports: VecDeque<SocketAddr>,
    /// The addresses of live members, while the node searches.
    known: BTreeSet<SocketAddr>,
    /// A sibling whose port is below this number can scan on behalf of this node.
    delegates_below: u16,
    /// The calls that have failed since the last one that a program has accepted.
    failures: usize,
}

impl Scan {
    pub(super) fn new(ports: Vec<SocketAddr>, delegates_below: u16) -> Self {
        Scan { ports: ports.into(), known: BTreeSet::new(), delegates_below, failures: 0 }
    }

    pub(super) fn ports(&self) -> impl Iterator<Item = SocketAddr> + Clone {
        self.ports.iter().copied()
    }

    pub(super) fn contains(&self, address: SocketAddr) -> bool {
        self.ports.contains(&address)
    }

    /// Whether siblings scan the same loopback interface. False if this node's own port on
    /// 127.0.0.1 is still to be scanned: the siblings skip that port, so this node must try it.
    fn is_shared(&self, roster: &Roster) -> bool {
        roster.own().into_iter().flat_map(on_loopback).all(|at| !self.contains(at))
    }

    /// Skips the ports of the live members.
    pub(super) fn follow(&mut self, roster: &Roster) {
        self.known.clear();
        for member in roster.up() {
            // A new member of another machine can still publish its own loopback address.
            let is_its_own = |at: &&SocketAddr| member.is_sibling || !at.ip().is_loopback();
            self.known.extend(member.addresses.iter().filter(is_its_own));
        }
        if self.is_shared(roster) {
            self.known.extend(roster.siblings().flat_map(on_loopback));
        }
    }

    /// Whether a member that has answered scans loopback for this node.
    pub(super) fn is_delegated(&self, cx: &Context) -> bool {
        let is_lower =
            |at: SocketAddr| at.ip() == Ipv4Addr::LOCALHOST && at.port() < self.delegates_below;
        let lower = cx.links.outbound().filter(|link| link.rounds() > 0 && is_lower(link.address));
        let mut members = lower.filter_map(|link| cx.roster.with_id(link.peer()?));
        members.any(|it| it.is_up() && it.is_sibling) && self.is_shared(cx.roster)
    }

    /// Makes a closing node scan by itself, because the node that has done that may be closing too.
    pub(super) const fn stop_delegating(&mut self) {
        self.delegates_below = 0;
    }

    /// The ports behind which there may be a node that has not answered.
    pub(super) fn pending<'a>(
        &'a self,
        history: &'a History,
        skips_loopback: bool,
    ) -> impl Iterator<Item = SocketAddr> + 'a {
        let is_pending = |at: &SocketAddr| match history.outcome(*at) {
            Some(Outcome::Silent { .. }) => history.failures(*at) < MAX_SILENT_ATTEMPTS,
            outcome => outcome.is_none(),
        };
        let all = self.ports().filter(move |at| !skips_loopback || at.ip() != Ipv4Addr::LOCALHOST);
        all.filter(|at| !self.known.contains(at)).filter(is_pending)
    }

    pub(super) fn on_attempt(&mut self, address: SocketAddr) {
        if self.ports.front() == Some(&address) {
            self.ports.rotate_left(1);
        }
    }

    pub(super) const fn on_accepted(&mut self) {
        self.failures = 0;
    }

    pub(super) const fn on_failed(&mut self) {
        self.failures += 1;
    }

    /// Whether another port can be tried. Each call that is stuck allows one more, so the scan
    /// passes any number of frozen processes in a few steps.
    pub(super) fn has_room(&self, history: &History, cx: &Context) -> bool {
        let calls = cx.links.calls().filter(|at| self.contains(*at));
        let open = calls.clone().chain(cx.links.unanswered().filter(|at| self.contains(*at)));
        let patience = PROMPT + 2 * cx.health.local().lag;
        let stuck = open.clone().filter(|at| history.tried_at(*at) + patience <= cx.now).count();
        calls.count() < if cx.is_brief { 1 } else { MAX_SCANNING }
            && open.count() - stuck <= stuck + self.failures.min(MAX_SCANNING - 1)
    }
}

/// The ports that a member publishes, on 127.0.0.1.
fn on_loopback(member: &RosterEntry) -> impl Iterator<Item = SocketAddr> {
    member.addresses.iter().map(|at| (Ipv4Addr::LOCALHOST, at.port()).into())
}
