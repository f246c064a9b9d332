//! The members that have a gossiper, as their *cards* describe them, and which a host can call.
//! A card is a text that is gossiped with a member's map.

use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::vec::Vec;
use core::mem;

use fastrand::Rng;

use crate::gossiper::call::Callee;
use crate::gossiper::card::{Card, Tag, card_of, is_arriving, tag_of};
use crate::gossiper::config::{LINK_PARTS, Pace, transmission_ms};
use crate::gossiper::member::{Health, Member, mark};
use crate::gossiper::relays::Neighbours;
use crate::gossiper::route::Route;
use crate::ground::membership::{MemberState, Status};
use crate::host::Host;
use crate::maps::copy::Replica;
use crate::random;
use crate::state::view::View;
use crate::warnings::warning::Warning;
use crate::wire::short::ShortId;

const MAX_EVICTED: usize = 16;
const MAX_ANSWERERS: usize = 16;

/// An evicted member is called for this many of its failure timeouts, by default for an hour. Later
/// its address may belong to another program.
const EVICTED_TIMEOUTS: u64 = 360;

#[derive(Debug)]
pub(super) struct Members {
    pace: Pace,
    own: ShortId,
    all: BTreeMap<ShortId, Member>,
    by_tag: BTreeMap<Tag, ShortId>,
    /// The members that have neither failed nor stopped, in ascending order.
    live: Vec<ShortId>,
    /// The members that have answered last.
    answerers: VecDeque<ShortId>,
    /// The addresses of the members that were evicted last, and until when to call them. A network
    /// partition can outlast an eviction.
    evicted: Vec<(Vec<u8>, u64)>,
    neighbours: Neighbours,
    /// The members with neighbours that answer this host, or to which a chain leads from those.
    connected: BTreeSet<ShortId>,
    /// Whether a member with neighbours has come into reach since `connected` was derived.
    may_have_new_chains: bool,
}

/// The members whose chains have changed.
pub(super) struct ChainChanges {
    pub(super) gained: BTreeSet<ShortId>,
    pub(super) lost: BTreeSet<ShortId>,
}

// The list of members, read from their cards.
impl Members {
    pub(super) fn new(view: &View, pace: Pace) -> Self {
        Members {
            pace,
            own: view.own_short(),
            all: BTreeMap::new(),
            by_tag: BTreeMap::new(),
            live: Vec::new(),
            answerers: VecDeque::new(),
            evicted: Vec::new(),
            neighbours: Neighbours::default(),
            connected: BTreeSet::new(),
            may_have_new_chains: false,
        }
    }

    /// Returns the members that are new or have a new version, and are not marked as alive.
    pub(super) fn read_cards(&mut self, view: &View, now: u64) -> Vec<ShortId> {
        // A host can change its id.
        self.own = view.own_short();
        let mut unproven = Vec::new();
        let mut members = Vec::new();
        let mut known = mem::take(&mut self.all).into_values().peekable();
        for (short, copy) in view.copies.others() {
            while known.next_if(|old| old.short < short).is_some() {}
            let old = known.next_if(|old| old.short == short);
            if copy.status == Status::Evicted
                && let Some(old) = &old
            {
                self.remember_evicted(&old.card, now);
            }
            if copy.status != Status::Present {
                continue;
            }
            if old.as_ref().is_some_and(|old| old.tag == tag_of(copy)) {
                members.extend(old);
                continue;
            }
            let Some(member) = self.read_card(view, short, copy, old, now) else { continue };
            // The rest of a map that was written before a verdict is no reason for a call.
            let is_rest = member.health == Health::Failed && copy.reached() <= member.first_horizon;
            let is_marked_alive = copy.extras.member_state == MemberState::Alive;
            if !is_marked_alive && !member.card.is_stopped && !is_rest {
                unproven.push(short);
            }
            members.push(member);
        }
        self.all = members.into_iter().map(|member| (member.short, member)).collect();
        self.by_tag = self.all().map(|member| (member.tag, member.short)).collect();
        self.live = self.all().filter(|it| it.health.is_live()).map(|it| it.short).collect();
        unproven
    }

    /// Returns the member with a new version of a map, unless that has no card.
    fn read_card(
        &self,
        view: &View,
        short: ShortId,
        copy: &Replica,
        old: Option<Member>,
        now: u64,
    ) -> Option<Member> {
        let Some(mut member) = old else {
            return Some(Member::new(short, card_of(view, copy)?, copy, now));
        };
        let card = match card_of(view, copy) {
            Some(card) => card,
            // Keep the old card while the map is still arriving: the new card can come last.
            None if is_arriving(copy) && !member.card.address.is_empty() => member.card.clone(),
            None => return None,
        };
        // A way through NAT lasts only while it is used, and only neighbours keep using it.
        let stays_neighbour = card.relays.contains(&self.own) || self.is_neighbour(short);
        if card.relays != member.card.relays && !stays_neighbour && member.route.is_detour() {
            member.route = Route::new(&card.address);
        }
        member.on_version(card, copy, now);
        Some(member)
    }

