//! Decides which peer gets its push next, and which changes a connection carries. A *push* sends
//! new changes at once. The *routes* say which peers get the changes from which source.
//!
//! No timer batches the pushes. While a connection is full, its changes wait in the host's state.
//! So a slow peer needs no queue, and an idle one waits for nothing.

use std::collections::BTreeSet;
use std::time::Duration;

use plasmid_core::internal::Source;
use plasmid_core::wire::ShortId;

use crate::node::engine::io::LinkId;
use crate::node::engine::layout::Layout;
use crate::node::engine::layout::routes::Routes;
use crate::node::engine::lifecycle::closing::Closing;
use crate::node::engine::receipts::ReceiptService;
use crate::node::engine::rounds::Rounds;
use crate::node::engine::times::CONFIRMERS_FIRST;

/// Selects the changes for one connection. Of several connections with a peer, only one gets any:
/// its *carrier*.
pub(super) struct Filter<'a> {
    link: LinkId,
    layout: &'a Layout,
    /// Whether the peer gets this node's own changes even if it is on no route.
    needs_own: bool,
    /// The peer from which this node fetches a large state. Its other peers probably have that.
    fetched_from: Option<ShortId>,
}

impl<'a> Filter<'a> {
    /// Lets this node's own changes pass if it awaits a confirmation or closes. A peer must know of
    /// a write before it confirms it, and of a departure before it sees the connection close.
    pub(super) fn new(
        link: LinkId,
        layout: &'a Layout,
        receipts: &ReceiptService,
        closing: &Closing,
        fetched_from: Option<ShortId>,
    ) -> Self {
        let needs_own = receipts.is_asking(link) || closing.has_begun();
        Filter { link, layout, needs_own, fetched_from }
    }

    pub(super) fn passes(&self, peer: ShortId, source: Source) -> bool {
        let routes = self.layout.routes();
        let is_fetched = !source.is_push && self.fetched_from == Some(source.host);
        if is_fetched && !routes.follows_tree(source.host, peer) {
            return false;
        }
        self.is_carrier(peer)
            && (routes.carries(source, peer) || self.needs_own && routes.is_own(source))
    }

    fn passes_any(&self, peer: ShortId) -> bool {
        self.is_carrier(peer) && (self.needs_own || self.layout.routes().peers.contains(&peer))
    }

    fn is_carrier(&self, peer: ShortId) -> bool {
        self.layout.carrier(peer) == Some(self.link)
    }
}

#[derive(Default)]
pub(super) struct Pushes {
    /// The peers that have yet to get the latest changes. The last one goes first.
    due: Vec<ShortId>,
    /// The peers that are due after these times. Some are on no route, and only get the changes to
    /// confirm them. The routes would not add those again, so only a push removes an entry.
    later: BTreeSet<(Duration, ShortId)>,
    /// The peers that were asked to confirm this node's state since the last write.
    preferred: Vec<ShortId>,
    /// Whether received changes wait to be forwarded until all ready sockets have been read.
    has_arrivals: bool,
    /// The host's count of local writes when it was last checked.
    written: u64,
    /// Whether the pushes on some connection have started before its first round was complete.
    pub(super) has_started_early: bool,
}

impl Pushes {
    /// The known count of local writes, if the next write must wake the engine to be sent.
    pub(super) fn awaited_write(&self, routes: &Routes, rounds: &Rounds) -> Option<u64> {
        (!routes.peers.is_empty() || rounds.follows_changes()).then_some(self.written)
    }

    pub(super) fn next_at(&self) -> Duration {
        self.later.first().map_or(Duration::MAX, |(at, _)| *at)
    }

    /// Schedules the pushes of local writes, given the host's count. Returns whether any is new.
    ///
    /// A program that has waited for its last write will probably wait for this one too. So the
    /// peers that confirm go first, and a large cluster does not slow the wait down.
    pub(super) fn on_written(&mut self, count: u64, routes: &Routes, now: Duration) -> bool {
        if std::mem::replace(&mut self.written, count) == count {
            return false;
        }
        let first = std::mem::take(&mut self.preferred);
        let later_at = self.later.last().map(|(at, _)| *at).filter(|at| now < *at);
        self.due.clear();
        for &peer in &routes.peers {
            if first.is_empty() || first.contains(&peer) {
                self.due.push(peer);
            } else {
                self.later.insert((later_at.unwrap_or(now + CONFIRMERS_FIRST), peer));
            }
        }
        true
    }

    /// Schedules the rest of a long push. It waits for a later pass of the event loop, so that a
    /// busy writer cannot keep that from other work.
    pub(super) fn on_rest(&mut self, peer: ShortId, filter: &Filter, now: Duration) {
        if filter.passes_any(peer) {
            self.later.insert((now, peer));
        }
    }

    pub(super) fn prefer(&mut self, peer: ShortId) {
        if !self.preferred.contains(&peer) {
            self.preferred.push(peer);
        }
    }

    /// Records changes that the routes may have to pass on.
    pub(super) fn on_arrival(&mut self, source: Option<ShortId>, routes: &Routes) {
        self.has_arrivals |= source.is_none_or(|peer| routes.passes_on(peer));
    }

    /// Forwards received changes once all ready sockets are read. So under load, they share a push.
    pub(super) fn on_drained(&mut self, routes: &Routes) {
        if std::mem::take(&mut self.has_arrivals) {
            routes.peers.clone_into(&mut self.due);
        }
    }

    /// Pushes to all routes, in case the program has brought changes in by a transport of its own.
    pub(super) fn on_tick(&mut self, routes: &Routes) {
        self.on_arrival(None, routes);
        self.on_drained(routes);
    }

    /// The peers that need a push before the routes change. They rely on the old routes for all
    /// changes so far.
    pub(super) fn owed(&self, routes: &Routes) -> Vec<ShortId> {
        let is_pending = self.has_arrivals || !self.due.is_empty() || !self.later.is_empty();
        if is_pending { routes.peers.clone() } else { Vec::new() }
    }

    /// Returns the next peer that is due for a push.
    pub(super) fn next_peer(&mut self, now: Duration) -> Option<ShortId> {
        if self.due.is_empty() && self.next_at() < now {
            return self.later.pop_first().map(|(_, peer)| peer);
        }
        self.due.pop()
    }
}
