//! Decides which members are alive. It reads the [health](super::health) of the peers, its own
//! [`losses`], and the *cards*: the lines of text that each node gossips about itself.
//!
//! Each node *watches* a few members with pings, and its card lists those that it *hears*. A member
//! is *covered* if a chain of these lines leads from this node to it. Dead members need no line.
//!
//! 1. A member is under *suspicion* while no chain covers it, or while a card *reports* it. A
//!    watcher reports a member that it has lost. The member *refutes* that with a new incarnation
//!    on its card. If it is too slow, a watcher that still hears it *vouches* for it, and the
//!    report is withdrawn.
//! 2. Programs never see a suspicion. It is only a reason to *probe*: each node starts a round with
//!    the member itself, and believes its own connection over any report.
//! 3. The member has *failed* when the suspicion has lasted for its time to answer, and this node's
//!    own probe has failed. One table has these [`deadlines`]. A silent member gets its
//!    `failure_timeout`. A closed connection or a refused call shortens that to 2 s or less.
//! 4. It is alive again after [flap damping](verdicts): a run of timely answers to pings. They come
//!    from the member itself, or from a peer while a chain covers the member and no card reports
//!    it. A new process is back at once.
//! 5. A new node takes over the suspicions and verdicts of its first peers. One that returns treats
//!    their verdicts like closed connections.
//! 6. A member that is known only from a file has the state `suspect`, until a chain covers it or
//!    it fails. That state has nothing to do with a suspicion.
//!
//! Most suspicions end within milliseconds, so showing them would only hide healthy members.
//!
//! Only a member that receives can answer a ping or refute a report. One that only sends is not
//! alive.
//!
//! To follow a failure through the code, start at [`Liveness::judge`]. [`watch`] finds a lost
//! member, [`suspicions`] opens a [`suspicion`] and ends it when its time is up, and [`verdicts`]
//! holds the failed members until they return.

mod cards;
mod deadlines;
mod facts;
mod hearsay;
mod losses;
mod suspicion;
mod suspicions;
mod verdicts;
mod watch;

use std::cell::LazyCell;
use std::io::ErrorKind;
use std::net::SocketAddr;
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::MemberState;
use plasmid_core::internal::Control;

use crate::node::card::tag::Tag;
use crate::node::card::{Cause, Lines};
use crate::node::engine::context::{Command, Context};
use crate::node::engine::health::Interest;
use crate::node::engine::links::link::{CloseReason, Link, Sign};
use crate::node::engine::liveness::cards::{Chain, Reports};
use crate::node::engine::liveness::facts::Facts;
use crate::node::engine::liveness::hearsay::{Hearsay, Taken};
use crate::node::engine::liveness::losses::Losses;
use crate::node::engine::liveness::suspicions::{ReviewFindings, Suspicions};
use crate::node::engine::liveness::verdicts::{Verdict, Verdicts};
use crate::node::engine::liveness::watch::WatchedMembers;
use crate::node::engine::membership::roster::{Roster, RosterEntry};
use crate::node::engine::times::{self, Deadline};
use crate::node::stats::Judgements;

#[derive(Debug)]
pub(super) struct Liveness {
    watch: WatchedMembers,
    losses: Losses,
    suspicions: Suspicions,
    verdicts: Verdicts,
    hearsay: Hearsay,
    /// This node's *incarnation*: a number on its card, which it raises to refute a report.
    incarnation: u64,
    /// This node's `failure_timeout`, if it is not the default.
    timeout: Option<Duration>,
    /// See [`Facts::stagger`].
    stagger: f64,
    judge_at: Duration,
    poll_at: Duration,
    counts: Judgements,
}

impl Liveness {
    pub(super) fn new(timeout: Option<Duration>, mut rng: Rng) -> Self {
        Liveness {
            watch: WatchedMembers::default(),
            losses: Losses::default(),
            suspicions: Suspicions::new(rng.fork()),
            verdicts: Verdicts::default(),
            hearsay: Hearsay::default(),
            incarnation: rng.u32(..).into(),
            timeout,
            stagger: rng.f64().sqrt().sqrt(),
            judge_at: Duration::ZERO,
            poll_at: Duration::MAX,
            counts: Judgements::default(),
        }
    }

