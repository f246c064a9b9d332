//! Builds valid and invalid messages by hand. This encoder follows `core/PROTOCOL.md`, and is
//! independent of the library's.

use std::collections::BTreeMap;

use plasmid_core::Config;
use plasmid_core::wire::Cell;

/// The tags of sections.
pub mod tag {
    /// The initiator only wants to receive.
    pub const PULL: u64 = 1;
    /// Updates.
    pub const DELTA: u64 = 3;
    /// The message is incomplete.
    pub const MORE: u64 = 4;
    /// A request for the updates of specific participants.
    pub const WANT: u64 = 5;
    /// The versions of the sender's copies, as a list.
    pub const DIGEST: u64 = 7;
    /// The versions of the sender's copies, as a sketch.
    pub const SKETCH: u64 = 9;
    /// Copies that are catching up.
    pub const CATCH_UP: u64 = 11;
    /// Updates that the sender holds in part.
    pub const FRAGMENTS: u64 = 13;
    /// The time since participants were last known to be alive.
    pub const HEARD: u64 = 16;
    /// The version of the receiver's map that the sender holds.
    pub const ACKED: u64 = 18;
    /// A write of a shared key that the sender has refused.
    pub const REFUSED: u64 = 20;
    /// Arbitrary bytes.
    pub const PADDING: u64 = 22;
    /// The optional features that the sender accepts on a stream.
    pub const FEATURES: u64 = 24;
    /// The message is a push.
    pub const PUSH: u64 = 26;
    /// The sender's clock, for a visitor.
    pub const TIME: u64 = 28;
    /// A request for a receipt.
    pub const QUESTION: u64 = 30;
    /// The answer to a question.
    pub const RECEIPT: u64 = 32;
    /// A part of the sender's ledger.
    pub const LEDGER: u64 = 34;
    /// Values of shared keys that are dead.
    pub const OBJECTIONS: u64 = 36;
    /// The members that have failed or are in doubt.
    pub const DOUBTS: u64 = 38;
    /// Where the sender stands in the layout.
    pub const NOTICE: u64 = 40;
    /// The way to the sender's ring.
    pub const INVITATION: u64 = 42;
    /// The keys that a visitor needs.
    pub const SCOPE: u64 = 44;
    /// The desired and the allowed rate of writes.
    pub const RATES: u64 = 46;
    /// The sender also keeps the keys that expire last.
    pub const LASTING: u64 = 48;
    /// The participants that the sender knows only from a file.
    pub const UNHEARD: u64 = 50;
    /// Where the next partial digest should start.
    pub const SWEPT: u64 = 52;
    /// The token of a gossiper's call.
    pub const CALL: u64 = 54;
    /// The ages of messages between members.
    pub const AGES: u64 = 56;
    /// The part of the state that a round of two gossipers compares.
    pub const PART: u64 = 58;
    /// The sender is a gossiper that is not ready.
    pub const STAGE: u64 = 60;
    /// The new members that have failed.
    pub const FAILED: u64 = 62;
    /// The sender is a gossiper that accepts channels.
    pub const CHANNELS: u64 = 64;
    /// The sender has lately skipped a write of the receiver on a stream.
    pub const SKIPPED: u64 = 66;
    /// For how long the sender has been receiving a backlog.
    pub const BEHIND: u64 = 68;
    /// How long the values with a TTL in the delta have left to live.
    pub const DEADLINES: u64 = 70;
    /// How much the sender has read, and how old the changes are that will follow.
    pub const FLOW: u64 = 72;
    /// The sender does not ask for the updates that the receiver has omitted.
    pub const DECLINED: u64 = 74;
}

/// The version that stands for an eviction.
pub const EVICTED: u64 = 1 << 60;

/// Short ids are multiples of this.
const STEP: u64 = 16;

/// Encodes `value` as minimal unsigned LEB128.
pub fn varint(mut value: u64) -> Vec<u8> {
    let mut out = Vec::new();
    while value >= 0x80 {
        out.push(value as u8 | 0x80);
        value >>= 7;
    }
    out.push(value as u8);
    out
}

/// Encodes several numbers as varints.
pub fn varints(values: &[u64]) -> Vec<u8> {
    values.iter().flat_map(|value| varint(*value)).collect()
}

/// Prefixes `bytes` with their length as a varint.
pub fn prefixed(bytes: &[u8]) -> Vec<u8> {
    [&varint(bytes.len() as u64), bytes].concat()
}

