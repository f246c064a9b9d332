//! Opens and ends the suspicions of all members, and shares the probes out among them.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use fastrand::Rng;

use crate::node::card::tag::Tag;
use crate::node::card::{Cause, Phase};
use crate::node::engine::health::Health;
use crate::node::engine::liveness::cards::{Chain, Reports};
use crate::node::engine::liveness::suspicion::{Evidence, Suspicion};
use crate::node::engine::membership::roster::{Member, Roster};
use crate::node::engine::times;

/// The maximum number of probes at a time. Each can take a descriptor.
const MAX_PROBES: usize = 192;

/// The inputs of a review of the suspicions.
pub(super) struct Facts<'a> {
    pub(super) roster: &'a Roster,
    pub(super) health: &'a Health,
    pub(super) reports: &'a Reports,
    pub(super) chain: &'a Chain<'a>,
    /// Whether some process has just been killed.
    pub(super) is_killing: bool,
    /// Whether this node hears nobody. It then reports only those that it has watched.
    pub(super) is_cut_off: bool,
    pub(super) turn: f64,
}

impl Facts<'_> {
    /// Whether a member's card lists none but its siblings, of which this node is not one.
    fn hears_only_its_machine(&self, member: &Member) -> bool {
        let is_sibling = |it: &Member| it.position.is_beside(member.position);
        let mut hears = member.card.liveness.hears.iter();
        !member.position.is_beside(self.roster.position())
            && hears.all(|tag| self.roster.get(*tag).is_some_and(is_sibling))
    }

    /// The machines on which processes can have ended without a witness: those of the members whose
    /// connections were closed, and of the members that a killed process has watched.
    fn struck_machines(&self, now: Duration) -> BTreeSet<u128> {
        let mut machines = BTreeSet::new();
        for member in self.roster.members().iter().filter(|it| it.is_up() || self.is_killing) {
            let record = self.health.record(member.tag);
            let own = record.loss(member.incarnation, now).map(|loss| loss.cause);
            let cause = own.max(self.reports.about(member));
            machines.extend((cause >= Some(Cause::Closed)).then(|| member.position.machine()));
            let is_refused = member.is_open && record.trouble.refusal.is_some();
            if self.is_killing && (cause == Some(Cause::Refused) || is_refused) {
                let watched =
                    member.card.liveness.hears.iter().filter_map(|it| self.roster.get(*it));
                machines.extend(watched.map(|it| it.position.machine()));
            }
        }
        machines
    }
}

/// The result of a review.
pub(super) struct Findings {
    /// The indices of the members that have failed, each with this node's report.
    pub(super) failed: Vec<(usize, Option<Cause>)>,
    /// The members to probe now.
    pub(super) probes: Vec<Tag>,
    /// The number of reported members that have turned out to be alive.
    pub(super) refuted: u64,
    /// Whether this node has just learned that an address refuses calls.
    pub(super) has_new_refusal: bool,
    pub(super) next_at: Duration,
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

    /// Returns the suspicion of a member's current incarnation, which begins now if there is none.
    pub(super) fn open(&mut self, member: &Member, now: Duration) -> &mut Suspicion {
        let new = Suspicion::new(member.incarnation, self.rng.f64(), now);
        if self.get(member.tag).is_some_and(|suspicion| suspicion.incarnation != member.incarnation)
        {
            self.all.remove(&member.tag);
        }
        self.all.entry(member.tag).or_insert(new)
    }

    /// Makes a suspicion concern a later incarnation of its member.
    pub(super) fn carry_over(&mut self, member: &Member) {
        self.all
            .entry(member.tag)
            .and_modify(|suspicion| suspicion.incarnation = member.incarnation);
    }

    pub(super) fn postpone(&mut self, pause: Duration, now: Duration) {
        self.all.values_mut().for_each(|suspicion| suspicion.postpone(pause, now));
    }

    /// Ends all suspicions, and finds nothing.
    pub(super) fn clear(&mut self) -> Findings {
        self.all.clear();
        let (failed, probes, next_at) = (Vec::new(), Vec::new(), Duration::MAX);
        Findings { failed, probes, refuted: 0, has_new_refusal: false, next_at }
    }

