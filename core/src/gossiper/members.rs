//! The members that have a gossiper: their addresses, and who is alive. Suspicion works as in SWIM.
//! Each member publishes its address and its doubts on its *card*, a text gossiped with its map.
//!
//! 1. A host that calls a member in vain for half of its failure timeout publishes a *doubt*.
//! 2. The member refutes that with any newer version of its map.
//! 3. Each host that sees the doubt *checks* the member for the other half, also via other members.
//! 4. The member has failed if there is neither an answer nor a newer version. Either revives it.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::string::ToString;
use alloc::vec::Vec;
use core::mem;

use fastrand::Rng;

use crate::gossiper::calls::{Call, Callee, Purpose};
use crate::gossiper::card::{Card, MAX_DOUBTS, Tag, card_of, tag_of};
use crate::gossiper::config::{LINK_PARTS, Pace, transfer_ms};
use crate::gossiper::problem::Problem;
use crate::gossiper::route::Route;
use crate::ground::membership::{MemberState, Status};
use crate::host::Host;
use crate::maps::copy::Replica;
use crate::random;
use crate::state::view::View;
use crate::wire::bounds::MIN_BUDGET;
use crate::wire::short::{ShortId, keyed_hash};

/// The number of further members that a host pings when one is *overdue*: slow to answer a call.
const SPREAD: usize = 8;

const MAX_EVICTED: usize = 16;

/// An evicted member is called for this many of its failure timeouts, by default for an hour. Later
/// its address may belong to another program.
const EVICTED_TIMEOUTS: u64 = 360;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Health {
    Alive,
    Doubted,
    /// The member was doubted, but has since shown a sign of life without writing a new version.
    Cleared,
    Failed,
    Stopped,
}

impl Health {
    const fn is_live(self) -> bool {
        !matches!(self, Health::Failed | Health::Stopped)
    }
}

#[derive(Debug)]
struct Member {
    card: Card,
    tag: Tag,
    health: Health,
    known_since: u64,
    /// The generation and the newest version that its map was then known to have.
    first_horizon: (u64, u64),
    /// The time of its last answer or new version.
    heard_at: Option<u64>,
    route: Route,
    /// Until this time, `on_overdue` does not pick this member for another ping.
    spared_until: u64,
}

impl Member {
    fn new(card: Card, copy: &Replica, known_since: u64) -> Self {
        Member {
            route: Route::new(&card.address),
            card,
            tag: tag_of(copy),
            health: Health::Alive,
            known_since,
            first_horizon: (copy.generation, copy.horizon),
            heard_at: None,
            spared_until: 0,
        }
    }

