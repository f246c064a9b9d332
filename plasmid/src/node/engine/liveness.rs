//! Decides which members are alive. It reads the cards and this node's own connections, and knows
//! nothing of the layout.
//!
//! Each node *watches* a few members with pings, and its card lists those that it *hears*. A member
//! is *covered* if a chain of these lines leads from this node to it. Dead members need no line.
//!
//! 1. A member is in *doubt* while no chain covers it, or while a card *reports* it. A watcher
//!    reports a member that it has lost. The member *answers* with a new life on its card. If it is
//!    too slow, a watcher that still hears it *vouches* for it, and the report is withdrawn.
//! 2. Programs never see a doubt. It is only a reason to *check*: each node starts a round with
//!    the member itself, and believes its own connection over any report.
//! 3. The member has *failed* when the doubt has lasted for its time to answer, and this node's
//!    own check has failed. A report shortens that time, unless the member's address takes calls.
//!
//!    | The strongest sign | Time to answer |
//!    |---|---|
//!    | The member is silent | its `failure_timeout`, from the first lost ping |
//!    | Its connection was closed | 2 s |
//!    | Its address has refused a node that it used to answer | 0.6 s |
//!    | It has refused both this node and another one | 0.05 s, or six round trips |
//!
//! 4. It is alive again after a *trial*: a run of timely answers to pings. They come from the
//!    member itself, or from a peer while a chain covers the member and no card reports it.
//! 5. A new node takes over the doubts and verdicts of its first peers. One that returns treats
//!    their verdicts like closed connections.
//! 6. A member that is known only from a file is *suspect*, until a chain covers it or it fails.
//!
//! Only a member that receives can answer a ping or a report. One that only sends is not alive.

pub(super) mod contacts;
mod doubt;
mod doubts;
mod hearsay;
mod heritage;
pub(super) mod orders;
mod testimony;
pub(super) mod times;
mod trial;
mod verdicts;
mod watch;

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::MemberState;

use crate::node::card::tag::Tag;
use crate::node::card::{Cause, Lines};
use crate::node::engine::liveness::contacts::{Contacts, Refusal};
use crate::node::engine::liveness::doubts::Doubts;
use crate::node::engine::liveness::hearsay::{Chain, Reports};
use crate::node::engine::liveness::heritage::Heritage;
use crate::node::engine::liveness::orders::Orders;
use crate::node::engine::liveness::verdicts::{Verdict, Verdicts};
use crate::node::engine::liveness::watch::Watch;
use crate::node::engine::roster::{Member, Roster};
use crate::node::stats::Judgements;

/// The delay between an event and the next judgement, which then covers a burst of events.
const DELAY: Duration = Duration::from_millis(2);

/// What the other parts of the engine know about this node.
#[derive(Clone, Copy)]
pub(super) struct Node<'a> {
    /// The ids of the members with which it has a connection.
    pub(super) linked: &'a BTreeSet<Vec<u8>>,
    pub(super) is_settled: bool,
    pub(super) is_downloading: bool,
}

#[derive(Debug)]
pub(super) struct Liveness {
    contacts: Contacts,
    watch: Watch,
    doubts: Doubts,
    verdicts: Verdicts,
    heritage: Heritage,
    /// The number of this node's life, and its `failure_timeout` if that is not the default.
    own: (u64, Option<Duration>),
    /// This node's place, from 0 to 1, when one of many nodes should act. Few have an early one.
    turn: f64,
    /// The time until which the members that no chain covers may have been killed.
    killing_until: Duration,
    /// The time at which the process has caught up after a long pause.
    awake_at: Duration,
    judge_at: Duration,
    poll_at: Duration,
    orders: Orders,
    counts: Judgements,
}

impl Liveness {
    pub(super) fn new(timeout: Option<Duration>, mut rng: Rng) -> Self {
        Liveness {
            contacts: Contacts::default(),
            watch: Watch::default(),
            doubts: Doubts::new(rng.fork()),
            verdicts: Verdicts::default(),
            heritage: Heritage::default(),
            own: (rng.u32(..).into(), timeout),
            turn: rng.f64().sqrt().sqrt(),
            killing_until: Duration::ZERO,
            awake_at: Duration::ZERO,
            judge_at: Duration::ZERO,
            poll_at: Duration::MAX,
            orders: Orders::default(),
            counts: Judgements::default(),
        }
    }

    /// Records a connection that has completed its first round. Its other end is at `ip`.
    pub(super) fn on_linked(&mut self, member: Tag, ip: IpAddr, is_outbound: bool, now: Duration) {
        self.contacts.on_linked(member, ip, is_outbound, now);
        // The round has not shown that its last message has arrived.
        if self.is_wanted(member) || self.watch.has(member) {
            self.orders.pings.push(member);
        }
        self.judge_soon(now);
    }

