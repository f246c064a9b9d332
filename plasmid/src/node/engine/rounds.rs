//! Decides when this node starts rounds, and on which of the connections that it has opened. A
//! *round* compares two nodes' states and repairs them. A *push* sends new changes between rounds.
//!
//! A node starts one round a tick, and further ones when asked. A token bucket limits their rate.
//!
//! In a flood of changes, a round mostly finds those whose pushes are on their way, and sends them
//! again. That slows the pushes down, so the next round finds even more. Most periodic rounds are
//! then skipped.
//!
//! First rounds with several members would each bring the whole state. So a new node is *focused*
//! on its first connection. Each connection that stays silent allows one more. A member's focus
//! ends with its first round. A non-member keeps to the connection that made it ready, for a tick.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use fastrand::Rng;

use crate::error::Error;
use crate::node::engine::context::{Context, Urgency};
use crate::node::engine::io::LinkId;
use crate::node::engine::links::link::Link;
use crate::node::engine::membership::roster::Roster;
use crate::node::engine::times::{PROMPT, TICK};

/// The bucket sustains this many rounds in a tick, and holds half as many.
const ROUNDS_PER_TICK: u32 = 50;

/// A new node on this machine is ready only after a few rounds, and dozens can start at once. So
/// this many rounds on each local connection need no token.
const ENTRY_ROUNDS: u64 = 12;

/// More changes than this between two periodic rounds are a flood. The compact summary of the state
/// that a round sends can reveal about as many differences.
const FLOOD_CHANGES: u64 = 2_500;

/// The least and the most periodic rounds in a row that a flood skips. A round may then have to
/// list every key, so each `KEYS_PER_SKIP` keys add one skip.
const SKIPS: (usize, usize) = (9, 59);
const KEYS_PER_SKIP: usize = 1_000;

/// Each periodic round lets this many later ones start early, in place of a ping. The number is
/// small, because the remaining periodic rounds must still reach every connection.
const LENT_ROUNDS: u32 = 2;

#[derive(Debug)]
pub(super) struct Rounds {
    wanted: BTreeMap<LinkId, Urgency>,
    /// The connections that carry no pushes, and want no round yet.
    pushless: Vec<LinkId>,
    /// The time at which the bucket will be full again.
    full_at: Duration,
    periodic_at: Duration,
    /// The number of periodic rounds that can start early.
    lendable: u32,
    /// The host's count of changes at the last round or skip, and the skips since the last round.
    flood: (u64, usize),
    /// The time of the last complete round with a member.
    synced_at: Duration,
    next_at: Duration,
    rng: Rng,
}

impl Rounds {
    pub(super) fn new(rng: Rng) -> Self {
        Rounds {
            wanted: BTreeMap::new(),
            pushless: Vec::new(),
            full_at: Duration::ZERO,
            periodic_at: Duration::ZERO,
            lendable: 0,
            flood: (0, 0),
            synced_at: Duration::ZERO,
            next_at: Duration::ZERO,
            rng,
        }
    }

    /// Whether the next periodic round can start [early](Urgency::Early).
    pub(super) const fn can_lend(&self) -> bool {
        self.lendable > 0
    }

    /// The time since the last complete round. A node that knows no member is never behind.
    pub(super) fn behind(&self, roster: &Roster, now: Duration) -> Duration {
        if roster.members().is_empty() {
            Duration::ZERO
        } else {
            now.saturating_sub(self.synced_at)
        }
    }

    pub(super) const fn next_at(&self) -> Duration {
        self.next_at
    }

    /// Schedules a round on a connection that this node has opened.
    pub(super) fn request(&mut self, link: LinkId, urgency: Urgency) {
        if self.wanted.get(&link) < Some(&urgency) {
            self.wanted.insert(link, urgency);
            self.next_at = Duration::ZERO;
        }
    }

    /// Schedules a round for which the peer has asked, or which a lost push makes necessary.
    pub(super) fn on_needed(&mut self, id: LinkId, cx: &Context) {
        let is_new_sibling = |link: &Link| link.ends.is_local() && link.rounds() < ENTRY_ROUNDS;
        let is_urgent = cx.links.get(id).is_some_and(is_new_sibling);
        self.request(id, if is_urgent { Urgency::Now } else { Urgency::Paced });
    }

