//! The grammar of hostile messages, with a rule for every section.
//!
//! Every message decodes. Its ids and numbers are close to those in the state of its receiver, so
//! that it has an effect. Some messages also have the greatest numbers that a host accepts.

pub mod values;

use std::collections::BTreeSet;

use plasmid_core::wire::{self, Cell, Kind};
use plasmid_core::{Host, Status};

use crate::craft::{self, Craft, EVICTED, ParticipantDelta, prefixed, tag, varint, varints};
use crate::fuzz::choices::Choices;
use crate::fuzz::{mutate, seeds};
use crate::kit::{cluster, short};
use crate::sketches::{Copy, Salt};

/// The participants that a message can invent. The [`seeds`] have the same ids.
const IDS: [&[u8]; 6] = [b"p", b"q", b"r", b"s", b"t", b"u"];
const VISITOR: &[u8] = b"plasmid-visitor:v";

/// The keys of maps. Only the last two are in batches, and only batches delete them. Otherwise a
/// compaction could remove a tombstone and keep an older batch, which no real owner allows.
const KEYS: [&[u8]; 5] = [b"k0", b"a", b"b", b"d", b"e"];

/// The shared keys that a message can invent. The first one is also the id of a participant.
const SHARED: [&[u8]; 4] = [b"p", b"flag", b"mode", b"lease"];

const MAX_VARINT: u64 = (1 << 63) - 1;
const MAX_VERSION: u64 = EVICTED - 1;
const MAX_RATE: u64 = 1 << 48;

/// Hosts refuse generations and shared writes that are further ahead.
const YEAR_MS: u64 = 365 * 24 * 3_600_000;

/// An even tag that no section has.
const UNKNOWN_TAG: u64 = 1 << 20;

/// Generates a Syn, a SynAck, an Ack or a push for a host that has no peers.
pub fn message(pick: &mut Choices, receiver: &Host) -> Vec<u8> {
    Grammar::new(pick, receiver, &[]).any().finish()
}

/// The generator of one message.
pub struct Grammar<'a, 'b> {
    pick: &'a mut Choices<'b>,
    receiver: &'a Host,
    /// The running hosts of the cluster. A hostile member knows their state.
    members: &'a [&'a Host],
    /// The participant that most of the message is about.
    victim: &'a [u8],
    /// Whether numbers can be the greatest ones. They often end all changes of a copy, so they are
    /// rare if no members run that could repair it.
    is_extreme: bool,
    /// Whether the message uses the rules for [`values`].
    has_values: bool,
}

/// Generates the body of a section.
type Rule<'a, 'b> = fn(&mut Grammar<'a, 'b>) -> Vec<u8>;