    /// Whether a proof of life would change something.
    fn is_wanted(&self, member: Tag) -> bool {
        self.doubts.get(member).is_some_and(|doubt| !doubt.is_heard())
            || self.verdicts.get(member).is_some_and(|verdict| !verdict.is_on_trial())
            || self.watch.waits_for(member)
    }

    /// Records that a member has shown that it receives.
    pub(super) fn on_heard(&mut self, member: Tag, now: Duration) {
        if now >= self.awake_at {
            let had_loss = self.contacts.on_heard(member, now);
            self.watch.on_heard(member, now);
            if had_loss || self.is_wanted(member) {
                self.judge_soon(now);
            }
        }
    }

    /// Records a round that proves nothing, because the member lacks something.
    pub(super) fn on_lacking(&mut self, member: Tag) {
        self.orders.pings.extend(self.watch.has_asked(member).then_some(member));
    }

    pub(super) fn on_pinged(&mut self, member: Tag, now: Duration) {
        self.watch.on_pinged(member, now);
    }

    /// Records that the other end has closed a connection with a member.
    pub(super) fn on_closed(&mut self, member: Tag, is_last: bool, now: Duration) {
        // A live member gives up on a node that was paused, or that it does not hear.
        let was_paused = now < self.awake_at + times::GIVING_UP && !self.awake_at.is_zero();
        if was_paused || self.doubts.get(member).is_some_and(|it| it.is_long_silence(now)) {
            return;
        }
        if is_last {
            self.contacts.on_closed(member, now);
            self.orders.calls.extend(self.watch.has(member).then_some(member));
            self.judge_soon(now);
        } else if self.watch.has(member) {
            // An earlier fault may have broken the other connections, which then stay open.
            self.orders.pings.push(member);
            self.watch.check_at(member, now + times::OVERDUE + DELAY);
            self.poll_at = now;
        }
    }

    /// Records that one end has given up the last connection with a member, and has said so.
    pub(super) fn on_parted(&mut self, member: Tag, now: Duration) {
        self.watch.remove(member);
        self.judge_soon(now);
    }

    /// Records that a connection has timed out. If its member is well, the fault may be here.
    pub(super) fn on_timed_out(&mut self, member: Tag) {
        self.orders.is_sweep |=
            self.doubts.get(member).is_none() && self.failed_at(member).is_none();
    }

    /// Records that a member's address has refused a call, or that another node has answered there.
    pub(super) fn on_refused(&mut self, member: &Member, call: Refusal, now: Duration) {
        if member.is_up() {
            if self.contacts.on_refused(member, call, now) {
                self.killing_until = now + times::KILLING;
            }
            self.judge_soon(now);
        } else {
            self.contacts.on_rejected(member.tag, None);
        }
    }

    /// Records that some program has accepted a call at a member's address.
    pub(super) fn on_accepted(&mut self, member: Tag) {
        self.contacts.on_accepted(member);
    }

    /// Records that this program has then closed the connection without an answer, at once or not.
    pub(super) fn on_rejected(&mut self, member: Tag, was_held: bool, now: Duration) {
        self.contacts.on_rejected(member, was_held.then_some(now));
        self.judge_soon(now);
    }

    /// Records that a connection with a member has opened, but has timed out without a proof.
    pub(super) fn on_stalled(&mut self, member: Tag, now: Duration) {
        self.contacts.on_stalled(member, now);
    }

    /// Records that this process has not run for `pause`.
    pub(super) fn on_paused(&mut self, pause: Duration, now: Duration) {
        self.doubts.postpone(pause, now);
        self.watch.on_paused(now);
        if pause > times::MAX_PATIENCE {
            // The card and the waiting bytes may speak of members that have died meanwhile.
            self.awake_at = now + times::BACKLOG;
            self.watch = Watch::default();
        }
        (self.judge_at, self.poll_at) = (now, now);
    }

    /// Takes over the time that is left for each of these lives.
    pub(super) fn inherit(
        &mut self,
        lines: impl Iterator<Item = (Tag, Duration)>,
        is_new: bool,
        now: Duration,
    ) {
        self.heritage.add(lines, is_new, now);
    }

    /// Returns the lives that have failed or are in doubt, each with the time that it has left.
    pub(super) fn bequest(&self, now: Duration) -> impl Iterator<Item = (Tag, Duration)> {
        heritage::bequest(&self.doubts, &self.verdicts, now)
    }

