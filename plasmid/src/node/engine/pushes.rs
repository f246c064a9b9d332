//! Tells the [layout](super::layout) what the connections show, and sends its pushes and pings.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use plasmid_core::Pusher;
use plasmid_core::wire::ShortId;

use crate::error::Error;
use crate::node::engine::Engine;
use crate::node::engine::io::{Action, LinkId, Now};
use crate::node::engine::layout::routes::RING;
use crate::node::engine::link::Request;

/// A guard pings its relay after this much silence.
const GUARD_INTERVAL: Duration = Duration::from_millis(300);

/// The silence after which a connection for pushes gets a ping, if news arrive by another way.
const QUIET: Duration = Duration::from_secs(2);

/// The number of a ring's readers that one thread wakes in some tens of microseconds.
const FEW_READERS: usize = 20;

impl Engine {
    /// Whether a write needs only one push, and no wait depends on it.
    pub(crate) fn is_push_quick(&self) -> bool {
        self.layout.routes().peers().len() == 1
            && self.lifecycle.is_running()
            && !self.host.waiters().is_any()
    }

    pub(crate) const fn has_few_readers(&self) -> bool {
        self.layout.siblings() <= FEW_READERS
    }

    /// Like [`next_action`](Engine::next_action), but starts no other work that is due.
    pub(crate) fn next_push(&mut self, now: Now) -> Option<Action> {
        self.push_next(now);
        self.actions.pop_front()
    }

    /// Builds scheduled pushes until there is an action.
    pub(super) fn push_next(&mut self, now: Now) {
        while self.actions.is_empty()
            && let Some(peer) = self.pushes.pop(now.uptime)
        {
            if peer == RING {
                self.push_to_ring(now);
            } else if let Some(&id) = self.carriers.get(&peer) {
                self.push_on(id, now);
            }
        }
    }

    /// Sends the next push on a connection, unless something holds it. A connection that is not the
    /// carrier for its peer skips all changes, and has only requests.
    pub(super) fn push_on(&mut self, id: LinkId, now: Now) {
        let Some(link) = self.links.get_mut(&id).filter(|link| !link.holds.is_any()) else {
            return;
        };
        let (Some(peer), routes) = (link.push_peer, self.layout.routes()) else { return };
        let is_carrier = self.carriers.get(&peer) == Some(&id);
        // A peer must know of a write before it confirms it, and of a departure before it sees the
        // connection close.
        let needs_own = link.asking.is_busy() || !self.lifecycle.is_running();
        let has_more = link.push(|source| {
            is_carrier && (routes.carries(source, peer) || needs_own && routes.is_own(source))
        });
        if has_more && is_carrier && (needs_own || routes.peers().contains(&peer)) {
            self.pushes.on_truncated(peer, now.uptime);
        }
        if link.take_need_for_round() {
            self.peers.request_round(id);
            self.must_plan = true;
        }
        self.transmit(id, now);
    }

    pub(super) fn push_to_all(&mut self, now: Now) {
        self.push_to_ring(now);
        Vec::from_iter(self.links.keys().copied()).into_iter().for_each(|id| self.push_on(id, now));
    }

    /// Passes on the changes that a peer has brought.
    pub(super) fn pass_on(&mut self, peer: Option<ShortId>) {
        if peer.is_none_or(|peer| self.layout.routes().passes_on(peer)) {
            self.pushes.on_arrival();
        }
        self.must_plan |= self.peers.on_change();
    }

    /// Looks for the reason why a round has brought what no push has.
    pub(super) fn probe_above(&mut self, now: Now) {
        self.layout.routes().above().into_iter().for_each(|it| _ = self.probe(it, QUIET, now));
    }

    /// Tests the carrier of a peer that has sent on `id`. The peer may have found the carrier dead.
    pub(super) fn probe_carrier(&mut self, id: LinkId, now: Now) {
        if let Some(peer) = self.links.get(&id).and_then(|link| link.push_peer) {
            self.probe(peer, QUIET, now);
        }
    }

    /// Takes in a peer's notice, and its request to relay.
    pub(super) fn read_requests(&mut self, id: LinkId, now: Now) {
        let Some(link) = self.links.get_mut(&id) else { return };
        match link.update_client() {
            Request::Same => {}
            Request::Smaller => self.layout.choose_soon(now.uptime),
            Request::Larger => self.layout.choose_now(),
        }
        let Some(notice) = link.pusher().and_then(Pusher::take_notice) else { return };
        if notice.is_full || notice.is_spare {
            return self.on_parted(id, &notice, now);
        }
        let is_warning = notice.is_warning;
        link.notice = Some(notice);
        self.layout.choose_soon(now.uptime);
        if is_warning {
            self.probe_relay(now);
        }
    }

    /// Pings a peer that has been quiet for `time`. Otherwise returns when it will have been.
    fn probe(&mut self, peer: ShortId, time: Duration, now: Now) -> Option<Duration> {
        let id = *self.carriers.get(&peer)?;
        let at = self.links.get(&id).filter(|link| link.asked_at.is_none())?.received_at + time;
        if now.uptime < at {
            return Some(at);
        }
        self.ping(id, now);
        None
    }

