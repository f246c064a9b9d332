//! The one judge of how well each peer answers. It keeps a [`Record`] of each, and sends all pings.
//!
//! 1. Liveness and the layout say from whom they want signs of life, and how often. A peer that has
//!    been quiet for the shortest of these intervals *owes* one.
//! 2. A peer that owes one gets a ping on its newest idle connection, unless a timely question is
//!    under way on another.
//! 3. A connection is *late* while an answer takes clearly longer than the peer's recent ones, and
//!    than this node's [own lag](local) explains.
//!
//! Liveness reads the records to decide who is alive. The layout passes late connections over.

pub(super) mod local;
pub(super) mod record;

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::LazyLock;
use std::time::Duration;

use fastrand::Rng;

use crate::node::card::tag::Tag;
use crate::node::engine::command::{CloseReason, Command, Urgency};
use crate::node::engine::context::Context;
use crate::node::engine::health::local::LocalHealth;
use crate::node::engine::health::record::Record;
use crate::node::engine::io::LinkId;
use crate::node::engine::links::link::{Link, Sign};
use crate::node::engine::membership::roster::Roster;
use crate::node::engine::times::{Deadline, GIVE_UP, GUARD, IDLE, RECENT};

/// A wish for regular signs of life.
#[derive(Clone, Copy, Debug)]
pub(super) struct Interest {
    pub(super) peer: Tag,
    pub(super) interval: Duration,
    /// Whether the peer's own pings are enough. They do not show that it receives.
    pub(super) takes_pings: bool,
}

#[derive(Debug)]
pub(super) struct Health {
    records: BTreeMap<Tag, Record>,
    late: BTreeSet<LinkId>,
    local: LocalHealth,
    /// The time of the last sign of life from any member that has completed a round.
    contact_at: Option<Duration>,
    /// The last time at which a refused call has shown the end of a process.
    killed_at: Option<Duration>,
    next_at: Duration,
}

impl Health {
    pub(super) fn new(rng: Rng) -> Self {
        let (records, late, local) = (BTreeMap::new(), BTreeSet::new(), LocalHealth::new(rng));
        Health { records, late, local, contact_at: None, killed_at: None, next_at: Duration::MAX }
    }

    pub(super) fn record(&self, peer: Tag) -> &Record {
        static BLANK: LazyLock<Record> = LazyLock::new(Record::default);
        self.records.get(&peer).unwrap_or(&BLANK)
    }

    fn entry(&mut self, peer: Tag) -> &mut Record {
        self.records.entry(peer).or_default()
    }

    pub(super) const fn local(&self) -> &LocalHealth {
        &self.local
    }

    pub(super) const fn killed_at(&self) -> Option<Duration> {
        self.killed_at
    }

    /// The time after which an answer is late.
    pub(super) fn patience(&self, peer: Option<Tag>) -> Duration {
        self.record(peer.unwrap_or_default()).patience() + 2 * self.local.lag
    }

    pub(super) fn is_late(&self, link: LinkId) -> bool {
        self.late.contains(&link)
    }

    /// Whether a connection with the member is not late. A late one may have died in an earlier
    /// fault, and then stays open when the member is killed.
    fn has_timely_link(&self, member: Tag, cx: &Context) -> bool {
        cx.links.with(member).any(|link| !self.is_late(link.id))
    }

    pub(super) const fn has_had_contact(&self) -> bool {
        self.contact_at.is_some()
    }

    pub(super) fn is_alone(&self, now: Duration) -> bool {
        self.contact_at.is_none_or(|at| now > at + GIVE_UP)
    }

    pub(super) const fn next_at(&self) -> Duration {
        self.next_at
    }

    /// Records that the engine runs, which was `planned` for some time. Returns the length of the
    /// pause, if there was one.
    pub(super) fn on_wake(
        &mut self,
        planned: Duration,
        wall: Duration,
        cx: &mut Context,
    ) -> Option<Duration> {
        let was_impaired = self.local.is_impaired(cx.now);
        let pause = self.local.on_wake(planned, wall, cx.now);
        cx.ask_if(self.local.is_impaired(cx.now) != was_impaired, Command::ReadCards);
        if pause.is_some() {
            self.records.values_mut().for_each(|record| record.on_paused(cx.now));
        }
        pause
    }

    /// Records that a limit of this node has kept out an update that a peer holds.
    pub(super) fn on_excess(&mut self, cx: &mut Context) {
        cx.ask_if(!self.local.is_impaired(cx.now), Command::ReadCards);
        self.local.impair(cx.now);
    }