    fn callee(&self, short: ShortId) -> Callee {
        Callee {
            address: self.route.address().into(),
            member: Some(short),
            timeout_ms: self.card.timeout_ms,
            trip_ms: self.route.trip_ms().max(transfer_ms(MIN_BUDGET, self.card.bytes_per_second)),
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct Members {
    all: BTreeMap<ShortId, Member>,
    /// The members that have neither failed nor stopped, in ascending order.
    live: Vec<ShortId>,
    /// The addresses of the members that were evicted last, and until when to call them. A network
    /// partition can outlast an eviction.
    evicted: Vec<(Vec<u8>, u64)>,
    /// The doubts on all cards.
    doubts: BTreeSet<Tag>,
    own: Card,
    /// The card that this host has last published, and the host's generation at that time.
    published: Option<(Card, u64)>,
    /// The host's `change_count` and `member_change_count` when the cards were last read.
    seen: Option<(u64, u64)>,
    /// The earliest time to read the cards again. Reading them is slow in a large cluster.
    next_look: u64,
}

impl Members {
    pub(super) fn new(host: &mut Host, address: Vec<u8>, pace: Pace) -> Self {
        let Pace { timeout_ms, bytes_per_second, .. } = pace;
        let own = Card { address, timeout_ms, bytes_per_second, ..Card::default() };
        let mut members = Members { own, ..Members::default() };
        members.publish(host);
        // Members restored from a file may have ended long ago, so mark them as suspect.
        let view = host.view();
        let known = view
            .copies
            .others()
            .filter(|(_, copy)| copy.is_running() && card_of(view, copy).is_some());
        for short in Vec::from_iter(known.map(|(short, _)| short)) {
            mark(host, short, MemberState::Suspect);
        }
        members
    }

    pub(super) fn due(&self, host: &Host) -> Option<u64> {
        self.seen.is_none_or(|seen| seen.1 != host.member_change_count()).then_some(self.next_look)
    }

    /// Reads the cards and versions that have changed. Returns the calls that this needs. With
    /// `is_thorough`, it does so at once, and also after writes that concern no card.
    pub(super) fn follow(
        &mut self,
        host: &mut Host,
        now: u64,
        is_thorough: bool,
    ) -> Vec<(Callee, Purpose)> {
        let has_changed = self.seen.is_none_or(|seen| seen.0 != host.change_count());
        if !(is_thorough && has_changed || self.due(host).is_some_and(|at| at <= now)) {
            return Vec::new();
        }
        let mut calls = Vec::new();
        let unproven = self.read_cards(host.view(), now);
        self.own.doubts.retain(|tag| self.all.values().any(|member| member.tag == *tag));
        let cards = self.all.values().map(|member| &member.card).chain([&self.own]);
        self.doubts = cards.flat_map(|card| &card.doubts).copied().collect();
        // Add doubted members whose cards have not arrived. Their addresses are unknown, so they
        // can only be checked through other members.
        for (short, copy) in host.view().copies.others().filter(|(_, copy)| is_arriving(copy)) {
            if self.doubts.contains(&tag_of(copy)) && !self.all.contains_key(&short) {
                self.meet(host.view(), short, &[], now);
            }
        }
        for (short, member) in &mut self.all {
            if member.card.is_stopped {
                member.health = Health::Stopped;
                mark(host, *short, MemberState::Stopped);
            } else if member.health == Health::Alive && self.doubts.contains(&member.tag) {
                member.health = Health::Doubted;
                // Mark a newly discovered member as suspect at once: the doubt may be very old.
                if member.heard_at.is_none()
                    && now < member.known_since + member.card.timeout_ms / 2
                {
                    mark(host, *short, MemberState::Suspect);
                }
                calls.push((member.callee(*short), Purpose::Check));
            }
        }
        for (short, member) in unproven.into_iter().map(|short| (short, &self.all[&short])) {
            // Ping the member, because a version that has only just arrived may still be old.
            calls.push((member.callee(short), Purpose::Ping));
            if member.heard_at.is_some() && member.health == Health::Alive {
                mark(host, short, MemberState::Alive);
            }
        }
        self.list_live();
        self.seen = Some((host.change_count(), host.member_change_count()));
        self.next_look = now + self.all.len() as u64 / 8;
        calls
    }

    /// Returns the members that are new or have a new version, and are not marked as alive.
    fn read_cards(&mut self, view: &View, now: u64) -> Vec<ShortId> {
        let mut unproven = Vec::new();
        let mut known = mem::take(&mut self.all).into_iter().peekable();
        let members = view.copies.others().filter_map(|(short, copy)| {
            while known.next_if(|(other, _)| *other < short).is_some() {}
            let old = known.next_if(|(other, _)| *other == short).map(|(_, old)| old);
            if copy.status == Status::Evicted
                && let Some(Member { card, .. }) = &old
            {
                self.evicted.truncate(MAX_EVICTED - 1);
                let until = now + EVICTED_TIMEOUTS * card.timeout_ms;
                self.evicted.insert(0, (card.address.clone(), until));
            }
            if copy.status != Status::Present {
                return None;
            }
            let tag = tag_of(copy);
            if old.as_ref().is_some_and(|old| old.tag == tag) {
                return Some((short, old?));
            }
            let card = match (card_of(view, copy), &old) {
                (Some(card), _) => card,
                // Keep the old card while the map is still arriving: the new card can come last.
                (None, Some(old)) if is_arriving(copy) && !old.card.address.is_empty() => {
                    old.card.clone()
                }
                (None, _) => return None,
            };
            if copy.extras.member_state != MemberState::Alive && !card.is_stopped {
                unproven.push(short);
            }
            let member = match old {
                // The rest of a map that was written before the verdict is no sign of life.
                Some(old)
                    if old.health == Health::Failed && copy.reached() <= old.first_horizon =>
                {
                    Member { card, tag, ..old }
                }
                Some(mut old) => {
                    if !old.health.is_live() || old.card.address != card.address {
                        old.route = Route::new(&card.address);
                    }
                    Member { card, tag, health: Health::Alive, heard_at: Some(now), ..old }
                }
                None => Member::new(card, copy, now),
            };
            Some((short, member))
        });
        self.all = members.collect();
        unproven
    }

    /// Adds a member whose map is still arriving, and which has answered at `address`. It could die
    /// before its card arrives.
    pub(super) fn meet(&mut self, view: &View, short: ShortId, address: &[u8], now: u64) {
        let is_new = |copy: &&Replica| is_arriving(copy) && card_of(view, copy).is_none();
        if let Some(copy) = view.copies.at(short).filter(is_new) {
            let card = Card { address: address.into(), doubts: Vec::new(), ..self.own };
            self.all.insert(short, Member::new(card, copy, now));
            self.list_live();
        }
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
    /// its next call corrects it.
    pub(super) fn on_failed(&mut self, host: &mut Host, shorts: Vec<ShortId>, now: u64) {
        for short in shorts {
            if !self.all.contains_key(&short)
                && let Some(copy) = host.view().copies.other(short)
                && let Some(card) = card_of(host.view(), copy)
            {
                let member = Member::new(card, copy, now);
                self.all.insert(short, Member { health: Health::Failed, ..member });
                mark(host, short, MemberState::Failed);
            }
        }
    }

    fn list_live(&mut self) {
        let live = self.all.iter().filter(|(_, member)| member.health.is_live());
        self.live = live.map(|(short, _)| *short).collect();
    }

    /// Writes this host's card if that has changed, or to refute a doubt. A host that cannot write
    /// tries again at the next call.
    pub(super) fn publish(&mut self, host: &mut Host) {
        let own = host.data.own();
        let generation = own.generation;
        let is_current =
            self.published.as_ref().is_some_and(|it| (&it.0, it.1) == (&self.own, generation));
        let is_doubted = !self.doubts.is_empty() && self.doubts.contains(&tag_of(own));
        if is_current && !is_doubted || own.status != Status::Present || host.has_stopped {
            return;
        }
        match host.set_card(self.own.to_string().as_bytes()) {
            Ok(_) => self.published = Some((self.own.clone(), generation)),
            Err(error) => Problem::CannotPublish(error).report(host),
        }
    }

    /// Warns if another gossiper has replaced this host's card.
    pub(super) fn check_own_card(&self, host: &mut Host) {
        if self.published.is_some()
            && let Some(card) = card_of(host.view(), host.data.own())
            && card.address != self.own.address
        {
            Problem::SecondGossiper(&card.address).report(host);
        }
    }

    /// Records that a member has answered a call to `called`. Returns whether its address changes.
    pub(super) fn on_answer(
        &mut self,
        host: &mut Host,
        short: ShortId,
        called: &Callee,
        now: u64,
    ) -> bool {
        let Some(Member { route, card, .. }) = self.all.get_mut(&short) else { return false };
        let is_other = route.address() != called.address;
        // A seed may lead to another member next time, so it replaces no address that works.
        let is_proof = !is_other || called.member.is_some() || route.is_broken();
        if is_proof {
            route.on_answer(&called.address, called.trip_ms, now);
        }
        self.evicted.retain(|(address, _)| *address != card.address);
        self.on_sign_of_life(host, short, now);
        is_proof && is_other
    }

    /// Records that another host has got a call to `called`.
    pub(super) fn on_wrong_host(&mut self, called: &Callee, now: u64) {
        if let Some(member) = called.member.and_then(|short| self.all.get_mut(&short)) {
            member.route.on_wrong_host(&called.address, now);
        }
    }

    /// Warns if a member is alive well after its address has begun to lead to another host. That a
    /// new process takes over the address of a dead one is normal.
    pub(super) fn check_address(&mut self, host: &mut Host, short: ShortId) {
        if let Some(Member { route, card, heard_at: Some(heard_at), .. }) = self.all.get_mut(&short)
            && route.take_misleading(heard_at.saturating_sub(card.timeout_ms / 2))
            && let Some(id) = host.view().copies.at(short).map(|copy| copy.id.clone())
        {
            Problem::WrongHost { id: &id, address: &card.address }.report(host);
        }
    }

    /// The time since a member's last answer to this host.
    pub(super) fn silence_ms(&self, short: ShortId, now: u64) -> Option<u64> {
        Some(now - self.all.get(&short)?.route.answered_at()?)
    }

    pub(super) fn on_sign_of_life(&mut self, host: &mut Host, short: ShortId, now: u64) {
        let Some(member) = self.all.get_mut(&short) else { return };
        member.heard_at = Some(now);
        match member.health {
            Health::Alive | Health::Cleared => {}
            // It still answers for a moment. If it returns, it writes a new card.
            Health::Stopped => return,
            Health::Doubted => member.health = Health::Cleared,
            Health::Failed => {
                member.health = Health::Cleared;
                self.list_live();
            }
        }
        mark(host, short, MemberState::Alive);
    }

    /// Records that a member is overdue. Returns whom to ping: that member at another address, and
    /// further members, which may be down too.
    pub(super) fn on_overdue(&mut self, short: ShortId, now: u64) -> Vec<Callee> {
        let mut callees = Vec::new();
        let Some(member) = self.all.get_mut(&short) else { return callees };
        let was_broken = member.route.is_broken();
        if let Some(address) = member.route.on_overdue() {
            callees.push(Callee { address: address.into(), ..member.callee(short) });
        }
        if was_broken {
            return callees;
        }
        let (before, after) = self.live.split_at(self.rank(short));
        let others = after.iter().chain(before).filter_map(|short| {
            let member = self
                .all
                .get_mut(short)
                .filter(|it| !it.route.is_broken() && it.spared_until <= now)?;
            member.spared_until = now + member.card.timeout_ms;
            Some(member.callee(*short))
        });
        callees.extend(others.take(SPREAD));
        callees
    }

    /// Records that a call has had no answer. Returns the member, if it now needs a check.
    pub(super) fn on_silence(&mut self, host: &mut Host, call: &Call) -> Option<Callee> {
        let (short, is_check) = (call.callee.member?, call.purpose == Purpose::Check);
        let member = self.all.get_mut(&short)?;
        if member.heard_at > Some(call.started) || call.purpose == Purpose::Challenge {
            return None;
        }
        let (tag, callee) = (member.tag, member.callee(short));
        match member.health {
            Health::Alive | Health::Cleared if !is_check => {
                member.health = Health::Doubted;
                self.make_room_for_doubt();
                self.add_doubt(tag);
                return Some(callee);
            }
            Health::Doubted if is_check => {
                member.health = Health::Failed;
                mark(host, short, MemberState::Failed);
                self.list_live();
            }
            // Publish the doubt again if no card has it, as its first publisher may have left. New
            // hosts must still see the doubt, and so must the member, to refute it when it returns.
            Health::Failed => self.add_doubt(tag),
            Health::Alive | Health::Cleared | Health::Doubted | Health::Stopped => {}
        }
        None
    }

    fn add_doubt(&mut self, tag: Tag) {
        if self.own.doubts.len() < MAX_DOUBTS && self.doubts.insert(tag) {
            self.own.doubts.push(tag);
        }
    }

    fn make_room_for_doubt(&mut self) {
        let is_open = |tag: &Tag| self.live.iter().any(|short| self.all[short].tag == *tag);
        if self.own.doubts.len() == MAX_DOUBTS && !is_open(&self.own.doubts[0]) {
            self.own.doubts.remove(0);
        }
    }

    pub(super) fn is_doubted_since(&self, short: ShortId, since: u64) -> bool {
        self.all
            .get(&short)
            .is_some_and(|it| it.health == Health::Doubted && it.heard_at <= Some(since))
    }
}

// The choice of members to call.
impl Members {
    pub(super) fn callee(&self, short: ShortId) -> Option<Callee> {
        Some(self.all.get(&short)?.callee(short))
    }

    /// Returns a member, unless it is in doubt or has failed.
    pub(super) fn undoubted(&self, short: ShortId) -> Option<Callee> {
        let is_undoubted = |it: &&Member| matches!(it.health, Health::Alive | Health::Cleared);
        Some(self.all.get(&short).filter(is_undoubted)?.callee(short))
    }

    /// Whether a member is live, and answers at its address.
    pub(super) fn is_in_reach(&self, short: ShortId) -> bool {
        self.live.binary_search(&short).is_ok() && !self.all[&short].route.is_broken()
    }

    /// The number of live members with a lower short id.
    pub(super) fn rank(&self, short: ShortId) -> usize {
        self.live.partition_point(|other| *other < short)
    }

    pub(super) const fn live_count(&self) -> usize {
        self.live.len()
    }

    /// Whether the host has all that each live member had written when the host learned of it.
    /// A compaction can have replaced these writes by later ones.
    pub(super) fn have_arrived(&self, view: &View) -> bool {
        self.live.iter().all(|short| {
            let first_horizon = self.all[short].first_horizon;
            let copy = view.copies.at(*short);
            copy.is_none_or(|copy| copy.reached() >= first_horizon && copy.catch_up().is_none())
        })
    }

    pub(super) fn is_alone(&self, host: &Host) -> bool {
        self.live.is_empty() && self.due(host).is_none()
    }

    /// Returns the member to gossip with in an interval. All hosts derive the same offset from
    /// `interval`, and go that far from their own position in the sorted, circular list of members.
    /// So each member gets one call if the clocks agree.
    pub(super) fn for_interval(&self, own: ShortId, interval: u64) -> Option<Callee> {
        let places = keyed_hash(interval, 0, b"").checked_rem(self.live.len() as u64)? as usize;
        self.callee(self.live[(self.rank(own) + places) % self.live.len()])
    }

    /// Returns up to `count` random live members that `is_wanted` accepts. It takes the unreachable
    /// ones only if there is no other.
    pub(super) fn pick(
        &self,
        rng: &mut Rng,
        count: usize,
        is_wanted: impl Fn(ShortId) -> bool,
    ) -> Vec<Callee> {
        let mut rest = self.live.clone();
        let mut picked = Vec::new();
        let mut unreachable = None;
        while picked.len() < count && !rest.is_empty() {
            let short = rest.swap_remove(random::below(rng, rest.len()));
            match &self.all[&short] {
                _ if !is_wanted(short) => {}
                member if member.route.is_broken() => unreachable = Some(short),
                member => picked.push(member.callee(short)),
            }
        }
        if picked.is_empty()
            && let Some(short) = unreachable
        {
            picked.push(self.all[&short].callee(short));
        }
        picked
    }

    pub(super) fn has_failed_ones(&self) -> bool {
        self.all.values().any(|member| member.health == Health::Failed)
    }

    pub(super) fn has_stopped_ones(&self) -> bool {
        self.all.values().any(|member| member.health == Health::Stopped)
    }

    pub(super) fn any_evicted(&mut self, rng: &mut Rng, now: u64) -> Option<Vec<u8>> {
        self.evicted.retain(|(_, until)| now < *until);
        random::choose(rng, &self.evicted).map(|(address, _)| address.clone())
    }

    /// Picks a member that has failed or stopped.
    pub(super) fn any_absent(&self, rng: &mut Rng) -> Option<Callee> {
        let count = self.all.len() - self.live.len();
        if count == 0 {
            return None;
        }
        let mut absent = self.all.iter().filter(|(_, member)| !member.health.is_live());
        let (short, member) = absent.nth(random::below(rng, count))?;
        let address = if rng.bool() { member.route.address() } else { &member.card.address };
        Some(Callee { address: address.into(), ..member.callee(*short) })
    }

    pub(super) fn route(&self, short: ShortId) -> Option<&Route> {
        Some(&self.all.get(&short)?.route)
    }

    pub(super) fn has_failed(&self, short: ShortId) -> bool {
        self.all.get(&short).is_some_and(|member| member.health == Health::Failed)
    }

    /// Takes `len` bytes that a member has not asked for from this host's share of its link.
    /// Returns whether they fit. A member that is at least as fast as this host needs no shares,
    /// because this host's own limit protects it.
    pub(super) fn spend(&mut self, short: ShortId, len: usize, now: u64) -> bool {
        let Some(Member { card, route, .. }) = self.all.get_mut(&short) else { return false };
        if (1..=card.bytes_per_second).contains(&self.own.bytes_per_second) {
            return true;
        }
        let shares = LINK_PARTS as usize * self.live.len();
        let ms = transfer_ms(len.saturating_mul(shares), card.bytes_per_second);
        // If all senders use their whole burst at once, the member still answers in time.
        route.occupy(ms, card.timeout_ms / 2, now)
    }
}

const fn is_arriving(copy: &Replica) -> bool {
    copy.max_version < copy.horizon
}

fn mark(host: &mut Host, short: ShortId, state: MemberState) {
    if let Some(id) = host.view().copies.at(short).map(|copy| copy.id.clone()) {
        host.mark(&id, state);
    }
}