    fn probe_relay(&mut self, now: Now) {
        if let Some(relay) = self.layout.relay() {
            self.probe(relay, Duration::ZERO, now);
        }
    }

    /// Pings the guarded relays. Returns when the next ping is due, or the next peer falls silent.
    pub(super) fn guard_relays(&mut self, now: Now) -> Duration {
        let guarded = self.layout.guarded().clone().into_iter();
        let next = guarded.filter_map(|peer| self.probe(peer, GUARD_INTERVAL, now)).min();
        let silences = self.links.values().filter_map(|link| link.silent_at(&self.strain));
        silences.chain(next).min().unwrap_or(Duration::MAX)
    }

    /// Finds the peers that have fallen silent. A fault seldom hits only one.
    pub(super) fn notice_silence(&mut self, now: Now) {
        let mut is_any = false;
        for link in self.links.values_mut() {
            if link.silent_at(&self.strain).is_some_and(|at| at <= now.uptime) {
                (link.is_silent, is_any) = (true, true);
            }
        }
        if is_any {
            self.layout.choose_now();
            self.probe_relay(now);
            let relay =
                self.layout.relay().and_then(|relay| self.links.get(self.carriers.get(&relay)?));
            if relay.is_some_and(|link| link.is_silent && !link.ends.is_local()) {
                // Otherwise the node would try one silent peer after the other.
                for peer in Vec::from_iter(self.carriers.keys().copied()) {
                    self.probe(peer, GUARD_INTERVAL, now);
                }
            }
        }
    }

    /// Lets the layout choose again, if that is due, and tells the peers what concerns them.
    pub(super) fn update_routes(&mut self, now: Now) -> Result<(), Error> {
        if now.uptime < self.layout.next_at() {
            return Ok(());
        }
        // The peers rely on the old routes for all changes so far.
        let before = self.routed_links();
        self.notice_writes(now)?;
        if self.pushes.take_all() {
            self.push_to_ring(now);
            before.iter().for_each(|id| self.push_on(*id, now));
        }
        let mut rounds = self.choose_carriers();

        let peers = self.carriers.iter().map(|(peer, id)| (*peer, self.links[id].for_layout()));
        let peers = BTreeMap::from_iter(peers);
        let ring_step = self.layout.ring_step();
        rounds.extend(self.layout.choose(&peers, now.uptime));
        let routes = self.layout.routes();
        let used = Vec::from_iter(routes.peers().iter().copied().chain(routes.readers()));
        self.peers.set_layout(self.layout.wishes(&peers), &used, &self.roster);
        let last_stops =
            routes.above().into_iter().chain([RING]).filter(|peer| !routes.passes_on(*peer));
        self.host.lock().write(|host| match routes.peers() {
            [] => host.relay_nothing(),
            _ => host.relay_all_but(last_stops.collect()),
        })?;

        let (routed, mut due) = (self.routed_links(), Vec::new());
        for (id, link) in &mut self.links {
            let Some(peer) = link.push_peer else { continue };
            let is_told = link.tell(self.layout.notice_for(peer), self.layout.request_for(peer));
            let needs_round = rounds.contains(&peer) && self.carriers.get(&peer) == Some(id);
            if needs_round {
                link.ask_for_round();
            }
            let is_new = routed.contains(id) && !before.contains(id);
            if is_new && link.notice.is_some() && !link.asking.is_busy() {
                // Another route, or the round, brings the peer all earlier changes.
                self.host.read(|host| link.pusher().into_iter().for_each(|it| it.skip(host)))?;
            }
            due.extend((is_told || needs_round || is_new).then_some(*id));
        }
        due.into_iter().for_each(|id| self.push_on(id, now));
        if self.layout.ring_step() != ring_step {
            self.take_ring_step();
        }
        self.must_plan = true;
        Ok(())
    }

    fn routed_links(&self) -> BTreeSet<LinkId> {
        self.layout
            .routes()
            .peers()
            .iter()
            .filter_map(|it| self.carriers.get(it))
            .copied()
            .collect()
    }

    /// Chooses the connection that carries the pushes to each peer. The newest is the least likely
    /// to lead to a process that is gone. Returns the peers whose last pushes may be lost.
    fn choose_carriers(&mut self) -> Vec<ShortId> {
        let before = std::mem::take(&mut self.carriers);
        let mut links = Vec::from_iter(&self.links);
        links.sort_by_key(|(_, link)| (!link.is_silent, link.notice.is_some()));
        self.carriers = links.iter().filter_map(|(id, it)| Some((it.push_peer?, **id))).collect();
        let is_broken = |id: &LinkId| self.links.get(id).is_none_or(|link| link.is_silent);
        let replaced = before.iter().filter(|(peer, id)| self.carriers.get(peer) != Some(id));
        replaced.filter(|(_, id)| is_broken(id)).map(|(peer, _)| *peer).collect()
    }
}
