//! Generates forged messages. All are well-formed, and every number in them is a boundary value: 0,
//! 1, the current value, its neighbours, or the maximum.

use fastrand::Rng;
use plasmid_core::Status;
use plasmid_core::wire::{Message, cluster_hash, shared_short_id, short_id};
use plasmid_tests::craft::{
    Craft, EVICTED, ParticipantDelta, acked, card, catch_up_line, compact, delete, digest, evict,
    fragment_line, heard_line, keep_list, leave, more, refused, set, shared_value, sketch, tag,
    want,
};
use plasmid_tests::sketches::{Copy, Salt};
use plasmid_tests::world::World;

/// The number of hosts during the attack.
pub(super) const HOSTS: usize = 8;
/// The limit on participants at each host. One forged message can exceed it.
pub(super) const PARTICIPANTS: u64 = 12;

const MAX_GENERATION: u64 = (1 << 63) - 1;
const MAX_VERSION: u64 = EVICTED - 1;
/// A year in the unit of generations. Hosts with a clock refuse generations further ahead.
const YEAR: u64 = (365 * 24 * 3_600_000) << 16;

/// The number of attempts to give valid numbers to one participant delta.
const TRIES: usize = 50;

/// Returns the id of the host with this index.
pub(super) fn id(at: usize) -> [u8; 1] {
    [b'a' + at as u8]
}

/// A forged message, in parts that can be removed individually.
#[derive(Clone)]
pub(super) struct Forgery {
    /// The host that receives it.
    pub(super) to: usize,
    head: Craft,
    /// The tag of each section, and the parts of its body.
    sections: Vec<(u64, Vec<Vec<u8>>)>,
}

impl Forgery {
    pub(super) fn bytes(&self) -> Vec<u8> {
        let sections = self.sections.iter();
        let all = sections
            .fold(self.head.clone(), |all, (tag, parts)| all.section(*tag, &parts.concat()));
        all.finish()
    }

    /// Appends a section. Its tag must be the highest.
    pub(super) fn with(mut self, tag: u64, body: Vec<u8>) -> Forgery {
        self.sections.push((tag, vec![body]));
        self
    }

    /// Returns the variants of this message that lack one part. Some of them are malformed.
    pub(super) fn smaller(&self) -> Vec<Forgery> {
        let mut all = Vec::new();
        for (at, (_, parts)) in self.sections.iter().enumerate() {
            for part in 0..parts.len() {
                let mut less = self.clone();
                less.sections[at].1.remove(part);
                if parts.len() == 1 {
                    less.sections.remove(at);
                }
                all.push(less);
            }
        }
        all
    }
}

/// An attacker that knows the state of every host, as a member of the cluster can.
pub(super) struct Attacker<'a> {
    rng: &'a mut Rng,
    world: &'a World,
    /// The host that receives the message.
    to: usize,
    /// The host that most of the message is about.
    victim: usize,
}

/// Returns a message that evicts a host.
pub(super) fn eviction(rng: &mut Rng, world: &World) -> Forgery {
    let mut attacker = Attacker::new(rng, world);
    let victim = id(attacker.victim);
    let delta = ParticipantDelta::new(&victim, attacker.generation(&victim), 0, EVICTED).finish();
    let head = Craft::new(3, cluster_hash(b""));
    Forgery { to: attacker.to, head, sections: vec![(tag::DELTA, vec![delta])] }
}

/// Returns a forged message for a random host.
pub(super) fn message(rng: &mut Rng, world: &World) -> Forgery {
    let mut attacker = Attacker::new(rng, world);
    loop {
        let message = attacker.message();
        if Message::decode(&message.bytes()).is_ok() {
            return message;
        }
    }
}

impl<'a> Attacker<'a> {
    fn new(rng: &'a mut Rng, world: &'a World) -> Self {
        let (to, victim) = (rng.usize(..HOSTS), rng.usize(..HOSTS));
        Attacker { rng, world, to, victim }
    }

