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

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use fastrand::Rng;

use crate::node::card::tag::Tag;
use crate::node::engine::command::{Command, Urgency};
use crate::node::engine::health::local::LocalHealth;
use crate::node::engine::io::{LinkId, Now};
use crate::node::engine::links::Links;
use crate::node::engine::links::link::{Link, Sign};
use crate::node::engine::membership::roster::Roster;
use crate::node::engine::times::{Deadline, GIVE_UP, GUARD, IDLE, LATE, PROMPT, TICK};

/// A wish for regular signs of life.
#[derive(Clone, Copy, Debug)]
pub(super) struct Interest {
    pub(super) peer: Tag,
    pub(super) interval: Duration,
    /// Whether the peer's own pings are enough. They do not show that it receives.
    pub(super) takes_pings: bool,
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Record {
    /// The longest of the recent times from a question to its answer.
    round_trip: Option<Duration>,
    /// The last time at which the peer has shown that it receives, and that of its last ping.
    pub(super) heard_at: Option<Duration>,
    pinged_at: Duration,
    /// The time since which it owes a sign of life.
    asked_at: Option<Duration>,
}

impl Record {
    fn patience(&self) -> Duration {
        self.round_trip.map_or(2 * PROMPT, |time| LATE + time * 3 / 2)
    }

    /// The time since which the peer owes a sign of life. With `takes_pings`, its pings count too.
    pub(super) fn owes_since(&self, takes_pings: bool) -> Option<Duration> {
        self.asked_at.filter(|at| !takes_pings || self.pinged_at <= *at)
    }

    /// A much slower answer has been held up by a fault, and says little about the next one.
    fn on_answered(&mut self, time: Duration) {
        let limit = self.round_trip.map_or(Duration::MAX, |_| 2 * self.patience());
        let time = time.min(limit).min(TICK * 3 / 2);
        self.round_trip = Some(time.max(self.round_trip.unwrap_or_default() / 2));
    }
}

#[derive(Debug)]
pub(super) struct Health {
    records: BTreeMap<Tag, Record>,
    late: BTreeSet<LinkId>,
    local: LocalHealth,
    /// The time of the last sign of life from any member that has completed a round.
    contact_at: Option<Duration>,
    next_at: Duration,
}

impl Health {
    pub(super) fn new(rng: Rng) -> Self {
        let (records, late, local) = (BTreeMap::new(), BTreeSet::new(), LocalHealth::new(rng));
        Health { records, late, local, contact_at: None, next_at: Duration::MAX }
    }

    pub(super) fn record(&self, peer: Tag) -> Record {
        self.records.get(&peer).copied().unwrap_or_default()
    }

    pub(super) const fn local(&self) -> &LocalHealth {
        &self.local
    }

    /// The time after which an answer is late.
    pub(super) fn patience(&self, peer: Option<Tag>) -> Duration {
        self.record(peer.unwrap_or_default()).patience() + 2 * self.local.lag
    }

