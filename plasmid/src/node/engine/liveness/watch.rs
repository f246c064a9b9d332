//! Chooses the members that this node watches and lists as `hears`, and finds the lost ones.
//!
//! A node watches the members that follow it in the order of the positions. So the chains form a
//! ring, and most pings stay on their machine. It also *adopts* any member with which it has a
//! connection, and which no chain covers. That closes the gaps that NAT, firewalls and failures
//! leave. It lets an adopted member go when shorter lines cover it.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::node::card::tag::Tag;
use crate::node::card::{Cause, MAX_HEARD};
use crate::node::engine::command::Command;
use crate::node::engine::context::Context;
use crate::node::engine::health::record::{Loss, Trouble};
use crate::node::engine::health::{Health, Interest};
use crate::node::engine::liveness::cards::{self, Chain};
use crate::node::engine::membership::roster::{Member, Roster};
use crate::node::engine::times::{self, Deadline};

/// The number of successors that a node watches.
const SUCCESSORS: usize = 2;

#[derive(Debug)]
struct Watched {
    since: Duration,
    /// The time of the last probe.
    probed_at: Option<Duration>,
}

/// The inputs for choosing the members to watch.
pub(super) struct Facts<'a> {
    pub(super) health: &'a Health,
    /// Whether this node reports the member.
    pub(super) is_reported: &'a dyn Fn(Tag) -> bool,
    /// The time for which other nodes may adopt this member first.
    pub(super) turn: &'a dyn Fn(&Member) -> Duration,
}

#[derive(Debug, Default)]
pub(super) struct Watch {
    watched: BTreeMap<Tag, Watched>,
    /// The other members whose cards list this node. It must notice when their pings stop, because
    /// they may be unable to call it.
    watchers: BTreeMap<Tag, Watched>,
    /// The members that this node would watch since these times, once they show that they receive.
    candidates: BTreeMap<Tag, Duration>,
    successors: Vec<Tag>,
    /// The time at which [`choose`](Watch::choose) would choose differently.
    choose_at: Duration,
}

impl Watch {
    pub(super) fn members(&self) -> impl Iterator<Item = Tag> {
        self.watched.keys().copied()
    }

    pub(super) fn successors(&self) -> &[Tag] {
        &self.successors
    }

    /// Whether this node watches the member, or the other way round.
    pub(super) fn has(&self, member: Tag) -> bool {
        self.watched.contains_key(&member) || self.watchers.contains_key(&member)
    }

    pub(super) fn remove(&mut self, member: Tag) {
        self.watched.remove(&member);
        self.watchers.remove(&member);
    }

    pub(super) fn is_empty(&self) -> bool {
        self.watched.is_empty()
    }

    /// Whether the choice waits for a proof of life of this member.
    pub(super) fn waits_for(&self, member: Tag) -> bool {
        self.candidates.contains_key(&member)
    }

    pub(super) const fn choose_at(&self) -> Duration {
        self.choose_at
    }

    /// A ping does not show that its sender receives. But it shows that a watcher is still there.
    pub(super) fn interests(&self, roster: &Roster) -> impl Iterator<Item = Interest> {
        let own = own_patience(roster);
        let watched = self.members().map(move |it| (it, patience(it, roster).min(own), false));
        let all = watched.chain(self.watchers.keys().map(move |it| (*it, own, true)));
        all.map(|(peer, interval, takes_pings)| Interest { peer, interval, takes_pings })
    }

    /// Probes the members that are in trouble. Removes and returns those that are lost.
    pub(super) fn poll(
        &mut self,
        health: &Health,
        deadline: &mut Deadline,
        cx: &mut Context,
    ) -> Vec<(Tag, Cause)> {
        let (own, mut lost) = (own_patience(cx.roster), Vec::new());
        for (all, takes_pings) in [(&mut self.watched, false), (&mut self.watchers, true)] {
            all.retain(|&tag, watched| {
                let record = health.record(tag);
                let Trouble { loss, broken_at, .. } = record.trouble;
                let (probe_at, report_at, cause) = match (loss, record.owes_since(takes_pings)) {
                    (Some(Loss { cause: Cause::Refused, at, .. }), _) => (None, at, Cause::Refused),
                    (Some(Loss { cause, at, .. }), _) => (Some(at), at + times::PROMPT, cause),
                    (None, Some(at)) => {
                        let (at, patience) = (at.max(watched.since), patience(tag, cx.roster));
                        let late = health.patience(Some(tag)) + times::BURST;
                        // A node with a short timeout must soon find somebody who hears it.
                        let early = (own < patience).then(|| at + own);
                        (broken_at.map(|at| at + late).or(early), at + patience, Cause::Silent)
                    }
                    (None, None) => return true,
                };
                if probe_at > watched.probed_at && probe_at.is_some_and(|at| deadline.is_due(at)) {
                    watched.probed_at = Some(cx.now);
                    cx.ask(Command::Probe(tag));
                    cx.ask_if(loss.is_none(), Command::Sweep);
                }
                lost.extend(deadline.is_due(report_at).then_some((tag, cause)));
                cx.now < report_at
            });
        }
        lost
    }

