//! Ranks the members as *parents*, the nodes that forward changes for others. The plan uses only
//! the *cards*, in which members describe themselves, and not the state of any connection.
//!
//! The listeners of a machine form a group, whose *gateway* is the one with the best rank. The
//! gateways of a zone form the next group, and those of the zones the last one. A group that is
//! too large is halved until its parts fit, and their gateways form a group in between.

use std::collections::{BTreeMap, BTreeSet};

use plasmid_core::wire::ShortId;

use crate::node::card::mapped::Mapped;
use crate::node::engine::membership::position::{CLUSTER, LayoutPosition, MACHINE, ZONE};
use crate::node::engine::membership::roster::{Roster, RosterEntry};

/// The maximum size of a group.
const MAX_GROUP: usize = 32;

/// From where a member is known to accept connections.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Reach {
    OtherMachines,
    /// The member has an address for other machines, but none has connected to its machine yet.
    Unproven,
    OwnMachine,
    #[default]
    Nowhere,
}

/// The lowest rank is the best. The oldest wins a tie, so a short-lived process changes nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    is_starting: bool,
    reach: Reach,
    is_impaired: bool,
    is_ordinary: bool,
    lacks_memory: bool,
    generation: u64,
    short: ShortId,
}

/// All that the plan needs to know about a live member.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Seat {
    rank: Rank,
    position: LayoutPosition,
    shares_memory: bool,
}

#[derive(Debug, Default)]
pub(super) struct LayoutPlan {
    /// The live members, sorted by position. This node is missing if it is not a member.
    seats: Vec<Seat>,
    own: Seat,
    /// Each other member, and its place in this node's order of parents if it has a better rank.
    others: BTreeMap<ShortId, (Seat, Option<usize>)>,
    /// The better-ranked members that this node can expect to reach, with the best parent first.
    pub(super) parents: Vec<ShortId>,
    /// The other members of the one group of which this node is a member, but not the gateway.
    pub(super) group: Vec<ShortId>,
    /// The members of all groups of which this node is a member.
    fellows: BTreeSet<ShortId>,
    /// Whether another member on this machine shares memory. Failed ones count: they may resume.
    pub(super) has_sharer: bool,
    /// Whether no live node that shares memory on this machine is older. False while starting.
    pub(super) is_eldest: bool,
}

impl LayoutPlan {
    /// Recomputes the plan from the current members. Returns whether the plan has changed.
    pub(super) fn update(&mut self, roster: &Roster, is_settled: bool) -> bool {
        let short = roster.short();
        let visitor = Rank {
            is_starting: true,
            lacks_memory: true,
            generation: u64::MAX,
            short,
            ..Rank::default()
        };
        let visitor = Seat { rank: visitor, position: roster.position(), shares_memory: false };
        let seats = seats(roster);
        let own = seats.iter().find(|seat| seat.rank.short == short).copied().unwrap_or(visitor);
        let siblings = roster.members().iter().filter(|it| it.is_sibling && !it.card.is_stopped);
        let mut sharers = siblings.filter(|it| it.card.place.shares_memory).peekable();
        let has_sharer = sharers.peek().is_some();
        let mut sharers = sharers.filter(|it| it.card.mapped != Some(Mapped::Failed));
        let is_eldest =
            is_settled && !sharers.any(|it| it.is_up() && it.generation < own.rank.generation);
        let flags = [has_sharer, is_eldest];
        let before = [self.has_sharer, self.is_eldest];
        if seats == self.seats && own == self.own && flags == before {
            return false;
        }
        *self = LayoutPlan { seats, own, has_sharer, is_eldest, ..LayoutPlan::default() };
        self.order_parents();
        true
    }

    fn order_parents(&mut self) {
        let own = self.own;
        let mut spans = Vec::new();
        let listeners = self.seats.iter().filter(|seat| seat.rank.reach < Reach::Nowhere);
        let mut machines = self.elect(listeners.copied().collect(), MACHINE, &mut spans);
        machines.retain(Seat::is_open);
        let zones = self.elect(machines.clone(), ZONE, &mut spans);
        self.elect(zones, CLUSTER, &mut spans);

        let mut better = Vec::from_iter(self.seats.iter().filter(|seat| seat.rank < own.rank));
        better.sort_by_cached_key(|seat| {
            let span = own.position.span(seat.position);
            if own.is_open() || span <= MACHINE {
                return (spans.iter().find(|it| span <= **it).map_or(0, |it| *it), None, seat.rank);
            }
            // Nobody can call this node. Such nodes spread evenly over the nearest gateways.
            let is_worker =
                machines.binary_search_by_key(&seat.position, |it| it.position).is_err();
            let distance = own.position.scattered_distance(seat.position);
            (CLUSTER, Some((!seat.is_open(), span > ZONE, is_worker, distance)), seat.rank)
        });
        let others = self.seats.iter().filter(|seat| seat.rank > own.rank).map(|seat| (seat, None));
        let others = others.chain(better.iter().copied().zip((0..).map(Some)));
        self.others = others.map(|(seat, place)| (seat.rank.short, (*seat, place))).collect();
        better.retain(|seat| {
            seat.is_open()
                || seat.rank.reach < Reach::Nowhere && seat.position.is_beside(own.position)
        });
        self.parents = better.iter().map(|seat| seat.rank.short).collect();
    }

