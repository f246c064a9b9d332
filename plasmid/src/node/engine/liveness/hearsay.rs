//! What the cards of the other members say about each member. The vectors follow the order of the
//! [roster](Roster::members).

use std::collections::BTreeMap;

use crate::node::card::tag::Tag;
use crate::node::card::{Cause, LostMember};
use crate::node::engine::roster::{Member, Roster};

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
}

/// The reports that their members have not answered.
pub(super) struct Reports {
    /// The strongest cause for each life.
    causes: BTreeMap<Tag, Cause>,
    /// The number of `lost` lines about each member's current version.
    lost: BTreeMap<usize, usize>,
}

impl Reports {
    /// Collects the reports of the members that are up.
    pub(super) fn new(roster: &Roster) -> Self {
        let (mut causes, mut lost) = (BTreeMap::new(), BTreeMap::new());
        let mut add = |life: Tag, cause: Cause| {
            causes.entry(life).and_modify(|it: &mut Cause| *it = cause.max(*it)).or_insert(cause);
        };
        for witness in roster.members().iter().filter(|member| member.is_up()) {
            witness.card.liveness.reports.iter().for_each(|(cause, life)| add(*life, *cause));
            for line in &witness.card.liveness.lost {
                let Some(index) = roster.index_of_id(&line.id) else { continue };
                let member = &roster.members()[index];
                if is_about(line, member) {
                    *lost.entry(index).or_default() += 1;
                    // The line does not tell why. Earlier releases have no other kind of report.
                    add(
                        member.life,
                        if member.takes_part() { Cause::Silent } else { Cause::Closed },
                    );
                }
            }
        }
        Reports { causes, lost }
    }

    pub(super) fn about(&self, member: &Member) -> Option<Cause> {
        self.causes.get(&member.life).copied()
    }

    pub(super) fn lost_lines(&self, index: usize) -> usize {
        self.lost.get(&index).copied().unwrap_or(0)
    }
}

/// Whether any card asks this node for a sign of life.
pub(super) fn is_asked(roster: &Roster, own: &Member) -> bool {
    roster.members().iter().map(|member| &member.card.liveness).any(|lines| {
        lines.reports.iter().any(|(_, about)| *about == own.life)
            || lines.lost.iter().chain(&lines.asked).any(|line| is_about(line, own))
    })
}

/// A line counts only for the current version. An older one has been answered, and a newer one must
/// wait until this host has caught up.
fn is_about(line: &LostMember, member: &Member) -> bool {
    line.last == (member.generation, member.version) && line.id == member.id
}
