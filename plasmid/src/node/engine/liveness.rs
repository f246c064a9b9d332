//! Decides which members are alive. It reads the cards and the [health](super::health) of the
//! peers, and knows nothing of the layout.
//!
//! Each node *watches* a few members with pings, and its card lists those that it *hears*. A member
//! is *covered* if a chain of these lines leads from this node to it. Dead members need no line.
//!
//! 1. A member is under *suspicion* while no chain covers it, or while a card *reports* it. A
//!    watcher reports a member that it has lost. The member *answers* with a new incarnation on its
//!    card. If it is too slow, a watcher that still hears it *vouches* for it, and the report is
//!    withdrawn.
//! 2. Programs never see a suspicion. It is only a reason to *probe*: each node starts a round with
//!    the member itself, and believes its own connection over any report.
//! 3. The member has *failed* when the suspicion has lasted for its time to answer, and this node's
//!    own probe has failed. A report shortens that time, unless the member's address takes calls.
//!
//!    | The strongest sign | Time to answer |
//!    |---|---|
//!    | The member is silent | its `failure_timeout`, from the first lost ping |
//!    | Its connection was closed | 2 s |
//!    | Its address has refused a node that it used to answer | 0.6 s |
//!    | It has refused both this node and another one | 0.05 s, or six round trips |
//!
//! 4. It is alive again after [flap damping](damping): a run of timely answers to pings. They come
//!    from the member itself, or from a peer while a chain covers the member and no card reports
//!    it.
//! 5. A new node takes over the suspicions and verdicts of its first peers. One that returns treats
//!    their verdicts like closed connections.
//! 6. A member that is known only from a file is *suspect*, until a chain covers it or it fails.
//!
//! Only a member that receives can answer a ping or a report. One that only sends is not alive.

mod cards;
mod damping;
mod suspicion;
mod suspicions;
mod transfer;
mod verdicts;
mod watch;

use std::collections::BTreeSet;
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::{Control, MemberState};

use crate::node::card::tag::Tag;
use crate::node::card::{Cause, Lines, LostMember};
use crate::node::engine::command::{CloseReason, Command};
use crate::node::engine::context::Context;
use crate::node::engine::health::{Health, Interest};
use crate::node::engine::links::link::{Link, Sign};
use crate::node::engine::liveness::cards::{Chain, Reports};
use crate::node::engine::liveness::suspicions::Suspicions;
use crate::node::engine::liveness::transfer::Transfer;
use crate::node::engine::liveness::verdicts::{Verdict, Verdicts};
use crate::node::engine::liveness::watch::Watch;
use crate::node::engine::membership::roster::{Member, Roster};
use crate::node::engine::times::{self, Deadline};
use crate::node::stats::Judgements;

#[derive(Debug)]
pub(super) struct Liveness {
    watch: Watch,
    suspicions: Suspicions,
    verdicts: Verdicts,
    transfer: Transfer,
    /// The number of this node's incarnation, and its `failure_timeout` if that is not the default.
    own: (u64, Option<Duration>),
    /// This node's place, from 0 to 1, when one of many nodes should act. Few have an early one.
    turn: f64,
    /// The last time at which this node has learned of a kill. Uncovered members may be killed too.
    killed_at: Option<Duration>,
    judge_at: Duration,
    poll_at: Duration,
    counts: Judgements,
}

impl Liveness {
    pub(super) fn new(timeout: Option<Duration>, mut rng: Rng) -> Self {
        Liveness {
            watch: Watch::default(),
            suspicions: Suspicions::new(rng.fork()),
            verdicts: Verdicts::default(),
            transfer: Transfer::default(),
            own: (rng.u32(..).into(), timeout),
            turn: rng.f64().sqrt().sqrt(),
            killed_at: None,
            judge_at: Duration::ZERO,
            poll_at: Duration::MAX,
            counts: Judgements::default(),
        }
    }

    pub(super) fn on_sign(&mut self, link: &Link, sign: &Sign, cx: &mut Context) {
        match (sign, link.tag()) {
            (Sign::Heard, Some(member)) if self.is_wanted(member) => self.judge_soon(cx.now),
            (Sign::RoundDone, Some(member)) if link.rounds() == 1 => {
                // The round has not shown that its last message has arrived.
                cx.ask_if(self.is_wanted(member) || self.watch.has(member), Command::Ask(member));
                self.judge_soon(cx.now);
            }
            (Sign::Introduced, tag) => {
                // A new or returning peer learns which members have failed or are under suspicion.
                let member = tag.and_then(|tag| cx.roster.get(tag));
                let member = member.filter(|it| it.is_up() && it.card.phase.is_settled());
                if member.is_none_or(|member| self.suspicions.get(member.tag).is_some()) {
                    let lines = transfer::lines(&self.suspicions, &self.verdicts, cx.now);
                    let lines = lines.map(|(tag, left)| (tag.0, left.as_millis() as u64)).collect();
                    cx.ask(Command::Send(link.id, Control::Suspicions(lines)));
                }
            }
            _ => {}
        }
    }

