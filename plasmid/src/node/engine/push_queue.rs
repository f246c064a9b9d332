//! The peers that have yet to get the latest changes. Each push is built just before it is sent, so
//! that the first peer does not wait for the pushes to the others.

use std::collections::VecDeque;
use std::time::Duration;

use plasmid_core::wire::ShortId;

/// The time by which the peers that confirm a write get it before the others.
const HEAD_START: Duration = Duration::from_millis(1);

#[derive(Debug, Default)]
pub(super) struct PushQueue {
    /// The last one goes first.
    due: Vec<ShortId>,
    /// The peers that are due after `later_at`.
    later: Vec<ShortId>,
    later_at: Duration,
    /// The peers whose last push was full, with its time. Some are on no route, and wait for the
    /// question that follows the changes. So only the next push takes a peer off this list.
    truncated: VecDeque<(ShortId, Duration)>,
    /// The peers that a wait has asked since the last write.
    asked: Vec<ShortId>,
    /// Whether received changes wait for those on the other sockets.
    has_arrivals: bool,
}

impl PushQueue {
    /// Schedules the pushes of a local write.
    ///
    /// A program that has waited for its last write will probably wait for this one too. So the
    /// peers that confirm go first, and a large cluster does not slow the wait down.
    pub(super) fn on_write(&mut self, peers: &[ShortId], now: Duration) {
        let first = std::mem::take(&mut self.asked);
        self.due.clear();
        self.due.extend(peers.iter().filter(|peer| first.is_empty() || first.contains(peer)));
        if !first.is_empty() {
            self.later_at = self.later_at().min(now + HEAD_START);
            self.later = peers.iter().copied().filter(|peer| !first.contains(peer)).collect();
        }
    }

    pub(super) fn on_asked(&mut self, peer: ShortId) {
        if !self.asked.contains(&peer) {
            self.asked.push(peer);
        }
    }

    pub(super) const fn on_arrival(&mut self) {
        self.has_arrivals = true;
    }

    /// Schedules the pushes of all changes that have arrived. The busier a gateway is, the more
    /// changes share a push.
    pub(super) fn on_drained(&mut self, peers: &[ShortId]) {
        if std::mem::take(&mut self.has_arrivals) {
            peers.clone_into(&mut self.due);
        }
    }

    /// Schedules the rest of a long push for a later `now`, so that a busy writer cannot keep the
    /// driver from other work.
    pub(super) fn on_truncated(&mut self, peer: ShortId, now: Duration) {
        self.truncated.retain(|(other, _)| *other != peer);
        self.truncated.push_back((peer, now));
    }

    /// Takes the pushes along the routes off the queue. Returns whether anything was scheduled.
    pub(super) fn take_all(&mut self) -> bool {
        let is_any = self.has_arrivals || !self.due.is_empty() || self.next_at() < Duration::MAX;
        *self = PushQueue { truncated: std::mem::take(&mut self.truncated), ..Self::default() };
        is_any
    }

    pub(super) fn pop(&mut self, now: Duration) -> Option<ShortId> {
        if self.later_at < now {
            self.due.append(&mut self.later);
        }
        self.due.pop().or_else(|| {
            self.truncated.front().filter(|(_, at)| *at < now)?;
            self.truncated.pop_front().map(|(peer, _)| peer)
        })
    }

    const fn later_at(&self) -> Duration {
        if self.later.is_empty() { Duration::MAX } else { self.later_at }
    }

    pub(super) fn next_at(&self) -> Duration {
        self.truncated.front().map_or(Duration::MAX, |(_, at)| *at).min(self.later_at())
    }
}