    /// Whether a change would start a round.
    pub(super) const fn follows_changes(&self) -> bool {
        !self.pushless.is_empty()
    }

    /// Schedules a round on every connection that carries no pushes.
    #[inline]
    pub(super) fn on_change(&mut self) {
        while let Some(link) = self.pushless.pop() {
            self.request(link, Urgency::Paced);
        }
    }

    pub(super) fn on_round_done(&mut self, link: &Link, now: Duration) {
        if link.member().is_some() {
            self.synced_at = now;
        }
    }

    /// Returns the connection for the next round. The engine starts it before it asks again.
    pub(super) fn next_round(&mut self, cx: &Context) -> Result<Option<LinkId>, Error> {
        let focus = focus(cx);
        self.wanted.retain(|id, _| cx.links.get(*id).is_some());
        let all = cx.links.outbound().map(|link| (self.wanted.get(&link.id).copied(), link));
        let is_allowed = |link: &Link| focus.is_none() || link.round_at().is_some();
        let idle = all.filter(|(_, link)| !link.is_in_round() && is_allowed(link));
        let next = idle.min_by_key(|(urgency, link)| (Reverse(*urgency), link.round_at()));
        if let Some((urgency, link)) = next
            && self.due_at(urgency) <= cx.now
            && self.charge(urgency, link, cx)?
        {
            self.wanted.remove(&link.id);
            return Ok(Some(link.id));
        }
        let due_at = next.map(|(urgency, _)| self.due_at(urgency));
        self.next_at = due_at.into_iter().chain(focus).min().unwrap_or(Duration::MAX);
        let pushless = cx.links.outbound().filter(|link| link.short.is_none()).map(|link| link.id);
        self.pushless = pushless.filter(|id| !self.wanted.contains_key(id)).collect();
        Ok(None)
    }

    /// The time of a round. Without an `urgency`, it is the periodic one.
    fn due_at(&self, urgency: Option<Urgency>) -> Duration {
        let allowed_at = (self.full_at + TICK / ROUNDS_PER_TICK).saturating_sub(TICK / 2);
        match urgency {
            None => self.periodic_at,
            Some(Urgency::Paced) => self.periodic_at.min(allowed_at),
            Some(Urgency::Early | Urgency::Now) => Duration::ZERO,
        }
    }

    /// Accounts for a round that is due. Returns `false` if it is skipped.
    fn charge(
        &mut self,
        urgency: Option<Urgency>,
        link: &Link,
        cx: &Context,
    ) -> Result<bool, Error> {
        if urgency == Some(Urgency::Early) {
            (self.lendable, self.periodic_at) =
                (self.lendable.saturating_sub(1), self.periodic_at + TICK);
        }
        if urgency > Some(Urgency::Paced) {
            return Ok(true);
        }
        let (changes, keys) =
            cx.host.read(|host| (host.change_count(), host.view().held_count()))?;
        let is_flood = changes - self.flood.0 > FLOOD_CHANGES;
        let can_skip = self.flood.1 < SKIPS.1.min(SKIPS.0 + keys / KEYS_PER_SKIP);
        let is_skipped = is_flood && can_skip && link.short.is_some() && urgency.is_none();
        self.flood = (changes, if is_skipped { self.flood.1 + 1 } else { 0 });
        self.full_at = self.full_at.max(cx.now) + TICK / ROUNDS_PER_TICK;
        if is_flood {
            self.lendable = 0;
        } else if self.periodic_at <= cx.now {
            self.lendable = (self.lendable + LENT_ROUNDS).min(2 * LENT_ROUNDS);
        }
        // Add jitter, so that nodes that start together do not stay in lockstep.
        self.periodic_at = cx.now + TICK.mul_f64(0.75 + self.rng.f64() / 2.0);
        Ok(!is_skipped)
    }
}

/// Returns the time until which a new node uses no further connection.
pub(super) fn focus(cx: &Context) -> Option<Duration> {
    let mut used = cx.links.outbound().filter(|link| link.round_at().is_some());
    if cx.is_brief && cx.phase.is_settled() {
        return used.next().map(|_| TICK);
    }
    if cx.has_met_peer && !cx.is_brief {
        return None;
    }
    let ends = used.map(|it| it.opened_at + PROMPT);
    let young = ends.clone().filter(|end| cx.now < *end);
    if 2 * young.clone().count() > ends.count() { young.min() } else { None }
}
