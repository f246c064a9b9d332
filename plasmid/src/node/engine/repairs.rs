//! Keeps rounds from fetching the changes that are on their way, and still repairs every loss.
//!
//! A *round* compares two nodes' states, and transfers what one lacks. It cannot tell a lost *push*
//! from one that waits in a queue. So a round starts with a small [`Weight`], and is *cut* short if
//! it finds more. A *repair* then follows with the next weight, once neither end has a *backlog* of
//! changes that wait for a connection.
//!
//! | A round that | has the weight | and starts |
//! |---|---|---|
//! | is periodic | light | once a tick |
//! | follows a change of the routes | medium | at once |
//! | follows a light one | medium | after `REPAIR_DELAY`, once per `REPAIR_INTERVAL` |
//! | follows a medium one | full | after `REPAIR_DELAY` |
//! | has waited for a backlog | full | after `MAX_REPAIR_DELAY` |
//! | follows the loss of a route | full | after `REPAIR_DELAY`, even beside a backlog |

use std::collections::BTreeMap;
use std::time::Duration;

use plasmid_core::internal::Weight;

use crate::node::engine::context::Context;
use crate::node::engine::io::LinkId;
use crate::node::engine::layout::Layout;
use crate::node::engine::links::Links;
use crate::node::engine::links::link::{CloseReason, Link};
use crate::node::engine::times::{MAX_REPAIR_DELAY, REPAIR_DELAY, REPAIR_INTERVAL};

#[derive(Clone, Copy, Debug)]
struct Repair {
    weight: Weight,
    /// The time at which the round was cut that has made it necessary.
    since: Duration,
    /// That time, or else the last one at which either end had a backlog.
    busy_at: Duration,
}

#[derive(Debug, Default)]
pub(super) struct Repairs {
    pending: BTreeMap<LinkId, Repair>,
    /// The time at which the last repair has started.
    started_at: Option<Duration>,
    /// The time at which a repair is due because a connection has broken, perhaps with pushes.
    forced_at: Option<Duration>,
}

impl Repairs {
    pub(super) fn on_round_done(&mut self, link: LinkId) {
        self.pending.remove(&link);
    }

    pub(super) fn on_round_cut(&mut self, link: &Link, now: Duration) {
        let weight = if link.weight == Weight::Light { Weight::Medium } else { Weight::Full };
        let is_new = self.pending.get(&link.id).is_none_or(|repair| repair.weight < weight);
        if is_new {
            self.pending.insert(link.id, Repair { weight, since: now, busy_at: now });
        }
    }

    pub(super) fn on_closed(
        &mut self,
        link: &Link,
        reason: CloseReason,
        layout: &Layout,
        cx: &Context,
    ) {
        self.pending.remove(&link.id);
        let is_broken = matches!(reason, CloseReason::Disconnected | CloseReason::TimedOut);
        // The routes avoid a late connection, but may have used it before.
        let has_pushes = link.short.is_some_and(|it| layout.uses(it) || cx.health.is_late(link.id));
        if is_broken && has_pushes && link.tag().is_some() {
            self.forced_at.get_or_insert(cx.now + REPAIR_DELAY);
        }
    }

    /// Returns a repair that is due. `is_lagging`: this node is receiving a backlog.
    pub(super) fn next(
        &mut self,
        links: &Links,
        is_lagging: bool,
        now: Duration,
    ) -> Option<(LinkId, Weight)> {
        for link in links.iter().filter(|link| link.has_backlog()) {
            self.pending.entry(link.id).and_modify(|repair| repair.busy_at = now);
        }
        let is_forced = self.forced_at.take_if(|at| *at <= now).is_some() && is_lagging;
        let all = links.iter().filter_map(|link| Some((link, *self.pending.get(&link.id)?)));
        let due = all.filter(|(link, it)| is_forced || self.due_at(link, *it, is_lagging) <= now);
        // A round with the sender of a backlog would have to wait for all of it, on any connection.
        let order = |(link, repair): &(&Link, Repair)| {
            let is_sender = links.iter().any(|it| it.is_receiving() && it.peer() == link.peer());
            (is_sender, repair.weight != Weight::Full, repair.since)
        };
        let (link, repair) = due.min_by_key(order)?;
        self.pending.remove(&link.id);
        self.started_at = Some(now);
        Some((link.id, if is_lagging { Weight::Full } else { repair.weight }))
    }

    fn due_at(&self, link: &Link, repair: Repair, is_lagging: bool) -> Duration {
        if is_lagging {
            // Only the receiver ends the wait for a backlog. Each of its peers would send a copy.
            return repair.since.max(self.started_at.unwrap_or_default()) + MAX_REPAIR_DELAY;
        }
        if !link.is_outbound() {
            return Duration::MAX;
        }
        let interval = if repair.weight == Weight::Full { REPAIR_DELAY } else { REPAIR_INTERVAL };
        let allowed_at = self.started_at.map_or(Duration::ZERO, |at| at + interval);
        allowed_at.max(repair.busy_at + REPAIR_DELAY)
    }
}