    /// The time, if the hosts have clocks.
    fn now_ms(&self) -> Option<u64> {
        self.world[self.to].view().now().map(|_| self.world.now_ms)
    }

    fn chance(&mut self, one_in: u8) -> bool {
        self.rng.u8(..one_in) == 0
    }

    /// Returns the id of the victim, of another host, or of an invented participant.
    fn id(&mut self) -> Vec<u8> {
        match self.rng.u8(..8) {
            0 => id(self.rng.usize(..HOSTS)).to_vec(),
            1 => vec![b'x', self.rng.u8(..3)],
            _ => id(self.victim).to_vec(),
        }
    }

    /// Returns a boundary value for a field whose current value is `now`.
    fn number(&mut self, now: u64, max: u64) -> u64 {
        let all = [0, 1, now.saturating_sub(1), now, now + 1, max - 1, max];
        all[self.rng.usize(..all.len())].min(max)
    }

    fn generation(&mut self, id: &[u8]) -> u64 {
        let owner = self.world.hosts().find(|host| host.id() == id);
        let now = owner.map_or(1, |owner| owner.generation());
        if self.rng.bool() {
            return now;
        }
        // Without a clock, the maximum accepted generation grows by half a second with each
        // message.
        let moved = (1 << 62) + ((self.rng.u64(..200) * 500) << 16);
        let accepted = self.now_ms().map_or(moved, |now_ms| (now_ms << 16) + YEAR);
        let max = [MAX_GENERATION, accepted][self.rng.usize(..2)];
        self.number(now, max)
    }

    fn version(&mut self, id: &[u8]) -> u64 {
        let owner = self.world.hosts().find(|host| host.id() == id);
        let own = owner.and_then(|owner| owner.participant(id));
        let copy = self.world[self.to].participant(id);
        let known = if self.rng.bool() { own } else { copy };
        let now = known.map_or(1, |copy| match self.rng.u8(..4) {
            0 => copy.gc_version(),
            _ => copy.max_version(),
        });
        self.number(now, MAX_VERSION)
    }

    fn message(&mut self) -> Forgery {
        let kind = self.rng.u8(1..=3);
        let (sender, nonce) = (self.id(), self.rng.u64(..3));
        let generation = self.generation(&sender);
        let head = Craft::from(kind, cluster_hash(b""), &sender, generation, nonce);
        let known = self.copies();
        let mut sections = Vec::new();
        let mut add = |tag, parts| sections.push((tag, parts));
        if kind == 1 && self.chance(8) {
            add(tag::PULL, vec![vec![]]);
        }
        if kind != 1 && !self.chance(4) {
            add(tag::DELTA, self.delta());
        }
        if kind != 1 && self.chance(8) {
            let (left, from) = (self.number(1, MAX_GENERATION), self.rng.bool());
            add(tag::MORE, vec![more(left, from.then(|| known[0].0))]);
        }
        let request = self.rng.u8(..8);
        match (kind, request) {
            (2.., 0) => {
                let ids = known.iter().map(|copy| (copy.0, self.version(&id(self.victim))));
                add(tag::WANT, vec![want(&ids.collect::<Vec<_>>())]);
            }
            (1, 0..=3) | (_, 1) => add(tag::DIGEST, vec![digest(&known)]),
            (1, _) | (2, 2) => {
                let size = [1, 4, 32, 96][self.rng.usize(..4)];
                let cells = Salt::new(cluster_hash(b"")).cells(size, &known);
                add(tag::SKETCH, vec![sketch(&cells)]);
            }
            _ => {}
        }
        let has_request = kind == 1 || request < 2 || (kind == 2 && request == 2);
        let short = short_id(cluster_hash(b""), &id(self.victim));
        if has_request && self.chance(3) {
            let progress = self.progress();
            add(tag::CATCH_UP, vec![catch_up_line(short, (progress[3], progress[0], progress[2]))]);
        }
        if has_request && self.chance(3) {
            let (version, len) = (self.version(&id(self.victim)), self.number(10, MAX_GENERATION));
            add(tag::FRAGMENTS, vec![fragment_line(short, version, len)]);
        }
        if self.chance(3) {
            let generation = self.generation(&id(self.victim)) as u16;
            let age_ms = self.number(1000, MAX_GENERATION);
            let version = self.version(&id(self.victim));
            add(tag::HEARD, vec![heard_line(short, generation, age_ms, version)]);
        }
        if self.chance(3) {
            let (to, checksum) = (id(self.to), self.rng.u32(..3));
            add(tag::ACKED, vec![acked(self.generation(&to), self.version(&to), checksum)]);
        }
        if self.chance(8) {
            let ahead_ms = self.number(1000, MAX_GENERATION);
            add(tag::REFUSED, vec![refused(&self.id(), ahead_ms)]);
        }
        Forgery { to: self.to, head, sections }
    }

