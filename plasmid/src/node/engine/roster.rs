//! The present members with their parsed cards, as of the last scan of the host.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::Duration;

use plasmid_core::wire::ShortId;
use plasmid_core::{Host, MemberState, Participant, Status};

use crate::node::card::Card;
use crate::node::card::place::Place;
use crate::node::card::tag::Tag;
use crate::node::engine::position::Position;
use crate::node::seeds::FIRST_PORT;

/// The maximum interval between two scans.
const SCAN_INTERVAL: Duration = Duration::from_secs(5);

/// The base delay between a change and the next scan, so that one scan covers a burst of changes.
/// The delay grows with the number of live members, as do the bursts.
const SCAN_DELAY: Duration = Duration::from_millis(20);
const SCAN_DELAY_PER_MEMBER: Duration = Duration::from_micros(100);

#[derive(Debug, Default)]
pub(super) struct Member {
    pub(super) id: Vec<u8>,
    pub(super) generation: u64,
    /// The version of the member's latest update that this host has.
    pub(super) version: u64,
    pub(super) short: ShortId,
    pub(super) tag: Tag,
    pub(super) position: Position,
    /// Whether another machine has called any node of its machine.
    pub(super) is_open: bool,
    /// Changes whenever the member answers a report. An earlier release answers with any update.
    pub(super) life: Tag,
    pub(super) card: Card,
    /// The addresses on its card, and then those with its borrowed port. Only the first kind says
    /// anything about the member if it refuses a call.
    pub(super) addresses: Vec<SocketAddr>,
    /// Whether any host is known to have heard from the member.
    pub(super) is_heard: bool,
    /// The card as it was written. It is empty if the member is no node.
    text: Vec<u8>,
    /// The last time at which any host has heard from the member, or else when it was first seen.
    pub(super) heard_at: Duration,
    /// The state that the host shows.
    pub(super) state: MemberState,
}

impl Member {
    /// Whether the member watches others and answers reports. Earlier releases and hosts without a
    /// node do not.
    pub(super) const fn takes_part(&self) -> bool {
        self.card.liveness.life.is_some()
    }

    /// Whether the member is a node of an earlier release.
    pub(super) const fn is_earlier_node(&self) -> bool {
        !self.takes_part() && !self.text.is_empty()
    }

    /// The life that the member has ended by an answer. A new process starts with a random one.
    pub(super) fn previous_life(&self) -> Option<Tag> {
        self.card.liveness.life.map(|life| self.tag.in_life(life.wrapping_sub(1)))
    }

    pub(super) const fn is_up(&self) -> bool {
        matches!(self.state, MemberState::Alive | MemberState::Suspect)
    }

    /// Follows the host's copy. Returns whether the member has a new place.
    fn update(&mut self, copy: &Participant<'_>, now: Duration) -> bool {
        self.state = copy.member_state();
        self.heard_at = copy.last_heard().map_or(self.heard_at, |age| now.saturating_sub(age));
        self.is_heard = copy.last_heard().is_some();
        if self.version == copy.max_version() {
            return false;
        }
        self.version = copy.max_version();
        let text = copy.card().unwrap_or_default();
        let before = (self.text != text).then(|| {
            self.text = text.to_vec();
            let card = Card::parse(text);
            let borrowed = |at: &SocketAddr| Some(SocketAddr::new(at.ip(), card.borrowed_port?));
            let own = card.addresses.iter();
            self.addresses = own.clone().copied().chain(own.filter_map(borrowed)).collect();
            std::mem::replace(&mut self.card, card)
        });
        self.life = self.tag.in_life(self.card.liveness.life.unwrap_or(self.version));
        before.is_some_and(|before| self.card.place != before.place)
    }
}