    pub(super) fn on_tick(&mut self, is_relaying: bool, cx: &Context) {
        let impaired = cx.roster.up().filter(|it| it.card.is_impaired);
        let siblings = impaired.filter(|it| it.position.is_beside(cx.roster.position()));
        self.local.on_tick(is_relaying, siblings.count(), cx.now);
    }

    pub(super) fn on_sign(&mut self, link: &Link, sign: &Sign, cx: &mut Context) {
        match sign {
            Sign::Opened if link.is_outbound() => {
                cx.roster.at(link.address).for_each(|it| self.entry(it.tag).on_accepted())
            }
            Sign::Asked => {
                self.next_at = self.next_at.min(link.asked_at + self.patience(link.tag()))
            }
            Sign::Answered(_) if self.late.remove(&link.id) => {
                cx.ask_if(link.short.is_some(), Command::Reroute { is_late: false })
            }
            _ => {}
        }
        let Some(record) = link.tag().map(|tag| self.records.entry(tag).or_default()) else {
            return;
        };
        match sign {
            Sign::Answered(time) => record.on_answered(*time),
            Sign::Pinged => record.on_pinged(cx.now),
            // The bytes that have waited during a pause may be those of a dead member.
            Sign::Heard if cx.now >= self.local.awake_at => {
                self.next_at = record.owes_since(false).map_or(self.next_at, |_| cx.now);
                cx.ask_if(record.on_heard(cx.now), Command::Judge);
            }
            Sign::RoundDone if link.rounds() == 1 => {
                record.on_linked(link.ends.remote.ip(), link.is_outbound(), cx.now);
                if link.is_outbound() {
                    self.on_refused(link.address, cx.now - link.opened_at, link.tag(), cx);
                }
            }
            Sign::RoundDone => {}
            _ => return,
        }
        self.contact_at = self.contact_at.max((link.rounds() > 0).then_some(cx.now));
    }

    /// Records that none of the members at an address is there, except for the one that `answered`.
    /// Finding that out has taken `time`.
    pub(super) fn on_refused(
        &mut self,
        address: SocketAddr,
        time: Duration,
        answered: Option<Tag>,
        cx: &mut Context,
    ) {
        // On one machine, the time only shows how busy the processors are.
        let mut own = cx.roster.own().into_iter().flat_map(|own| &own.addresses);
        let is_local = address.ip().is_loopback() || own.any(|own| own.ip() == address.ip());
        let call = (address, if is_local { Duration::ZERO } else { time });
        for member in cx.roster.at(address).filter(|member| Some(member.tag) != answered) {
            let is_linked = self.has_timely_link(member.tag, cx);
            if self.entry(member.tag).on_refused(member, call, is_linked, cx.now) {
                self.killed_at = Some(cx.now);
            }
            cx.ask_if(member.is_up(), Command::Judge);
        }
    }

    /// Records the end of a connection. It `is_expected` from a member that nobody hears: that one
    /// gives up on this node too.
    pub(super) fn on_closed(
        &mut self,
        link: &Link,
        reason: CloseReason,
        is_expected: bool,
        cx: &mut Context,
    ) {
        // A live peer closes a connection on which it has waited for too long.
        let was_late = self.late.remove(&link.id);
        match reason {
            CloseReason::Own if link.is_outbound() => {
                return self.on_refused(link.address, cx.now - link.opened_at, None, cx);
            }
            CloseReason::Own | CloseReason::Abandoned | CloseReason::Parted { .. } => return,
            _ => {}
        }
        let called = cx.roster.at(link.address).filter(|_| link.is_outbound()).map(|it| it.tag);
        let is_old = link.received.is_some_and(|(first, _)| first + GIVE_UP / 2 <= cx.now);
        if (reason == CloseReason::TimedOut || was_late || is_old) && !link.is_proven {
            called.clone().chain(link.tag()).for_each(|it| self.entry(it).on_stalled(cx.now));
        }
        if reason != CloseReason::TimedOut && link.peer().is_none() {
            for member in called {
                self.entry(member).on_rejected(was_late, cx.now);
                cx.ask(Command::Judge);
            }
        }
        // It also gives up on a node that was paused.
        let awake_at = self.local.awake_at;
        let is_expected =
            is_expected || was_late || !awake_at.is_zero() && cx.now < awake_at + RECENT;
        let is_end = reason == CloseReason::Disconnected && link.can_ask() && !is_expected;
        if let Some(member) = link.tag().filter(|_| is_end) {
            let is_last = !self.has_timely_link(member, cx);
            self.entry(member).on_closed(is_last, cx.now);
            cx.ask_if(is_last, Command::Judge);
        }
    }