    pub(super) fn is_late(&self, link: LinkId) -> bool {
        self.late.contains(&link)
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
    pub(super) fn on_wake(&mut self, planned: Duration, now: Now) -> Option<Duration> {
        let pause = self.local.on_wake(planned, now.wall, now.uptime)?;
        self.records.values_mut().for_each(|it| it.asked_at = it.asked_at.and(Some(now.uptime)));
        Some(pause)
    }

    /// Records that a limit of this node has kept out an update that a peer holds. Returns whether
    /// the card has yet to say so.
    pub(super) fn on_excess(&mut self, now: Duration) -> bool {
        let is_new = !self.local.is_impaired(now);
        self.local.impair(now);
        is_new
    }

    pub(super) fn on_tick(
        &mut self,
        is_relaying: bool,
        roster: &Roster,
        links: &Links,
        now: Duration,
    ) {
        let is_linked = |tag| links.iter().any(|link| link.tag() == Some(tag));
        self.records.retain(|tag, _| roster.get(*tag).is_some() || is_linked(*tag));
        let impaired = roster.siblings().filter(|it| it.card.is_impaired);
        self.local.on_tick(is_relaying, impaired.count(), now);
    }

    pub(super) fn on_sign(&mut self, link: &Link, sign: &Sign, now: Duration) -> Option<Command> {
        if matches!(sign, Sign::Asked) {
            self.next_at = self.next_at.min(link.asked_at + self.patience(link.tag()));
        } else if let Some(record) = link.tag().map(|tag| self.records.entry(tag).or_default()) {
            match sign {
                Sign::Answered(time) => record.on_answered(*time),
                Sign::Pinged => record.pinged_at = now,
                Sign::Heard if self.local.is_awake(now) => {
                    self.next_at = record.asked_at.take().map_or(self.next_at, |_| now);
                    record.heard_at = Some(now);
                }
                Sign::RoundDone { .. } => {}
                _ => return None,
            }
            self.contact_at = self.contact_at.max((link.rounds() > 0).then_some(now));
        }
        let is_timely_again = matches!(sign, Sign::Answered(_)) && self.late.remove(&link.id);
        link.short.filter(|_| is_timely_again).map(|_| Command::Reroute { is_late: false })
    }

    pub(super) fn on_closed(&mut self, link: LinkId) {
        self.late.remove(&link);
    }

    /// Makes a member owe a sign of life.
    pub(super) fn ask(&mut self, member: Tag, now: Duration) {
        let record = self.records.entry(member).or_default();
        if record.asked_at.is_none() {
            (record.asked_at, self.next_at) = (Some(now), self.next_at.min(now));
        }
    }

    /// Applies the rules. `can_lend` says whether the next periodic round can stand in for a ping.
    pub(super) fn poll(
        &mut self,
        interests: impl Iterator<Item = Interest>,
        can_lend: bool,
        links: &Links,
        now: Duration,
    ) -> Vec<Command> {
        let (mut deadline, mut routine, mut out) = (Deadline::after(now), Vec::new(), Vec::new());
        for Interest { peer, interval, takes_pings } in interests {
            let record = self.records.entry(peer).or_default();
            let quiet_since = record.heard_at.max(takes_pings.then_some(record.pinged_at));
            let is_owed = record.owes_since(takes_pings).is_some();
            if !is_owed && deadline.is_due(quiet_since.unwrap_or_default() + interval) {
                record.asked_at = Some(now);
                routine.extend((can_lend && interval > GUARD).then_some(peer));
            }
        }
        let mut served = BTreeSet::new();
        for link in links.iter().filter(|link| link.is_waiting) {
            let patience = self.patience(link.tag());
            if !self.is_late(link.id) && !deadline.is_due(link.asked_at + patience) {
                served.extend(link.tag().filter(|_| link.can_ask()));
            } else if self.late.insert(link.id) {
                out.extend(link.short.map(|_| Command::Reroute { is_late: true }));
            }
        }
        self.next_at = deadline.next_at;

        let idle = links.iter().rev().filter(|link| link.can_ask() && !link.is_waiting);
        let is_fit = |link: &&Link| {
            let is_calm = link.is_proven && !link.is_in_round() && !link.delivery().is_lacking();
            link.is_outbound() && is_calm && link.tag().is_some_and(|tag| routine.contains(&tag))
        };
        let lent =
            idle.clone().filter(is_fit).find(|it| it.tag().is_some_and(|it| served.insert(it)));
        out.extend(lent.map(|link| Command::Round(link.id, Urgency::Early)));
        for link in idle {
            let owes = |tag| self.record(tag).asked_at.is_some() && served.insert(tag);
            // In a flood, too few rounds keep the connections open.
            let is_idle = link.is_outbound() && link.asked_at + IDLE / 2 <= now;
            let round = Command::Round(link.id, Urgency::Now);
            let sign = if link.short.is_some() { Command::Ping(link.id) } else { round };
            out.extend((link.tag().is_some_and(owes) || is_idle).then_some(sign));
        }
        out
    }
}

/// Asks for a round and a ping on a connection.
///
/// A round brings the peer the reports about it. And a ping can pass where the state does not.
pub(super) fn probe_link(link: &Link) -> impl Iterator<Item = Command> {
    let ping = link.short.map(|_| Command::Ping(link.id));
    [Command::Round(link.id, Urgency::Now)].into_iter().chain(ping)
}

/// Pings a connection that has been quiet for `time`.
pub(super) fn test(link: &Link, time: Duration, now: Duration) -> Option<Command> {
    let is_quiet = link.received.is_none_or(|(_, last)| last + time <= now);
    (is_quiet && !link.is_waiting).then_some(Command::Ping(link.id))
}