/// All members other than this node.
#[derive(Debug, Default)]
pub(super) struct Roster {
    /// Sorted by id.
    members: Vec<Member>,
    /// The tags in ascending order, each with the index of its member.
    tags: Vec<(Tag, usize)>,
    /// Likewise for the short ids and the positions.
    shorts: Vec<(ShortId, usize)>,
    ring: Vec<(Position, usize)>,
    /// This node's position. A visitor has one too.
    position: Position,
    /// This node's own entry. A visitor has none.
    own: Option<Member>,
    evicted: BTreeSet<Vec<u8>>,
    /// The host's count of changes of members at the last scan.
    scanned: u64,
    scan_at: Duration,
    delay: Duration,
    awake_at: Duration,
}

impl Roster {
    pub(super) fn members(&self) -> &[Member] {
        &self.members
    }

    pub(super) const fn own(&self) -> Option<&Member> {
        self.own.as_ref()
    }

    /// The ids that the last scan has found to be evicted. Those that have left are not listed.
    pub(super) const fn evicted(&self) -> &BTreeSet<Vec<u8>> {
        &self.evicted
    }

    pub(super) fn index(&self, tag: Tag) -> Option<usize> {
        self.tags.binary_search_by_key(&tag, |(tag, _)| *tag).ok().map(|at| self.tags[at].1)
    }

    pub(super) fn with_short(&self, short: ShortId) -> Option<&Member> {
        let at = self.shorts.binary_search_by_key(&short, |(short, _)| *short).ok()?;
        Some(&self.members[self.shorts[at].1])
    }

    pub(super) const fn position(&self) -> Position {
        self.position
    }

    /// Whether this member runs on the node's machine.
    pub(super) fn is_sibling(&self, id: &[u8]) -> bool {
        self.index_of_id(id).is_some_and(|at| self.members[at].position.is_beside(self.position))
    }

    /// The live member that listens on the first port of the machine of `id`. A firewall may admit
    /// no other.
    pub(super) fn entrance_of(&self, id: &[u8]) -> Option<Vec<u8>> {
        let position = self.members[self.index_of_id(id)?].position;
        let mut siblings =
            self.members.iter().filter(|it| it.is_up() && it.position.is_beside(position));
        let entrance = siblings.find(|it| it.addresses.iter().any(|at| at.port() == FIRST_PORT));
        entrance.map(|member| member.id.clone())
    }

    pub(super) fn get(&self, tag: Tag) -> Option<&Member> {
        self.index(tag).map(|index| &self.members[index])
    }

    pub(super) fn index_of_id(&self, id: &[u8]) -> Option<usize> {
        self.members.binary_search_by_key(&id, |member| &member.id).ok()
    }

    /// The members that publish this address.
    pub(super) fn at(&self, address: SocketAddr) -> impl Iterator<Item = &Member> {
        self.members.iter().filter(move |member| member.card.addresses.contains(&address))
    }

    /// All members in the order of their positions, from the one that follows this node.
    pub(super) fn successors(&self) -> impl Iterator<Item = &Member> {
        let start = self.ring.partition_point(|(position, _)| *position < self.position);
        let (before, after) = self.ring.split_at(start);
        after.iter().chain(before).map(|(_, index)| &self.members[*index])
    }

    /// Gives each member its `state`. Returns the indices of those for which it is new.
    pub(super) fn set_states(&mut self, state: impl Fn(&Member) -> MemberState) -> Vec<usize> {
        let changed = self.members.iter_mut().enumerate().filter_map(|(index, member)| {
            let new = state(member);
            (std::mem::replace(&mut member.state, new) != new).then_some(index)
        });
        changed.collect()
    }

    pub(super) const fn scan_at(&self) -> Duration {
        self.scan_at
    }

    /// Schedules a scan soon. Returns whether that is earlier than planned.
    pub(super) fn schedule_scan(&mut self, now: Duration) -> bool {
        let before = self.scan_at;
        self.scan_at = before.min(now + self.delay);
        self.scan_at < before
    }

    /// Records that the process has resumed, or that its clock has jumped.
    pub(super) const fn on_resumed(&mut self, now: Duration) {
        self.awake_at = now;
    }

    /// The time since which no host is known to have heard from a member, while this one has run.
    pub(super) fn silent_since(&self, member: &Member) -> Duration {
        member.heard_at.max(self.awake_at)
    }

