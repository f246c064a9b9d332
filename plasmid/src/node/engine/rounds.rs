//! Decides when this node starts rounds, and on which of the connections that it has opened. A
//! *round* compares two nodes' states and repairs them. A *push* sends new changes between rounds.
//!
//! A node starts one [light](super::fetches) round a tick, and further ones when asked. A token
//! bucket limits their rate.
//!
//! First rounds with several members would each bring the whole state. So a new node is *focused*
//! on its first connection. Each connection that stays silent allows one more. A member's focus
//! ends with its first round. A non-member keeps to the connection that made it ready, for a tick.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::internal::Weight;

use crate::node::engine::context::{Context, Urgency};
use crate::node::engine::io::LinkId;
use crate::node::engine::links::link::Link;
use crate::node::engine::times::{PROMPT, TICK};

/// The bucket sustains this many rounds in a tick, and holds half as many.
const ROUNDS_PER_TICK: u32 = 50;

/// A new node on this machine is ready only after a few rounds, and dozens can start at once. So
/// this many rounds on each local connection need no token.
const ENTRY_ROUNDS: u64 = 12;

/// Each periodic round lets this many later ones start early, in place of a ping. The number is
/// small, because the remaining periodic rounds must still reach every connection.
const LENT_ROUNDS: u32 = 2;

/// A round that some part has asked for.
#[derive(Clone, Copy, Debug)]
struct Wanted {
    urgency: Urgency,
    weight: Weight,
}

#[derive(Debug)]
pub(super) struct Rounds {
    wanted: BTreeMap<LinkId, Wanted>,
    /// The connections that carry no pushes, and want no round yet.
    pushless: Vec<LinkId>,
    /// The time at which the bucket will be full again.
    full_at: Duration,
    periodic_at: Duration,
    /// The number of periodic rounds that can start early.
    lendable: u32,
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
            next_at: Duration::ZERO,
            rng,
        }
    }

    /// Whether the next periodic round can start [early](Urgency::Early).
    pub(super) const fn can_lend(&self) -> bool {
        self.lendable > 0
    }

    pub(super) const fn next_at(&self) -> Duration {
        self.next_at
    }

    /// Schedules a round on a connection that this node has opened.
    pub(super) fn request(&mut self, link: LinkId, urgency: Urgency, weight: Weight) {
        let before = self.wanted.get(&link).copied();
        if before.is_none_or(|before| before.urgency < urgency) {
            self.next_at = Duration::ZERO;
        }
        let wanted = self.wanted.entry(link).or_insert(Wanted { urgency, weight });
        wanted.urgency = wanted.urgency.max(urgency);
        wanted.weight = wanted.weight.max(weight);
    }

    /// Schedules a round for which the peer has asked, or which a lost push makes necessary.
    pub(super) fn on_needed(&mut self, id: LinkId, cx: &Context) {
        let is_new_sibling = |link: &Link| link.ends.is_local() && link.rounds() < ENTRY_ROUNDS;
        let is_urgent = cx.links.get(id).is_some_and(is_new_sibling);
        self.request(id, if is_urgent { Urgency::Now } else { Urgency::Paced }, Weight::Full);
    }

    /// Whether a change would start a round.
    pub(super) const fn follows_changes(&self) -> bool {
        !self.pushless.is_empty()
    }

    /// Schedules a round on every connection that carries no pushes, but not on `except`.
    #[inline]
    pub(super) fn on_change(&mut self, except: Option<LinkId>) {
        for link in Vec::from_iter(self.pushless.extract_if(.., |link| Some(*link) != except)) {
            self.request(link, Urgency::Paced, Weight::Full);
        }
    }

    /// Returns the next round, with its connection. The engine starts it before it asks again.
    pub(super) fn next_round(&mut self, cx: &Context) -> Option<(LinkId, Weight)> {
        let focus = focus(cx);
        self.wanted.retain(|id, _| cx.links.get(*id).is_some());
        let urgency_of = |link: &Link| self.wanted.get(&link.id).map(|wanted| wanted.urgency);
        let all = cx.links.outbound().map(|link| (urgency_of(link), link));
        let is_allowed = |link: &Link| focus.is_none() || link.round_at().is_some();
        let idle = all.filter(|(_, link)| !link.is_in_round() && is_allowed(link));
        let next = idle.min_by_key(|(urgency, link)| (Reverse(*urgency), link.round_at()));
        if let Some((urgency, link)) = next
            && self.due_at(urgency) <= cx.now
        {
            self.charge(urgency, cx.now);
            let weight = self.wanted.remove(&link.id).map_or(Weight::Light, |it| it.weight);
            // Without pushes, nothing can be on its way.
            return Some((link.id, if link.short.is_some() { weight } else { Weight::Full }));
        }
        let due_at = next.map(|(urgency, _)| self.due_at(urgency));
        self.next_at = due_at.into_iter().chain(focus).min().unwrap_or(Duration::MAX);
        let pushless = cx.links.outbound().filter(|link| link.short.is_none()).map(|link| link.id);
        self.pushless = pushless.filter(|id| !self.wanted.contains_key(id)).collect();
        None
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

    /// Accounts for a round that starts.
    fn charge(&mut self, urgency: Option<Urgency>, now: Duration) {
        if urgency == Some(Urgency::Early) {
            self.lendable = self.lendable.saturating_sub(1);
            self.periodic_at += TICK;
        }
        if urgency > Some(Urgency::Paced) {
            return;
        }
        self.full_at = self.full_at.max(now) + TICK / ROUNDS_PER_TICK;
        if self.periodic_at <= now {
            self.lendable = (self.lendable + LENT_ROUNDS).min(2 * LENT_ROUNDS);
        }
        // Add jitter, so that nodes that start together do not stay in lockstep.
        self.periodic_at = now + TICK.mul_f64(0.75 + self.rng.f64() / 2.0);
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