    /// Returns the receiver's digest lines, sorted by short id, with some numbers falsified.
    fn copies(&mut self) -> Vec<Copy> {
        let cluster = cluster_hash(b"");
        let (host, victim) = (&self.world[self.to], id(self.victim));
        let copies = host.view().participants();
        let mut all: Vec<Copy> = copies
            .iter()
            .map(|copy| {
                let is_gone = copy.status() == Status::Evicted;
                let version = if is_gone { EVICTED } else { copy.max_version() };
                (short_id(cluster, copy.id()), copy.generation(), version)
            })
            .collect();
        for entry in host.view().shared_entries() {
            all.push((shared_short_id(cluster, entry.key), 0, entry.version));
        }
        all.sort_unstable();
        let generation = self.generation(&victim);
        let version = if self.chance(8) { EVICTED } else { self.version(&victim) };
        for copy in &mut all {
            if copy.0 == short_id(cluster, &victim) && self.rng.bool() {
                (copy.1, copy.2) = (generation, version);
            }
        }
        if self.chance(8) {
            all.retain(|_| self.rng.bool());
        }
        if all.is_empty() { vec![(short_id(cluster, &victim), generation, version)] } else { all }
    }

    /// Returns four ascending versions, as a catch-up requires.
    fn progress(&mut self) -> [u64; 4] {
        let victim = id(self.victim);
        let mut all = [0; 4].map(|_| self.version(&victim));
        all.sort_unstable();
        all
    }

    /// Returns the deltas of one or two participants. Sometimes evictions of all hosts, or many
    /// invented participants, precede them.
    fn delta(&mut self) -> Vec<Vec<u8>> {
        let mut parts = Vec::new();
        if self.chance(8) {
            for at in 0..HOSTS {
                let generation = self.world[at].generation();
                parts.push(ParticipantDelta::new(&id(at), generation, 0, EVICTED).finish());
            }
        }
        if self.chance(8) {
            for invented in 0..self.number(PARTICIPANTS, PARTICIPANTS + 1) {
                let delta = ParticipantDelta::new(&[b'y', invented as u8], 1, 0, 1);
                parts.push(delta.entries(&set(1, b"k", b"v")).finish());
            }
        }
        for _ in 0..self.rng.u8(1..3) {
            parts.push(self.participant_delta());
        }
        parts
    }

    /// Returns the delta of a participant or shared key. Draws its structure first, and then
    /// numbers until it is well-formed. Some structures have no valid numbers.
    fn participant_delta(&mut self) -> Vec<u8> {
        loop {
            let id = self.id();
            let (kind, parts) = (self.rng.u8(..8), self.rng.u8(..16));
            let entries: Vec<u8> = (0..self.rng.u8(..3)).map(|_| self.rng.u8(..7)).collect();
            for _ in 0..TRIES {
                let generation = self.generation(&id);
                let delta = match kind {
                    0 => ParticipantDelta::new(&id, generation, 0, EVICTED),
                    1 => ParticipantDelta::new(&id, generation, 0, 0),
                    2 => self.shared_delta(),
                    _ => self.updates(&id, generation, parts, &entries),
                };
                let bytes = delta.finish();
                let message = Craft::new(3, cluster_hash(b"")).section(tag::DELTA, &bytes).finish();
                let delta = Message::decode(&message).ok().and_then(|message| message.delta);
                if delta.is_some() {
                    return bytes;
                }
            }
        }
    }