impl<'a, 'b> Grammar<'a, 'b> {
    /// Prepares a message for `receiver`.
    pub fn new(pick: &'a mut Choices<'b>, receiver: &'a Host, members: &'a [&'a Host]) -> Self {
        let is_extreme = pick.u8(..16) > if members.is_empty() { 14 } else { 3 };
        let mut grammar =
            Grammar { pick, receiver, members, victim: b"", is_extreme, has_values: false };
        grammar.victim = grammar.participant();
        grammar
    }

    /// Generates a Syn, a SynAck, an Ack or a push.
    pub fn any(&mut self) -> Craft {
        match self.one_of(&[Some(Kind::Syn), Some(Kind::SynAck), Some(Kind::Ack), None]) {
            Some(kind) => self.in_round(kind),
            None => self.push(),
        }
    }

    /// Generates a message of a round.
    pub fn in_round(&mut self, kind: Kind) -> Craft {
        self.message(kind, false)
    }

    /// Generates a push. Some have the wrong kind, ask for an answer, or have a broken section.
    pub fn push(&mut self) -> Craft {
        let kind =
            if self.chance(16) { self.one_of(&[Kind::Syn, Kind::SynAck]) } else { Kind::Ack };
        self.message(kind, true)
    }

    /// Generates a message that only evicts a participant.
    pub fn eviction(&mut self) -> Craft {
        Craft::new(3, cluster()).section(tag::DELTA, &self.announcement(self.victim, EVICTED))
    }

    fn message(&mut self, kind: Kind, is_push: bool) -> Craft {
        let is_visitor = self.chance(8);
        let sender = if is_visitor { VISITOR } else { self.id() };
        let (generation, nonce) = (self.generation(sender), self.pick.u64(..4));
        let mut message = Craft::from(kind as u8, cluster(), sender, generation, nonce);
        if kind == Kind::Syn && self.chance(4) {
            message.add(tag::PULL, Vec::new());
        } else if self.chance(3) == (kind == Kind::Syn) {
            self.delta().into_iter().for_each(|part| message.add(tag::DELTA, part));
        }
        let asks = !is_push || self.chance(8);
        let requests: &[(u64, Rule)] =
            &[(tag::SKETCH, Self::sketch), (tag::DIGEST, Self::digest), (tag::WANT, Self::want)];
        let request = match kind {
            Kind::Syn => Some(self.one_of(&requests[..2])),
            Kind::SynAck => (!self.chance(4)).then(|| self.one_of(requests)),
            Kind::Ack => (asks && self.chance(3)).then(|| self.one_of(&requests[1..])),
        };
        request.into_iter().for_each(|(tag, rule)| message.add(tag, rule(self)));

        // Each row has a tag, whether the section is allowed, and its rarity.
        let strict: [(u64, bool, u8, Rule); 6] = [
            (tag::MORE, kind != Kind::Syn && asks, 3, Self::more),
            (tag::CATCH_UP, request.is_some(), 3, Self::catch_up_lines),
            (tag::FRAGMENTS, request.is_some(), 3, Self::fragment_lines),
            (tag::HEARD, true, 3, Self::heard_lines),
            (tag::ACKED, true, 3, Self::acked),
            (tag::REFUSED, true, 8, Self::refused),
        ];
        for (tag, is_allowed, one_in, rule) in strict {
            if is_allowed && self.chance(one_in) {
                message.add(tag, rule(self));
            }
        }
        // The decoder accepts these sections in any message and with any body. Each row says where
        // the section counts.
        let lenient: [(u64, bool, u8, Rule); 28] = [
            (tag::PADDING, true, 16, Self::garbage),
            (tag::FEATURES, kind != Kind::Ack, 1, Self::features),
            (tag::PUSH, is_push, 1, Self::push_flags),
            (tag::TIME, kind == Kind::SynAck, 4, Self::time),
            (tag::QUESTION, is_push, 3, Self::question),
            (tag::RECEIPT, is_push, 4, Self::receipt),
            (tag::LEDGER, true, 4, Self::ledger),
            (tag::OBJECTIONS, true, 6, Self::objections),
            (tag::DOUBTS, is_push, 4, Self::doubts),
            (tag::NOTICE, is_push, 3, Self::notice),
            (tag::INVITATION, is_push, 3, Self::invitation),
            (tag::SCOPE, is_visitor, 1, Self::scope),
            (tag::RATES, kind != Kind::Ack, 2, Self::rates),
            (tag::LASTING, !is_push, 2, |_| Vec::new()),
            (tag::UNHEARD, !is_push, 8, |it| it.id_list(32)),
            (tag::SWEPT, kind != Kind::Ack, 4, Self::swept),
            (tag::CALL, !is_push, 16, Self::call),
            (tag::AGES, true, 4, Self::ages),
            (tag::PART, !is_push, 4, Self::part),
            (tag::STAGE, !is_push, 16, |it| vec![it.pick.u8(..3)]),
            (tag::FAILED, !is_push, 16, |it| it.id_list(32)),
            (tag::CHANNELS, !is_push, 16, |it| it.pick.bytes(2)),
            (tag::SKIPPED, !is_push, 16, |it| it.pick.bytes(2)),
            (tag::BEHIND, is_push, 8, |it| varint(it.number(1, MAX_VARINT))),
            (tag::DEADLINES, true, 4, Self::deadlines),
            (tag::FLOW, is_push, 8, |it| {
                [(); 4].map(|()| varint(it.number(1, MAX_VARINT))).concat()
            }),
            (tag::DECLINED, !is_push, 16, |it| it.pick.bytes(2)),
            (UNKNOWN_TAG, true, 16, Self::garbage),
        ];
        for (tag, counts, one_in, rule) in lenient {
            if self.chance(if counts { one_in } else { 64 }) {
                let body = rule(self);
                let is_broken = self.chance(8);
                message.add(tag, if is_broken { mutate::input(self.pick, &[body]) } else { body });
            }
        }
        message
    }

    // Choices, ids and numbers.

    fn chance(&mut self, one_in: u8) -> bool {
        self.pick.u8(..one_in) == one_in - 1
    }

    fn one_of<T: Clone>(&mut self, all: &[T]) -> T {
        all[self.pick.usize(..all.len())].clone()
    }

    /// Returns the result of up to three calls of `line`.
    fn lines(&mut self, mut line: impl FnMut(&mut Self) -> Vec<u8>) -> Vec<u8> {
        (0..self.pick.u8(..4)).flat_map(|_| line(self)).collect()
    }

    /// Returns a number for a field whose true value is `now`.
    fn number(&mut self, now: u64, max: u64) -> u64 {
        let number = match self.pick.u8(..8) {
            0 => now,
            1 => now + 1,
            2 => now.saturating_sub(1),
            3 => 0,
            4 => 1,
            5 | 6 if self.is_extreme => max - self.pick.u64(..2),
            _ => (now + self.pick.u64(..12)).saturating_sub(4),
        };
        number.min(max)
    }

    fn participant(&mut self) -> &'a [u8] {
        let members = self.members;
        match members {
            [] if self.chance(8) => self.receiver.id(),
            [] => self.one_of(&IDS),
            _ => self.one_of(members).id(),
        }
    }