    /// Advances all suspicions to `now`.
    pub(super) fn review(&mut self, facts: &Facts<'_>, now: Duration) -> Findings {
        let mut before = std::mem::take(&mut self.all);
        let (mut found, mut due, mut running) = (self.clear(), Vec::new(), 0);
        let members = facts.roster.members().iter().enumerate().filter(|(_, it)| it.is_up());
        let silence = times::SILENCE + times::TICK * facts.roster.up_count() as u32;
        let (struck, vouched) =
            (LazyCell::new(|| facts.struck_machines(now)), facts.chain.vouched());
        // The cards of a machine do not get out while one of its nodes fetches the state for all.
        let starting = members.clone().filter(|(_, it)| it.card.phase == Phase::Starting);
        let starting = starting.filter(|(index, _)| facts.chain.covers(*index));
        let fetching = BTreeSet::from_iter(starting.map(|(_, it)| it.position.machine()));
        for (index, member) in members {
            let is_waiting = member.card.phase == Phase::Starting
                && fetching.contains(&member.position.machine());
            let is_presumed = is_waiting
                || !member.takes_part()
                    && now < member.heard_at.max(facts.health.local().resumed_at) + silence;
            let (is_covered, reported) = (facts.chain.covers(index), facts.reports.about(member));
            let mut suspicion = before.remove(&member.tag);
            // Small messages can bring a deaf machine a report, and then its answer, at any time.
            let is_outdated = |suspicion: &&mut Suspicion| {
                suspicion.was_closed()
                    && facts.hears_only_its_machine(member)
                    && member.previous_incarnation() == Some(suspicion.incarnation)
                    && suspicion.is_long_silence(now)
            };
            suspicion
                .iter_mut()
                .filter(is_outdated)
                .for_each(|suspicion| suspicion.incarnation = member.incarnation);
            let answered =
                suspicion.take_if(|suspicion| suspicion.incarnation != member.incarnation);
            found.refuted += u64::from(answered.is_some_and(|suspicion| suspicion.was_reported));
            let is_vouched = vouched.contains(&member.incarnation);
            suspicion
                .iter_mut()
                .filter(|_| is_vouched)
                .for_each(|suspicion| suspicion.report = None);
            let is_own = suspicion.as_ref().is_some_and(|suspicion| suspicion.report.is_some());
            if (is_covered || is_presumed) && reported.is_none() && !is_own {
                found.refuted +=
                    u64::from(suspicion.is_some_and(|suspicion| suspicion.was_reported));
                continue;
            }
            let mut suspicion = suspicion
                .unwrap_or_else(|| Suspicion::new(member.incarnation, self.rng.f64(), now));
            let record = facts.health.record(member.tag);
            let Facts { is_killing, is_cut_off, .. } = *facts;
            let is_orphan = struck.contains(&member.position.machine());
            let evidence = Evidence {
                member,
                record,
                reported,
                is_covered,
                is_killing,
                is_orphan,
                is_cut_off,
            };
            found.has_new_refusal |= suspicion.weigh(&evidence, now);
            match suspicion.next_report(&evidence, facts.turn).filter(|_| !is_vouched) {
                Some((Cause::Silent, _)) if facts.is_cut_off => {}
                Some((cause, at)) if at <= now => suspicion.report = Some(cause),
                Some((_, at)) => found.next_at = found.next_at.min(at),
                None => {}
            }
            if suspicion.verdict_at(&evidence) <= now {
                found.failed.push((index, suspicion.last_report(&evidence)));
                continue;
            }
            found.next_at = found.next_at.min(suspicion.verdict_at(&evidence));
            running += usize::from(suspicion.is_probing(&evidence, now));
            match suspicion.probe_at(&evidence) {
                at if at <= now => due.push((suspicion.is_probed(), at, member.tag)),
                at => found.next_at = found.next_at.min(at),
            }
            self.all.insert(member.tag, suspicion);
        }
        due.sort_unstable();
        for (.., tag) in due.into_iter().take(MAX_PROBES.saturating_sub(running)) {
            self.all.entry(tag).and_modify(|suspicion| suspicion.on_probed(now));
            found.probes.push(tag);
        }
        if !found.probes.is_empty() || found.has_new_refusal {
            // These have changed the times.
            found.next_at = now;
        }
        found
    }
}