    /// Chooses the members to watch, and starts the `chain` with them.
    pub(super) fn choose(&mut self, facts: &Facts<'_>, chain: &mut Chain<'_>, cx: &mut Context) {
        let (roster, linked, health) = (cx.roster, cx.links.linked(), facts.health);
        let is_up = |index: usize| roster.members()[index].is_up();
        self.watched.retain(|tag, _| roster.index(*tag).is_some_and(is_up));
        let is_next = |member: &&Member| {
            let is_ready = member.takes_part() && member.card.phase.is_settled();
            is_ready && member.is_up() && !(facts.is_reported)(member.tag)
        };
        let count = if roster.own().is_some() { SUCCESSORS } else { 0 };
        let mut next = roster.successors().filter(is_next);
        let first = next.next();
        // The ring must not depend on one other machine.
        let remote = first.map(|it| it.position).filter(|it| !it.is_beside(roster.position()));
        let second = next.find(|it| !remote.is_some_and(|first| first.is_beside(it.position)));
        self.successors = first.into_iter().chain(second).take(count).map(|it| it.tag).collect();

        self.members().for_each(|tag| chain.extend(tag, is_up));

        self.choose_at = Duration::MAX;
        let mut before = std::mem::take(&mut self.candidates);
        for index in linked.iter().filter_map(|id| roster.index_of_id(id)).filter(|at| is_up(*at)) {
            let (member, count) = (&roster.members()[index], self.watched.len());
            let (tag, is_next) = (member.tag, self.successors.contains(&member.tag));
            // Only its peers see the end of a node that takes no calls, and one may be frozen.
            let is_hidden =
                |own: &Member| own.card.addresses.is_empty() || !own.is_open && member.is_open;
            let is_useful = !chain.covers(index) || roster.own().is_some_and(is_hidden);
            let is_needed = is_next || count < SUCCESSORS && is_useful;
            if self.watched.contains_key(&tag)
                || count == MAX_HEARD
                || !is_needed && chain.covers(index)
            {
                continue;
            }
            let since = before.remove(&tag).unwrap_or(cx.now);
            let turn = if is_needed { Duration::ZERO } else { (facts.turn)(member) };
            let at = since + turn;
            if cx.now < at {
                self.choose_at = self.choose_at.min(at);
            } else if health.record(tag).heard_since(since).is_some() {
                self.watched.insert(tag, Watched { since: cx.now, probed_at: None });
                chain.extend(tag, is_up);
                continue;
            } else {
                cx.ask(Command::Ask(tag));
            }
            self.candidates.insert(tag, since);
        }
        self.drop_bypassed(roster);
        self.find_watchers(facts, cx);
    }

    fn drop_bypassed(&mut self, roster: &Roster) {
        if self.watched.len() > SUCCESSORS {
            for tag in cards::bypassed(roster, self.members()).into_iter().rev() {
                if self.watched.len() > SUCCESSORS && !self.successors.contains(&tag) {
                    self.watched.remove(&tag);
                }
            }
        }
    }

    fn find_watchers(&mut self, facts: &Facts<'_>, cx: &Context) {
        let mut before = std::mem::take(&mut self.watchers);
        let Some(own) = cx.roster.own() else { return };
        let listing = cx.roster.up().filter(|it| it.card.liveness.hears.contains(&own.tag));
        for Member { tag, id, .. } in listing.filter(|it| !self.watched.contains_key(&it.tag)) {
            let is_lost =
                (facts.is_reported)(*tag) || facts.health.record(*tag).trouble.loss.is_some();
            let is_working = !is_lost && cx.links.linked().contains(id);
            let new = is_working.then_some(Watched { since: cx.now, probed_at: None });
            self.watchers.extend(before.remove(tag).or(new).map(|watched| (*tag, watched)));
        }
    }
}

fn patience(member: Tag, roster: &Roster) -> Duration {
    times::patience(roster.get(member).and_then(Member::timeout))
}

/// The silence after which this node asks whether its watchers are still there. Their pings come
/// a little sooner, so it usually sends none.
fn own_patience(roster: &Roster) -> Duration {
    roster.own().map_or(Duration::MAX, |own| times::patience(own.timeout()) * 5 / 4)
}
