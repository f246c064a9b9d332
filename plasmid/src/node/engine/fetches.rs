//! Repairs every loss, but keeps rounds from fetching the changes that are on their way.
//!
//! A *round* compares two nodes' states, and sends what one lacks. It cannot tell a lost *push*
//! from one that waits in a *backlog*. So every round can end early:
//!
//! * A periodic round is *light*. It is *cut* if it finds more than a few updates. A full round
//!   then *repairs* the difference, once neither end has a backlog.
//! * A full round that needs several messages for this node is a *fetch*. Beside an earlier fetch,
//!   or a backlog that its peer may have too, it gets only a [moment](PROMPT). The node then
//!   *declines* the rest, and asks again when they have ended. The peer still gets what it lacks.
//!
//! No fetch waits for a backlog beyond [`MAX_REPAIR_DELAY`]. A closing node declines every fetch.

use std::collections::BTreeMap;
use std::time::Duration;

use plasmid_core::internal::RoundEnd;
use plasmid_core::wire::ShortId;

use crate::node::engine::context::{Command, Context, Urgency};
use crate::node::engine::io::LinkId;
use crate::node::engine::layout::routes::Routes;
use crate::node::engine::links::Links;
use crate::node::engine::links::lag::Written;
use crate::node::engine::links::link::Link;
use crate::node::engine::times::{
    BACKLOG, MAX_REPAIR_DELAY, PROMPT, QUEUED, REPAIR_DELAY, REPAIR_INTERVAL, TICK, TOO_SLOW,
};
use crate::transport::stream_end::Rest;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    /// A light round was cut. Nobody knows which end lacks something.
    Cut,
    /// This node lacks changes from this time on.
    Declined(Written),
    Running(Written),
}

#[derive(Clone, Copy, Debug)]
struct Fetch {
    stage: Stage,
    queued_at: Duration,
    /// The last time at which it had to wait.
    waited_at: Duration,
    /// Whether it has waited for so long that it gives way to no backlog.
    is_overdue: bool,
}

#[derive(Debug, Default)]
pub(super) struct Fetches {
    /// The connections whose peers may have something that this node lacks.
    all: BTreeMap<LinkId, Fetch>,
    /// The round for which this node has asked, until that ends or becomes a fetch.
    asked: Option<(LinkId, Duration)>,
    /// The last time at which a repair has started.
    repaired_at: Option<Duration>,
    is_closing: bool,
}

impl Fetches {
    pub(super) fn is_running(&self, link: &Link, now: Duration) -> bool {
        let stage = self.all.get(&link.id).map(|fetch| fetch.stage);
        matches!(stage, Some(Stage::Running(_))) && !link.is_stalled(now)
    }

    /// The oldest change that a fetch on `link` may bring, once that has had its first moment.
    pub(super) fn oldest_arriving(&self, link: &Link, now: Duration) -> Option<Written> {
        let Stage::Running(oldest) = self.all.get(&link.id)?.stage else { return None };
        (link.round_began_at + PROMPT <= now && !link.is_stalled(now)).then_some(oldest)
    }

    /// The peer of the earliest fetch that is running.
    pub(super) fn source(&self, links: &Links) -> Option<ShortId> {
        let running = self.all.iter().filter(|(_, it)| matches!(it.stage, Stage::Running(_)));
        running.filter_map(|(id, _)| links.get(*id)).min_by_key(|it| it.round_began_at)?.short
    }

    /// The oldest change that this node is known to lack.
    pub(super) fn oldest_lacking(&self) -> Option<Written> {
        self.all.values().filter_map(|fetch| fetch.stage.oldest()).min()
    }

    pub(super) const fn on_closing(&mut self) {
        self.is_closing = true;
    }

    /// Whether the round on `link` may go on, if its next message omits updates.
    pub(super) fn allows(&self, link: &Link, routes: &Routes, cx: &Context) -> bool {
        let is_overdue = self.all.get(&link.id).is_some_and(|fetch| fetch.is_overdue);
        let may_go_on = || {
            self.goes_first(link, link.round_began_at, routes, cx)
                && (is_overdue || !is_beside_backlog(link, routes, cx))
        };
        !self.is_closing && (cx.now < link.round_began_at + PROMPT || may_go_on())
    }

    /// Whether no other fetch goes before one on `link` that begins at `began_at`. The earlier one
    /// does. But each child has changes of its own, so it does not wait for a slow fetch.
    fn goes_first(&self, link: &Link, began_at: Duration, routes: &Routes, cx: &Context) -> bool {
        let is_slow = |began_at: Duration| began_at + TOO_SLOW <= cx.now;
        let is_child = |it: &Link| it.short.is_some_and(|peer| routes.is_below(peer));
        let goes_before = |other: &Link| match (is_slow(began_at), is_slow(other.round_began_at)) {
            (false, true) => is_child(link) && link.short != other.short,
            (true, false) => !is_child(other) || link.short == other.short,
            _ => (began_at, link.id) <= (other.round_began_at, other.id),
        };
        cx.links
            .iter()
            .filter(|it| it.id != link.id && self.is_running(it, cx.now))
            .all(goes_before)
    }

