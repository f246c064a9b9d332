//! Tells [liveness](super::liveness) what the connections show, and performs its pings and calls.

use std::net::SocketAddr;
use std::time::Duration;

use crate::node::card::tag::Tag;
use crate::node::engine::Engine;
use crate::node::engine::io::{LinkId, Now};
use crate::node::engine::link::{CloseReason, Link};
use crate::node::engine::links::ROUND_TIMEOUT;
use crate::node::engine::liveness::contacts::Refusal;
use crate::node::engine::liveness::orders::Orders;
use crate::node::engine::liveness::times;

impl Engine {
    pub(super) fn carry_out_checks(&mut self, now: Now) {
        let Orders { routine, mut pings, mut calls, is_sweep } = self.liveness.take_orders();
        pings.extend(routine.into_iter().filter(|member| !self.lend_round(*member)));
        if pings.is_empty() && calls.is_empty() && !is_sweep {
            return;
        }
        if is_sweep {
            self.peers.book.retry();
            self.peers.reconsider();
        }
        let is_overdue = |link: &Link| link.is_overdue(now.uptime);
        for &tag in &calls {
            if self.links_with(tag).next().is_none() || self.links_with(tag).any(is_overdue) {
                let member = self.roster.get(tag);
                for address in member.map(|it| it.addresses.clone()).unwrap_or_default() {
                    if self.peers.begin_call(address, now.uptime) {
                        self.connect(address, times::CHECK, now);
                    } else if self.peers.awaits_answer(address) {
                        self.liveness.on_accepted(tag);
                    }
                }
            }
        }
        pings.sort_unstable();
        calls.sort_unstable();
        let open = self.links.iter().filter(|(_, link)| link.rounds() > 0 && link.can_check());
        let open = open.filter_map(|(id, link)| Some((*id, link.tag()?, link.asked_at.is_none())));
        for (id, tag, is_idle) in Vec::from_iter(open) {
            if is_sweep && is_idle || calls.binary_search(&tag).is_ok() {
                self.check_by_round(id, now);
            } else if pings.binary_search(&tag).is_ok() {
                self.check_by_ping(id, now);
            }
        }
    }

    /// Lets a periodic round stand in for a watcher's ping. Returns whether it can.
    fn lend_round(&mut self, member: Tag) -> bool {
        let is_fit =
            |link: &Link| link.tag() == Some(member) && link.is_outbound() && link.is_proven;
        let link =
            self.links.iter().find(|(_, link)| is_fit(link) && !link.delivery().is_lacking());
        link.is_some_and(|(id, _)| self.peers.lend_round(*id))
    }

    /// Of several connections with a peer, only its route gets the ping, unless that is overdue.
    fn check_by_ping(&mut self, id: LinkId, now: Now) {
        let Some(link) = self.links.get(&id) else { return };
        let Some(peer) = link.push_peer else { return self.hurry_round(id) };
        let route = self.carriers.get(&peer).and_then(|route| self.links.get(route));
        let is_open = |route: &Link| route.is_overdue(now.uptime);
        if self.carriers.get(&peer) == Some(&id) || route.is_none_or(is_open) {
            self.ping(id, now);
        }
    }

    /// A round brings the peer the reports about it. And a ping can pass where the state does not.
    fn check_by_round(&mut self, id: LinkId, now: Now) {
        self.hurry_round(id);
        if let Some(link) = self.links.get_mut(&id).filter(|link| link.push_peer.is_some()) {
            if !link.is_outbound() {
                link.ask_for_round();
            }
            self.ping(id, now);
        }
    }

    /// The connections on which this node can make a member answer.
    fn links_with(&self, member: Tag) -> impl Iterator<Item = &Link> {
        let open = self.links.values().filter(|link| link.rounds() > 0 && link.can_check());
        open.filter(move |link| link.tag() == Some(member))
    }

    /// Whether this node has a connection with the member on which no answer is overdue. An overdue
    /// one may have died in an earlier fault, and then stays open when the member is killed.
    fn has_working_link(&self, member: Tag, now: Now) -> bool {
        self.links_with(member).any(|link| !link.is_overdue(now.uptime))
    }