    fn judge_soon(&mut self, now: Duration) {
        self.judge_at = self.judge_at.min(now + DELAY);
    }

    /// The time at which [`judge`](Liveness::judge) is due, unless the roster changes first.
    pub(super) const fn judge_at(&self) -> Duration {
        self.judge_at
    }

    /// The time at which [`poll`](Liveness::poll) or [`judge`](Liveness::judge) is due.
    pub(super) fn next_at(&self) -> Duration {
        self.judge_at.min(self.poll_at)
    }

    /// Pings the watched members that are due, and reports those that are lost.
    pub(super) fn poll(&mut self, roster: &Roster, now: Duration) {
        if now < self.poll_at.min(self.judge_at) {
            return;
        }
        for (tag, cause) in self.watch.poll(&self.contacts, &mut self.orders, now) {
            let Some(member) = roster.get(tag) else { continue };
            self.doubts.open(member, now).report = Some(cause);
            self.orders.is_sweep |= cause == Cause::Silent || self.watch.is_empty();
            self.judge_at = now;
        }
        self.poll_at = self.watch.poll_at(&self.contacts);
    }

    /// Applies the rules. Sets the states in `roster`, and returns the indices of the changed ones.
    pub(super) fn judge(
        &mut self,
        roster: &mut Roster,
        node: Node<'_>,
        now: Duration,
    ) -> Vec<usize> {
        let reports = Reports::new(roster, |_| true);
        if !node.is_settled || !self.heritage.is_empty() {
            self.take_over(roster, &reports, node, now);
        }
        self.contacts.update(roster, now);
        self.skip_last_updates(roster, now);
        let (watched, linked) = (&Vec::from_iter(self.watch.members()), node.linked);
        let (contacts, turn) = (&self.contacts, times::URGENT_TURNS.mul_f64(self.turn));
        let facts = verdicts::Facts { roster, contacts, reports: &reports, watched, linked, turn };
        self.verdicts.review(&facts, &mut self.orders.pings, now);
        let mut changed = self.set_states(roster, linked);

        let is_killing = now < self.killing_until;
        let is_urgent = is_killing || self.verdicts.is_healing(now);
        let facts = watch::Facts {
            roster,
            contacts: &self.contacts,
            linked,
            is_reported: &|tag| self.doubts.get(tag).is_some_and(|it| it.report.is_some()),
            turn: &|member| match reports.about(member) {
                Some(Cause::Refused) => Duration::ZERO,
                // The others have had their turn, and the member's time is running out.
                _ if self.doubts.get(member.tag).is_some_and(|it| it.is_late(member, now)) => {
                    Duration::ZERO
                }
                _ => times::adoption(member, is_urgent).mul_f64(self.turn),
            },
        };
        let mut chain = Chain::new(roster);
        if now >= self.awake_at {
            self.watch.choose(&facts, &mut chain, &mut self.orders.pings, now);
        }
        // The members behind a returning one must not fail while it is on trial.
        let returning = self.verdicts.iter().filter(|(_, verdict)| verdict.is_on_trial());
        for tag in
            returning.filter_map(|(it, _)| roster.get(*it)).flat_map(|it| &it.card.liveness.hears)
        {
            chain.extend(*tag, |index| roster.members()[index].is_up());
        }
        self.answer(roster);
        let facts = doubts::Facts {
            roster,
            contacts: &self.contacts,
            reports: &Reports::new(roster, |index| chain.covers(index)),
            chain: &chain,
            is_killing,
            is_cut_off: self.watch.is_empty(),
            turn: self.turn,
        };
        // A node that receives a large state hears little else.
        let found =
            if node.is_downloading { self.doubts.clear() } else { self.doubts.review(&facts, now) };
        self.counts.refuted += found.refuted;
        self.counts.verdicts += found.failed.len() as u64;
        if found.has_new_refusal {
            self.killing_until = now + times::KILLING;
        }
        self.orders.calls.extend(found.checks);
        for (index, report) in found.failed {
            let member = &roster.members()[index];
            self.contacts.on_failed(member.tag);
            self.verdicts.add(member, report, now);
        }
        changed.extend(self.set_states(roster, linked));
        let choose_at = if now < self.awake_at { self.awake_at } else { self.watch.choose_at() };
        self.judge_at = found.next_at.min(choose_at).min(self.verdicts.review_at());
        self.poll_at = self.watch.poll_at(&self.contacts);
        changed
    }

