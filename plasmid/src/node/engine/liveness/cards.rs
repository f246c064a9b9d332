//! Evaluates the *cards*, the lines of text that each node gossips about itself. `hears` lists the
//! members that answer the node's pings. A *report* says that a member does not answer. That member
//! refutes it by raising its *incarnation*, a number on its own card.

use std::cell::LazyCell;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap};

use crate::node::card::Cause;
use crate::node::card::tag::Tag;
use crate::node::engine::membership::position::LayoutPosition;
use crate::node::engine::membership::roster::{Roster, RosterEntry};

/// The *covered* members: those to which a chain of `hears` lines leads.
pub(super) struct Chain<'a> {
    roster: &'a Roster,
    is_covered: Vec<bool>,
}

impl<'a> Chain<'a> {
    pub(super) fn new(roster: &'a Roster) -> Self {
        Chain { roster, is_covered: vec![false; roster.members().len()] }
    }

    /// Covers `first`, all that they hear, and so on. Follows only members that `counts` accepts.
    pub(super) fn extend(
        &mut self,
        first: impl IntoIterator<Item = Tag>,
        counts: impl Fn(&RosterEntry) -> bool,
    ) {
        let mut open = Vec::from_iter(first);
        while let Some(tag) = open.pop() {
            let Some(member) = self.roster.get(tag) else { continue };
            if !std::mem::replace(&mut self.is_covered[member.index], true) && counts(member) {
                open.extend(&member.card.liveness.hears);
            }
        }
    }

    pub(super) fn covers(&self, member: &RosterEntry) -> bool {
        self.is_covered[member.index]
    }

    /// The reported incarnations that a covered member says it has heard since the report.
    pub(super) fn vouched(&self) -> BTreeSet<Tag> {
        let covered = self.roster.up().filter(|member| self.covers(member));
        covered.flat_map(|member| &member.card.liveness.vouches).copied().collect()
    }
}

/// One entry of `hears`: the node at `from` hears the member with the index `to`.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Line {
    length: u128,
    from: LayoutPosition,
    to: usize,
}

/// Returns those of the members that this node `hears` to which a chain of shorter lines leads too.
///
/// The length of a line is the distance between its two positions. A dropped line always leaves
/// shorter ones in its place, so all nodes can drop theirs at the same time.
pub(super) fn bypassed(roster: &Roster, hears: impl Iterator<Item = Tag>) -> Vec<Tag> {
    let line = |from: LayoutPosition, to: Tag| {
        let to = roster.get(to)?;
        Some(Reverse(Line { length: from.distance_to(to.position), from, to: to.index }))
    };
    let own = roster.position();
    let mut open = BinaryHeap::from_iter(hears.filter_map(|to| line(own, to)));
    let mut is_covered = vec![false; roster.members().len()];
    let mut bypassed = Vec::new();
    while let Some(Reverse(Line { from, to: index, .. })) = open.pop() {
        let member = &roster.members()[index];
        if std::mem::replace(&mut is_covered[index], true) {
            if from == own {
                bypassed.push(member.tag);
            }
        } else if member.is_up() {
            let hears = member.card.liveness.hears.iter();
            open.extend(hears.filter_map(|to| line(member.position, *to)));
        }
    }
    bypassed
}

/// The reports that the reported members have not refuted.
pub(super) struct Reports {
    /// The strongest cause for each incarnation.
    causes: BTreeMap<Tag, Cause>,
}

impl Reports {
    /// Collects the reports of the members that are up. Silence counts only if the reporter
    /// `is_covered`, because any other one may be deaf itself.
    pub(super) fn new(roster: &Roster, is_covered: impl Fn(&RosterEntry) -> bool) -> Self {
        let mut causes = BTreeMap::new();
        let mut add = |incarnation: Tag, cause: Cause| {
            let strongest = causes.entry(incarnation).or_insert(cause);
            *strongest = cause.max(*strongest);
        };
        for reporter in roster.up() {
            let reports = reporter.card.liveness.reports.iter();
            let reports = reports.filter(|it| it.0 > Cause::Silent || is_covered(reporter));
            reports.for_each(|(cause, incarnation)| add(*incarnation, *cause));
        }
        Reports { causes }
    }

    pub(super) fn about(&self, member: &RosterEntry) -> Option<Cause> {
        self.causes.get(&member.incarnation).copied()
    }
}

/// Whether a card has a report that this node should refute. `hears` lists whom this node hears.
///
/// A path can drop large packets and still pass an answer. So a node refutes a report of its
/// silence only if it has a chain to the reporter.
pub(super) fn is_asked(roster: &Roster, own: &RosterEntry, hears: &[Tag]) -> bool {
    let chain = LazyCell::new(|| {
        let mut chain = Chain::new(roster);
        chain.extend(hears.iter().copied(), |_| true);
        chain
    });
    let asks = |member: &RosterEntry| {
        let lines = &member.card.liveness;
        let mut reports = lines.reports.iter().filter(|(_, about)| *about == own.incarnation);
        reports.any(|(cause, _)| *cause > Cause::Silent || chain.covers(member))
    };
    !hears.is_empty() && roster.members().iter().any(asks)
}
