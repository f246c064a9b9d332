//! Chooses the members that this node *watches* with pings, and finds the lost ones. Each node
//! lists them as `hears` on its gossiped *card*. A chain of such entries *covers* a member.
//!
//! A node watches its *successors*: the next members in the order by zone and machine. So the
//! chains form a cycle, and most pings stay on their machine. It also *adopts* any connected member
//! that no chain covers. That closes the gaps that NAT, firewalls and failures leave. It lets an
//! adopted member go when a chain of shorter steps in that order covers it.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::node::card::tag::Tag;
use crate::node::card::{Cause, MAX_HEARD};
use crate::node::engine::context::{Command, Context};
use crate::node::engine::health::Interest;
use crate::node::engine::liveness::cards::{self, Chain};
use crate::node::engine::liveness::facts::Facts;
use crate::node::engine::liveness::losses::{self, Loss, Losses, Trouble};
use crate::node::engine::liveness::suspicions::Suspicions;
use crate::node::engine::membership::roster::{Roster, RosterEntry};
use crate::node::engine::times::{self, Deadline};

/// The number of successors that a node watches.
const SUCCESSORS: usize = 2;

#[derive(Debug)]
struct Watched {
    since: Duration,
    /// The time of the last probe.
    probed_at: Option<Duration>,
}

#[derive(Debug, Default)]
pub(super) struct WatchedMembers {
    watched: BTreeMap<Tag, Watched>,
    /// The other members whose cards list this node. It must notice when their pings stop, because
    /// they may be unable to call it.
    watchers: BTreeMap<Tag, Watched>,
    /// The members to watch once they show that they receive, each with the time of its choice.
    candidates: BTreeMap<Tag, Duration>,
    successors: Vec<Tag>,
}

impl WatchedMembers {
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

    /// The peers that owe regular signs of life. A watched member must answer, to show that it
    /// receives. A watcher only needs to be there, so its own pings are enough.
    pub(super) fn interests(&self, roster: &Roster) -> impl Iterator<Item = Interest> {
        let own = own_patience(roster);
        let watched = self.members().map(move |peer| {
            let interval = patience(peer, roster).min(own);
            Interest { peer, interval, takes_pings: false }
        });
        let watcher = move |&peer| Interest { peer, interval: own, takes_pings: true };
        watched.chain(self.watchers.keys().map(watcher))
    }

    /// Probes the members that are in trouble. Removes and returns those that are lost.
    pub(super) fn poll(
        &mut self,
        losses: &mut Losses,
        deadline: &mut Deadline,
        cx: &mut Context,
    ) -> Vec<(Tag, Cause)> {
        let own = own_patience(cx.roster);
        let mut lost = Vec::new();
        for (all, takes_pings) in [(&mut self.watched, false), (&mut self.watchers, true)] {
            all.retain(|&tag, watched| {
                let Trouble { loss, broken_at, .. } = losses.of(tag);
                let owed = cx.health.record(tag).owes_since(takes_pings);
                let (probe_at, report_at) = match (loss, owed) {
                    (Some(Loss { cause: Cause::Refused, at, .. }), _) => (None, at),
                    (Some(Loss { at, .. }), _) => (Some(at), at + times::PROMPT),
                    (None, Some(at)) => {
                        let at = at.max(watched.since);
                        let patience = patience(tag, cx.roster);
                        let late = cx.health.patience(Some(tag)) + times::BURST;
                        // A node with a short timeout must soon find somebody who hears it.
                        let early = (own < patience).then(|| at + own);
                        (broken_at.map(|at| at + late).or(early), at + patience)
                    }
                    (None, None) => return true,
                };
                if probe_at > watched.probed_at && probe_at.is_some_and(|at| deadline.is_due(at)) {
                    watched.probed_at = Some(cx.now);
                    losses.probe(tag, cx);
                    if loss.is_none() {
                        losses::probe_idle_links(cx);
                    }
                }
                if deadline.is_due(report_at) {
                    lost.push((tag, loss.map_or(Cause::Silent, |it| it.cause)));
                }
                cx.now < report_at
            });
        }
        lost
    }