    /// Whether a proof of life would change something.
    fn is_wanted(&self, member: Tag) -> bool {
        self.suspicions.get(member).is_some_and(|suspicion| !suspicion.is_heard())
            || self.verdicts.get(member).is_some_and(|verdict| !verdict.is_returning())
            || self.verdicts.witnesses().contains(&member)
            || self.watch.waits_for(member)
    }

    pub(super) fn on_closed(&mut self, link: &Link, reason: CloseReason, cx: &mut Context) {
        let Some((member, id)) = link.tag().zip(link.member()) else { return };
        // A peer that gives up a download may have left it to a sibling.
        let is_parted =
            matches!(reason, CloseReason::Parted { .. }) || link.is_proven && link.rounds() == 0;
        if is_parted && !cx.links.linked().contains(id) {
            self.watch.remove(member);
            self.judge_soon(cx.now);
        }
        // If the member of a connection that has timed out is well, the fault may be here.
        let is_well = self.suspicions.get(member).is_none() && self.verdicts.get(member).is_none();
        cx.ask_if(reason == CloseReason::TimedOut && link.is_proven && is_well, Command::Sweep);
    }

    /// Records that this process has not run for `pause`.
    pub(super) fn on_paused(&mut self, pause: Duration, cx: &mut Context) {
        // The peers have given up their connections with this node, which it may never be told.
        let outbound = cx.links.outbound().take_while(|_| pause > times::GIVE_UP);
        let dead = outbound.filter(|link| link.tag().is_some_and(|tag| self.watches(tag)));
        cx.out.extend(dead.map(|link| Command::Redial(link.address)));
        self.suspicions.postpone(pause, cx.now);
        if pause > times::MAX_PATIENCE {
            // The card may speak of members that have died meanwhile.
            self.watch = Watch::default();
        }
        self.judge_at = cx.now;
    }

    /// Takes over the milliseconds that are left for each of these incarnations.
    pub(super) fn on_suspicions(&mut self, lines: Vec<(u64, u64)>, cx: &mut Context) {
        let lines = lines.into_iter().map(|(tag, left)| (Tag(tag), Duration::from_millis(left)));
        self.transfer.add(lines, !cx.phase.is_settled(), cx.now);
        cx.ask(Command::ReadCards);
    }

    pub(super) fn judge_soon(&mut self, now: Duration) {
        self.judge_at = self.judge_at.min(now + times::BURST);
    }

    /// The time at which [`judge`](Liveness::judge) is due, unless the roster changes first.
    pub(super) const fn judge_at(&self) -> Duration {
        self.judge_at
    }

    /// The time at which [`poll`](Liveness::poll) or [`judge`](Liveness::judge) is due.
    pub(super) fn next_at(&self) -> Duration {
        self.judge_at.min(self.poll_at)
    }

    /// The peers from which this node wants signs of life.
    pub(super) fn interests(&self, roster: &Roster) -> impl Iterator<Item = Interest> {
        let interest = |&peer| Interest { peer, interval: times::DAMPING_STEP, takes_pings: false };
        self.verdicts.witnesses().iter().map(interest).chain(self.watch.interests(roster))
    }

    /// Reports the watched members that are lost.
    pub(super) fn poll(&mut self, health: &Health, cx: &mut Context) {
        let mut deadline = Deadline::after(cx.now);
        for (tag, cause) in self.watch.poll(health, &mut deadline, cx) {
            let Some(member) = cx.roster.get(tag) else { continue };
            self.suspicions.open(member, cx.now).report = Some(cause);
            cx.ask_if(cause == Cause::Silent || self.watch.is_empty(), Command::Sweep);
            self.judge_at = cx.now;
        }
        self.poll_at = deadline.next_at;
    }

