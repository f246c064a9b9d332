//! The one judge of how well each peer answers. It keeps a [`Record`] of each, and sends all pings.
//!
//! 1. *Liveness* (failure detection) and the *layout* (routing) say from whom they want signs of
//!    life, and how often. A peer that has been quiet for the shortest of these intervals *owes*
//!    one.
//! 2. A peer that owes one gets a ping on its newest idle connection, unless a *question* (a ping
//!    or a round of gossip) is under way on another connection and is not late.
//! 3. A connection is *late* while an answer takes clearly longer than the peer's recent ones, and
//!    than this node's [own lag](local) or a backlog of changes explains. A backlog excuses a late
//!    answer, because a change of the routes drops the changes that wait for the old connection.
//!
//! Liveness reads the records to decide who is alive. The layout routes around late connections.

pub(super) mod local;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use fastrand::Rng;

use crate::node::card::tag::Tag;
use crate::node::engine::command::{Command, Urgency};
use crate::node::engine::health::local::LocalHealth;
use crate::node::engine::io::{LinkId, Now};
use crate::node::engine::links::Links;
use crate::node::engine::links::link::{Link, Sign};
use crate::node::engine::membership::roster::Roster;
use crate::node::engine::times::{
    BEHIND_BACKLOG, Deadline, GIVE_UP, GUARD, IDLE, LATE, PROMPT, TICK,
};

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
    /// The time since which the peer owes a sign of life.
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

    /// Updates `round_trip`. It caps `time`, as an answer that a fault has delayed predicts little.
    fn on_answered(&mut self, time: Duration) {
        let limit = if self.round_trip.is_some() { 2 * self.patience() } else { Duration::MAX };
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
        Health {
            records: BTreeMap::new(),
            late: BTreeSet::new(),
            local: LocalHealth::new(rng),
            contact_at: None,
            next_at: Duration::MAX,
        }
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

    /// Records a wakeup of the engine that was due at `planned`. If the delay shows that this
    /// process was paused, returns the length of the pause.
    pub(super) fn on_wake(&mut self, planned: Duration, now: Now) -> Option<Duration> {
        let pause = self.local.on_wake(planned, now.wall, now.uptime)?;
        for asked_at in self.records.values_mut().filter_map(|it| it.asked_at.as_mut()) {
            *asked_at = now.uptime;
        }
        Some(pause)
    }

    /// Records that a limit of this node has kept out an update that a peer holds. Returns whether
    /// this newly marks the node as impaired, which it must then tell its peers.
    pub(super) fn on_excess(&mut self, now: Duration) -> bool {
        let is_new = !self.local.is_impaired(now);
        self.local.impair(now);
        is_new
    }

    pub(super) fn on_tick(
        &mut self,
        is_forwarding: bool,
        roster: &Roster,
        links: &Links,
        now: Duration,
    ) {
        let is_linked = |tag| links.iter().any(|link| link.tag() == Some(tag));
        self.records.retain(|tag, _| roster.get(*tag).is_some() || is_linked(*tag));
        let impaired = roster.siblings().filter(|it| it.card.is_impaired);
        self.local.on_tick(is_forwarding, impaired.count(), now);
    }

    pub(super) fn on_sign(&mut self, link: &Link, sign: &Sign, now: Duration) -> Option<Command> {
        if matches!(sign, Sign::Asked) {
            self.next_at = self.next_at.min(link.asked_at + self.patience(link.tag()));
        } else if let Some(record) = link.tag().map(|tag| self.records.entry(tag).or_default()) {
            match sign {
                Sign::Answered(time) => record.on_answered(*time),
                Sign::Pinged => record.pinged_at = now,
                Sign::Heard if self.local.is_awake(now) => {
                    if record.asked_at.take().is_some() {
                        self.next_at = now;
                    }
                    record.heard_at = Some(now);
                }
                Sign::RoundEnded(end) if end.has_got_all => {}
                _ => return None,
            }
            if link.rounds() > 0 {
                self.contact_at = self.contact_at.max(Some(now));
            }
        }
        let is_timely_again = matches!(sign, Sign::Answered(_)) && self.late.remove(&link.id);
        (is_timely_again && link.short.is_some()).then_some(Command::Reroute { is_late: false })
    }

    pub(super) fn on_closed(&mut self, link: LinkId) {
        self.late.remove(&link);
    }

    /// Makes a member owe a sign of life.
    pub(super) fn ask(&mut self, member: Tag, now: Duration) {
        let record = self.records.entry(member).or_default();
        if record.asked_at.is_none() {
            record.asked_at = Some(now);
            self.next_at = self.next_at.min(now);
        }
    }

    /// Applies rules 1-3. `can_lend` says whether the next periodic round can stand in for a ping.
    pub(super) fn poll(
        &mut self,
        interests: impl Iterator<Item = Interest>,
        can_lend: bool,
        links: &Links,
        now: Duration,
    ) -> Vec<Command> {
        let mut deadline = Deadline::after(now);
        let mut routine = Vec::new();
        let mut out = Vec::new();
        for Interest { peer, interval, takes_pings } in interests {
            let record = self.records.entry(peer).or_default();
            let quiet_since = record.heard_at.max(takes_pings.then_some(record.pinged_at));
            let is_owed = record.owes_since(takes_pings).is_some();
            if !is_owed && deadline.is_due(quiet_since.unwrap_or_default() + interval) {
                record.asked_at = Some(now);
                if can_lend && interval > GUARD {
                    routine.push(peer);
                }
            }
        }
        let mut served = BTreeSet::new();
        for link in links.iter().filter(|link| link.is_waiting) {
            let is_loaded = link.backlog_at.is_some_and(|at| now < at + BEHIND_BACKLOG);
            let queue = if is_loaded { BEHIND_BACKLOG } else { link.highest_lag() };
            let patience = self.patience(link.tag()) + queue.min(BEHIND_BACKLOG);
            if !self.is_late(link.id) && !deadline.is_due(link.asked_at + patience) {
                if link.can_ask()
                    && let Some(peer) = link.tag()
                {
                    served.insert(peer);
                }
            } else {
                let is_newly_late = self.late.insert(link.id);
                if is_newly_late && link.short.is_some() {
                    out.push(Command::Reroute { is_late: true });
                }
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
        if let Some(link) = lent {
            out.push(Command::Round(link.id, Urgency::Early));
        }
        for link in idle {
            let owes = |tag| self.record(tag).asked_at.is_some() && served.insert(tag);
            // Keep the connection alive: the peer closes an idle one, and rounds may be too rare.
            let is_idle = link.is_outbound() && link.asked_at + IDLE / 2 <= now;
            if link.tag().is_some_and(owes) || is_idle {
                let round = Command::Round(link.id, Urgency::Now);
                out.push(if link.short.is_some() { Command::Ping(link.id) } else { round });
            }
        }
        out
    }
}

/// Asks for a round and a ping on a connection.
///
/// The round tells the peer if it is suspected of having failed. The ping gets through where large
/// packets do not. It is enough beside a backlog, which would make the round long.
pub(super) fn probe_link(link: &Link, out: &mut VecDeque<Command>) {
    if link.short.is_none() || !link.has_backlog() && link.highest_lag().is_zero() {
        out.push_back(Command::Round(link.id, Urgency::Now));
    }
    if link.short.is_some() {
        out.push_back(Command::Ping(link.id));
    }
}

/// Whether a connection has been quiet for `time`, and no answer is outstanding.
pub(super) fn needs_ping(link: &Link, time: Duration, now: Duration) -> bool {
    let is_quiet = link.received.is_none_or(|received| received.last_at + time <= now);
    is_quiet && !link.is_waiting
}
