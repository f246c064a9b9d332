//! The failed members, and what this node's card says about them.
//!
//! A *card* is the text that each node gossips about itself. A *report* on it says that the node
//! has lost a member. A member is *covered* if the cards show a chain of nodes that hear each other
//! from here to it. A *proof* is the time of a peer's last answer to a ping, with that peer. A
//! *verdict* records a failure. A member raises its *incarnation* number to refute a report.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::node::card::Cause;
use crate::node::card::tag::Tag;
use crate::node::engine::context::Context;
use crate::node::engine::liveness::cards::Chain;
use crate::node::engine::liveness::facts::Facts;
use crate::node::engine::membership::roster::RosterEntry;
use crate::node::engine::times::{self, Deadline};

/// An incarnation whose number is further than this from the failed one belongs to a new process.
const MAX_ANSWERS: u64 = 1 << 16;

#[derive(Debug, Default)]
pub(super) struct Verdict {
    at: Duration,
    pub(super) incarnation: Tag,
    /// The number of the incarnation that has failed. A host without a node has none.
    number: Option<u64>,
    /// The report on this node's card.
    pub(super) report: Option<Cause>,
    /// Whether any card reported the member, and so asked it to answer, at the last review.
    is_asked: bool,
    damping: Option<Damping>,
}

#[derive(Debug, Default)]
pub(super) struct Verdicts {
    all: BTreeMap<Tag, Verdict>,
    healing_until: Duration,
    /// The peers whose answers to pings would bring members back.
    pinged: BTreeSet<Tag>,
}

impl Verdicts {
    pub(super) fn get(&self, member: Tag) -> Option<&Verdict> {
        self.all.get(&member)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&Tag, &Verdict)> {
        self.all.iter()
    }

    /// The verdicts for which the card has a report, with the newest first.
    pub(super) fn with_reports(&self) -> impl Iterator<Item = (&Tag, &Verdict)> {
        let all = self.iter().filter(|(_, verdict)| verdict.report.is_some());
        let mut all = Vec::from_iter(all);
        all.sort_by_key(|(_, verdict)| std::cmp::Reverse(verdict.at));
        all.into_iter()
    }

    pub(super) const fn pinged(&self) -> &BTreeSet<Tag> {
        &self.pinged
    }

    /// Whether a member has just come back. Other nodes wait for a chain to it.
    pub(super) fn is_healing(&self, now: Duration) -> bool {
        now < self.healing_until
    }

    pub(super) fn add(&mut self, member: &RosterEntry, report: Option<Cause>, now: Duration) {
        let incarnation = member.incarnation;
        let number = member.card.liveness.incarnation;
        let verdict = Verdict { at: now, incarnation, number, report, ..Verdict::default() };
        self.all.insert(member.tag, Verdict { is_asked: true, ..verdict });
    }

    /// Makes a verdict concern a later incarnation of its member.
    pub(super) fn carry_over(&mut self, member: &RosterEntry) {
        self.all.entry(member.tag).and_modify(|verdict| verdict.incarnation = member.incarnation);
    }