    /// Returns one gateway for each set of `seats` whose positions differ only in the low `span`
    /// bits. Adds the spans of the groups around this node to `spans`.
    fn elect(&mut self, seats: Vec<Seat>, span: u32, spans: &mut Vec<u32>) -> Vec<Seat> {
        let own = self.own;
        let mut groups = Vec::new();
        let places = seats.chunk_by(|a, b| a.position.span(b.position) <= span);
        places.for_each(|place| halve(place, span, &mut groups));
        let mut gateways = Vec::new();
        for &(group, span) in &groups {
            let Some(gateway) = group.iter().min_by_key(|seat| seat.rank) else { continue };
            gateways.push(*gateway);
            if own.position.span(gateway.position) <= span {
                spans.push(span);
            }
            if !group.contains(&own) {
                continue;
            }
            self.fellows.extend(group.iter().map(|seat| seat.rank.short));
            if *gateway != own && !own.rank.is_starting {
                let others = group.iter().filter(|seat| **seat != own && !seat.rank.is_starting);
                self.group = others.map(|seat| seat.rank.short).collect();
            }
        }
        if groups.iter().any(|(_, part)| *part < span) {
            return self.elect(gateways, span, spans);
        }
        spans.push(span);
        gateways
    }

    pub(super) const fn own(&self) -> ShortId {
        self.own.rank.short
    }

    /// Whether this node is a live member. A visitor is none, nor is a node that has departed.
    pub(super) fn has_seat(&self) -> bool {
        self.seats.contains(&self.own)
    }

    /// The other live members.
    pub(super) fn others(&self) -> impl Iterator<Item = ShortId> {
        self.others.keys().copied()
    }

    pub(super) fn has(&self, member: ShortId) -> bool {
        self.others.contains_key(&member)
    }

    /// Whether this node and a member are in one group.
    pub(super) fn is_fellow(&self, member: ShortId) -> bool {
        self.fellows.contains(&member)
    }

    /// The place of a member in the order of parents. `None` unless it has a better rank.
    pub(super) fn preference(&self, member: ShortId) -> Option<usize> {
        self.others.get(&member)?.1
    }

    /// The distance of a peer: [`MACHINE`], [`ZONE`] or [`CLUSTER`].
    pub(super) fn distance(&self, peer: ShortId) -> u32 {
        let seat = self.others.get(&peer).map(|(seat, _)| seat);
        let span = seat.map_or(CLUSTER, |seat| seat.position.span(self.own.position));
        [MACHINE, ZONE].into_iter().find(|limit| span <= *limit).unwrap_or(CLUSTER)
    }

    /// Whether this node and a member are on one machine, and both can use shared memory.
    pub(super) fn shares_memory(&self, member: ShortId) -> bool {
        let can_share = |(seat, _): &(Seat, _)| {
            seat.shares_memory && seat.position.is_beside(self.own.position)
        };
        self.own.shares_memory && self.others.get(&member).is_some_and(can_share)
    }

    /// The group members with which this node wants to exchange changes directly. Two nodes on one
    /// machine need not if either has shared memory, because their parent serves the other.
    pub(super) fn mesh(&self) -> impl Iterator<Item = ShortId> {
        let is_direct = |(seat, _): &(Seat, _)| {
            !seat.position.is_beside(self.own.position)
                || seat.rank.lacks_memory && self.own.rank.lacks_memory
        };
        self.group.iter().copied().filter(move |it| self.others.get(it).is_some_and(is_direct))
    }

    /// Whether connecting to the member could give the first proof that its machine is reachable.
    pub(super) fn can_prove(&self, member: ShortId) -> bool {
        let is_unproven = |(seat, _): &(Seat, _)| seat.rank.reach == Reach::Unproven;
        self.others.get(&member).is_some_and(is_unproven) && self.distance(member) > MACHINE
    }
}

impl Seat {
    fn is_open(&self) -> bool {
        self.rank.reach == Reach::OtherMachines
    }
}

/// Returns the seats of the live members, including this node.
fn seats(roster: &Roster) -> Vec<Seat> {
    let members = roster.successors().chain(roster.own());
    let live = members.filter(|it| it.is_up() && it.takes_part() && !it.card.is_stopped);
    let seat = |it: &RosterEntry| Seat {
        rank: rank(it),
        position: it.position,
        shares_memory: it.card.place.shares_memory,
    };
    let mut seats = Vec::from_iter(live.map(seat));
    seats.sort_by_key(|seat| seat.position);
    seats
}

fn rank(member: &RosterEntry) -> Rank {
    let RosterEntry { ref card, generation, short, .. } = *member;
    let reach = match card.addresses.first() {
        None => Reach::Nowhere,
        Some(address) if address.ip().is_loopback() => Reach::OwnMachine,
        Some(_) if member.is_open => Reach::OtherMachines,
        Some(_) => Reach::Unproven,
    };
    let is_starting = !card.phase.is_settled();
    let is_ordinary = !card.place.is_preferred;
    let lacks_memory = !card.place.shares_memory;
    let is_impaired = card.is_impaired;
    Rank { is_starting, reach, is_impaired, is_ordinary, lacks_memory, generation, short }
}

/// Halves a group by position bits until the parts fit, and adds each to `parts` with its span. So
/// a new member changes only the part that it joins.
fn halve<'a>(group: &'a [Seat], span: u32, parts: &mut Vec<(&'a [Seat], u32)>) {
    if group.len() <= MAX_GROUP || span == 0 {
        return parts.push((group, span));
    }
    let (low, high) = group.split_at(group.partition_point(|it| !it.position.has_bit(span - 1)));
    halve(low, span - 1, parts);
    halve(high, span - 1, parts);
}