    fn updates(
        &mut self,
        id: &[u8],
        generation: u64,
        parts: u8,
        entries: &[u8],
    ) -> ParticipantDelta {
        let mut versions: Vec<u64> = (0..entries.len() + 3).map(|_| self.version(id)).collect();
        versions.sort_unstable();
        let (from, to, horizon) =
            (versions[0], versions[entries.len() + 1], versions[entries.len() + 2]);
        let from = if self.rng.bool() { 0 } else { from };
        let entries = entries
            .iter()
            .zip(&versions[1..])
            .flat_map(|(kind, version)| self.entry(*kind, *version));
        let mut delta =
            ParticipantDelta::new(id, generation, from, to).entries(&entries.collect::<Vec<u8>>());
        let [checked_to, end, check_until, compacted_to] = self.progress();
        // The numbers of a compaction are usually consistent.
        let gc_version = if self.chance(4) { self.version(id) } else { compacted_to };
        let horizon = if self.rng.bool() { gc_version } else { horizon };
        if parts & 1 != 0 && gc_version > 0 {
            delta = delta.gc_version(gc_version);
        }
        if parts & 2 != 0 && horizon != to {
            delta = delta.horizon(horizon);
        }
        if parts & 5 == 5 {
            let checked_to = if self.rng.bool() { 0 } else { checked_to };
            let gaps = if self.rng.bool() { vec![] } else { vec![end - checked_to] };
            delta = delta.keep(&keep_list((compacted_to, checked_to, check_until), end, &gaps));
        }
        if parts & 10 == 10 {
            let (version, whole) = (self.version(id), set(1, b"k0", b"forged"));
            let total = self.number(whole.len() as u64, MAX_GENERATION);
            delta = delta.fragment(version, total, 0, &whole[..1 + self.rng.usize(..whole.len())]);
        }
        delta
    }

    fn entry(&mut self, kind: u8, version: u64) -> Vec<u8> {
        match kind {
            0 => delete(version, b"k0"),
            1 => compact(version, self.version(&id(self.victim))),
            2 => leave(version),
            3 => {
                let whom = self.id();
                evict(version, &whom, self.generation(&whom))
            }
            4 => card(version, b"forged"),
            _ => set(version, b"k0", b"forged"),
        }
    }

    /// Returns a write of a shared key, or a fragment of one.
    fn shared_delta(&mut self) -> ParticipantDelta {
        let entries = self.world[self.to].view().shared_entries();
        let now = entries.first().map_or(1, |entry| entry.version);
        let last_year = MAX_VERSION - (YEAR << 2);
        let accepted = self.now_ms().map_or(last_year, |ms| (ms << 18) + (YEAR << 2));
        let max = [MAX_VERSION, accepted][self.rng.usize(..2)];
        let version = self.number(now, max);
        // Without clocks, hosts disagree about which values have expired.
        let expires = self.now_ms().is_some() && self.chance(4);
        let end_ms = if expires { self.number(now >> 18, MAX_VERSION) } else { 0 };
        let (has_value, value) = if self.chance(3) { (0, &b""[..]) } else { (1, &b"forged"[..]) };
        let entry = set(version, b"=", &shared_value(has_value, end_ms, &self.id(), value));
        let key = [b's', b'0' + self.rng.u8(..5)];
        let delta = ParticipantDelta::new(&key, 0, 0, version);
        if !self.chance(4) {
            return delta.entries(&entry).shared();
        }
        let total = self.number(entry.len() as u64, MAX_GENERATION);
        let delta = ParticipantDelta::new(&key, 0, 0, 0).horizon(version);
        delta.fragment(version, total, 0, &entry).shared()
    }
}