    fn id(&mut self) -> &'a [u8] {
        match self.pick.u8(..8) {
            6 => self.participant(),
            7 => self.one_of(&IDS),
            _ => self.victim,
        }
    }

    /// Returns the owner of a map, or else the receiver.
    fn owner(&self, id: &[u8]) -> &'a Host {
        self.members.iter().copied().find(|host| host.id() == id).unwrap_or(self.receiver)
    }

    /// Returns the latest time that the receiver accepts. Without a clock, that is `default_ms`,
    /// plus half a second for each message so far.
    fn latest_ms(&mut self, default_ms: u64) -> u64 {
        match self.receiver.view().now() {
            Some(now) => now.as_millis() as u64 + YEAR_MS,
            None => default_ms + 500 * self.pick.u64(..200),
        }
    }

    fn generation(&mut self, id: &[u8]) -> u64 {
        let now = self.owner(id).participant(id).map_or(seeds::GENERATION, |it| it.generation());
        if !self.chance(if self.is_extreme { 2 } else { 6 }) {
            return now;
        }
        let accepted = self.latest_ms(1 << 46) << 16;
        let max = self.one_of(&[accepted, MAX_VARINT]);
        self.number(now, max)
    }

    fn version(&mut self, id: &[u8]) -> u64 {
        let known = self.one_of(&[self.receiver, self.owner(id)]).participant(id);
        let (gc, max) = known.map_or((0, 0), |copy| (copy.gc_version(), copy.max_version()));
        let now = if self.chance(4) { gc } else { max };
        self.number(now, MAX_VERSION)
    }

    /// Returns a shared key, and a version that is close to that of its value.
    fn shared_version(&mut self) -> (&'a [u8], u64) {
        let view = self.receiver.view();
        let held = view.shared_writes().map(|write| (write.key, write.version));
        let newest = if view.newest_shared() > 0 { view.newest_shared() } else { seeds::VERSION };
        let (key, now) = self.one_of(&Vec::from_iter(held.chain(SHARED.map(|key| (key, newest)))));
        let accepted = self.latest_ms((MAX_VERSION >> 18) - YEAR_MS) << 18;
        let max = self.one_of(&[accepted, MAX_VERSION]);
        (key, if self.chance(4) { now } else { self.number(now, max) })
    }

    /// Returns the receiver's digest lines. Some are false, missing or invented.
    fn copies(&mut self) -> Vec<Copy> {
        let view = self.receiver.view();
        let maps = view.participants().into_iter().map(|copy| {
            let is_evicted = copy.status() == Status::Evicted;
            let version = if is_evicted { EVICTED } else { copy.max_version() };
            (short(copy.id()), copy.generation(), version)
        });
        let keys = view.shared_writes().map(|write| (shared(write.key), 0, write.version));
        let mut all: Vec<Copy> = maps.chain(keys).collect();
        for _ in 0..self.pick.u8(..3) {
            let (id, (key, written)) = (self.id(), self.shared_version());
            let version = if self.chance(8) { EVICTED } else { self.version(id) };
            let map = (short(id), self.generation(id), version);
            all.insert(0, if self.chance(4) { (shared(key), 0, written) } else { map });
        }
        if self.chance(4) {
            all.retain(|_| self.pick.bool());
        }
        all.sort_by_key(|copy| copy.0);
        all.dedup_by_key(|copy| copy.0);
        all
    }

    /// Returns a line for each of some participants, by ascending short id.
    fn about_some<T>(&mut self, mut line: impl FnMut(&mut Self, &[u8]) -> T) -> Vec<T> {
        let ids = (0..self.pick.u8(1..6)).map(|_| self.id()).map(|id| (short(id), id));
        BTreeSet::from_iter(ids).into_iter().map(|(_, id)| line(self, id)).collect()
    }

    /// Returns a few short ids, or about as many as a section may have.
    fn short_ids(&mut self, max: u64) -> Vec<u64> {
        match self.pick.u8(..32) {
            0..8 => Vec::new(),
            31 => (0..self.pick.u64(max - 1..=max + 1)).map(|at| 16 * at).collect(),
            _ => self.about_some(|_, id| short(id)),
        }
    }

    /// Returns valid catch-up progress: `(compacted_to, checked_to, check_until)`.
    fn progress(&mut self, id: &[u8]) -> (u64, u64, u64) {
        let mut all = [0; 3].map(|_| self.version(id));
        all.sort_unstable();
        let check_until = all[1].min(MAX_VERSION - 1);
        let checked_to = self.one_of(&[0, all[0].min(check_until)]);
        (all[2].max(check_until + 1), checked_to, check_until)
    }

    // The sections that the decoder validates.

    /// Returns some participant deltas. Sometimes the evictions of all members precede them, or
    /// more participants than a host accepts.
    fn delta(&mut self) -> Vec<Vec<u8>> {
        let mut parts = Vec::new();
        if self.chance(8) {
            let evict =
                |host: &&Host| craft::updates(host.id(), host.generation(), 0, EVICTED, b"");
            parts.extend(self.members.iter().map(evict));
        }
        if self.is_extreme && self.chance(8) {
            let entry = craft::set(1, b"k", b"v");
            let invent = |number| craft::updates(&[b'y', number], 1, 0, 1, &entry);
            parts.extend((0..self.pick.u8(..16)).map(invent));
        }
        for _ in 0..self.pick.u8(1..4) {
            let id = self.id();
            parts.push(match self.pick.u8(..16) {
                0..10 => self.updates(id),
                10..14 => self.shared_write(),
                14 => self.announcement(id, 0),
                _ => self.announcement(id, EVICTED),
            });
        }
        parts
    }

    /// Returns a participant delta that announces a generation, or its eviction.
    fn announcement(&mut self, id: &[u8], to: u64) -> Vec<u8> {
        craft::updates(id, self.generation(id), 0, to, b"")
    }

    fn updates(&mut self, id: &[u8]) -> Vec<u8> {
        let ends = [self.version(id), self.version(id)];
        let (from, to) = (self.one_of(&[0, ends[0].min(ends[1])]), ends[0].max(ends[1]));
        let delta = ParticipantDelta::new(id, self.generation(id), from, to);
        if from < to && self.chance(16) {
            let entries = [self.entries(id, from, to - 1), craft::leave(to)];
            return delta.entries(&entries.concat()).finish();
        }
        let mut delta = delta.entries(&self.entries(id, from, to));
        let progress = self.progress(id);
        let any = self.version(id);
        let gc_version = self.one_of(&[0, 0, progress.0, any]);
        let fragment = self.chance(4).then(|| self.version(id).max(to + 1));
        let fragment = fragment.filter(|version| *version <= MAX_VERSION);
        let horizon = if self.chance(3) { self.version(id) } else { 0 };
        let horizon = horizon.max(to).max(gc_version).max(fragment.unwrap_or(0));
        let has_keep_list = progress.0 <= gc_version && !self.chance(4);
        if from == to && !has_keep_list && fragment.is_none() {
            return self.announcement(id, 0);
        }
        if gc_version > 0 {
            delta = delta.gc_version(gc_version);
        }
        if horizon != to {
            delta = delta.horizon(horizon);
        }
        if has_keep_list {
            delta = delta.keep(&self.keep_list(progress));
        }
        if let Some(version) = fragment {
            let whole = self.entry(version);
            delta = self.fragment(delta, version, &whole);
        }
        delta.finish()
    }

    /// Returns a keep list of consecutive versions.
    ///
    /// A list that skips a version can keep a value and drop its later tombstone. The key then
    /// returns, and readers do not learn that. Only a running owner can repair such a copy.
    fn keep_list(&mut self, progress: (u64, u64, u64)) -> Vec<u8> {
        let (_, checked_to, check_until) = progress;
        let mut end = self.number(check_until, check_until.max(1)).clamp(checked_to, check_until);
        let mut len = self.pick.u64(..8).min(end - checked_to);
        if checked_to > 0 && self.members.is_empty() {
            len = (end - checked_to).min(24);
            end = checked_to + len;
        }
        let gap = |at| if at == 0 { end - len + 1 - checked_to } else { 1 };
        craft::keep_list(progress, end, &Vec::from_iter((0..len).map(gap)))
    }

    fn fragment(&mut self, to: ParticipantDelta, version: u64, whole: &[u8]) -> ParticipantDelta {
        let (len, cut) = (whole.len(), self.one_of(&[5, whole.len() / 2]).min(whole.len() - 1));
        let any = self.pick.usize(..len);
        let part = self.one_of(&[0..cut, cut..len, 0..len, any..len, 0..any + 1]);
        let total = if self.chance(4) { self.number(len as u64, MAX_VARINT) } else { len as u64 };
        to.fragment(version, total.max(part.end as u64), part.start as u64, &whole[part])
    }

    /// Returns entries with the first and the last versions in `(from, to]`.
    fn entries(&mut self, id: &[u8], from: u64, to: u64) -> Vec<u8> {
        let versions = (from + 1..=to).take(4).chain((from + 1..=to).rev().take(4));
        let (mut bytes, mut is_compacted) = (Vec::new(), false);
        for version in BTreeSet::from_iter(versions) {
            if version > 1 && !is_compacted && self.chance(6) {
                is_compacted = true;
                bytes.extend(craft::compact(version, self.version(id).clamp(1, version - 1)));
            } else if !self.chance(3) {
                bytes.extend(self.entry(version));
            }
        }
        bytes
    }

    fn value(&mut self, version: u64) -> Vec<u8> {
        vec![version as u8; self.one_of(&[1, 0, 1, 3, 40, 70])]
    }

    fn entry(&mut self, version: u64) -> Vec<u8> {
        if self.has_values && !self.chance(4) {
            return self.entry_with_value(version);
        }
        let value = self.value(version);
        match self.pick.u8(..20) {
            0..9 => craft::set(version, self.one_of(&KEYS), &value),
            9..14 => craft::delete(version, self.one_of(&KEYS[..3])),
            14..18 => {
                let op = |key| (key, self.pick.bool().then_some(&value[..]));
                craft::batch(version, &[KEYS[3], KEYS[4]].map(op))
            }
            18 => craft::card(version, &value),
            _ => {
                let id = self.id();
                craft::evict(version, id, self.generation(id))
            }
        }
    }

    /// Returns a write of a shared key, or a fragment of one.
    fn shared_write(&mut self) -> Vec<u8> {
        if self.has_values && self.chance(2) {
            return self.pack();
        }
        let (key, version) = self.shared_version();
        let version = version.max(1);
        // Members without clocks disagree about which values have expired.
        let may_expire = self.members.is_empty() || self.receiver.view().now().is_some();
        let soon_ms = (version >> 18) + self.pick.u64(..200) * 1000;
        let expires = may_expire && self.chance(3);
        let end_ms = if expires { self.number(soon_ms, MAX_VARINT) } else { 0 };
        let value = (!self.chance(3)).then(|| self.value(version));
        let whole = craft::shared(version, self.id(), end_ms, value.as_deref());
        let delta = match self.chance(4) {
            false => ParticipantDelta::new(key, 0, 0, version).entries(&whole),
            true => {
                self.fragment(ParticipantDelta::new(key, 0, 0, 0).horizon(version), version, &whole)
            }
        };
        delta.shared().finish()
    }

    fn more(&mut self) -> Vec<u8> {
        let (id, any) = (self.id(), self.pick.u64(..));
        let from = self.one_of(&[None, Some(short(id)), Some(short(id)), Some(any)]);
        craft::more(self.number(10, MAX_VARINT), from)
    }

    fn want(&mut self) -> Vec<u8> {
        let mut lines = self.about_some(|it, id| (short(id), it.version(id)));
        lines.push((shared(self.shared_version().0), 0));
        lines.sort_unstable();
        craft::want(&lines)
    }

    fn digest(&mut self) -> Vec<u8> {
        let copies = self.copies();
        match self.chance(8) {
            // This range has every short id that the other sections can name.
            true => craft::digest_of_range(0, u64::MAX - 1, &copies),
            false => craft::digest(&copies),
        }
    }

    fn sketch(&mut self) -> Vec<u8> {
        let size = self.one_of(&[1, 4, 8, 12, 32, 96]);
        self.cells(size)
    }

    /// Returns a sketch of a state that is close to the receiver's. Some cells can be noise.
    fn cells(&mut self, size: usize) -> Vec<u8> {
        let mut cells = Salt::new(cluster()).cells(size, &self.copies());
        for _ in 0..self.one_of(&[0, 0, 0, 0, 0, 0, 1, 8]) {
            // A small sum resembles a cell with a single number.
            let sum = if self.pick.bool() { self.pick.u64(..) } else { self.pick.u64(..4) };
            let (places, checks) = (self.pick.u64(..(1 << 61) - 1), self.pick.u32(..u32::MAX - 4));
            cells[self.pick.usize(..size)] = Cell { sum, places, checks };
        }
        craft::sketch(&cells)
    }

    fn catch_up_lines(&mut self) -> Vec<u8> {
        self.about_some(|it, id| craft::catch_up_line(short(id), it.progress(id))).concat()
    }

    fn fragment_lines(&mut self) -> Vec<u8> {
        let line = |it: &mut Self, id: &[u8]| {
            let (version, len) = (it.version(id).max(1), it.number(10, MAX_VARINT).max(1));
            [&short(id).to_be_bytes()[..], &varints(&[version, len])].concat()
        };
        self.about_some(line).concat()
    }

    fn heard_lines(&mut self) -> Vec<u8> {
        let line = |it: &mut Self, id: &[u8]| {
            let (generation, age_ms) = (it.generation(id) as u16, it.number(1000, MAX_VARINT));
            craft::heard_line(short(id), generation, age_ms, it.version(id))
        };
        self.about_some(line).concat()
    }

    fn acked(&mut self) -> Vec<u8> {
        let id = self.receiver.id();
        let (version, horizon) = (self.version(id), self.version(id));
        let horizon = if horizon > version && self.chance(4) { varint(horizon) } else { vec![] };
        [craft::acked(self.generation(id), version, self.pick.u32(..3)), horizon].concat()
    }

    fn refused(&mut self) -> Vec<u8> {
        let writer = self.one_of(&[self.receiver.id(), self.victim]);
        [prefixed(writer), varint(self.number(1000, MAX_VARINT))].concat()
    }

    // The sections that the decoder skips, and that a host reads later.

    fn garbage(&mut self) -> Vec<u8> {
        self.pick.bytes(20)
    }

    fn features(&mut self) -> Vec<u8> {
        vec![if self.chance(4) { self.pick.u8(..64) } else { 5 }]
    }

    fn push_flags(&mut self) -> Vec<u8> {
        // Bits 1 and 2 start and end a relay. The others are valid in any combination.
        let flags = self.pick.u8(..) & !6;
        match self.pick.u8(..16) {
            0..9 => craft::push(flags, &[]),
            9..13 => craft::push(flags | 2, &self.short_ids(1024)),
            13..15 => craft::push(flags | 4, &[]),
            _ => craft::push(self.pick.u8(..), &[self.pick.u64(..3), self.pick.u64(..3)]),
        }
    }

    fn time(&mut self) -> Vec<u8> {
        self.lines(|it| varint(it.number(1000, MAX_VARINT)))
    }

    fn question(&mut self) -> Vec<u8> {
        let (number, flags) = (self.number(1, MAX_VARINT), self.pick.u8(..));
        [varint(number), vec![flags], self.cells(1), self.id_list(256)].concat()
    }

    fn receipt(&mut self) -> Vec<u8> {
        let members = self.short_ids(256).into_iter();
        let (verdict, subject) = (self.pick.u8(..4), short(self.id()));
        let line = |it: u64| [&it.to_be_bytes()[..], &[verdict], &subject.to_be_bytes()].concat();
        let (number, flags) = (self.number(1, MAX_VARINT), self.pick.u8(..));
        [varint(number), vec![flags], members.flat_map(line).collect()].concat()
    }

    fn ledger(&mut self) -> Vec<u8> {
        let outline = craft::outline(self.pick.u8(..).into(), self.number(1, MAX_VARINT));
        if self.chance(4) {
            return outline;
        }
        let page = craft::page(self.shared_version().1, self.pick.u64(1..3));
        let spans = self.lines(|it| {
            let ((key, one), (_, other)) = (it.shared_version(), it.shared_version());
            let key = it.one_of(&[0, shared(key)]);
            craft::span(key, short(it.id()), one.min(other), one.max(other))
        });
        [outline, page, spans].concat()
    }

    fn objections(&mut self) -> Vec<u8> {
        self.lines(|it| {
            let (key, version) = it.shared_version();
            let (before, after) = (it.number(0, version.max(1)), it.number(0, MAX_VERSION));
            [&shared(key).to_be_bytes()[..], &varints(&[version, before, after])].concat()
        })
    }

    fn doubts(&mut self) -> Vec<u8> {
        self.lines(|it| [1 << 41, 1000].map(|now| varint(it.number(now, MAX_VARINT))).concat())
    }

    fn notice(&mut self) -> Vec<u8> {
        craft::push(self.pick.u8(..), &self.short_ids(32))
    }

    fn invitation(&mut self) -> Vec<u8> {
        [0; 3].map(|_| self.number(1, u64::MAX).to_be_bytes()).concat()
    }

    fn scope(&mut self) -> Vec<u8> {
        let keys = [self.one_of(&KEYS), self.shared_version().0, b"k", b""];
        [&[self.pick.u8(..2)][..], self.one_of(&keys)].concat()
    }

    fn id_list(&mut self, max: u64) -> Vec<u8> {
        self.short_ids(max).into_iter().flat_map(u64::to_be_bytes).collect()
    }

    fn swept(&mut self) -> Vec<u8> {
        let mut places = self.short_ids(2);
        places.resize(2, 0);
        places.into_iter().flat_map(u64::to_be_bytes).collect()
    }

    fn part(&mut self) -> Vec<u8> {
        let bounds = [(); 2].map(|()| self.one_of(&[0, 1, 1 << 63, u64::MAX]).to_be_bytes());
        [&[self.pick.u8(..3)], bounds.as_flattened()].concat()
    }

    fn call(&mut self) -> Vec<u8> {
        let (role, token) = (self.pick.u8(..4), self.pick.u64(..4).to_be_bytes());
        [&[role], &token[..], &varint(self.number(1, MAX_VARINT))].concat()
    }

    fn deadlines(&mut self) -> Vec<u8> {
        let mut body = Vec::new();
        for short in self.short_ids(4) {
            body.extend(short.to_be_bytes());
            body.extend(varint(self.pick.u8(1..5).into()));
            body.extend(varint(self.number(1, MAX_VARINT)));
        }
        body
    }

    fn ages(&mut self) -> Vec<u8> {
        let numbers = |it: &mut Self, count| {
            Vec::from_iter((0..count).flat_map(|_| varint(it.number(1, MAX_VARINT))))
        };
        let mut body = numbers(self, 2);
        for short in self.short_ids(4) {
            let (clock, count) = (numbers(self, 3), self.pick.u8(..2));
            body.extend([&short.to_be_bytes()[..], &clock, &[count]].concat());
            if count > 0 {
                let id: &[u8] = self.one_of(&[&b"\0"[..], b"\x01a"]);
                body.extend([&short.to_be_bytes()[..], &numbers(self, 4), id].concat());
            }
        }
        body
    }

    fn rates(&mut self) -> Vec<u8> {
        let rates = [0, 1, 1 << 20, MAX_RATE, MAX_RATE, MAX_RATE + 1];
        [0; 2].map(|_| varint(self.one_of(&rates))).concat()
    }
}

fn shared(key: &[u8]) -> u64 {
    wire::shared_short_id(cluster(), key)
}
