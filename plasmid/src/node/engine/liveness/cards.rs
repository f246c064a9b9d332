//! What the cards of the other members say about each member. The vectors follow the order of the
//! [roster](Roster::members).

use std::cell::LazyCell;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap};

use crate::node::card::tag::Tag;
use crate::node::card::{Cause, LostMember};
use crate::node::engine::membership::position::Position;
use crate::node::engine::membership::roster::{Member, Roster};

/// The members to which a chain of `hears` lines leads.
pub(super) struct Chain<'a> {
    roster: &'a Roster,
    is_covered: Vec<bool>,
}

impl<'a> Chain<'a> {
    pub(super) fn new(roster: &'a Roster) -> Self {
        Chain { roster, is_covered: vec![false; roster.members().len()] }
    }

    /// Adds a member, and all to which its card leads. Only the cards that `counts` accepts do.
    pub(super) fn extend(&mut self, first: Tag, counts: impl Fn(usize) -> bool) {
        let mut open = vec![first];
        while let Some(tag) = open.pop() {
            let Some(index) = self.roster.index(tag) else { continue };
            if !std::mem::replace(&mut self.is_covered[index], true) && counts(index) {
                open.extend(&self.roster.members()[index].card.liveness.hears);
            }
        }
    }

    pub(super) fn covers(&self, index: usize) -> bool {
        self.is_covered[index]
    }

    /// The reported incarnations for which a covered member vouches.
    pub(super) fn vouched(&self) -> BTreeSet<Tag> {
        let members = self.roster.members().iter().zip(&self.is_covered);
        let covered = members.filter(|(member, is_covered)| **is_covered && member.is_up());
        covered.flat_map(|(member, _)| &member.card.liveness.vouches).copied().collect()
    }
}

/// Returns those of the members that this node `hears` to which a chain of shorter lines leads too.
///
/// The length of a line is the distance between its two positions. A dropped line always leaves
/// shorter ones in its place, so all nodes can drop theirs at the same time.
pub(super) fn bypassed(roster: &Roster, hears: impl Iterator<Item = Tag>) -> Vec<Tag> {
    let line = |from: Position, to: Tag| {
        let index = roster.index(to)?;
        Some(Reverse((from.distance_to(roster.members()[index].position), from, index)))
    };
    let own = roster.position();
    let mut open = BinaryHeap::from_iter(hears.filter_map(|to| line(own, to)));
    let (mut is_covered, mut bypassed) = (vec![false; roster.members().len()], Vec::new());
    while let Some(Reverse((_, from, index))) = open.pop() {
        let member = &roster.members()[index];
        if std::mem::replace(&mut is_covered[index], true) {
            bypassed.extend((from == own).then_some(member.tag));
        } else if member.is_up() {
            open.extend(
                member.card.liveness.hears.iter().filter_map(|to| line(member.position, *to)),
            );
        }
    }
    bypassed
}

/// The reports that their members have not answered.
pub(super) struct Reports {
    /// The strongest cause for each incarnation.
    causes: BTreeMap<Tag, Cause>,
    /// The number of `lost` lines about each member's current version.
    lost: BTreeMap<usize, usize>,
}

impl Reports {
    /// Collects the reports of the members that are up. Silence counts only if the reporter
    /// `is_covered`, because any other one may be deaf itself.
    pub(super) fn new(roster: &Roster, is_covered: impl Fn(usize) -> bool) -> Self {
        let (mut causes, mut lost) = (BTreeMap::new(), BTreeMap::new());
        let mut add = |incarnation: Tag, cause: Cause| {
            causes
                .entry(incarnation)
                .and_modify(|it: &mut Cause| *it = cause.max(*it))
                .or_insert(cause);
        };
        for (index, witness) in roster.members().iter().enumerate().filter(|(_, it)| it.is_up()) {
            let reports = witness.card.liveness.reports.iter();
            let reports = reports.filter(|(cause, _)| *cause > Cause::Silent || is_covered(index));
            reports.for_each(|(cause, incarnation)| add(*incarnation, *cause));
            for line in &witness.card.liveness.lost {
                let Some(index) = roster.index_of_id(&line.id) else { continue };
                let member = &roster.members()[index];
                if is_about(line, member) {
                    *lost.entry(index).or_default() += 1;
                    // The line does not tell why. Earlier releases have no other kind of report.
                    add(
                        member.incarnation,
                        if member.takes_part() { Cause::Silent } else { Cause::Closed },
                    );
                }
            }
        }
        Reports { causes, lost }
    }

    pub(super) fn about(&self, member: &Member) -> Option<Cause> {
        self.causes.get(&member.incarnation).copied()
    }

    pub(super) fn lost_lines(&self, index: usize) -> usize {
        self.lost.get(&index).copied().unwrap_or(0)
    }
}

/// Whether a card asks this node for a sign of life, which it can give. It `hears` these members.
///
/// Small messages can pass where the state does not. So a node does not deny its silence to a
/// member to which it has no chain itself.
pub(super) fn is_asked(roster: &Roster, own: &Member, hears: &[Tag]) -> bool {
    let chain = LazyCell::new(|| {
        let mut chain = Chain::new(roster);
        hears.iter().for_each(|tag| chain.extend(*tag, |_| true));
        chain
    });
    let asks = |(index, member): (usize, &Member)| {
        let lines = &member.card.liveness;
        let mut reports = lines.reports.iter().filter(|(_, about)| *about == own.incarnation);
        reports.any(|(cause, _)| *cause > Cause::Silent || chain.covers(index))
            || lines.lost.iter().chain(&lines.asked).any(|line| is_about(line, own))
    };
    !hears.is_empty() && roster.members().iter().enumerate().any(asks)
}

/// A line counts only for the current version. An older one has been answered, and a newer one must
/// wait until this host has caught up.
fn is_about(line: &LostMember, member: &Member) -> bool {
    line.last == (member.generation, member.version) && line.id == member.id
}
