//! The failed members, and what this node's card says about them.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::node::card::Cause;
use crate::node::card::tag::Tag;
use crate::node::engine::liveness::contacts::Contacts;
use crate::node::engine::liveness::hearsay::{Chain, Reports};
use crate::node::engine::liveness::times;
use crate::node::engine::roster::{Member, Roster};

/// Earlier releases count a member as failed when this many cards list it as `lost`.
pub(super) const WITNESSES: usize = 2;

#[derive(Debug)]
pub(super) struct Verdict {
    pub(super) at: Duration,
    pub(super) life: Tag,
    /// The report on this node's card.
    pub(super) report: Option<Cause>,
    /// Whether this node's card lists the member as `lost`.
    pub(super) is_listed: bool,
    /// Whether any card has asked for an answer when this node last looked.
    is_asked: bool,
    /// The time since which a chain covers the member, without a report against it.
    covered_since: Option<Duration>,
}

/// What the verdicts depend on.
pub(super) struct Facts<'a> {
    pub(super) roster: &'a Roster,
    pub(super) contacts: &'a Contacts,
    pub(super) reports: &'a Reports,
    /// The members that this node watches.
    pub(super) watched: &'a [Tag],
    /// The time for which other nodes may write a line first.
    pub(super) turn: Duration,
}

#[derive(Debug, Default)]
pub(super) struct Verdicts {
    all: BTreeMap<Tag, Verdict>,
    /// The time at which [`review`](Verdicts::review) would find something new.
    review_at: Duration,
}

impl Verdicts {
    pub(super) fn get(&self, member: Tag) -> Option<&Verdict> {
        self.all.get(&member)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&Tag, &Verdict)> {
        self.all.iter()
    }

    /// The verdicts for which the card has a line, with the newest first.
    pub(super) fn with_lines(&self) -> impl Iterator<Item = (&Tag, &Verdict)> {
        let all = self.iter().filter(|(_, verdict)| verdict.report.is_some() || verdict.is_listed);
        let mut all = Vec::from_iter(all);
        all.sort_by_key(|(_, verdict)| std::cmp::Reverse(verdict.at));
        all.into_iter()
    }

    pub(super) const fn review_at(&self) -> Duration {
        self.review_at
    }

    pub(super) fn add(&mut self, member: &Member, report: Option<Cause>, now: Duration) {
        let (life, is_listed, is_asked, covered_since) = (member.life, false, true, None);
        let verdict = Verdict { at: now, life, report, is_listed, is_asked, covered_since };
        self.all.insert(member.tag, verdict);
        self.review_at = now;
    }

    /// Makes a verdict concern a later life of its member.
    pub(super) fn carry_over(&mut self, member: &Member) {
        self.all.entry(member.tag).and_modify(|verdict| verdict.life = member.life);
    }

    /// Drops the verdicts of the members that are back, and updates the lines about the others.
    pub(super) fn review(&mut self, facts: &Facts<'_>, now: Duration) {
        let Facts { roster, contacts, reports, watched, turn } = *facts;
        self.review_at = Duration::MAX;
        if self.all.is_empty() {
            return;
        }
        // When a partition heals, one new line leads to all members of the other side.
        let mut chain = Chain::new(roster);
        let counts = |index: usize| {
            let member = &roster.members()[index];
            let is_reported = |it: &Verdict| it.report.or(reports.about(member)).is_some();
            !member.card.is_stopped && !self.get(member.tag).is_some_and(is_reported)
        };
        watched.iter().for_each(|tag| chain.extend(*tag, counts));
        let has_earlier = roster.members().iter().any(|it| it.is_up() && it.is_earlier_node());
        let mut wake_at = |at: Duration| {
            self.review_at = self.review_at.min(if now < at { at } else { Duration::MAX });
            at <= now
        };
        self.all.retain(|tag, verdict| {
            let Some(index) = roster.index(*tag) else { return false };
            let (member, is_covered) = (&roster.members()[index], chain.covers(index));
            let is_heard = contacts.get(*tag).heard_since(verdict.at).is_some();
            if member.card.is_stopped || is_heard || verdict.is_answered(member) {
                return false;
            }
            // A card that lists a dead member would revive it, unless a report stays.
            if verdict.report.is_some() && !is_covered && wake_at(verdict.at + times::REPORT) {
                verdict.report = None;
            }
            let lines = reports.lost_lines(index);
            verdict.is_listed = has_earlier
                && (verdict.is_listed || lines < WITNESSES && wake_at(verdict.at + turn));
            verdict.is_asked =
                verdict.is_listed || verdict.report.or(reports.about(member)).is_some();
            let is_back = is_covered && !verdict.is_asked;
            verdict.covered_since = is_back.then(|| verdict.covered_since.unwrap_or(now));
            !verdict.covered_since.is_some_and(|since| wake_at(since + times::RECOVERY))
        });
    }
}

impl Verdict {
    /// Whether the member has answered. An answer that nobody has asked for can be an old one, from
    /// the other side of a partition.
    fn is_answered(&mut self, member: &Member) -> bool {
        let is_new = std::mem::replace(&mut self.life, member.life) != member.life;
        match member.takes_part() {
            true => is_new && self.is_asked,
            false => is_new || member.heard_at > self.at + times::AFTER_CLOSED,
        }
    }
}