    pub(super) const fn scan_now(&mut self) {
        self.scan_at = Duration::ZERO;
    }

    /// Whether the last scan has seen this many changes of members.
    pub(super) const fn has_scanned(&self, member_changes: u64) -> bool {
        self.scanned == member_changes
    }

    /// Reads the members from the host. `place` is that of this node.
    pub(super) fn scan(&mut self, host: &Host, place: &Place, now: Duration) {
        let view = host.view();
        self.scanned = host.member_change_count();
        let all = view.participants();
        let evicted = all.iter().filter(|copy| copy.status() == Status::Evicted);
        self.evicted = evicted
            .filter(|it| self.index_of_id(it.id()).is_some())
            .map(|it| it.id().to_vec())
            .collect();
        let mut before = std::mem::take(&mut self.members).into_iter().peekable();
        let (mut own, mut has_new) = (self.own.take(), false);
        for copy in all.iter().filter(|copy| copy.status() == Status::Present) {
            while before.next_if(|member| *member.id < *copy.id()).is_some() {
                has_new = true;
            }
            let (id, generation, is_own) = (copy.id(), copy.generation(), copy.id() == view.id());
            let known = if is_own { own.take() } else { before.next_if(|member| member.id == id) };
            let known = known.filter(|member| member.generation == generation && member.id == id);
            has_new |= known.is_none();
            let mut member = known.unwrap_or_else(|| {
                let (tag, short, id) = (Tag::of(id, generation), view.short_id(id), id.to_vec());
                Member { id, generation, short, tag, life: tag, heard_at: now, ..Member::default() }
            });
            has_new |= member.update(copy, now);
            if is_own { self.own = Some(member) } else { self.members.push(member) }
        }
        has_new |= self.ring.len() != self.members.len();
        if has_new {
            self.sort(place, Tag::of(view.id(), view.generation()));
        }
        let tags =
            || self.tags.iter().map(|(tag, _)| *tag).chain(self.own.as_ref().map(|it| it.tag));
        for lines in self.members.iter_mut().map(|member| &mut member.card.liveness) {
            if let Some(crowd) = lines.crowd.as_ref().filter(|_| has_new || lines.hears.is_empty())
            {
                lines.hears = tags().filter(|tag| crowd.has(*tag)).collect();
            }
        }
        let up = self.members.iter().filter(|member| member.is_up()).count();
        self.delay = SCAN_DELAY + SCAN_DELAY_PER_MEMBER * up as u32;
        self.scan_at = now + SCAN_INTERVAL;
    }

    fn sort(&mut self, own: &Place, tag: Tag) {
        // A machine is in one zone. The youngest of its members that names one decides.
        let all = self.members.iter().chain(&self.own).map(|it| (it.generation, &it.card.place));
        let mut named = Vec::from_iter(all.chain([(0, own)]).filter(|(_, it)| it.zone.is_some()));
        named.sort_by_key(|(generation, _)| *generation);
        let zones = BTreeMap::from_iter(named.iter().map(|(_, it)| (it.machine, it.zone.clone())));
        let position = |place: &Place, tag| {
            Position::new(zones.get(&place.machine).and_then(Option::as_deref), place.machine, tag)
        };
        self.position = position(own, tag);
        let places = self.members.iter().chain(&self.own).map(|member| &member.card.place);
        let open = BTreeSet::from_iter(places.filter(|it| it.is_open).map(|it| it.machine));
        for member in self.members.iter_mut().chain(&mut self.own) {
            member.is_open = open.contains(&member.card.place.machine);
            member.position = position(&member.card.place, member.tag);
        }
        self.tags = self.sorted_by(|member| member.tag);
        self.shorts = self.sorted_by(|member| member.short);
        self.ring = self.sorted_by(|member| member.position);
    }

    fn sorted_by<K: Ord>(&self, key: impl Fn(&Member) -> K) -> Vec<(K, usize)> {
        let mut all = Vec::from_iter(self.members.iter().map(key).zip(0..));
        all.sort_unstable();
        all
    }
}