    fn remember_evicted(&mut self, card: &Card, now: u64) {
        self.evicted.truncate(MAX_EVICTED - 1);
        let until = now + EVICTED_TIMEOUTS * card.timeout_ms;
        self.evicted.insert(0, (card.address.clone(), until));
    }

    /// Adds a member whose map is still arriving, and which has answered at `address`. It could die
    /// before its card arrives. Without an address, only other members can check it.
    pub(super) fn meet(&mut self, view: &View, short: ShortId, address: &[u8], now: u64) {
        let is_new = |copy: &&Replica| is_arriving(copy) && card_of(view, copy).is_none();
        if let Some(copy) = view.copies.at(short).filter(is_new) {
            let Pace { timeout_ms, bytes_per_second, .. } = self.pace;
            let card =
                Card { address: address.into(), timeout_ms, bytes_per_second, ..Card::default() };
            self.insert(Member::new(short, card, copy, now));
        }
    }

    fn insert(&mut self, member: Member) {
        self.list(member.short, member.health.is_live());
        self.by_tag.insert(member.tag, member.short);
        self.all.insert(member.short, member);
    }

    /// Removes a member that has turned out to have no gossiper.
    pub(super) fn remove(&mut self, short: ShortId) {
        self.all.remove(&short);
        self.list(short, false);
    }

    /// Marks new members as suspect if the sender of their maps does not know them to be alive.
    pub(super) fn on_unheard(&self, host: &mut Host, shorts: Vec<ShortId>) {
        for short in shorts.into_iter().filter(|short| !self.all.contains_key(short)) {
            if host.view().copies.at(short).is_some_and(|copy| card_of(host.view(), copy).is_some())
            {
                mark(host, short, MemberState::Suspect);
            }
        }
    }

    /// Takes over a peer's verdicts on new members. If one is wrong, the member's next version or
    /// its next call leads to a correction.
    pub(super) fn on_failed(&mut self, host: &mut Host, shorts: Vec<ShortId>, now: u64) {
        for short in shorts {
            if !self.all.contains_key(&short)
                && let Some(copy) = host.view().copies.other(short)
                && let Some(card) = card_of(host.view(), copy)
            {
                let member = Member::new(short, card, copy, now);
                self.insert(Member { health: Health::Failed, ..member });
                mark(host, short, MemberState::Failed);
            }
        }
    }

    pub(super) fn set_health(&mut self, short: ShortId, health: Health) {
        let Some(member) = self.all.get_mut(&short) else { return };
        member.health = health;
        self.list(short, health.is_live());
    }

    fn list(&mut self, short: ShortId, is_live: bool) {
        match self.live.binary_search(&short) {
            Ok(at) if !is_live => drop(self.live.remove(at)),
            Err(at) if is_live => self.live.insert(at, short),
            _ => {}
        }
    }

    pub(super) fn get(&self, short: ShortId) -> Option<&Member> {
        self.all.get(&short)
    }

    /// Returns the member whose last read version has this tag.
    pub(super) fn tagged(&self, tag: Tag) -> Option<&Member> {
        self.get(*self.by_tag.get(&tag)?)
    }