    /// Applies the rules. Returns the indices of the members whose states must change, with these.
    /// The engine changes them and calls this again, until there are none.
    pub(super) fn judge(
        &mut self,
        health: &Health,
        is_downloading: bool,
        cx: &mut Context,
    ) -> Vec<(usize, MemberState)> {
        let (roster, linked, now) = (cx.roster, cx.links.linked(), cx.now);
        let reports = Reports::new(roster, |_| true);
        if !cx.phase.is_settled() || !self.transfer.is_empty() {
            self.take_over(health, &reports, cx);
        }
        let earlier = roster.members().iter().filter(|member| !member.takes_part());
        for member in earlier.filter(|it| health.record(it.tag).is_ending(it, now)) {
            self.suspicions.carry_over(member);
            self.verdicts.carry_over(member);
        }
        let watched = &Vec::from_iter(self.watch.members());
        let turn = times::URGENT_TURNS.mul_f64(self.turn);
        let facts = verdicts::Facts { roster, health, reports: &reports, watched, linked, turn };
        self.verdicts.review(&facts, now);
        let changes = self.changes(roster, linked);
        if !changes.is_empty() {
            return changes;
        }

        let is_killing =
            self.killed_at.max(health.killed_at()).is_some_and(|at| now < at + times::RECENT);
        let is_urgent = is_killing || self.verdicts.is_healing(now);
        let awake_at = health.local().awake_at;
        let facts = watch::Facts {
            health,
            is_reported: &|tag| self.suspicions.get(tag).is_some_and(|it| it.report.is_some()),
            turn: &|member| match reports.about(member) {
                Some(Cause::Refused) => Duration::ZERO,
                // The others have had their turn, and the member's time is running out.
                _ if self.suspicions.get(member.tag).is_some_and(|it| it.is_late(member, now)) => {
                    Duration::ZERO
                }
                _ if is_urgent => turn,
                _ => times::adoption(member.timeout()).mul_f64(self.turn),
            },
        };
        let mut chain = Chain::new(roster);
        if now >= awake_at {
            self.watch.choose(&facts, &mut chain, cx);
        }
        // The members behind a returning one must not fail during its damping. Failed members on
        // the way there will return too.
        let returning = self.verdicts.iter().filter(|(_, verdict)| verdict.is_returning());
        let cards = returning.filter_map(|(tag, _)| roster.get(*tag)).map(|member| &member.card);
        for tag in cards.flat_map(|card| &card.liveness.hears) {
            chain.extend(*tag, |index| !roster.members()[index].card.is_stopped);
        }
        self.answer(roster);
        let facts = suspicions::Facts {
            roster,
            health,
            reports: &Reports::new(roster, |index| chain.covers(index)),
            chain: &chain,
            is_killing,
            is_cut_off: self.watch.is_empty(),
            turn: self.turn,
        };
        // A node that receives a large state hears little else.
        let found = if is_downloading {
            self.suspicions.clear()
        } else {
            self.suspicions.review(&facts, now)
        };
        self.counts.refuted += found.refuted;
        self.counts.verdicts += found.failed.len() as u64;
        if found.has_new_refusal {
            self.killed_at = Some(now);
        }
        cx.out.extend(found.probes.into_iter().map(Command::Probe));
        for (index, report) in found.failed {
            self.verdicts.add(&roster.members()[index], report, now);
        }
        let choose_at = if now < awake_at { awake_at } else { self.watch.choose_at() };
        self.judge_at = found.next_at.min(choose_at).min(self.verdicts.review_at());
        self.changes(roster, linked)
    }

    /// Begins a new incarnation if a card asks for it. The last one must be visible, or they would
    /// pile up while the disk is full. A node that hears nobody may be deaf, and stays silent.
    fn answer(&mut self, roster: &Roster) {
        let own = roster.own().filter(|own| own.card.liveness.incarnation == Some(self.own.0));
        let hears = Vec::from_iter(self.watch.members());
        if own.is_some_and(|own| cards::is_asked(roster, own, &hears)) {
            self.own.0 += 1;
            self.counts.refuted += 1;
        }
    }

