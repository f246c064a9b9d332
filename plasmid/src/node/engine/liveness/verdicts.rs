//! The failed members, and what this node's card says about them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::node::card::Cause;
use crate::node::card::tag::Tag;
use crate::node::engine::context::Context;
use crate::node::engine::liveness::cards::Chain;
use crate::node::engine::liveness::facts::Facts;
use crate::node::engine::membership::roster::Member;
use crate::node::engine::times::{self, Deadline};

/// Earlier releases count a member as failed when this many cards list it as `lost`.
pub(super) const WITNESSES: usize = 2;

/// An incarnation whose number is further than this from the failed one belongs to a new process.
const MAX_ANSWERS: u64 = 1 << 16;

#[derive(Debug, Default)]
pub(super) struct Verdict {
    at: Duration,
    pub(super) incarnation: Tag,
    /// The number of the incarnation that has failed. Earlier releases have none.
    number: Option<u64>,
    /// The report on this node's card.
    pub(super) report: Option<Cause>,
    /// Whether this node's card lists the member as `lost`.
    pub(super) is_listed: bool,
    /// The time from which it may do so.
    list_at: Duration,
    /// Whether any card has asked for an answer when this node last looked.
    is_asked: bool,
    damping: Option<Damping>,
}

#[derive(Debug, Default)]
pub(super) struct Verdicts {
    all: BTreeMap<Tag, Verdict>,
    healing_until: Duration,
    /// The peers whose answers would bring members back.
    witnesses: BTreeSet<Tag>,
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

    pub(super) const fn witnesses(&self) -> &BTreeSet<Tag> {
        &self.witnesses
    }

    /// Whether a member has just come back. Other nodes wait for a chain to it.
    pub(super) fn is_healing(&self, now: Duration) -> bool {
        now < self.healing_until
    }

    pub(super) fn add(&mut self, member: &Member, report: Option<Cause>, now: Duration) {
        let (incarnation, number) = (member.incarnation, member.card.liveness.incarnation);
        let verdict = Verdict { at: now, incarnation, number, report, ..Verdict::default() };
        self.all.insert(member.tag, Verdict { list_at: now, is_asked: true, ..verdict });
    }

    /// Makes a verdict concern a later incarnation of its member.
    pub(super) fn carry_over(&mut self, member: &Member) {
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
        let first_link = watched.iter().filter_map(|tag| proof(*tag, Duration::ZERO)).max();
        // The answers of a sibling say nothing about the network. They count only for a node that
        // leaves the network to its siblings.
        let remote = cx.peers().filter(|it| chain.covers(it) && !it.is_sibling);
        let remote_link = remote.filter_map(|it| proof(it.tag, Duration::ZERO)).max();
        let has_remote_link = cx.links.iter().any(|link| match link.peer() {
            Some(id) => roster.with_id(id).is_some_and(|it| !it.is_sibling),
            None => link.is_outbound() && !link.ends.is_local(),
        });
        let is_reconnecting =
            facts.losses.reconnects_until().is_some_and(|at| !deadline.is_due(at));
        let uses_network = has_remote_link || is_reconnecting;
        let (vouched, has_earlier) = (chain.vouched(), roster.up().any(Member::is_earlier_node));
        let delay = times::URGENT_STAGGER.mul_f64(facts.stagger);
        self.all.retain(|tag, verdict| {
            let Some(member) = roster.get(*tag) else { return false };
            let (is_covered, patience) = (chain.covers(member), times::patience(member.timeout()));
            let direct = proof(*tag, verdict.at.max(now.saturating_sub(patience)));
            if member.card.is_stopped || verdict.follow(member, direct.is_some(), now) {
                return false;
            }
            // A frozen node's card can still list a dead member as heard, which would revive it. So
            // the report then stays until some watcher has heard the member again.
            if verdict.report.is_some() {
                let is_over = match is_covered {
                    true => vouched.contains(&member.incarnation),
                    false => deadline.is_due(verdict.at + times::REPORT),
                };
                if is_over {
                    verdict.report = None;
                }
            }
            let lines = reports.lost_lines(member);
            verdict.is_listed = has_earlier
                && (verdict.is_listed
                    || lines < WITNESSES && deadline.is_due(verdict.list_at + delay));
            verdict.is_asked =
                verdict.is_listed || verdict.report.or(reports.about(member)).is_some();
            let link = if member.is_sibling || !uses_network { first_link } else { remote_link };
            let path = if is_covered && !verdict.is_asked { link.or(direct) } else { direct };
            let Some((heard_at, peer)) = path else {
                verdict.damping = None;
                return true;
            };
            let damping = verdict.damping.get_or_insert_with(|| Damping::new(peer, now));
            damping.peer = peer;
            deadline.is_due(heard_at + patience);
            let is_back = damping.on_heard(heard_at, patience);
            if is_back {
                self.healing_until = now + times::adoption(member.timeout());
            }
            !is_back
        });
        self.witnesses =
            self.all.values().filter_map(|it| Some(it.damping.as_ref()?.peer)).collect();
    }
}

impl Verdict {
    pub(super) const fn is_returning(&self) -> bool {
        self.damping.is_some()
    }

    /// Follows the member's card. Returns whether the member is back without damping, because it is
    /// a new process or an earlier release.
    fn follow(&mut self, member: &Member, is_heard: bool, now: Duration) -> bool {
        let is_new =
            std::mem::replace(&mut self.incarnation, member.incarnation) != member.incarnation;
        let Some(number) = member.card.liveness.incarnation else {
            return is_heard || is_new || member.heard_at > self.at + times::AFTER_CLOSED;
        };
        if is_new {
            self.report = None;
            self.is_listed = false;
            self.list_at = now + times::REPORT;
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
    run: (Duration, u32),
}

impl Damping {
    const fn new(peer: Tag, now: Duration) -> Self {
        Damping { peer, run: (now, 0) }
    }

    /// Takes in the last proof of life. Returns whether the member is back.
    fn on_heard(&mut self, at: Duration, patience: Duration) -> bool {
        let (last, answers) = self.run;
        if at >= last + times::DAMPING_STEP {
            self.run = (at, if at < last + patience { answers + 1 } else { 0 });
        }
        self.run.1 >= ANSWERS
    }
}