    /// Begins a new life if a card asks for it. The last one must be visible, or they would pile up
    /// while the disk is full. A node that hears nobody may be deaf, and stays silent.
    fn answer(&mut self, roster: &Roster) {
        let own = roster.own().filter(|own| own.card.liveness.life == Some(self.own.0));
        let hears = Vec::from_iter(self.watch.members());
        if own.is_some_and(|own| hearsay::is_asked(roster, own, &hears)) {
            self.own.0 += 1;
            self.counts.refuted += 1;
        }
    }

    /// Keeps the updates that an earlier release has sent before its end from counting as answers.
    fn skip_last_updates(&mut self, roster: &Roster, now: Duration) {
        for member in roster.members().iter().filter(|member| !member.takes_part()) {
            if self.contacts.carry_over(member, now) {
                self.doubts.carry_over(member);
                self.verdicts.carry_over(member);
            }
        }
    }

    /// Takes over what peers have handed over. Earlier releases show their verdicts on their cards.
    fn take_over(&mut self, roster: &Roster, reports: &Reports, node: Node<'_>, now: Duration) {
        let Node { linked, is_settled, .. } = node;
        // Peers on both sides of a partition that has just healed accuse each other.
        let mut chain = Chain::new(roster);
        for index in linked.iter().filter_map(|id| roster.index_of_id(id)) {
            chain.extend(roster.members()[index].tag, |at| roster.members()[at].is_up());
        }
        let up = roster.members().iter().enumerate().filter(|(_, member)| member.is_up());
        let witnesses = verdicts::WITNESSES.min(up.clone().count().saturating_sub(1)).max(1);
        let is_believed = !is_settled || self.heritage.is_believed();
        let soon = now + times::AFTER_CLOSED;
        for (index, member) in up {
            let is_lost = is_believed && reports.lost_lines(index) >= witnesses;
            let Some(deadline) = self.heritage.take(member.life).or(is_lost.then_some(now)) else {
                continue;
            };
            let heard_at = self.contacts.get(member.tag).heard_at;
            let is_covered = chain.covers(index) && reports.about(member) < Some(Cause::Closed);
            match (is_believed, deadline <= now) {
                _ if heard_at.is_some_and(|at| now < at + times::MAX_PATIENCE) => {}
                (true, _) | (false, false) if is_covered => {}
                (true, true) => self.verdicts.add(member, None, now),
                (true, false) => self.doubts.open(member, now).limit(deadline),
                (false, false) => self.doubts.open(member, now).limit(deadline.max(soon)),
                (false, true) if !self.watch.has(member.tag) => {
                    self.contacts.on_closed(member.tag, now);
                    self.doubts.open(member, now).limit(soon);
                }
                (false, true) => {}
            }
        }
        self.heritage.expire(is_settled, now);
    }

    fn set_states(&self, roster: &mut Roster, linked: &BTreeSet<Vec<u8>>) -> Vec<usize> {
        let unheard = self.unheard(roster, linked);
        roster.set_states(|member| match self.verdicts.get(member.tag) {
            _ if member.card.is_stopped => MemberState::Stopped,
            Some(_) => MemberState::Failed,
            None if unheard.contains(&member.tag) => MemberState::Suspect,
            None => MemberState::Alive,
        })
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

    pub(super) fn take_orders(&mut self) -> Orders {
        std::mem::take(&mut self.orders)
    }

    /// The lines for this node's card.
    pub(super) fn lines(&self, roster: &Roster) -> Lines {
        let (life, timeout, hears) = (Some(self.own.0), self.own.1, self.watch.members().collect());
        let mut lines = Lines { life, timeout, hears, ..Lines::default() };
        testimony::add(&mut lines, &self.doubts, &self.verdicts, roster);
        lines.shorten(roster.members().iter().map(|member| member.tag))
    }

    /// The members to which this node should have a connection, to watch them.
    pub(super) fn successors(&self) -> &[Tag] {
        self.watch.successors()
    }

    /// Whether this node pings the member, or the other way round.
    pub(super) fn watches(&self, member: Tag) -> bool {
        self.watch.has(member) || self.verdicts.get(member).is_some_and(Verdict::is_on_trial)
    }

    pub(super) fn doubts(&self, member: Tag) -> bool {
        self.doubts.get(member).is_some()
    }

    /// The time of a member's verdict.
    pub(super) fn failed_at(&self, member: Tag) -> Option<Duration> {
        self.verdicts.get(member).map(|verdict| verdict.at)
    }

    /// The failed members with which connections still open, but carry nothing.
    pub(super) fn stalled(&self, now: Duration) -> impl Iterator<Item = Tag> {
        let failed = self.verdicts.iter().map(|(tag, _)| *tag);
        failed.filter(move |tag| self.contacts.get(*tag).is_stalled(now))
    }

    pub(super) const fn counts(&self) -> Judgements {
        self.counts
    }
}
