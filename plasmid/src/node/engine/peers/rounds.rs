//! Chooses the connections on which a node starts rounds.

use std::time::Duration;

use crate::node::engine::io::LinkId;
use crate::node::engine::peers::{Peers, Step, TARGET_CONNECTIONS};
use crate::wait::delivery::Arrivals;

impl Peers {
    /// Chooses the connection for the next round, if one is due.
    pub(super) fn start_round(&mut self, now: Duration) -> Option<Step> {
        let mut all = self.connections.iter_mut();
        if let Some((id, one)) =
            all.find(|(id, one)| one.is_hurried && one.is_idle(self.focus.allows(**id)))
        {
            (one.is_hurried, one.needs_round, one.is_busy) = (false, false, true);
            one.last_round_at = Some(now);
            return Some(Step::StartRound(*id));
        }
        let (can_start, is_due) = (self.pacer.can_start(now), self.pacer.is_due(now));
        let idle =
            self.connections.iter_mut().filter(|(id, one)| one.is_idle(self.focus.allows(**id)));
        let free = idle.filter(|(_, connection)| is_due || can_start && connection.needs_round);
        let (id, connection) = free.min_by_key(|(_, one)| (!one.needs_round, one.last_round_at))?;
        let is_ping = connection.can_push && !connection.needs_round && self.pacer.prefers_ping();
        (connection.needs_round, connection.is_busy, connection.last_round_at) =
            (false, !is_ping, Some(now));
        self.pacer.on_round_started(is_ping, now, &mut self.rng);
        Some(if is_ping { Step::Ping(*id) } else { Step::StartRound(*id) })
    }

    /// Schedules a round on every connection that carries no pushes. Returns whether any of them
    /// had none scheduled.
    pub(crate) fn on_local_write(&mut self) -> bool {
        let mut is_new = false;
        for connection in self.connections.values_mut().filter(|connection| !connection.can_push) {
            is_new |= !std::mem::replace(&mut connection.needs_round, true);
        }
        is_new
    }

    /// Schedules a round on one connection.
    pub(crate) fn request_round(&mut self, id: LinkId) {
        self.connections.entry(id).and_modify(|connection| connection.needs_round = true);
    }

    /// Schedules a round that the rate limit does not delay. Returns whether this node starts the
    /// rounds on that connection.
    pub(crate) fn hurry_round(&mut self, id: LinkId) -> bool {
        self.connections.get_mut(&id).map(|connection| connection.is_hurried = true).is_some()
    }

    /// Starts the next periodic round now, on this connection. Returns whether it can.
    pub(crate) fn lend_round(&mut self, id: LinkId) -> bool {
        let is_idle = self.connections.get(&id).is_some_and(|connection| !connection.is_busy);
        is_idle && self.pacer.lend_round() && self.hurry_round(id)
    }

    /// Schedules rounds that forward received changes, and returns whether it did. A small cluster
    /// needs none, because the writer is connected to every member.
    pub(crate) fn on_arrivals(&mut self, arrivals: Arrivals, now: Duration) -> bool {
        if self.book.up() <= TARGET_CONNECTIONS {
            return false;
        }
        if arrivals.has_stale_push {
            // A round has only overtaken this push, so the pushes work.
            self.pacer.stop_forwarding();
        }
        if arrivals.has_round_news {
            // No push has brought this change, so other nodes probably lack it too.
            self.pacer.on_remote_change(now, &mut self.rng);
        }
        arrivals.has_push_news && self.on_local_write() || arrivals.has_round_news
    }

    /// Schedules rounds that forward a change of the membership, except in a small full mesh
    /// without doubts. Pushes can miss it: a new member has no relay yet when it sends its card.
    pub(crate) fn on_member_change(&mut self, has_doubts: bool, now: Duration) {
        if has_doubts || self.book.up() > TARGET_CONNECTIONS.min(self.linked.len()) {
            self.pacer.on_remote_change(now, &mut self.rng);
            self.pacer.keep_forwarding();
        }
    }
}
