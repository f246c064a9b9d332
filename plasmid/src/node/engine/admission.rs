//! Keeps the inbound connections within the node's capacity, and parts from peers in good order.
//!
//! A full node still answers, so that checks and the command work, and so that a newcomer learns
//! of other listeners. Once a second, it sends the surplus away with a notice.

use std::cmp::Reverse;

use plasmid_core::{Notice, Rounds};

use crate::error::Error;
use crate::node::engine::Engine;
use crate::node::engine::io::{Action, Ends, LinkId, Now};
use crate::node::engine::link::{Endpoint, Link};
use crate::node::engine::links::ROUND_TIMEOUT;

/// The maximum number of inbound connections that have brought no valid message, and so may come
/// from strangers. As many can exceed the capacity for a moment.
const LOBBY: usize = 64;

impl Engine {
    pub(super) fn on_accepted(&mut self, id: LinkId, ends: Ends, now: Now) -> Result<(), Error> {
        let is_full = |it: &Engine| it.inbound().count() >= it.max_inbound.saturating_add(LOBBY);
        if is_full(self) {
            self.dismiss_surplus(now);
        }
        let unknown = || self.inbound().filter(|(_, link)| link.peer().is_none());
        let crowding = unknown().next().filter(|_| unknown().count() >= LOBBY);
        // A stranger can also repeat a member's first message.
        let unverified = self.inbound().find(|(_, link)| link.rounds() == 0);
        if let Some((oldest, _)) = crowding.or(unverified.filter(|_| is_full(self))) {
            self.remove(oldest, now);
        }
        if self.identity.is_renaming() {
            self.actions.push_back(Action::Close(id));
            return Ok(());
        }
        let mut exchange = self.host.exchange(Rounds::Many)?;
        exchange.enable_push()?;
        self.add(id, Endpoint::Responder(exchange), ends, now);
        let download = self.peers.download.and_then(|id| self.links.get(&id));
        let is_arriving = download.is_some_and(|it| now.uptime < it.received_at + ROUND_TIMEOUT);
        let is_held = is_arriving && !self.peers.phase.is_settled() && !ends.is_local();
        self.links.entry(id).and_modify(|link| link.holds.is_downloading = is_held);
        Ok(())
    }

    fn inbound(&self) -> impl Iterator<Item = (LinkId, &Link)> {
        self.links.iter().filter(|(_, link)| !link.is_outbound()).map(|(id, link)| (*id, link))
    }

    /// Closes the connections beyond the capacity: first those that carry no pushes, and of equal
    /// ones the newest.
    pub(super) fn dismiss_surplus(&mut self, now: Now) {
        let verified = || self.inbound().filter(|(_, link)| link.rounds() > 0);
        let surplus = verified().count().saturating_sub(self.max_inbound);
        if surplus == 0 {
            return;
        }
        let mut order = Vec::from_iter(verified().map(|(id, link)| {
            let is_used = link.push_peer.is_some_and(|peer| self.layout.routes().is_target(peer));
            let is_watched = link.tag().is_some_and(|tag| self.liveness.watches(tag));
            (is_used, is_watched, Reverse(id))
        }));
        order.sort_unstable();
        for (is_used, _, Reverse(id)) in order.into_iter().take(surplus) {
            let mut notice = Notice::default();
            (notice.is_full, notice.is_spare) = (true, !is_used);
            self.part(id, notice, now);
        }
        self.dismissed += surplus as u64;
        self.report_full(now);
    }

    /// Closes a connection that nothing needs.
    pub(super) fn close_spare(&mut self, id: LinkId, now: Now) {
        let mut notice = Notice::default();
        notice.is_spare = true;
        self.part(id, notice, now);
    }

    /// Sends a notice and closes the connection. Without it, the peer would suspect a crash.
    fn part(&mut self, id: LinkId, notice: Notice, now: Now) {
        self.links.entry(id).and_modify(|link| _ = link.tell(notice, None));
        self.push_on(id, now);
        self.remove_parted(id, now);
    }

    /// Gives up a connection that the peer closes with this notice.
    pub(super) fn on_parted(&mut self, id: LinkId, notice: &Notice, now: Now) {
        let Some(link) = self.remove_parted(id, now).filter(Link::is_outbound) else { return };
        self.peers.on_dismissed(id, notice.is_spare, now.uptime);
        if !notice.is_spare && self.peers.linked.is_empty() {
            self.report_dismissed(link.ends.remote, now);
        }
    }

    fn remove_parted(&mut self, id: LinkId, now: Now) -> Option<Link> {
        let link = self.remove(id, now)?;
        let is_last = link.member().is_some_and(|peer| !self.peers.linked.contains(peer));
        if let Some(tag) = link.tag().filter(|_| is_last) {
            self.liveness.on_parted(tag, now.uptime);
        }
        Some(link)
    }
}