    /// Counts a member like one that has closed its last connection.
    pub(super) fn lose(&mut self, member: Tag, cx: &mut Context) {
        self.entry(member).on_closed(true, cx.now);
        cx.ask(Command::Judge);
    }

    /// Follows the cards and the states of the members.
    pub(super) fn follow(&mut self, roster: &Roster, now: Duration) {
        self.records.retain(|tag, record| record.follow(roster.get(*tag), now));
    }

    /// Makes a member owe a sign of life.
    pub(super) fn ask(&mut self, member: Tag, now: Duration) {
        if self.record(member).owes_since(false).is_none() {
            self.entry(member).on_asked(now);
            self.next_at = self.next_at.min(now);
        }
    }

    /// Pings a connection that has been quiet for `time`.
    pub(super) fn test(id: LinkId, time: Duration, cx: &mut Context) {
        let Some(link) = cx.links.get(id) else { return };
        let is_quiet = link.received.is_none_or(|(_, last)| last + time <= cx.now);
        cx.ask_if(is_quiet && !link.is_waiting, Command::Ping(link.id));
    }

    /// Starts a round with a member, and calls it unless all its connections are timely.
    pub(super) fn probe(&mut self, member: Tag, cx: &mut Context) {
        let own = cx.links.with(member);
        if own.clone().next().is_none() || own.clone().any(|link| self.is_late(link.id)) {
            for &address in cx.roster.get(member).into_iter().flat_map(|it| &it.addresses) {
                if cx.links.unanswered().any(|other| other == address) {
                    self.entry(member).on_accepted();
                } else {
                    cx.ask(Command::Redial(address));
                }
            }
        }
        own.for_each(|link| probe_link(link, cx));
    }

    /// Starts a round on each idle connection.
    pub(super) fn sweep(cx: &mut Context) {
        let idle =
            cx.links.iter().filter(|it| it.can_ask() && it.tag().is_some() && !it.is_waiting);
        idle.for_each(|link| probe_link(link, cx));
    }

    /// Applies the rules. `can_lend` says whether the next periodic round can stand in for a ping.
    pub(super) fn poll(
        &mut self,
        interests: impl Iterator<Item = Interest>,
        can_lend: bool,
        cx: &mut Context,
    ) {
        let (mut deadline, mut routine) = (Deadline::after(cx.now), Vec::new());
        for Interest { peer, interval, takes_pings } in interests {
            let record = self.entry(peer);
            let is_owed = record.owes_since(takes_pings).is_some();
            if !is_owed && deadline.is_due(record.quiet_since(takes_pings) + interval) {
                record.on_asked(cx.now);
                routine.extend((can_lend && interval > GUARD).then_some(peer));
            }
        }
        let mut served = BTreeSet::new();
        for link in cx.links.iter().filter(|link| link.is_waiting) {
            let patience = self.patience(link.tag());
            if !self.is_late(link.id) && !deadline.is_due(link.asked_at + patience) {
                served.extend(link.tag().filter(|_| link.can_ask()));
            } else if self.late.insert(link.id) {
                cx.ask_if(link.short.is_some(), Command::Reroute { is_late: true });
            }
        }
        self.next_at = deadline.next_at;

        let idle = cx.links.iter().rev().filter(|link| link.can_ask() && !link.is_waiting);
        let is_fit = |link: &&Link| {
            let is_calm = link.is_proven && !link.is_in_round() && !link.delivery().is_lacking();
            link.is_outbound() && is_calm && link.tag().is_some_and(|tag| routine.contains(&tag))
        };
        let lent =
            idle.clone().filter(is_fit).find(|it| it.tag().is_some_and(|it| served.insert(it)));
        cx.out.extend(lent.map(|link| Command::Round(link.id, Urgency::Early)));
        for link in idle {
            let owes = |tag| self.record(tag).owes_since(false).is_some() && served.insert(tag);
            // In a flood, too few rounds keep the connections open.
            let is_idle = link.is_outbound() && link.asked_at + IDLE / 2 <= cx.now;
            let sign = link
                .short
                .map_or(Command::Round(link.id, Urgency::Now), |_| Command::Ping(link.id));
            cx.ask_if(link.tag().is_some_and(owes) || is_idle, sign);
        }
    }
}

/// A round brings the peer the reports about it. And a ping can pass where the state does not.
fn probe_link(link: &Link, cx: &mut Context) {
    cx.ask(Command::Round(link.id, Urgency::Now));
    cx.ask_if(link.short.is_some(), Command::Ping(link.id));
}
