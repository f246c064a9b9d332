//! Decides which peer gets its push next.

use std::collections::BTreeSet;
use std::time::Duration;

use plasmid_core::wire::ShortId;

use crate::node::engine::layout::routes::Routes;
use crate::node::engine::times::CONFIRMERS_FIRST;

#[derive(Default)]
pub(super) struct Pushes {
    /// The peers that have yet to get the latest changes. The last one goes first.
    due: Vec<ShortId>,
    /// The peers that are due after these times. Some are on no route, and wait for the question
    /// that follows the changes. So only the next push takes a peer off this list.
    later: BTreeSet<(Duration, ShortId)>,
    /// The peers that a wait has asked since the last write.
    preferred: Vec<ShortId>,
    /// Whether received changes wait for those on the other sockets.
    has_arrivals: bool,
    /// The host's count of local writes when it was last checked.
    written: u64,
}

impl Pushes {
    pub(super) const fn written(&self) -> u64 {
        self.written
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
        for &peer in routes.peers() {
            if first.is_empty() || first.contains(&peer) {
                self.due.push(peer);
            } else {
                self.defer(peer, later_at.unwrap_or(now + CONFIRMERS_FIRST));
            }
        }
        true
    }

    /// Schedules a push for after `at`. The rest of a long one waits for a later turn of the
    /// driver, so that a busy writer cannot keep that from other work.
    pub(super) fn defer(&mut self, peer: ShortId, at: Duration) {
        self.later.insert((at, peer));
    }

    pub(super) fn prefer(&mut self, peer: ShortId) {
        self.preferred.extend((!self.preferred.contains(&peer)).then_some(peer));
    }

    /// Records changes that the routes may have to pass on.
    pub(super) fn on_arrival(&mut self, source: Option<ShortId>, routes: &Routes) {
        self.has_arrivals |= source.is_none_or(|peer| routes.passes_on(peer));
    }

    /// Schedules their pushes. The busier a gateway is, the more changes share a push.
    pub(super) fn on_drained(&mut self, routes: &Routes) {
        if std::mem::take(&mut self.has_arrivals) {
            routes.peers().clone_into(&mut self.due);
        }
    }

    /// Whether some change has yet to take the routes.
    pub(super) fn is_pending(&self) -> bool {
        self.has_arrivals || !self.due.is_empty() || !self.later.is_empty()
    }

    /// Returns the next peer that is due for a push.
    pub(super) fn next_peer(&mut self, now: Duration) -> Option<ShortId> {
        self.due.pop().or_else(|| Some((self.next_at() < now).then(|| self.later.pop_first())??.1))
    }
}