    /// Returns a member to change. Its health changes only by [`set_health`](Members::set_health).
    pub(super) fn get_mut(&mut self, short: ShortId) -> Option<&mut Member> {
        self.all.get_mut(&short)
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &Member> {
        self.all.values()
    }

    pub(super) fn count(&self) -> usize {
        self.all.len()
    }

    /// The members that have neither failed nor stopped, in ascending order.
    pub(super) fn live(&self) -> &[ShortId] {
        &self.live
    }

    pub(super) fn callee(&self, short: ShortId) -> Option<Callee> {
        Some(self.get(short)?.callee())
    }

    /// Returns a member, unless it is in doubt or has failed.
    pub(super) fn undoubted(&self, short: ShortId) -> Option<&Member> {
        self.get(short).filter(|it| it.health.is_undoubted())
    }

    pub(super) fn has_any(&self, health: Health) -> bool {
        self.all().any(|member| member.health == health)
    }

    /// The times of this host's verdicts `since` some time, on the members that were alive
    /// together. So the lives of a crash loop count once.
    pub(super) fn joint_verdicts(&self, since: u64) -> Vec<u64> {
        let is_lost = |it: &&Member| it.health == Health::Failed && it.verdict_at >= Some(since);
        let lost = || self.all().filter(is_lost);
        let first_end = lost().map(|it| it.heard_at.unwrap_or(it.known_since)).min();
        let joint = lost().filter(|it| Some(it.known_since) <= first_end);
        joint.filter_map(|it| it.verdict_at).collect()
    }

    /// Whether all other members have failed.
    pub(super) fn have_all_failed(&self) -> bool {
        self.live.is_empty() && self.has_any(Health::Failed)
    }

    /// The number of live members with a lower short id than this host's.
    pub(super) fn own_rank(&self) -> usize {
        self.live.partition_point(|other| *other < self.own)
    }

    /// Whether some live member was known at the start, as from a file, or has answered and has not
    /// restarted since `time`. A crash loop could bring other members for ever.
    pub(super) fn has_source(&self, time: u64) -> bool {
        let is_steady = |it: &Member| it.is_direct() && it.life.known_since <= time;
        self.all().any(|it| it.health.is_live() && (it.known_since == 0 || is_steady(it)))
    }

    /// Whether the host has all that each live member had written when the host learned of it. A
    /// compaction can have replaced these writes. Only the members count that it knew at `time`.
    pub(super) fn have_arrived(&self, view: &View, time: u64) -> bool {
        self.all().filter(|it| it.health.is_live() && it.known_since <= time).all(|member| {
            view.copies.at(member.short).is_none_or(|copy| {
                copy.reached() >= member.first_horizon && copy.catch_up().is_none()
            })
        })
    }
}

// The routes to the members.
impl Members {
    pub(super) fn route(&self, short: ShortId) -> Option<&Route> {
        Some(&self.get(short)?.route)
    }

    /// Whether a member is live, and no call to it is overdue.
    pub(super) fn is_in_reach(&self, short: ShortId) -> bool {
        self.get(short).is_some_and(|it| it.health.is_live() && !it.route.is_broken())
    }

    pub(super) fn is_direct(&self, short: ShortId) -> bool {
        self.get(short).is_some_and(Member::is_direct)
    }

    /// Whether a call to a member is likely to get an answer.
    pub(super) fn is_callable(&self, short: ShortId) -> bool {
        self.is_in_reach(short) && !self.is_left_to_others(short)
    }

    /// Records that a member has answered a call to `called`. Returns whether its address changes.
    pub(super) fn on_answer(&mut self, short: ShortId, called: &Callee, now: u64) -> bool {
        let Some(Member { route, card, answered_at, .. }) = self.all.get_mut(&short) else {
            return false;
        };
        *answered_at = Some(now);
        let is_other = route.address() != called.address;
        // A seed may lead to another member next time, so it replaces no address that works.
        let is_proof = !is_other || called.member.is_some() || route.is_broken();
        if is_proof {
            route.on_answer(&called.address, called.trip_ms, now);
        }
        self.evicted.retain(|(address, _)| *address != card.address);
        self.answerers.retain(|other| *other != short);
        self.answerers.truncate(MAX_ANSWERERS - 1);
        self.answerers.push_front(short);
        is_proof && is_other
    }

    /// Some of the members that have answered last.
    pub(super) fn answerers(&self) -> impl Iterator<Item = ShortId> {
        self.answerers.iter().copied()
    }

    /// Records that another host has got a call to `called`.
    pub(super) fn on_wrong_host(&mut self, called: &Callee, now: u64) {
        if let Some(member) = called.member.and_then(|short| self.all.get_mut(&short)) {
            member.route.on_wrong_host(&called.address, now);
        }
    }

    /// Warns if a member is alive well after its address has begun to lead to another host. That a
    /// new process takes over the address of a dead one is normal. A host behind NAT can also have
    /// the same private address as another one. Both then have relays.
    pub(super) fn check_address(&mut self, host: &mut Host, short: ShortId, own: &Card) {
        let is_relayed = self.is_relayed(short);
        if let Some(Member { route, card, heard_at: Some(heard_at), .. }) = self.all.get_mut(&short)
            && !is_relayed
            && (card.relays.is_empty() || own.relays.is_empty())
            && route.take_misleading(heard_at.saturating_sub(card.timeout_ms / 2))
            && let Some(id) = host.view().copies.at(short).map(|copy| copy.id.clone())
        {
            host.add_warning(Warning::WrongHost {
                id: id.to_vec(),
                address: card.address.to_vec(),
            });
        }
    }

    pub(super) fn any_evicted(&mut self, rng: &mut Rng, now: u64) -> Option<Vec<u8>> {
        self.evicted.retain(|(_, until)| now < *until);
        random::choose(rng, &self.evicted).map(|(address, _)| address.clone())
    }