    /// Follows a message of a round. `oldest` tells how old its updates can be. Returns whether it
    /// has completed a fetch.
    pub(super) fn on_round_message(
        &mut self,
        link: LinkId,
        rest: Rest,
        oldest: impl FnOnce() -> Written,
        now: Duration,
    ) -> bool {
        let stage = self.all.get(&link).map(|fetch| fetch.stage);
        let oldest = || stage.and_then(Stage::oldest).unwrap_or_else(oldest);
        match rest {
            Rest::Asked => self.enter(link, Stage::Running(oldest()), now),
            Rest::Declined => self.enter(link, Stage::Declined(oldest()), now),
            Rest::None if matches!(stage, Some(Stage::Running(_))) => {
                self.forget(link);
                return true;
            }
            Rest::None | Rest::Unknown => {}
        }
        false
    }

    fn enter(&mut self, link: LinkId, stage: Stage, now: Duration) {
        let new = Fetch { stage, queued_at: now, waited_at: now, is_overdue: false };
        let fetch = self.all.entry(link).or_insert(new);
        fetch.stage = stage;
        fetch.waited_at = now;
        self.asked.take_if(|(asked, _)| *asked == link);
    }

    pub(super) fn on_round_ended(&mut self, link: LinkId, end: RoundEnd, now: Duration) {
        if end.has_got_all {
            self.forget(link);
        } else if !self.all.contains_key(&link) {
            self.enter(link, Stage::Cut, now);
        }
    }

    pub(super) fn forget(&mut self, link: LinkId) {
        self.all.remove(&link);
        self.asked.take_if(|(asked, _)| *asked == link);
    }

    /// Asks for the next round that is due. `is_lagging`: this node is receiving a backlog.
    pub(super) fn poll(&mut self, is_lagging: bool, routes: &Routes, cx: &mut Context) {
        let mut due = Vec::new();
        for link in cx.links.iter() {
            let Some(mut fetch) = self.all.get(&link.id).copied() else { continue };
            let is_blocked = match fetch.stage {
                Stage::Cut => link.has_backlog() || link.highest_lag() > BACKLOG,
                Stage::Declined(_) => is_beside_backlog(link, routes, cx),
                Stage::Running(_) => continue,
            };
            if is_blocked {
                fetch.waited_at = cx.now;
                self.all.insert(link.id, fetch);
            }
            let is_due = self.due_at(link, fetch, is_blocked, is_lagging) <= cx.now;
            if is_due && self.goes_first(link, cx.now, routes, cx) {
                due.push((link, Fetch { is_overdue: is_blocked, ..fetch }));
            }
        }
        // A round with the sender of a backlog would have to wait for all of it.
        let order = |(link, fetch): &(&Link, Fetch)| {
            (link.peer_backlog_at.is_some(), fetch.stage == Stage::Cut, fetch.waited_at)
        };
        let Some((link, fetch)) = due.into_iter().min_by_key(order) else { return };
        let is_asking = self.asked.is_some_and(|(id, at)| {
            cx.now < at + TICK || cx.links.get(id).is_some_and(Link::is_in_round)
        });
        if is_asking || self.is_closing {
            return;
        }
        if fetch.stage == Stage::Cut {
            self.repaired_at = Some(cx.now);
        }
        self.all.insert(link.id, fetch);
        self.asked = Some((link.id, cx.now));
        cx.ask(Command::Round(link.id, Urgency::Paced));
    }

    /// `is_blocked`: a backlog may have the same changes.
    fn due_at(&self, link: &Link, fetch: Fetch, is_blocked: bool, is_lagging: bool) -> Duration {
        match (fetch.stage, is_blocked) {
            // Only the receiver ends the wait for a backlog. Each of its peers would send a copy.
            (Stage::Cut, true) if is_lagging => {
                fetch.queued_at.max(self.repaired_at.unwrap_or_default()) + MAX_REPAIR_DELAY
            }
            (Stage::Cut, false) if link.is_outbound() => {
                let allowed_at = self.repaired_at.map_or(Duration::ZERO, |at| at + REPAIR_INTERVAL);
                allowed_at.max(fetch.waited_at + REPAIR_DELAY)
            }
            (Stage::Cut, _) => Duration::MAX,
            (_, true) => fetch.queued_at + MAX_REPAIR_DELAY,
            (_, false) => fetch.waited_at + TICK,
        }
    }
}

/// Whether this node receives a backlog of changes that the peer of `link` may have too.
fn is_beside_backlog(link: &Link, routes: &Routes, cx: &Context) -> bool {
    let may_have = |other: &&Link| match (other.short, link.short) {
        // The peer lacks what is still on its way to it.
        _ if other.id == link.id => link.peer_backlog_at.is_some(),
        (Some(from), Some(peer)) => !routes.lies_between(from, peer),
        _ => true,
    };
    let has_backlog = |it: &Link| it.announced(cx.now).is_some_and(|at| at.age(cx.now) >= QUEUED);
    // A new node needs its state, whatever else arrives.
    cx.phase.is_settled() && cx.links.iter().filter(may_have).any(has_backlog)
}

impl Stage {
    const fn oldest(self) -> Option<Written> {
        match self {
            Stage::Cut => None,
            Stage::Declined(oldest) | Stage::Running(oldest) => Some(oldest),
        }
    }
}
