//! The present members with their parsed cards, as of the last scan of the host. A *card* is the
//! text that a node gossips about itself. A *report* on it says that some member does not answer.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::Duration;

use plasmid_core::wire::ShortId;
use plasmid_core::{Host, MemberState, Participant, Status};

use crate::node::card::place::Place;
use crate::node::card::tag::Tag;
use crate::node::card::{Card, Phase};
use crate::node::engine::membership::position::LayoutPosition;
use crate::node::seeds::FIRST_PORT;

#[derive(Debug, Default)]
pub(crate) struct RosterEntry {
    /// Its place among the [members](Roster::members). It is out of range for this node's entry.
    pub(crate) index: usize,
    pub(crate) id: Vec<u8>,
    pub(crate) generation: u64,
    /// The version of the member's latest update that this host has.
    pub(crate) version: u64,
    pub(crate) short: ShortId,
    pub(crate) tag: Tag,
    pub(crate) position: LayoutPosition,
    /// Whether it runs on this node's machine.
    pub(crate) is_sibling: bool,
    /// Whether another machine has called any node of its machine.
    pub(crate) is_open: bool,
    /// Changes whenever the member answers a report. A host without a node does so by any update.
    pub(crate) incarnation: Tag,
    pub(crate) card: Card,
    /// The addresses on the card, and then the same with the extra port that the member can give up
    /// at any time. So a refused connection says something about the member only at the first kind.
    pub(crate) addresses: Vec<SocketAddr>,
    /// Whether any host is known to have heard from the member.
    pub(crate) is_heard: bool,
    /// The card as it was written. It is empty if the member is no node.
    text: Vec<u8>,
    /// The last time at which any host has heard from the member, or else when it was first seen.
    pub(crate) heard_at: Duration,
    /// The state that the host shows.
    pub(crate) state: MemberState,
    pub(crate) state_at: Duration,
    /// The [revision](Roster::revision) in which its state or its addresses have last changed.
    pub(crate) revision: u64,
}

impl RosterEntry {
    /// Whether the member watches others and answers reports. A host without a node does not.
    pub(crate) const fn takes_part(&self) -> bool {
        self.card.liveness.incarnation.is_some()
    }

    /// The incarnation before the current one. A member refutes a report of its loss by adding 1.
    /// A new process starts with a random number, so it does not look like a refutation.
    pub(crate) fn previous_incarnation(&self) -> Option<Tag> {
        Some(self.tag.in_incarnation(self.card.liveness.incarnation?.wrapping_sub(1)))
    }

    /// The member's `failure_timeout`, if it is not the default.
    pub(crate) const fn timeout(&self) -> Option<Duration> {
        self.card.liveness.timeout
    }

    pub(crate) const fn is_up(&self) -> bool {
        matches!(self.state, MemberState::Alive | MemberState::Suspect)
    }

    /// Updates this entry from the host's copy. Returns whether the card's `place` has changed.
    fn update(&mut self, copy: &Participant<'_>, revision: u64, now: Duration) -> bool {
        if std::mem::replace(&mut self.state, copy.member_state()) != self.state {
            self.state_at = now;
            self.revision = revision;
        }
        self.heard_at = copy.last_heard().map_or(self.heard_at, |age| now.saturating_sub(age));
        self.is_heard = copy.last_heard().is_some();
        if self.version == copy.max_version() {
            return false;
        }
        self.version = copy.max_version();
        let text = copy.card().unwrap_or_default();
        let mut has_moved = false;
        if self.text != text {
            self.text = text.to_vec();
            let card = Card::parse(text);
            let borrowed = |at: &SocketAddr| Some(SocketAddr::new(at.ip(), card.borrowed_port?));
            let own = card.addresses.iter();
            self.addresses = own.clone().copied().chain(own.filter_map(borrowed)).collect();
            let key =
                |it: &Card| (it.addresses.clone(), it.borrowed_port, it.phase == Phase::Starting);
            self.revision = if key(&card) == key(&self.card) { self.revision } else { revision };
            has_moved = card.place != self.card.place;
            self.card = card;
        }
        self.incarnation =
            self.tag.in_incarnation(self.card.liveness.incarnation.unwrap_or(self.version));
        has_moved
    }
}

