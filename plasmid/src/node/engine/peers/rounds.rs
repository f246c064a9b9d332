//! Chooses the connections on which a node starts rounds.

use std::time::Duration;

use crate::node::engine::io::LinkId;
use crate::node::engine::peers::{Peers, Step};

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
    #[inline]
    pub(crate) fn on_change(&mut self) -> bool {
        !self.all_can_push && self.request_rounds_without_pushes()
    }

    fn request_rounds_without_pushes(&mut self) -> bool {
        let mut is_new = false;
        self.all_can_push = true;
        for connection in self.connections.values_mut().filter(|connection| !connection.can_push) {
            self.all_can_push = false;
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
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_asks_for_a_round_only_while_a_peer_takes_no_pushes() {
        let (mut peers, now) = (Peers::new(fastrand::Rng::with_seed(1)), Duration::ZERO);
        for (id, can_push) in [(1, true), (2, false)] {
            peers.on_connected(id, ([127, 0, 0, 1], id as u16).into(), now);
            for _ in 0..2 {
                assert!(peers.hurry_round(id));
                assert_eq!(peers.start_round(now), Some(Step::StartRound(id)));
                peers.on_round_completed(id, &[id as u8], can_push, now);
                assert_eq!((peers.on_change(), peers.on_change()), (!can_push, false));
            }
        }
    }
}
