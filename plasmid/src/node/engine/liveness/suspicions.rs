//! Tracks the members that may have failed, and schedules *probes*, the attempts to reach them.
//! Each node gossips a *card*, which lists the members that it hears and *reports* those that it
//! has lost. A member refutes a report by starting a new *incarnation*.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use fastrand::Rng;

use crate::node::card::tag::Tag;
use crate::node::card::{Cause, Phase};
use crate::node::engine::context::Context;
use crate::node::engine::liveness::cards::Chain;
use crate::node::engine::liveness::facts::Facts;
use crate::node::engine::liveness::suspicion::{Evidence, Suspicion};
use crate::node::engine::membership::roster::{Roster, RosterEntry};
use crate::node::engine::times::{self, Deadline};

/// The maximum number of probes at a time. Each can take a descriptor.
const MAX_PROBES: usize = 192;

/// The result of one call of `Suspicions::review`.
#[derive(Default)]
pub(super) struct ReviewFindings<'a> {
    /// The members that have failed, each with the cause that this node's card goes on reporting.
    /// That is `None` if this node has not reported the member itself.
    pub(super) failed: Vec<(&'a RosterEntry, Option<Cause>)>,
    /// The members to probe now.
    pub(super) probes: Vec<Tag>,
    /// The number of reported members that have turned out to be alive.
    pub(super) refuted: u64,
    /// Whether this node has just learned that an address refuses calls.
    pub(super) has_new_refusal: bool,
}

/// A probe that is due. First probes sort before repeated ones, and then the oldest.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct DueProbe {
    is_repeated: bool,
    at: Duration,
    member: Tag,
}

#[derive(Debug)]
pub(super) struct Suspicions {
    all: BTreeMap<Tag, Suspicion>,
    rng: Rng,
}

impl Suspicions {
    pub(super) const fn new(rng: Rng) -> Self {
        Suspicions { all: BTreeMap::new(), rng }
    }

    pub(super) fn get(&self, member: Tag) -> Option<&Suspicion> {
        self.all.get(&member)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&Tag, &Suspicion)> {
        self.all.iter()
    }

    /// Whether this node reports the member.
    pub(super) fn reports(&self, member: Tag) -> bool {
        self.get(member).is_some_and(|suspicion| suspicion.report.is_some())
    }

    /// Returns the suspicion of a member's current incarnation, which begins now if there is none.
    pub(super) fn open(&mut self, member: &RosterEntry, now: Duration) -> &mut Suspicion {
        let new = Suspicion::new(member.incarnation, self.rng.f64(), now);
        let old = self.all.remove(&member.tag).filter(|it| it.incarnation == member.incarnation);
        self.all.entry(member.tag).or_insert(old.unwrap_or(new))
    }

    /// Makes a suspicion concern a later incarnation of its member.
    pub(super) fn carry_over(&mut self, member: &RosterEntry) {
        self.all.entry(member.tag).and_modify(|it| it.incarnation = member.incarnation);
    }

    pub(super) fn postpone(&mut self, pause: Duration, now: Duration) {
        self.all.values_mut().for_each(|suspicion| suspicion.postpone(pause, now));
    }

    pub(super) fn clear(&mut self) {
        self.all.clear();
    }