/// All members other than this node.
#[derive(Debug, Default)]
pub(crate) struct Roster {
    /// Sorted by id.
    members: Vec<RosterEntry>,
    /// The tags in ascending order, each with the index of its member.
    tags: Vec<(Tag, usize)>,
    /// The same kind of index as `tags`, by short id and by position.
    shorts: Vec<(ShortId, usize)>,
    ring: Vec<(LayoutPosition, usize)>,
    /// This node's short id, tag and position. It has them even if it is not a member.
    short: ShortId,
    tag: Tag,
    position: LayoutPosition,
    /// This node's own entry. `None` if it is not a member.
    own: Option<RosterEntry>,
    evicted: Vec<SocketAddr>,
    revision: u64,
    up_count: usize,
}

impl Roster {
    pub(crate) fn members(&self) -> &[RosterEntry] {
        &self.members
    }

    pub(crate) const fn own(&self) -> Option<&RosterEntry> {
        self.own.as_ref()
    }

    /// The members that are alive or suspect.
    pub(crate) fn up(&self) -> impl Iterator<Item = &RosterEntry> + Clone {
        self.members.iter().filter(|member| member.is_up())
    }

    /// The alive or suspect members on this node's machine.
    pub(crate) fn siblings(&self) -> impl Iterator<Item = &RosterEntry> {
        self.up().filter(|member| member.is_sibling)
    }

    pub(crate) const fn up_count(&self) -> usize {
        self.up_count
    }

    /// A number that grows whenever a member comes or goes, or changes its state or its addresses.
    pub(crate) const fn revision(&self) -> u64 {
        self.revision
    }

    /// The addresses of the members that the last scan has found to be evicted, unless they had
    /// stopped. Those of members that have left are not listed.
    pub(crate) fn evicted(&self) -> &[SocketAddr] {
        &self.evicted
    }

    /// The zones that the live nodes of this machine name, each with the id of one of them.
    pub(crate) fn zones_of_machine(&self) -> Vec<(&str, &[u8])> {
        let siblings = self.siblings().chain(&self.own);
        let zones = siblings.filter_map(|it| Some((it.card.place.zone()?, &it.id[..])));
        BTreeMap::from_iter(zones).into_iter().collect()
    }

    pub(crate) fn with_short(&self, short: ShortId) -> Option<&RosterEntry> {
        let at = self.shorts.binary_search_by_key(&short, |(short, _)| *short).ok()?;
        Some(&self.members[self.shorts[at].1])
    }

    pub(crate) const fn short(&self) -> ShortId {
        self.short
    }

    pub(crate) const fn position(&self) -> LayoutPosition {
        self.position
    }

    /// The live member that listens on the first port of the machine of `id`. A firewall may admit
    /// no other.
    pub(crate) fn entrance_of(&self, id: &[u8]) -> Option<Vec<u8>> {
        let position = self.with_id(id)?.position;
        let mut siblings = self.up().filter(|it| it.position.is_beside(position));
        let entrance = siblings.find(|it| it.addresses.iter().any(|at| at.port() == FIRST_PORT));
        entrance.map(|member| member.id.clone())
    }

    pub(crate) fn get(&self, tag: Tag) -> Option<&RosterEntry> {
        let at = self.tags.binary_search_by_key(&tag, |(tag, _)| *tag).ok()?;
        Some(&self.members[self.tags[at].1])
    }

    pub(crate) fn with_id(&self, id: &[u8]) -> Option<&RosterEntry> {
        Some(&self.members[self.members.binary_search_by_key(&id, |member| &member.id).ok()?])
    }

    /// The members that publish this address.
    pub(crate) fn at(&self, address: SocketAddr) -> impl Iterator<Item = &RosterEntry> + Clone {
        self.members.iter().filter(move |member| member.card.addresses.contains(&address))
    }

    /// All members in the order of their positions, from the one that follows this node.
    pub(crate) fn successors(&self) -> impl Iterator<Item = &RosterEntry> {
        let start = self.ring.partition_point(|(position, _)| *position < self.position);
        let (before, after) = self.ring.split_at(start);
        after.iter().chain(before).map(|(_, index)| &self.members[*index])
    }

    /// Gives the members at these indices new states. `place` is that of this node.
    pub(super) fn set_states(
        &mut self,
        states: &[(usize, MemberState)],
        place: &Place,
        now: Duration,
    ) {
        self.revision += 1;
        for (index, state) in states {
            let member = &mut self.members[*index];
            member.state = *state;
            member.state_at = now;
            member.revision = self.revision;
        }
        self.up_count = self.up().count();
        self.locate(place);
    }