    /// Records that a call has been accepted.
    pub(super) fn note_accepted(&mut self, address: SocketAddr) {
        self.roster.at(address).for_each(|member| self.liveness.on_accepted(member.tag));
    }

    /// Records that none of the members at an address is there, except for the one that `answered`.
    pub(super) fn note_refused(&mut self, address: SocketAddr, answered: Option<Tag>, now: Now) {
        let tried_at = self.peers.book.tried_at(address);
        // On one machine, the time only shows how busy the processors are.
        let is_local =
            address.ip().is_loopback() || self.own_addresses.learned().contains(&address.ip());
        let round_trip =
            if is_local { Duration::ZERO } else { now.uptime.saturating_sub(tried_at) };
        for member in self.roster.at(address).filter(|member| Some(member.tag) != answered) {
            let is_linked = self.has_working_link(member.tag, now);
            self.liveness.on_refused(
                member,
                Refusal { address, round_trip, is_linked },
                now.uptime,
            );
        }
    }

    /// Records the first complete round of a connection.
    pub(super) fn note_linked(&mut self, id: LinkId, now: Now) {
        let Some((link, tag)) = self.links.get(&id).and_then(|it| Some((it, it.tag()?))) else {
            return;
        };
        let (remote, is_outbound) = (link.ends.remote, link.is_outbound());
        self.liveness.on_linked(tag, remote.ip(), is_outbound, now.uptime);
        if is_outbound {
            self.note_refused(remote, Some(tag), now);
        }
    }

    /// Records the end of a connection, which this node has not wanted.
    pub(super) fn note_closed(&mut self, link: &Link, reason: CloseReason, now: Now) {
        // A live peer closes a connection on which it has waited for too long.
        let was_waiting = link.is_overdue(now.uptime);
        let is_old = link.first_byte_at.is_some_and(|at| at + ROUND_TIMEOUT / 2 <= now.uptime);
        if (reason == CloseReason::TimedOut || was_waiting || is_old) && !link.is_proven {
            let called = self.roster.at(link.ends.remote).filter(|_| link.is_outbound());
            let members = link.tag().into_iter().chain(called.map(|member| member.tag));
            members.for_each(|member| self.liveness.on_stalled(member, now.uptime));
        }
        if let Some(tag) = link.tag().filter(|_| reason == CloseReason::TimedOut && link.is_proven)
        {
            self.liveness.on_timed_out(tag);
        }
        if reason != CloseReason::TimedOut && link.is_outbound() && link.peer().is_none() {
            let called = self.roster.at(link.ends.remote);
            called
                .for_each(|member| self.liveness.on_rejected(member.tag, was_waiting, now.uptime));
        }
        let is_end = reason == CloseReason::Disconnected && link.rounds() > 0 && link.can_check();
        if let Some(tag) = link.tag().filter(|_| is_end && !was_waiting) {
            let is_last = !self.has_working_link(tag, now);
            self.liveness.on_closed(tag, is_last, now.uptime);
        }
    }

    /// Tells a new or returning peer which members have failed or are in doubt.
    pub(super) fn hand_over_doubts(&mut self, id: LinkId, now: Now) {
        let Some(link) = self.links.get_mut(&id) else { return };
        let member = link.tag().and_then(|tag| self.roster.get(tag));
        let member = member.filter(|it| it.is_up() && !self.liveness.doubts(it.tag));
        if member.is_some_and(|it| it.card.phase.is_settled()) || !link.has_receipts() {
            return;
        }
        let lines = self.liveness.bequest(now.uptime);
        let lines = Vec::from_iter(lines.map(|(life, left)| (life.0, left.as_millis() as u64)));
        if let Some(pusher) = link.pusher().filter(|_| !lines.is_empty()) {
            pusher.hand_over(lines);
            link.push(|_| false);
            self.transmit(id, now);
        }
    }

    /// Takes in the doubts of a peer.
    pub(super) fn inherit_doubts(&mut self, lines: Vec<(u64, u64)>, now: Now) {
        if !lines.is_empty() {
            let doubts =
                lines.into_iter().map(|(life, left)| (Tag(life), Duration::from_millis(left)));
            self.liveness.inherit(doubts, !self.peers.phase.is_settled(), now.uptime);
            self.roster.scan_now();
            self.must_plan = true;
        }
    }
}