    /// Drops the verdicts of the members that are back, and updates the lines about the others.
    /// This node watches the members in `watched`.
    pub(super) fn review(
        &mut self,
        facts: &Facts,
        watched: &[Tag],
        deadline: &mut Deadline,
        cx: &Context,
    ) {
        if self.all.is_empty() {
            return;
        }
        let Context { roster, now, .. } = *cx;
        let reports = &facts.reports;
        // When a partition heals, one new line leads to all members of the other side.
        let mut chain = Chain::new(roster);
        chain.extend(watched.iter().copied(), |member| {
            let is_reported = |it: &Verdict| it.report.or(reports.about(member)).is_some();
            !member.card.is_stopped && !self.get(member.tag).is_some_and(is_reported)
        });
        let proof = |tag: Tag, since| Some((facts.proof(tag, since, cx)?, tag));
        let latest_proof = watched.iter().filter_map(|tag| proof(*tag, Duration::ZERO)).max();
        // Answers from this machine say nothing about the network. So they bring a remote member
        // back only if this node has no connection to another machine.
        let remote = cx.peers().filter(|it| chain.covers(it) && !it.is_sibling);
        let remote_proof = remote.filter_map(|it| proof(it.tag, Duration::ZERO)).max();
        let has_remote_link = cx.links.iter().any(|link| match link.peer() {
            Some(id) => roster.with_id(id).is_some_and(|it| !it.is_sibling),
            None => link.is_outbound() && !link.ends.is_local(),
        });
        let is_reconnecting =
            facts.losses.reconnects_until().is_some_and(|at| !deadline.is_due(at));
        let uses_network = has_remote_link || is_reconnecting;
        let vouched = chain.vouched();
        self.all.retain(|tag, verdict| {
            let Some(member) = roster.get(*tag) else { return false };
            let is_covered = chain.covers(member);
            let patience = times::patience(member.timeout());
            let direct = proof(*tag, verdict.at.max(now.saturating_sub(patience)));
            if member.card.is_stopped || verdict.follow(member, direct.is_some()) {
                return false;
            }
            verdict.expire_report(is_covered, vouched.contains(&member.incarnation), deadline);
            verdict.is_asked = verdict.report.or(reports.about(member)).is_some();
            let indirect =
                if member.is_sibling || !uses_network { latest_proof } else { remote_proof };
            let path = if is_covered && !verdict.is_asked { indirect.or(direct) } else { direct };
            let is_back = verdict.advance_damping(path, patience, now, deadline);
            if is_back {
                self.healing_until = now + times::adoption(member.timeout());
            }
            !is_back
        });
        self.pinged = self.all.values().filter_map(|it| Some(it.damping.as_ref()?.peer)).collect();
    }
}

impl Verdict {
    pub(super) const fn is_returning(&self) -> bool {
        self.damping.is_some()
    }

    /// Withdraws this node's report when it has done its job. A frozen node's card can still list a
    /// dead member as heard, which would revive it. So the report of a covered member stays until
    /// some node vouches that it has heard the member again.
    fn expire_report(&mut self, is_covered: bool, is_vouched: bool, deadline: &mut Deadline) {
        if self.report.is_none() {
            return;
        }
        let is_over =
            if is_covered { is_vouched } else { deadline.is_due(self.at + times::REPORT) };
        if is_over {
            self.report = None;
        }
    }

    /// Counts the latest proof that leads to the member. Without one, the count starts again.
    /// Returns whether the member is back.
    fn advance_damping(
        &mut self,
        proof: Option<(Duration, Tag)>,
        patience: Duration,
        now: Duration,
        deadline: &mut Deadline,
    ) -> bool {
        let Some((heard_at, peer)) = proof else {
            self.damping = None;
            return false;
        };
        let damping = self.damping.get_or_insert(Damping { peer, heard_at: now, answers: 0 });
        damping.peer = peer;
        // This only asks for another review, at the time when the proof gets too old.
        deadline.is_due(heard_at + patience);
        if heard_at >= damping.heard_at + times::DAMPING_STEP {
            let is_timely = heard_at < damping.heard_at + patience;
            damping.answers = if is_timely { damping.answers + 1 } else { 0 };
            damping.heard_at = heard_at;
        }
        damping.answers >= ANSWERS
    }

    /// Updates the verdict from the member's card. Returns whether the member is back at once,
    /// without `Damping`, because it is a new process or a host without a node.
    fn follow(&mut self, member: &RosterEntry, is_heard: bool) -> bool {
        let is_new =
            std::mem::replace(&mut self.incarnation, member.incarnation) != member.incarnation;
        let Some(number) = member.card.liveness.incarnation else {
            return is_heard || is_new || member.heard_at > self.at + times::AFTER_CLOSED;
        };
        if is_new {
            self.report = None;
        }
        let is_restarted = self.number.is_none_or(|old| number.wrapping_sub(old) > MAX_ANSWERS);
        // A card that nobody has asked for can be an old one, from the other side of a partition.
        is_restarted && (is_heard || is_new && self.is_asked)
    }
}

/// The number of timely answers in a row that bring a member back.
const ANSWERS: u32 = 32;

/// Flap damping makes sure that a failed member is back for good. A path that loses packets lets
/// single answers through, but only one that has healed gives a run of timely ones.
#[derive(Debug)]
struct Damping {
    /// The peer whose answers count: the member itself, or one that leads to it.
    peer: Tag,
    /// The time of the last answer that has counted, and the length of the run.
    heard_at: Duration,
    answers: u32,
}