    /// Takes `len` bytes that a member has not asked for from this host's share of its link.
    /// Returns whether they fit. A member that is at least as fast as this host needs no shares,
    /// because this host's own limit protects it.
    pub(super) fn spend(&mut self, short: ShortId, len: usize, now: u64) -> bool {
        let Some(Member { card, route, .. }) = self.all.get_mut(&short) else { return false };
        if (1..=card.bytes_per_second).contains(&self.pace.bytes_per_second) {
            return true;
        }
        // A member with relays gets little from anybody else.
        let is_relay = card.relays.contains(&self.own);
        let senders = if is_relay { card.relays.len() } else { self.live.len() };
        let shares = LINK_PARTS as usize * senders;
        let ms = transmission_ms(len.saturating_mul(shares), card.bytes_per_second);
        // If all senders use their whole burst at once, the member still answers in time.
        route.occupy(ms, card.timeout_ms / 2, now)
    }
}

// The chains of relays.
impl Members {
    /// Reads the relays on all cards. The next [`connect`](Members::connect) follows them.
    pub(super) fn read_relays(&mut self, own_relays: &[ShortId]) {
        self.may_have_new_chains = true;
        self.neighbours = Neighbours::default();
        self.neighbours.add(self.own, own_relays);
        let mut needs = Vec::from_iter(own_relays.iter().map(|it| (*it, self.pace.timeout_ms)));
        for member in self.all.values_mut() {
            self.neighbours.add(member.short, &member.card.relays);
            needs.extend(member.card.relays.iter().map(|it| (*it, member.card.timeout_ms)));
            member.watch_ms = member.card.timeout_ms;
        }
        for (relay, timeout_ms) in needs {
            if let Some(relay) = self.all.get_mut(&relay) {
                relay.watch_ms = relay.watch_ms.min(timeout_ms);
            }
        }
    }

    /// Records that a member has begun to answer, or is no longer in doubt.
    pub(super) fn on_reachable(&mut self, short: ShortId) {
        self.may_have_new_chains |= self.neighbours.has_any(short);
    }

    pub(super) const fn may_have_new_chains(&self) -> bool {
        self.may_have_new_chains
    }

    /// Follows the chains again. A member that has one is no longer cut off.
    pub(super) fn connect(&mut self) -> ChainChanges {
        self.may_have_new_chains = false;
        // An old answer does not show that a member has outlived its relays.
        let is_start = |short| {
            self.get(short).is_some_and(|it| it.is_direct() && !self.is_stranded(short, &it.card))
        };
        let connected = self.neighbours.chains(is_start, |short| self.is_sound(short));
        let before = mem::replace(&mut self.connected, connected);
        let gained = &self.connected - &before;
        for short in &gained {
            if let Some(member) = self.all.get_mut(short)
                && member.health == Health::CutOff
            {
                member.health = Health::Alive;
            }
        }
        ChainChanges { gained, lost: &before - &self.connected }
    }

    /// Whether a member is live, and no card has an open doubt about it.
    fn is_sound(&self, short: ShortId) -> bool {
        self.get(short).is_some_and(|it| it.health.is_live() && it.health != Health::Doubted)
    }

    /// Whether the owner of a card has relays, but no sound neighbour.
    pub(super) fn is_stranded(&self, short: ShortId, card: &Card) -> bool {
        !card.relays.is_empty()
            && !self.neighbours.of(short).any(|it| it == self.own || self.is_sound(it))
    }

    pub(super) const fn neighbours(&self) -> &Neighbours {
        &self.neighbours
    }

    pub(super) const fn own(&self) -> ShortId {
        self.own
    }

    /// Whether some member names this host as its relay.
    pub(super) fn is_own_host_relay(&self) -> bool {
        let mut neighbours = self.neighbours.of(self.own).filter_map(|it| self.get(it));
        neighbours.any(|it| it.card.relays.contains(&self.own))
    }

    pub(super) fn is_neighbour(&self, short: ShortId) -> bool {
        self.neighbours.are_linked(self.own, short)
    }

    /// Whether the neighbours of a member watch it for this host.
    pub(super) fn is_relayed(&self, short: ShortId) -> bool {
        self.connected.contains(&short) && !self.is_neighbour(short) && !self.is_direct(short)
    }

    /// Whether a member can be silent although it is alive: it has relays, is not in doubt, and is
    /// no neighbour of this host. A way through NAT closes when it is not used.
    pub(super) fn may_be_out_of_reach(&self, short: ShortId) -> bool {
        let has_relays = self.undoubted(short).is_some_and(|it| !it.card.relays.is_empty());
        has_relays && !self.is_neighbour(short)
    }

    /// Whether a member is relayed, or was until it came into doubt.
    pub(super) fn is_left_to_others(&self, short: ShortId) -> bool {
        if !self.neighbours.has_any(short) || self.is_neighbour(short) || self.is_direct(short) {
            return false;
        }
        self.connected.contains(&short) || self.undoubted(short).is_none()
    }
}
