//! Decides which peer gets its push next, and owns this node's end of the ring.

mod ring_link;

use std::collections::BTreeSet;
use std::time::Duration;

use plasmid_core::Invitation;
use plasmid_core::wire::ShortId;

use crate::error::Error;
use crate::host::Host;
use crate::node::engine::context::{Command, Context, Urgency};
use crate::node::engine::io::{Action, LinkId, Memory};
use crate::node::engine::layout::Layout;
use crate::node::engine::layout::routes::{RING, Routes};
use crate::node::engine::links::Arrival;
use crate::node::engine::pushes::ring_link::RingLink;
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
    ring: Option<RingLink>,
    /// The bytes that this node has read from rings, and has written to them.
    bytes: (u64, u64),
}

impl Pushes {
    pub(super) fn invitation(&self) -> Option<Invitation> {
        self.ring.as_ref().map(RingLink::invitation)
    }

    /// Whether the ring has a few pushes at most. A backlog would keep a node from its connections.
    pub(super) fn is_ring_short(&self) -> bool {
        self.ring.as_ref().is_some_and(|ring| !ring.has_backlog())
    }

    pub(super) const fn ring_bytes(&self) -> (u64, u64) {
        self.bytes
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

    /// Returns the next peer that is due for a push, or [`RING`].
    pub(super) fn next_peer(&mut self, now: Duration) -> Option<ShortId> {
        self.due.pop().or_else(|| Some((self.next_at() < now).then(|| self.later.pop_first())??.1))
    }

    pub(super) fn set_ring(
        &mut self,
        host: &Host,
        ring: Option<(Memory, Invitation)>,
    ) -> Result<(), Error> {
        self.ring = ring.map(|(memory, it)| RingLink::new(host, memory, it)).transpose()?;
        Ok(())
    }

    pub(super) fn write_ring(&mut self, layout: &Layout, cx: &mut Context) -> Result<(), Error> {
        let Some(ring) = &mut self.ring else { return Ok(()) };
        let pushed = ring.push(cx.host, |source| layout.routes().carries(source, RING))?;
        self.bytes.1 += pushed.bytes as u64;
        cx.ask_if(pushed.bytes > 0, Command::Act(Action::WakeReaders));
        if pushed.has_more {
            self.defer(RING, cx.now);
        }
        if pushed.needs_rounds {
            layout.ring_readers().for_each(|link| repair(link, cx));
        }
        Ok(())
    }

    /// Applies the new pushes in the ring. With `is_retry`, applies those that wait for a round.
    pub(super) fn read_ring(
        &mut self,
        is_retry: bool,
        layout: &Layout,
        cx: &mut Context,
    ) -> Result<Option<Arrival>, Error> {
        let Some(ring) = &mut self.ring else { return Ok(None) };
        let read = if is_retry { ring.retry(cx.host)? } else { ring.read(cx.host)? };
        self.bytes.0 += if is_retry { 0 } else { read.bytes as u64 };
        let timely = layout
            .ring_readers()
            .take_while(|_| read.needs_round)
            .find(|it| !cx.health.is_late(*it));
        timely.into_iter().for_each(|link| repair(link, cx));
        let has_shared_key = read.has_shared_change;
        let arrival =
            Arrival { source: Some(RING), link: None, has_shared_key, is_by_round: false };
        Ok((read.bytes > 0).then_some(arrival))
    }
}

/// The ping shows whether another peer must step in.
fn repair(link: LinkId, cx: &mut Context) {
    cx.out.extend([Command::Round(link, Urgency::Paced), Command::Test(link, Duration::ZERO)]);
}
