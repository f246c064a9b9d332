//! Opens and ends the doubts about all members, and shares the checks out among them.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use fastrand::Rng;

use crate::node::card::tag::Tag;
use crate::node::card::{Cause, Phase};
use crate::node::engine::liveness::contacts::Contacts;
use crate::node::engine::liveness::doubt::{Doubt, Evidence};
use crate::node::engine::liveness::hearsay::{Chain, Reports};
use crate::node::engine::liveness::times;
use crate::node::engine::roster::{Member, Roster};

/// The maximum number of checks at a time. Each can take a descriptor.
const MAX_CHECKS: usize = 192;

/// What the doubts depend on.
pub(super) struct Facts<'a> {
    pub(super) roster: &'a Roster,
    pub(super) contacts: &'a Contacts,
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
            let contact = self.contacts.get(member.tag);
            let own = contact.loss(member.life, now).map(|loss| loss.cause);
            let cause = own.max(self.reports.about(member));
            machines.extend((cause >= Some(Cause::Closed)).then(|| member.position.machine()));
            let is_refused = member.is_open && contact.refused_at.is_some();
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
    /// The members to check now.
    pub(super) checks: Vec<Tag>,
    /// The number of reported members that have turned out to be alive.
    pub(super) refuted: u64,
    /// Whether this node has just learned that an address refuses calls.
    pub(super) has_new_refusal: bool,
    pub(super) next_at: Duration,
}

#[derive(Debug)]
pub(super) struct Doubts {
    all: BTreeMap<Tag, Doubt>,
    rng: Rng,
}

impl Doubts {
    pub(super) const fn new(rng: Rng) -> Self {
        Doubts { all: BTreeMap::new(), rng }
    }

    pub(super) fn get(&self, member: Tag) -> Option<&Doubt> {
        self.all.get(&member)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&Tag, &Doubt)> {
        self.all.iter()
    }

    /// Returns the doubt about a member's current life, which begins now if there is none.
    pub(super) fn open(&mut self, member: &Member, now: Duration) -> &mut Doubt {
        let new = Doubt::new(member.life, self.rng.f64(), now);
        if self.get(member.tag).is_some_and(|doubt| doubt.life != member.life) {
            self.all.remove(&member.tag);
        }
        self.all.entry(member.tag).or_insert(new)
    }

    /// Makes a doubt concern a later life of its member.
    pub(super) fn carry_over(&mut self, member: &Member) {
        self.all.entry(member.tag).and_modify(|doubt| doubt.life = member.life);
    }

    pub(super) fn postpone(&mut self, pause: Duration, now: Duration) {
        self.all.values_mut().for_each(|doubt| doubt.postpone(pause, now));
    }

    /// Ends all doubts, and finds nothing.
    pub(super) fn clear(&mut self) -> Findings {
        self.all.clear();
        let (failed, checks, next_at) = (Vec::new(), Vec::new(), Duration::MAX);
        Findings { failed, checks, refuted: 0, has_new_refusal: false, next_at }
    }

    /// Advances all doubts to `now`.
    pub(super) fn review(&mut self, facts: &Facts<'_>, now: Duration) -> Findings {
        let mut before = std::mem::take(&mut self.all);
        let (mut found, mut due, mut running) = (self.clear(), Vec::new(), 0);
        let members = facts.roster.members().iter().enumerate().filter(|(_, it)| it.is_up());
        let silence = times::SILENCE + Duration::from_secs(members.clone().count() as u64);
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
                || !member.takes_part() && now < facts.roster.silent_since(member) + silence;
            let (is_covered, reported) = (facts.chain.covers(index), facts.reports.about(member));
            let mut doubt = before.remove(&member.tag);
            // Small messages can bring a deaf machine a report, and then its answer, at any time.
            let is_outdated = |doubt: &&mut Doubt| {
                doubt.was_closed()
                    && facts.hears_only_its_machine(member)
                    && member.previous_life() == Some(doubt.life)
                    && doubt.is_long_silence(now)
            };
            doubt.iter_mut().filter(is_outdated).for_each(|doubt| doubt.life = member.life);
            let answered = doubt.take_if(|doubt| doubt.life != member.life);
            found.refuted += u64::from(answered.is_some_and(|doubt| doubt.was_reported));
            let is_vouched = vouched.contains(&member.life);
            doubt.iter_mut().filter(|_| is_vouched).for_each(|doubt| doubt.report = None);
            let is_own = doubt.as_ref().is_some_and(|doubt| doubt.report.is_some());
            if (is_covered || is_presumed) && reported.is_none() && !is_own {
                found.refuted += u64::from(doubt.is_some_and(|doubt| doubt.was_reported));
                continue;
            }
            let mut doubt = doubt.unwrap_or_else(|| Doubt::new(member.life, self.rng.f64(), now));
            let contact = facts.contacts.get(member.tag);
            let Facts { is_killing, is_cut_off, .. } = *facts;
            let is_orphan = struck.contains(&member.position.machine());
            let evidence = Evidence {
                member,
                contact,
                reported,
                is_covered,
                is_killing,
                is_orphan,
                is_cut_off,
            };
            found.has_new_refusal |= doubt.weigh(&evidence, now);
            match doubt.next_report(&evidence, facts.turn).filter(|_| !is_vouched) {
                Some((Cause::Silent, _)) if facts.is_cut_off => {}
                Some((cause, at)) if at <= now => doubt.report = Some(cause),
                Some((_, at)) => found.next_at = found.next_at.min(at),
                None => {}
            }
            if doubt.verdict_at(&evidence) <= now {
                found.failed.push((index, doubt.last_report(&evidence)));
                continue;
            }
            found.next_at = found.next_at.min(doubt.verdict_at(&evidence));
            running += usize::from(doubt.is_checking(&evidence, now));
            match doubt.check_at(&evidence) {
                at if at <= now => due.push((doubt.is_checked(), at, member.tag)),
                at => found.next_at = found.next_at.min(at),
            }
            self.all.insert(member.tag, doubt);
        }
        due.sort_unstable();
        for (.., tag) in due.into_iter().take(MAX_CHECKS.saturating_sub(running)) {
            self.all.entry(tag).and_modify(|doubt| doubt.on_checked(now));
            found.checks.push(tag);
        }
        if !found.checks.is_empty() || found.has_new_refusal {
            // These have changed the times.
            found.next_at = now;
        }
        found
    }
}