    pub(super) fn on_sign(&mut self, link: &Link, sign: &Sign, cx: &mut Context) {
        match (sign, link.tag()) {
            (Sign::Opened, _) if link.is_outbound() => {
                cx.roster.at(link.address).for_each(|it| self.losses.on_accepted(it.tag))
            }
            (Sign::Heard, Some(member)) => {
                let is_awake = cx.health.local().is_awake(cx.now);
                if is_awake && self.losses.on_heard(member, cx.now) || self.is_wanted(member) {
                    self.judge_soon(cx.now);
                }
            }
            (Sign::Established, Some(member)) => {
                self.losses.on_linked(member, link, cx.now);
                if link.is_outbound() {
                    let call = (link.address, cx.now - link.opened_at);
                    self.on_refused(call, Some(member), cx);
                }
                // A first round does not prove that the member receives large messages, so ping it.
                if self.is_wanted(member) || self.watch.has(member) {
                    cx.ask(Command::Ask(member));
                }
                self.judge_soon(cx.now);
            }
            (Sign::Introduced, tag) => {
                // A new or returning peer learns which members have failed or are under suspicion.
                let member = tag.and_then(|tag| cx.roster.get(tag));
                let member = member.filter(|it| it.is_up() && it.card.phase.is_settled());
                if member.is_none_or(|member| self.suspicions.get(member.tag).is_some()) {
                    let lines = hearsay::lines(&self.suspicions, &self.verdicts, cx.now);
                    cx.ask(Command::Send(link.id, Control::Suspicions(lines)));
                }
            }
            _ => {}
        }
    }

    /// Whether this node suspects the member.
    pub(super) fn suspects(&self, member: Tag) -> bool {
        self.suspicions.get(member).is_some_and(|suspicion| !suspicion.is_heard())
    }

    /// Whether hearing from the member would change a suspicion, a verdict or whom to watch.
    fn is_wanted(&self, member: Tag) -> bool {
        self.suspects(member)
            || self.verdicts.get(member).is_some_and(|verdict| !verdict.is_returning())
            || self.verdicts.pinged().contains(&member)
            || self.watch.waits_for(member)
    }

    pub(super) fn on_call_failed(
        &mut self,
        call: (SocketAddr, Duration),
        error: ErrorKind,
        cx: &Context,
    ) {
        if error == ErrorKind::ConnectionRefused {
            self.on_refused(call, None, cx);
        }
    }

    /// Records that none of the members at an address is there, except for the one that `answered`.
    /// The `call` has that address, and the time that it has taken.
    fn on_refused(&mut self, call: (SocketAddr, Duration), answered: Option<Tag>, cx: &Context) {
        for member in cx.roster.at(call.0).filter(|member| Some(member.tag) != answered) {
            self.losses.on_refused(member, call, cx);
            if member.is_up() {
                self.judge_soon(cx.now);
            }
        }
    }

    pub(super) fn on_closed(&mut self, link: &Link, reason: CloseReason, cx: &mut Context) {
        let suspicion = link.tag().and_then(|member| self.suspicions.get(member));
        let is_long_silence = suspicion.is_some_and(|it| it.is_long_silence(cx.now));
        match reason {
            CloseReason::Own if link.is_outbound() => {
                self.on_refused((link.address, cx.now - link.opened_at), None, cx)
            }
            CloseReason::Own | CloseReason::Abandoned | CloseReason::Parted { .. } => {}
            _ if link.tag().is_some() || cx.roster.at(link.address).next().is_some() => {
                self.losses.on_closed(link, reason, is_long_silence, cx);
                self.judge_soon(cx.now);
            }
            _ => {}
        }
        let Some((member, id)) = link.tag().zip(link.member()) else { return };
        // A close during a long first round is no loss: the peer may get the state elsewhere.
        let is_parted =
            matches!(reason, CloseReason::Parted { .. }) || link.is_proven && link.rounds() == 0;
        if is_parted && !cx.links.linked().contains(id) {
            self.watch.remove(member);
            self.judge_soon(cx.now);
        }
        // If the member of a connection that has timed out is well, the fault may be here.
        let is_well = self.suspicions.get(member).is_none() && self.verdicts.get(member).is_none();
        if reason == CloseReason::TimedOut && link.is_proven && is_well {
            losses::probe_idle_links(cx);
        }
    }

