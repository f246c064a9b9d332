//! Repairs every loss, but keeps rounds from fetching the changes that are on their way.
//!
//! A *round* compares two nodes' states, and transfers what one lacks. It cannot tell a lost *push*
//! from one that waits in a *backlog*. So every round can end early:
//!
//! * A periodic round is *light*. It is *cut* if it finds more than a few updates. A full round
//!   then *repairs* the difference, once neither end has a backlog.
//! * A full round that needs several messages for this node is a *fetch*. Beside a backlog or an
//!   earlier fetch, it gets only a [moment](PROMPT). The node then *declines* the rest, and asks
//!   again when they have ended. The peer still gets what it lacks.
//!
//! A closing node declines every fetch. No fetch waits for longer than [`MAX_REPAIR_DELAY`].

use std::collections::BTreeMap;
use std::time::Duration;

use plasmid_core::internal::RoundEnd;
use plasmid_core::wire::ShortId;

use crate::node::engine::context::{Command, Context, Urgency};
use crate::node::engine::io::LinkId;
use crate::node::engine::links::Links;
use crate::node::engine::links::lag::Written;
use crate::node::engine::links::link::Link;
use crate::node::engine::times::{
    BACKLOG, MAX_REPAIR_DELAY, PROMPT, QUEUED, REPAIR_DELAY, REPAIR_INTERVAL, TICK,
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
    /// Whether it has waited for so long that it gives way to nothing.
    is_overdue: bool,
}

#[derive(Debug, Default)]
pub(super) struct Fetches {
    /// The connections whose peers may have something that this node lacks.
    all: BTreeMap<LinkId, Fetch>,
    /// The round for which this node has asked, until that ends or becomes a fetch.
    asked: Option<(LinkId, Duration)>,
    /// The last times at which a repair has started, and one that was overdue.
    repaired_at: Option<Duration>,
    overdue_at: Duration,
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
    pub(super) fn allows(&self, link: &Link, cx: &Context) -> bool {
        let is_overdue = self.all.get(&link.id).is_some_and(|fetch| fetch.is_overdue);
        let began_at = link.round_began_at;
        !self.is_closing
            && (is_overdue || cx.now < began_at + PROMPT || !self.must_wait(link, began_at, cx))
    }

    /// Whether a fetch on `link` that begins at `began_at` may bring the same as something else.
    fn must_wait(&self, link: &Link, began_at: Duration, cx: &Context) -> bool {
        let mut others = cx.links.iter().filter(|other| other.id != link.id);
        let is_earlier = |other: &Link| {
            self.is_running(other, cx.now) && (other.round_began_at, other.id) < (began_at, link.id)
        };
        let has_backlog = |it: &Link| {
            // What is still on its way to the peer cannot be in the peer's round.
            let is_relevant = it.id != link.id || it.peer_backlog_at.is_some();
            is_relevant && it.announced(cx.now).is_some_and(|at| at.age(cx.now) >= QUEUED)
        };
        // A new node needs its state, whatever else arrives.
        others.any(is_earlier) || cx.phase.is_settled() && cx.links.iter().any(has_backlog)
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
    pub(super) fn poll(&mut self, is_lagging: bool, cx: &mut Context) {
        let links = cx.links;
        let mut due = Vec::new();
        for (link, id) in
            Vec::from_iter(self.all.keys().filter_map(|id| Some((links.get(*id)?, *id))))
        {
            let mut fetch = self.all[&id];
            let must_wait = match fetch.stage {
                Stage::Cut => link.has_backlog() || link.highest_lag() > BACKLOG,
                Stage::Declined(_) => self.must_wait(link, cx.now, cx),
                Stage::Running(_) => continue,
            };
            if must_wait {
                fetch.waited_at = cx.now;
                self.all.insert(id, fetch);
            }
            if self.due_at(link, fetch, must_wait, is_lagging) <= cx.now {
                due.push((link, fetch, must_wait));
            }
        }
        let is_asking = self.asked.is_some_and(|(id, at)| {
            cx.now < at + TICK || links.get(id).is_some_and(Link::is_in_round)
        });
        // A round with the sender of a backlog would have to wait for all of it.
        let order = |(link, fetch, _): &(&Link, Fetch, bool)| {
            (link.peer_backlog_at.is_some(), fetch.stage == Stage::Cut, fetch.queued_at)
        };
        let Some((link, fetch, is_overdue)) = due.into_iter().min_by_key(order) else { return };
        if is_asking || self.is_closing {
            return;
        }
        if is_overdue {
            self.overdue_at = cx.now;
            self.all.insert(link.id, Fetch { is_overdue, ..fetch });
        } else if fetch.stage == Stage::Cut {
            self.repaired_at = Some(cx.now);
        }
        self.asked = Some((link.id, cx.now));
        cx.ask(Command::Round(link.id, Urgency::Paced));
    }

    fn due_at(&self, link: &Link, fetch: Fetch, must_wait: bool, is_lagging: bool) -> Duration {
        let queued_at = fetch.queued_at.max(self.overdue_at);
        match (fetch.stage, must_wait) {
            // Only the receiver ends the wait for a backlog. Each of its peers would send a copy.
            (Stage::Cut, true) if is_lagging => queued_at + MAX_REPAIR_DELAY,
            (Stage::Cut, false) if link.is_outbound() => {
                let allowed_at = self.repaired_at.map_or(Duration::ZERO, |at| at + REPAIR_INTERVAL);
                allowed_at.max(fetch.waited_at + REPAIR_DELAY)
            }
            (Stage::Cut, _) => Duration::MAX,
            (_, true) => queued_at + MAX_REPAIR_DELAY,
            (_, false) => fetch.waited_at + TICK,
        }
    }
}

impl Stage {
    const fn oldest(self) -> Option<Written> {
        match self {
            Stage::Cut => None,
            Stage::Declined(oldest) | Stage::Running(oldest) => Some(oldest),
        }
    }
}