/// Returns the default configuration with `pad_datagrams` off. Hand-written messages are not
/// padded, so the amplification limit would otherwise shorten the answers to them.
pub fn answering() -> Config {
    Config { pad_datagrams: false, ..Config::default() }
}

/// A message under construction, in parts that a search can remove one by one.
#[derive(Clone)]
pub struct Craft {
    head: Vec<u8>,
    /// The parts of each body, by tag.
    sections: BTreeMap<u64, Vec<Vec<u8>>>,
}

impl Craft {
    /// Starts a message from the sender `x`, with generation 1 and nonce 0. `kind` is 1 for a Syn,
    /// 2 for a SynAck and 3 for an Ack. `cluster` is the hash of the cluster's name.
    pub fn new(kind: u8, cluster: u64) -> Craft {
        Craft::from(kind, cluster, b"x", 1, 0)
    }

    /// Like [`Craft::new`], with the given sender.
    pub fn from(kind: u8, cluster: u64, id: &[u8], generation: u64, nonce: u64) -> Craft {
        let (cluster, nonce) = (cluster.to_be_bytes(), nonce.to_be_bytes());
        let head = [&[1, kind][..], &cluster, &prefixed(id), &varint(generation), &nonce].concat();
        Craft { head, sections: BTreeMap::new() }
    }

    /// Appends a part to the body of a section.
    pub fn add(&mut self, tag: u64, part: Vec<u8>) {
        self.sections.entry(tag).or_default().push(part);
    }

    /// Adds a section.
    pub fn section(mut self, tag: u64, body: &[u8]) -> Craft {
        self.add(tag, body.to_vec());
        self
    }

    /// Encodes the message, with its sections in the order of their tags.
    pub fn finish(&self) -> Vec<u8> {
        let mut bytes = self.head.clone();
        for (tag, parts) in &self.sections {
            bytes.extend([varint(*tag), prefixed(&parts.concat())].concat());
        }
        bytes.extend(crc32c::crc32c(&bytes).to_le_bytes());
        bytes
    }

    /// Returns the variants of this message that lack one part. Some of them are malformed.
    pub fn smaller(&self) -> Vec<Craft> {
        let mut all = Vec::new();
        for (tag, parts) in &self.sections {
            for part in 0..parts.len() {
                let mut less = self.clone();
                less.sections.entry(*tag).or_default().remove(part);
                less.sections.retain(|_, parts| !parts.is_empty());
                all.push(less);
            }
        }
        all
    }
}

/// Encodes a complete digest. Each line is a short id, a generation and a version.
pub fn digest(lines: &[(u64, u64, u64)]) -> Vec<u8> {
    [vec![0], digest_lines(0, lines)].concat()
}

/// Encodes a partial digest of the short ids from `first` to `last`, inclusive.
pub fn digest_of_range(first: u64, last: u64, lines: &[(u64, u64, u64)]) -> Vec<u8> {
    let range = [first.to_be_bytes(), last.to_be_bytes()].concat();
    [vec![1], range, digest_lines(first, lines)].concat()
}

/// Encodes digest lines. The short id and the generation are relative to the previous line.
fn digest_lines(first: u64, lines: &[(u64, u64, u64)]) -> Vec<u8> {
    let (mut last_short, mut last_generation, mut bytes) = (first, 0, Vec::new());
    for &(short, generation, version) in lines {
        let gap = short.wrapping_sub(last_short) / STEP;
        bytes.extend(varints(&[gap, generation ^ last_generation, version]));
        (last_short, last_generation) = (short, generation);
    }
    bytes
}

/// Encodes a want. Each line is a short id and the version that the sender holds.
pub fn want(lines: &[(u64, u64)]) -> Vec<u8> {
    let mut before = 0;
    let lines = lines.iter().flat_map(|(short, from)| {
        let gap = (short - std::mem::replace(&mut before, *short)) / STEP;
        [varint(gap), varint(*from)].concat()
    });
    lines.collect()
}

/// Encodes a [`tag::MORE`] section. `left` estimates the number of remaining differences. On a
/// stream, `from` is the short id at which the message was truncated.
pub fn more(left: u64, from: Option<u64>) -> Vec<u8> {
    [varint(left), from.map_or(Vec::new(), |from| from.to_be_bytes().to_vec())].concat()
}

/// Encodes a [`tag::ACKED`] section, which describes the sender's copy of the receiver's map.
pub fn acked(generation: u64, version: u64, checksum: u32) -> Vec<u8> {
    [varint(generation), varint(version), checksum.to_be_bytes().to_vec()].concat()
}