    /// Records that this process has not run for `pause`.
    pub(super) fn on_paused(&mut self, pause: Duration, cx: &mut Context) {
        if pause > times::GIVE_UP {
            // Reconnect: the peers have timed this node out, and their close may never arrive.
            let dead =
                cx.links.outbound().filter(|it| it.tag().is_some_and(|tag| self.watches(tag)));
            cx.out.extend(dead.map(|link| Command::Redial(link.address)));
        }
        self.suspicions.postpone(pause, cx.now);
        if pause > times::MAX_PATIENCE {
            // Forget the watched members, or the card could list some that have died meanwhile.
            self.watch = WatchedMembers::default();
        }
        self.judge_at = cx.now;
    }

    /// Queues a peer's suspicions. Each line is an incarnation, with the milliseconds it has left.
    pub(super) fn on_suspicions(&mut self, lines: Vec<(u64, u64)>, cx: &mut Context) {
        self.hearsay.add(lines, cx);
        cx.ask(Command::ReadCards);
    }

    fn judge_soon(&mut self, now: Duration) {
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
        self.verdicts.pinged().iter().map(interest).chain(self.watch.interests(roster))
    }

    /// Reports the watched members that are lost.
    pub(super) fn poll(&mut self, cx: &mut Context) {
        let mut deadline = Deadline::after(cx.now);
        for (tag, cause) in self.watch.poll(&mut self.losses, &mut deadline, cx) {
            let Some(member) = cx.roster.get(tag) else { continue };
            self.suspicions.open(member, cx.now).report = Some(cause);
            if cause == Cause::Silent || self.watch.is_empty() {
                losses::probe_idle_links(cx);
            }
            self.judge_at = cx.now;
        }
        self.poll_at = deadline.next_at;
    }

    /// Applies the rules. Returns the roster index and the new state of each member that must
    /// change. The engine applies these and calls this again, until there are none.
    pub(super) fn judge(
        &mut self,
        is_downloading: bool,
        cx: &mut Context,
    ) -> Vec<(usize, MemberState)> {
        let Context { roster, now, .. } = *cx;
        let mut deadline = Deadline::after(cx.now);
        // First the failed members, which can return. Here, the reports on all cards count.
        let reports = Reports::new(roster, |_| true);
        self.take_over(&reports, cx);
        self.losses.follow(roster, now);
        let plain_hosts = roster.members().iter().filter(|member| !member.takes_part());
        for member in plain_hosts.filter(|it| self.losses.of(it.tag).is_ending(it, now)) {
            self.suspicions.carry_over(member);
            self.verdicts.carry_over(member);
        }
        let facts = Facts { losses: &self.losses, reports, stagger: self.stagger };
        self.verdicts.review(&facts, &Vec::from_iter(self.watch.members()), &mut deadline, cx);
        let changes = self.changes(cx);
        if !changes.is_empty() {
            return changes;
        }

        // Then the other members, which can fail. Only the reports of covered members count.
        let is_urgent = self.losses.has_recent_kill(now) || self.verdicts.is_healing(now);
        let mut chain = self.watch.choose((&facts, &self.suspicions), is_urgent, &mut deadline, cx);
        // Count the members that a returning member hears as covered, so that they do not fail
        // during its damping. The chain may pass through failed members, which will return too.
        let returning = self.verdicts.iter().filter(|(_, verdict)| verdict.is_returning());
        let cards = returning.filter_map(|(tag, _)| roster.get(*tag)).map(|member| &member.card);
        let behind = cards.flat_map(|card| card.liveness.hears.iter().copied());
        chain.extend(behind, |member| !member.card.is_stopped);
        let facts = Facts { reports: Reports::new(roster, |it| chain.covers(it)), ..facts };
        // Suspect nobody during the download of a large state, when this node hears little else.
        let found = if is_downloading {
            self.suspicions.clear();
            ReviewFindings::default()
        } else {
            self.suspicions.review((&facts, &chain), self.watch.is_empty(), &mut deadline, cx)
        };
        self.refute(roster);
        self.counts.refuted += found.refuted;
        self.counts.verdicts += found.failed.len() as u64;
        if found.has_new_refusal {
            self.losses.on_killed(now);
        }
        found.probes.into_iter().for_each(|member| self.losses.probe(member, cx));
        for (member, report) in found.failed {
            self.verdicts.add(member, report, now);
        }
        self.judge_at = deadline.next_at;
        self.changes(cx)
    }