    /// Suspects each member that is reported, or to which no chain of nodes that hear each other
    /// leads. A suspicion ends when neither holds, at a new incarnation, or when the member fails.
    /// A node that `is_cut_off` hears nobody, and adds no report of mere silence.
    pub(super) fn review<'a>(
        &mut self,
        (facts, chain): (&Facts, &Chain),
        is_cut_off: bool,
        deadline: &mut Deadline,
        cx: &Context<'a>,
    ) -> ReviewFindings<'a> {
        let Context { roster, now, .. } = *cx;
        let mut before = std::mem::take(&mut self.all);
        let mut found = ReviewFindings::default();
        let mut due = Vec::new();
        let mut running = 0;
        let silence = times::SILENCE + times::TICK * roster.up_count() as u32;
        let unseen = LazyCell::new(|| machines_with_unseen_deaths(facts, cx));
        let vouched = chain.vouched();
        // Excuse starting nodes: their cards stay on their machine while it fetches the state.
        let starting =
            roster.up().filter(|it| it.card.phase == Phase::Starting && chain.covers(it));
        let fetching = BTreeSet::from_iter(starting.map(|it| it.position.machine()));
        for member in roster.up() {
            let machine = member.position.machine();
            let is_fetching = member.card.phase == Phase::Starting && fetching.contains(&machine);
            // Perhaps no node pings a host without a node, so any sign of life counts.
            let is_recent = !member.takes_part()
                && now < member.heard_at.max(cx.health.local().resumed_at) + silence;
            let is_covered = chain.covers(member);
            let reported = facts.reports.about(member);
            let is_vouched = vouched.contains(&member.incarnation);
            let mut suspicion = before.remove(&member.tag);
            if let Some(it) = &mut suspicion {
                // Ignore this late refutation: a machine that gets only small packets can send it.
                if it.is_refutation_stale(member, now) && hears_only_its_machine(member, roster) {
                    it.incarnation = member.incarnation;
                }
                if is_vouched {
                    it.report = None;
                }
            }
            let is_clear = (is_covered || is_fetching || is_recent) && reported.is_none();
            if let Some(it) = &suspicion
                && (it.incarnation != member.incarnation || (is_clear && it.report.is_none()))
            {
                found.refuted += u64::from(it.was_reported);
                suspicion = None;
            }
            let mut suspicion = match suspicion {
                Some(suspicion) => suspicion,
                None if is_clear => continue,
                None => Suspicion::new(member.incarnation, self.rng.f64(), now),
            };
            let evidence = Evidence {
                member,
                heard_at: cx.health.record(member.tag).heard_at,
                trouble: facts.losses.of(member.tag),
                reported,
                is_covered,
                has_recent_kill: facts.losses.has_recent_kill(now),
                may_have_died_unseen: unseen.contains(&machine),
                is_cut_off,
            };
            found.has_new_refusal |= suspicion.weigh(&evidence, now);
            if let Some((cause, at)) = suspicion.next_report(&evidence, facts.stagger)
                && !is_vouched
                && (cause > Cause::Silent || !is_cut_off)
                && deadline.is_due(at)
            {
                suspicion.report = Some(cause);
            }
            if deadline.is_due(suspicion.verdict_at(&evidence)) {
                found.failed.push((member, suspicion.last_report(&evidence)));
                continue;
            }
            running += usize::from(suspicion.is_probing(&evidence, now));
            let at = suspicion.probe_at(&evidence);
            if deadline.is_due(at) {
                due.push(DueProbe { is_repeated: suspicion.is_probed(), at, member: member.tag });
            }
            self.all.insert(member.tag, suspicion);
        }
        due.sort();
        for DueProbe { member, .. } in due.into_iter().take(MAX_PROBES.saturating_sub(running)) {
            self.all.entry(member).and_modify(|suspicion| suspicion.on_probed(now));
            found.probes.push(member);
        }
        if !found.probes.is_empty() || found.has_new_refusal {
            // A probe or a kill changes the deadlines, so review them again at once.
            deadline.next_at = now;
        }
        found
    }
}

/// Whether a member is on another machine, and hears only nodes of that machine.
fn hears_only_its_machine(member: &RosterEntry, roster: &Roster) -> bool {
    let is_beside =
        |tag: &Tag| roster.get(*tag).is_some_and(|it| it.position.is_beside(member.position));
    !member.is_sibling && member.card.liveness.hears.iter().all(is_beside)
}

/// The machines on which processes can have ended unnoticed: those of the members whose connections
/// were closed, and of the members that a killed process used to ping.
fn machines_with_unseen_deaths(facts: &Facts, cx: &Context) -> BTreeSet<u128> {
    let mut machines = BTreeSet::new();
    let has_recent_kill = facts.losses.has_recent_kill(cx.now);
    for member in cx.roster.members().iter().filter(|it| it.is_up() || has_recent_kill) {
        let trouble = facts.losses.of(member.tag);
        let own = trouble.loss_of(member.incarnation, cx.now).map(|loss| loss.cause);
        let cause = own.max(facts.reports.about(member));
        if cause >= Some(Cause::Closed) {
            machines.insert(member.position.machine());
        }
        let is_refused = member.is_open && trouble.refusal.is_some();
        if has_recent_kill && (cause == Some(Cause::Refused) || is_refused) {
            let watched = member.card.liveness.hears.iter().filter_map(|it| cx.roster.get(*it));
            machines.extend(watched.map(|it| it.position.machine()));
        }
    }
    machines
}