/// Encodes a [`tag::PUSH`] section with the short ids of the sender's direct peers, or a
/// [`tag::NOTICE`] section with those of its path.
pub fn push(flags: u8, direct: &[u64]) -> Vec<u8> {
    [flags].into_iter().chain(direct.iter().flat_map(|short| short.to_be_bytes())).collect()
}

/// Encodes the start of a [`tag::LEDGER`] section. A [`page`] can follow.
pub fn outline(checksum: u64, count: u64) -> Vec<u8> {
    [&checksum.to_be_bytes()[..], &varint(count)].concat()
}

/// Encodes the start of a page of a ledger. Any number of [spans](span) can follow.
pub fn page(forgotten: u64, nonce: u64) -> Vec<u8> {
    [&varint(forgotten)[..], &nonce.to_be_bytes()].concat()
}

/// Encodes a span of a ledger.
pub fn span(key: u64, writer: u64, from: u64, to: u64) -> Vec<u8> {
    [&key.to_be_bytes()[..], &writer.to_be_bytes(), &varint(from), &varint(to - from)].concat()
}

/// Encodes a sketch.
pub fn sketch(cells: &[Cell]) -> Vec<u8> {
    cells.iter().flat_map(cell).collect()
}

/// Encodes a cell of a sketch.
pub fn cell(Cell { sum, places, checks }: &Cell) -> Vec<u8> {
    [&sum.to_be_bytes()[..], &places.to_be_bytes(), &checks.to_be_bytes()].concat()
}

/// Encodes one participant's updates with versions in (`from`, `to`], without optional parts.
pub fn updates(id: &[u8], generation: u64, from: u64, to: u64, entries: &[u8]) -> Vec<u8> {
    ParticipantDelta::new(id, generation, from, to).entries(entries).finish()
}

/// A builder for one participant's part of a delta. Optional parts are encoded in call order.
#[derive(Clone, Default)]
pub struct ParticipantDelta {
    start: Vec<u8>,
    entries: Vec<u8>,
    to: u64,
    parts: u8,
    options: Vec<u8>,
}

impl ParticipantDelta {
    /// Starts a delta for the versions in (`from`, `to`], with no entries.
    pub fn new(id: &[u8], generation: u64, from: u64, to: u64) -> ParticipantDelta {
        let start = [prefixed(id), varint(generation), varint(from)].concat();
        ParticipantDelta { start, to, ..ParticipantDelta::default() }
    }

    /// Sets the encoded entries.
    pub fn entries(self, entries: &[u8]) -> ParticipantDelta {
        ParticipantDelta { entries: entries.to_vec(), ..self }
    }

    /// Adds the sender's `gc_version`.
    pub fn gc_version(self, version: u64) -> ParticipantDelta {
        self.option(1, &varint(version))
    }

    /// Adds the sender's horizon.
    pub fn horizon(self, version: u64) -> ParticipantDelta {
        self.option(2, &varint(version))
    }

    /// Adds a keep list.
    pub fn keep(self, list: &[u8]) -> ParticipantDelta {
        self.option(4, &prefixed(list))
    }

    /// Adds a fragment of the entry `version`, whose full size is `total` bytes.
    pub fn fragment(self, version: u64, total: u64, offset: u64, bytes: &[u8]) -> ParticipantDelta {
        let fragment = [varint(version), varint(total), varint(offset), prefixed(bytes)].concat();
        self.option(8, &fragment)
    }

    /// Marks the id as a shared key.
    pub fn shared(self) -> ParticipantDelta {
        self.option(16, b"")
    }

    /// Adds an optional part with the flag bit `part` and the content `bytes`.
    fn option(mut self, part: u8, bytes: &[u8]) -> ParticipantDelta {
        self.parts |= part;
        self.options.extend_from_slice(bytes);
        self
    }

    /// Returns the encoded bytes.
    pub fn finish(self) -> Vec<u8> {
        let (entries, to) = (prefixed(&self.entries), varint(self.to));
        [self.start, entries, to, vec![self.parts], self.options].concat()
    }
}

/// Encodes a keep list. `progress` is (`compacted_to`, `checked_to`, `check_until`), `end` is the
/// last version covered, and `gaps` are the distances between the listed versions.
pub fn keep_list(progress: (u64, u64, u64), end: u64, gaps: &[u64]) -> Vec<u8> {
    [varints(&[progress.0, progress.1, progress.2, end]), varints(gaps)].concat()
}

/// Encodes a line of a [`tag::CATCH_UP`] section.
pub fn catch_up_line(short: u64, progress: (u64, u64, u64)) -> Vec<u8> {
    [&short.to_be_bytes()[..], &varints(&[progress.0, progress.1, progress.2])].concat()
}