    /// Begins a new incarnation if a card reports this node. The previous incarnation must be
    /// published first, or they would pile up while the disk is full. A node that hears nobody may
    /// be unable to receive, and refutes nothing.
    fn refute(&mut self, roster: &Roster) {
        let own =
            roster.own().filter(|own| own.card.liveness.incarnation == Some(self.incarnation));
        let hears = Vec::from_iter(self.watch.members());
        if own.is_some_and(|own| cards::is_asked(roster, own, &hears)) {
            self.incarnation += 1;
            self.counts.refuted += 1;
        }
    }

    /// Adopts the suspicions and verdicts that peers have sent.
    fn take_over(&mut self, reports: &Reports, cx: &Context) {
        let now = cx.now;
        for (member, taken) in self.hearsay.take(reports, cx) {
            match taken {
                Taken::Verdict => self.verdicts.add(member, None, now),
                Taken::Suspicion(deadline) => self.suspicions.open(member, now).limit(deadline),
                Taken::Loss if self.watch.has(member.tag) => {}
                Taken::Loss => {
                    self.losses.on_lost(member.tag, now);
                    self.suspicions.open(member, now).limit(now + times::AFTER_CLOSED);
                }
            }
        }
    }

    /// The states that differ from those in the roster.
    fn changes(&self, cx: &Context) -> Vec<(usize, MemberState)> {
        let chain = LazyCell::new(|| {
            let mut chain = Chain::new(cx.roster);
            chain.extend(
                cx.peers().map(|it| it.tag).chain(self.watch.members()),
                RosterEntry::is_up,
            );
            chain
        });
        // A host without a node may have no watcher, so any host that has heard it is enough.
        let is_unheard = |it: &RosterEntry| (it.takes_part() || !it.is_heard) && !chain.covers(it);
        let state = |member: &RosterEntry| match member.state {
            _ if member.card.is_stopped => MemberState::Stopped,
            _ if self.verdicts.get(member.tag).is_some() => MemberState::Failed,
            MemberState::Suspect if is_unheard(member) => MemberState::Suspect,
            _ => MemberState::Alive,
        };
        let changed = cx.roster.members().iter().filter(|member| state(member) != member.state);
        changed.map(|member| (member.index, state(member))).collect()
    }

    /// The lines for this node's card. The newest reports come first, because not all may fit.
    pub(super) fn lines(&self, roster: &Roster) -> Lines {
        let mut lines = Lines {
            incarnation: Some(self.incarnation),
            timeout: self.timeout,
            hears: self.watch.members().collect(),
            ..Lines::default()
        };
        let heard = self.watch.members().filter_map(|tag| self.suspicions.get(tag));
        lines.vouches = heard.filter(|it| it.can_vouch()).map(|it| it.incarnation).collect();
        let suspected = self.suspicions.iter().map(|(tag, it)| (tag, it.report));
        let failed = self.verdicts.with_reports().map(|(tag, it)| (tag, it.report));
        for (tag, report) in suspected.chain(failed) {
            if let Some(cause) = report
                && let Some(member) = roster.get(*tag)
            {
                lines.reports.push((cause, member.incarnation));
            }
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

    /// The ids of the failed members whose connections open, and then carry nothing.
    pub(super) fn stalled<'a>(&self, cx: &Context<'a>) -> Vec<&'a [u8]> {
        let failed = cx.roster.members().iter().filter(|it| it.state == MemberState::Failed);
        failed.filter(|it| self.losses.of(it.tag).is_stalled(cx.now)).map(|it| &it.id[..]).collect()
    }

    pub(super) const fn counts(&self) -> Judgements {
        self.counts
    }
}