    /// Chooses the members to watch, and returns the chain that starts with them. The random delay
    /// before an adoption is shorter if that `is_urgent`.
    pub(super) fn choose<'a>(
        &mut self,
        (facts, suspicions): (&Facts, &Suspicions),
        is_urgent: bool,
        deadline: &mut Deadline,
        cx: &mut Context<'a>,
    ) -> Chain<'a> {
        let roster = cx.roster;
        let mut chain = Chain::new(cx.roster);
        if !deadline.is_due(cx.health.local().awake_at) {
            return chain;
        }
        self.watched.retain(|tag, _| roster.get(*tag).is_some_and(RosterEntry::is_up));
        let mut next = roster.successors().filter(|member| {
            let is_ready = member.takes_part() && member.card.phase.is_settled();
            is_ready && member.is_up() && !suspicions.reports(member.tag)
        });
        let first = next.next();
        // Skip the first successor's machine if it is remote: two nodes there could fail together.
        let remote = first.filter(|it| !it.is_sibling).map(|it| it.position);
        let second = next.find(|it| !remote.is_some_and(|first| first.is_beside(it.position)));
        let count = if roster.own().is_some() { SUCCESSORS } else { 0 };
        self.successors = first.into_iter().chain(second).take(count).map(|it| it.tag).collect();

        chain.extend(self.members(), RosterEntry::is_up);
        let mut before = std::mem::take(&mut self.candidates);
        for member in cx.peers().filter(|member| member.is_up()) {
            let tag = member.tag;
            let count = self.watched.len();
            let is_covered = chain.covers(member);
            // A node that takes no calls also watches covered peers. Only its peers can see it end,
            // and a single one may be frozen.
            let is_hidden =
                |own: &RosterEntry| own.card.addresses.is_empty() || !own.is_open && member.is_open;
            let is_useful = !is_covered || roster.own().is_some_and(is_hidden);
            let is_needed = self.successors.contains(&tag) || count < SUCCESSORS && is_useful;
            if self.watched.contains_key(&tag) || count == MAX_HEARD || !is_needed && is_covered {
                continue;
            }
            // If no other node has adopted the member in time, a further delay could let it fail.
            let is_late = suspicions.get(tag).is_some_and(|it| it.is_late(member, cx.now));
            let window = match facts.reports.about(member) {
                _ if is_needed || is_late => Duration::ZERO,
                Some(Cause::Refused) => Duration::ZERO,
                _ if is_urgent => times::URGENT_STAGGER,
                _ => times::adoption(member.timeout()),
            };
            let since = before.remove(&tag).unwrap_or(cx.now);
            let is_due = deadline.is_due(since + window.mul_f64(facts.stagger));
            if is_due && facts.proof(tag, since, cx).is_some() {
                self.watched.insert(tag, Watched { since: cx.now, probed_at: None });
                chain.extend([tag], RosterEntry::is_up);
            } else {
                if is_due {
                    cx.ask(Command::Ask(tag));
                }
                self.candidates.insert(tag, since);
            }
        }
        self.drop_bypassed(facts, roster);
        self.find_watchers(facts, suspicions, cx);
        chain
    }

    /// Lets the members go that others cover. A lost one stays until this node has reported it.
    fn drop_bypassed(&mut self, facts: &Facts, roster: &Roster) {
        if self.watched.len() > SUCCESSORS {
            for tag in cards::bypassed(roster, self.members()).into_iter().rev() {
                let must_stay =
                    self.successors.contains(&tag) || facts.losses.of(tag).loss.is_some();
                if self.watched.len() > SUCCESSORS && !must_stay {
                    self.watched.remove(&tag);
                }
            }
        }
    }

    fn find_watchers(&mut self, facts: &Facts, suspicions: &Suspicions, cx: &Context) {
        let mut before = std::mem::take(&mut self.watchers);
        let Some(own) = cx.roster.own() else { return };
        let listing = cx.roster.up().filter(|it| it.card.liveness.hears.contains(&own.tag));
        for member @ RosterEntry { tag, .. } in
            listing.filter(|it| !self.watched.contains_key(&it.tag))
        {
            let is_lost = suspicions.reports(*tag) || facts.losses.of(*tag).loss.is_some();
            if let Some(watched) = before.remove(tag) {
                self.watchers.insert(*tag, watched);
            } else if !is_lost && cx.is_linked(member) {
                self.watchers.insert(*tag, Watched { since: cx.now, probed_at: None });
            }
        }
    }
}

fn patience(member: Tag, roster: &Roster) -> Duration {
    times::patience(roster.get(member).and_then(RosterEntry::timeout))
}

/// The silence after which this node asks whether its watchers are still there. Their pings come
/// a little sooner, so it usually sends none.
fn own_patience(roster: &Roster) -> Duration {
    roster.own().map_or(Duration::MAX, |own| times::patience(own.timeout()) * 5 / 4)
}