/// Encodes a line of a [`tag::HEARD`] section: the participant was alive `age_ms` ago.
pub fn heard_line(short: u64, generation: u16, age_ms: u64, version: u64) -> Vec<u8> {
    let generation = generation.to_be_bytes();
    [&short.to_be_bytes()[..], &generation, &varint(age_ms), &varint(version)].concat()
}

/// Encodes the value in the entry of a shared key. `has_value` is 1 for a set and 0 for a delete.
pub fn shared_value(has_value: u8, end_ms: u64, writer: &[u8], value: &[u8]) -> Vec<u8> {
    [&[has_value][..], &varint(end_ms), &prefixed(writer), value].concat()
}

/// Encodes an entry of any kind.
pub fn entry(version: u64, kind: u8, body: &[u8]) -> Vec<u8> {
    [&varint(version)[..], &[kind], &prefixed(body)].concat()
}

/// Encodes a `Set` entry.
pub fn set(version: u64, key: &[u8], value: &[u8]) -> Vec<u8> {
    entry(version, 1, &[&prefixed(key), value].concat())
}

/// Encodes a `Delete` entry.
pub fn delete(version: u64, key: &[u8]) -> Vec<u8> {
    entry(version, 2, key)
}

/// Encodes a `Batch` entry. A value of `None` deletes its key.
pub fn batch(version: u64, ops: &[(&[u8], Option<&[u8]>)]) -> Vec<u8> {
    let ops = ops.iter().flat_map(|(key, value)| match value {
        Some(value) => [&[1][..], &prefixed(key), &prefixed(value)].concat(),
        None => [&[2][..], &prefixed(key)].concat(),
    });
    entry(version, 3, &ops.collect::<Vec<u8>>())
}

/// Encodes a `Compact` entry.
pub fn compact(version: u64, up_to: u64) -> Vec<u8> {
    entry(version, 4, &varint(up_to))
}

/// Encodes a `Leave` entry.
pub fn leave(version: u64) -> Vec<u8> {
    entry(version, 5, b"")
}

/// Encodes an `Evict` entry.
pub fn evict(version: u64, participant: &[u8], generation: u64) -> Vec<u8> {
    entry(version, 6, &[prefixed(participant), varint(generation)].concat())
}

/// Encodes a `Card` entry.
pub fn card(version: u64, text: &[u8]) -> Vec<u8> {
    entry(version, 7, text)
}

/// Encodes the entry of a shared key. `end_ms` is its expiry time, or 0 for none.
pub fn shared(version: u64, writer: &[u8], end_ms: u64, value: Option<&[u8]>) -> Vec<u8> {
    let stored = shared_value(value.is_some().into(), end_ms, writer, value.unwrap_or_default());
    set(version, b"=", &stored)
}

/// Encodes a participant delta in which `p` sets or deletes a shared key.
pub fn shared_write(key: &[u8], version: u64, end_ms: u64, value: Option<&[u8]>) -> Vec<u8> {
    let entry = shared(version, b"p", end_ms, value);
    ParticipantDelta::new(key, 0, 0, version).entries(&entry).shared().finish()
}

/// Returns the bodies of the sections of a valid message, by tag.
pub fn sections(message: &[u8]) -> BTreeMap<u64, &[u8]> {
    let (id_len, rest) = number(&message[10..message.len() - 4]);
    let mut rest = &number(&rest[id_len..]).1[8..];
    let mut sections = BTreeMap::new();
    while !rest.is_empty() {
        let (tag, after) = number(rest);
        let (len, after) = number(after);
        sections.insert(tag as u64, &after[..len]);
        rest = &after[len..];
    }
    sections
}

/// Splits the bytes of a stream into frames.
pub fn frames(mut bytes: &[u8]) -> Vec<&[u8]> {
    let mut frames = Vec::new();
    while !bytes.is_empty() {
        let (len, rest) = number(bytes);
        let (frame, rest) = rest.split_at(len);
        frames.push(frame);
        bytes = rest;
    }
    frames
}

/// Decodes a leading varint, and returns it with the remaining bytes.
pub fn number(bytes: &[u8]) -> (usize, &[u8]) {
    let last = bytes.iter().take_while(|byte| **byte >= 0x80).count();
    let (number, rest) = bytes.split_at(last + 1);
    (number.iter().rev().fold(0, |all, byte| all << 7 | usize::from(byte & 0x7f)), rest)
}