    /// Reads the members from the host.
    pub(super) fn scan(&mut self, host: &Host, place: &Place, now: Duration) {
        let view = host.view();
        let revision = self.revision + 1;
        let all = view.participants();
        let evicted = all.iter().filter(|copy| copy.status() == Status::Evicted);
        let evicted =
            evicted.filter_map(|it| self.with_id(it.id())).filter(|it| !it.card.is_stopped);
        self.evicted = evicted.flat_map(|member| &member.addresses).copied().collect();
        let mut before = std::mem::take(&mut self.members).into_iter().peekable();
        let mut own = self.own.take();
        let mut has_new = false;
        for copy in all.iter().filter(|copy| copy.status() == Status::Present) {
            while before.next_if(|member| *member.id < *copy.id()).is_some() {
                has_new = true;
            }
            let id = copy.id();
            let generation = copy.generation();
            let is_own = copy.id() == view.id();
            let known = if is_own { own.take() } else { before.next_if(|member| member.id == id) };
            let known = known.filter(|member| member.generation == generation && member.id == id);
            has_new |= known.is_none();
            let mut member = known.unwrap_or_else(|| {
                let tag = Tag::of(id, generation);
                let short = view.short_id(id);
                let id = id.to_vec();
                let new =
                    RosterEntry { id, generation, short, tag, revision, ..RosterEntry::default() };
                RosterEntry { incarnation: tag, heard_at: now, ..new }
            });
            member.index = if is_own { usize::MAX } else { self.members.len() };
            has_new |= member.update(copy, revision, now);
            if is_own { self.own = Some(member) } else { self.members.push(member) }
        }
        has_new |= self.ring.len() != self.members.len() || self.short != view.short_id(view.id());
        if has_new || self.members.iter().any(|member| member.revision == revision) {
            self.up_count = self.up().count();
            self.revision = revision;
        }
        if has_new {
            self.short = view.short_id(view.id());
            self.tag = Tag::of(view.id(), view.generation());
            self.tags = self.sorted_by(|member| member.tag);
            self.shorts = self.sorted_by(|member| member.short);
            self.locate(place);
        }
        let tags =
            || self.tags.iter().map(|(tag, _)| *tag).chain(self.own.as_ref().map(|it| it.tag));
        for lines in self.members.iter_mut().map(|member| &mut member.card.liveness) {
            if (has_new || lines.hears.is_empty())
                && let Some(crowd) = &lines.crowd
            {
                lines.hears = tags().filter(|tag| crowd.has(*tag)).collect();
            }
        }
    }

    /// Finds the positions. A machine is in one zone: its youngest live member that names one
    /// decides.
    fn locate(&mut self, own: &Place) {
        let members = self.members.iter().map(|it| ((it.is_up(), it.generation), &it.card.place));
        let generation = self.own.as_ref().map_or(0, |own| own.generation);
        let all = members.chain([((true, generation), own)]);
        let mut named = Vec::from_iter(all.filter(|(_, it)| it.zone.is_some()));
        named.sort_by_key(|(order, _)| *order);
        let zones = BTreeMap::from_iter(named.iter().map(|(_, it)| (it.machine, it.zone())));
        let position = |place: &Place, tag| {
            LayoutPosition::new(zones.get(&place.machine).copied().flatten(), place.machine, tag)
        };
        self.position = position(own, self.tag);
        let entries = self.members.iter().chain(&self.own);
        let positions = Vec::from_iter(entries.clone().map(|it| position(&it.card.place, it.tag)));
        let places = entries.map(|member| &member.card.place);
        let open = BTreeSet::from_iter(places.filter(|it| it.is_open).map(|it| it.machine));
        for (member, position) in self.members.iter_mut().chain(&mut self.own).zip(positions) {
            member.is_open = open.contains(&member.card.place.machine);
            member.position = position;
            member.is_sibling = member.position.is_beside(self.position);
        }
        self.ring = self.sorted_by(|member| member.position);
    }

    fn sorted_by<K: Ord>(&self, key: impl Fn(&RosterEntry) -> K) -> Vec<(K, usize)> {
        let mut all = Vec::from_iter(self.members.iter().map(key).zip(0..));
        all.sort_unstable();
        all
    }
}