    /// Takes over what peers have handed over. Earlier releases show their verdicts on their cards.
    fn take_over(&mut self, health: &Health, reports: &Reports, cx: &mut Context) {
        let (roster, linked, is_settled, now) =
            (cx.roster, cx.links.linked(), cx.phase.is_settled(), cx.now);
        // Peers on both sides of a partition that has just healed accuse each other.
        let mut chain = Chain::new(roster);
        for index in linked.iter().filter_map(|id| roster.index_of_id(id)) {
            chain.extend(roster.members()[index].tag, |at| roster.members()[at].is_up());
        }
        let up = roster.members().iter().enumerate().filter(|(_, member)| member.is_up());
        let witnesses = verdicts::WITNESSES.min(up.clone().count().saturating_sub(1)).max(1);
        let is_believed = !is_settled || self.transfer.is_believed();
        let soon = now + times::AFTER_CLOSED;
        for (index, member) in up {
            let is_lost = is_believed && reports.lost_lines(index) >= witnesses;
            let Some(deadline) = self.transfer.take(member.incarnation).or(is_lost.then_some(now))
            else {
                continue;
            };
            let heard_at = health.record(member.tag).heard_at;
            let is_covered = chain.covers(index) && reports.about(member) < Some(Cause::Closed);
            match (is_believed, deadline <= now) {
                _ if heard_at.is_some_and(|at| now < at + times::MAX_PATIENCE) => {}
                (true, _) | (false, false) if is_covered => {}
                (true, true) => self.verdicts.add(member, None, now),
                (true, false) => self.suspicions.open(member, now).limit(deadline),
                (false, false) => self.suspicions.open(member, now).limit(deadline.max(soon)),
                (false, true) if !self.watch.has(member.tag) => {
                    cx.ask(Command::Lose(member.tag));
                    self.suspicions.open(member, now).limit(soon);
                }
                (false, true) => {}
            }
        }
        self.transfer.expire(is_settled, now);
    }

    /// The states that differ from those in the roster.
    fn changes(&self, roster: &Roster, linked: &BTreeSet<Vec<u8>>) -> Vec<(usize, MemberState)> {
        let unheard = self.unheard(roster, linked);
        let state = |member: &Member| match self.verdicts.get(member.tag) {
            _ if member.card.is_stopped => MemberState::Stopped,
            Some(_) => MemberState::Failed,
            None if unheard.contains(&member.tag) => MemberState::Suspect,
            None => MemberState::Alive,
        };
        let states = roster.members().iter().map(state).enumerate();
        states.filter(|(index, state)| roster.members()[*index].state != *state).collect()
    }

    /// Returns the suspect members that stay so. No chain is sure to cover an earlier release.
    fn unheard(&self, roster: &Roster, linked: &BTreeSet<Vec<u8>>) -> BTreeSet<Tag> {
        let members = roster.members();
        let mut suspects = members
            .iter()
            .enumerate()
            .filter(|(_, member)| {
                member.state == MemberState::Suspect && (member.takes_part() || !member.is_heard)
            })
            .peekable();
        let mut chain = Chain::new(roster);
        if suspects.peek().is_some() {
            let linked = linked.iter().filter_map(|id| Some(members[roster.index_of_id(id)?].tag));
            let first = linked.chain(self.watch.members());
            first.for_each(|tag| chain.extend(tag, |at| members[at].is_up()));
        }
        suspects.filter(|(index, _)| !chain.covers(*index)).map(|(_, member)| member.tag).collect()
    }

    /// The lines for this node's card. The newest reports come first, because not all may fit.
    pub(super) fn lines(&self, roster: &Roster) -> Lines {
        let (incarnation, timeout, hears) =
            (Some(self.own.0), self.own.1, self.watch.members().collect());
        let mut lines = Lines { incarnation, timeout, hears, ..Lines::default() };
        let heard = self.watch.members().filter_map(|tag| self.suspicions.get(tag));
        lines.vouches = heard.filter(|it| it.can_vouch()).map(|it| it.incarnation).collect();
        let suspicions = self.suspicions.iter().map(|(tag, it)| (*tag, it.report, false));
        let verdicts = self.verdicts.with_lines().map(|(tag, it)| (*tag, it.report, it.is_listed));
        for (tag, report, is_listed) in suspicions.chain(verdicts) {
            let Some(member) = roster.get(tag) else { continue };
            let line =
                || LostMember { id: member.id.clone(), last: (member.generation, member.version) };
            lines.reports.extend(report.map(|cause| (cause, member.incarnation)));
            lines.lost.extend(is_listed.then(line));
            lines
                .asked
                .extend((report.is_some() && member.is_earlier_node() && !is_listed).then(line));
        }
        lines.shorten(roster.members().iter().map(|member| member.tag))
    }

    /// The members to which this node should have a connection, to watch them.
    pub(super) fn successors(&self) -> &[Tag] {
        self.watch.successors()
    }

    /// Whether this node pings the member, or the other way round.
    pub(super) fn watches(&self, member: Tag) -> bool {
        self.watch.has(member) || self.verdicts.get(member).is_some_and(Verdict::is_returning)
    }

    /// Whether nobody has heard the member for longer than a watcher would wait.
    pub(super) fn is_long_silent(&self, member: Tag, now: Duration) -> bool {
        self.suspicions.get(member).is_some_and(|suspicion| suspicion.is_long_silence(now))
    }

    pub(super) const fn counts(&self) -> Judgements {
        self.counts
    }
}
