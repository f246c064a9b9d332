//! Generates well-formed messages with arbitrary contents.
//!
//! Ids, versions and generations come from small ranges, so that a message often affects state
//! created by earlier messages.

use crate::craft::{
    Craft, EVICTED, ParticipantDelta, SHARED_PART, acked, batch, card, catch_up_line, compact,
    delete, digest, evict, fragment_line, heard_line, keep_list, leave, more, push, set, shared,
    sketch, tag, want,
};
use crate::fuzz::choices::Choices;
use crate::fuzz::{OWN, seeds};
use crate::sketches::{Copy, Salt};
use plasmid_core::wire::{self, Cell};

/// The participant ids. The first is the host under test.
const IDS: [&[u8]; 7] = [OWN, b"p", b"q", b"r", b"s", b"t", b"u"];

/// The shared keys. The first one is also the id of a participant.
const SHARED: [&[u8]; 4] = [b"p", b"flag", b"mode", b"lease"];

/// The typical timestamp of a shared write, in milliseconds. It is close to the host's clock.
const NOW: u64 = 1_000_000;

/// The exclusive upper bound for most versions. Occasionally the largest valid version is used.
const MAX_VERSION: u64 = 24;

fn id(pick: &mut Choices) -> &'static [u8] {
    let others = if pick.u8(..8) == 0 { 0 } else { 1 };
    IDS[pick.usize(others..IDS.len())]
}

fn generation(pick: &mut Choices) -> u64 {
    match pick.u8(..64) {
        0 => (1 << 63) - 1,
        1..=3 => pick.u64(..4) << 16,
        4..=10 => pick.u64(..8),
        _ => 5,
    }
}

fn version(pick: &mut Choices) -> u64 {
    if pick.u8(..200) == 0 { EVICTED - 1 } else { pick.u64(..MAX_VERSION) }
}

/// The section with which a message requests updates, if any.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Request {
    Nothing,
    Digest,
    Sketch,
    Want,
}

impl Request {
    /// Chooses a request that is valid for message `kind` (1: Syn, 2: SynAck, 3: Ack).
    fn any(pick: &mut Choices, kind: u8) -> Request {
        match (kind, pick.u8(..16)) {
            (1, 0..=7) | (2, 5..=8) | (3, 12) => Request::Digest,
            (1, _) | (2, 9..=12) => Request::Sketch,
            (2, 13..=15) | (3, 13..=15) => Request::Want,
            _ => Request::Nothing,
        }
    }
}

/// Generates a Syn, a SynAck or an Ack.
pub fn message(pick: &mut Choices) -> Vec<u8> {
    let kind = pick.u8(1..=3);
    message_of_kind(pick, kind)
}

/// Generates a message of `kind`: 1 is a Syn, 2 is a SynAck and 3 is an Ack.
pub fn message_of_kind(pick: &mut Choices, kind: u8) -> Vec<u8> {
    unfinished(pick, kind).finish()
}

/// Generates a message of `kind` with the section `features`, which usually announces pushes.
pub fn announcement(pick: &mut Choices, kind: u8) -> Vec<u8> {
    let features = if pick.u8(..8) == 7 { pick.bytes(4) } else { vec![1] };
    unfinished(pick, kind).section(tag::FEATURES, &features).finish()
}

/// Generates a message with the section `push`. Most are valid pushes. The others have the wrong
/// kind, ask for an answer, or have a broken section.
pub fn any_push(pick: &mut Choices) -> Vec<u8> {
    let kind = if pick.u8(..32) == 31 { pick.u8(1..=2) } else { 3 };
    let message = match pick.u8(..4) {
        0 => Craft::from(kind, wire::cluster_hash(b""), id(pick), generation(pick), 2),
        _ => unfinished(pick, kind),
    };
    // Bits 1 and 2 start and end a relay. The others are valid in any combination.
    let flags = pick.u8(..) & !6;
    let body = match pick.u8(..32) {
        0..20 => push(flags, &[]),
        20..25 => push(flags | 2, &short_ids(pick)),
        25..28 => push(flags | 4, &[]),
        28 => push(flags | 2, &(0..pick.u64(1023..=1025)).collect::<Vec<_>>()),
        29 => push(pick.u8(..), &[pick.u64(..3), pick.u64(..3)]),
        _ => pick.bytes(20),
    };
    message.section(tag::PUSH, &body).finish()
}

/// Generates a message of `kind`, to which sections with higher tags can be appended.
fn unfinished(pick: &mut Choices, kind: u8) -> Craft {
    let nonce = if pick.u8(..16) == 0 { 1 } else { pick.u64(2..4) };
    let mut message = Craft::from(kind, wire::cluster_hash(b""), id(pick), generation(pick), nonce);
    let request = Request::any(pick, kind);
    let known = short_ids(pick);
    if kind == 1 && pick.u8(..4) == 0 {
        message = message.section(tag::PULL, b"");
    }
    if kind != 1 && (request == Request::Nothing || pick.bool()) {
        message = message.section(tag::DELTA, &delta(pick));
    }
    if kind != 1 && pick.u8(..4) == 0 {
        let from = pick.bool().then(|| known.first().copied().unwrap_or_else(|| pick.u64(..)));
        message = message.section(tag::MORE, &more(pick.u64(..30), from));
    }
    let has_request = match request {
        Request::Nothing => false,
        Request::Want => !known.is_empty(),
        Request::Digest | Request::Sketch => true,
    };
    message = match request {
        Request::Want if has_request => {
            let lines: Vec<_> = known.iter().map(|short| (*short, version(pick))).collect();
            message.section(tag::WANT, &want(&lines))
        }
        Request::Digest => message.section(tag::DIGEST, &digest(&copies(pick, &known))),
        Request::Sketch => message.section(tag::SKETCH, &cells(pick)),
        _ => message,
    };
    if has_request && !known.is_empty() && pick.bool() {
        let lines = known.iter().flat_map(|short| catch_up_line(*short, catch_up(pick)));
        message = message.section(tag::CATCH_UP, &lines.collect::<Vec<u8>>());
    }
    if has_request && !known.is_empty() && pick.bool() {
        let mut line =
            |short: &u64| fragment_line(*short, pick.u64(1..MAX_VERSION), pick.u64(1..200));
        message =
            message.section(tag::FRAGMENTS, &known.iter().flat_map(&mut line).collect::<Vec<u8>>());
    }
    if pick.u8(..3) == 0 && !known.is_empty() {
        let mut line = |short: &u64| {
            heard_line(*short, pick.u16(..6), pick.u64(..5_000), pick.u64(..MAX_VERSION))
        };
        message =
            message.section(tag::HEARD, &known.iter().flat_map(&mut line).collect::<Vec<u8>>());
    }
    if pick.u8(..3) == 0 {
        message = message.section(tag::ACKED, &acked(generation(pick), version(pick), 1));
    }
    message
}

/// Chooses a sorted subset of the short ids of `IDS` and `SHARED`.
fn short_ids(pick: &mut Choices) -> Vec<u64> {
    let cluster = wire::cluster_hash(b"");
    let ids = IDS.iter().map(|id| wire::short_id(cluster, id));
    let all = ids.chain(SHARED.iter().map(|key| wire::shared_short_id(cluster, key)));
    let mut some: Vec<u64> = all.filter(|_| pick.bool()).collect();
    some.sort_unstable();
    some
}

/// Generates a generation and a version for a subset of the short ids in `known`.
fn copies(pick: &mut Choices, known: &[u64]) -> Vec<Copy> {
    let some = known.iter().filter(|_| pick.u8(..4) > 0).copied().collect::<Vec<_>>();
    let copy =
        |short| (short, generation(pick), if pick.u8(..12) == 0 { EVICTED } else { version(pick) });
    some.into_iter().map(copy).collect()
}

/// Generates a sketch of a state close to the host's, a sketch of an arbitrary state, or noise.
fn cells(pick: &mut Choices) -> Vec<u8> {
    let size = [1, 4, 8, 12, 32, 96][pick.usize(..6)];
    let salt = Salt::new(wire::cluster_hash(b""));
    let cells = match pick.u8(..8) {
        0 => (0..size).map(|_| noise(pick)).collect(),
        1 => {
            let known = short_ids(pick);
            salt.cells(size, &copies(pick, &known))
        }
        _ => {
            let mut similar = seeds::copies();
            for copy in &mut similar {
                match pick.u8(..12) {
                    0 => copy.1 = generation(pick),
                    1 => copy.2 = version(pick),
                    2 => copy.2 = copy.2.saturating_add(1).min(EVICTED),
                    3 => copy.2 = 0,
                    _ => {}
                }
            }
            salt.cells(size, &similar)
        }
    };
    sketch(&cells)
}

/// Generates a random cell. Half have a small sum, to resemble a cell that holds a single number.
fn noise(pick: &mut Choices) -> Cell {
    let sum = if pick.bool() { pick.u64(..) } else { pick.u64(..4) };
    Cell { sum, places: pick.u64(..(1 << 61) - 1), checks: pick.u32(..u32::MAX - 4) }
}

/// Generates valid catch-up progress: `(compacted_to, checked_to, check_until)`.
fn catch_up(pick: &mut Choices) -> (u64, u64, u64) {
    let compacted_to = pick.u64(1..MAX_VERSION);
    let check_until = pick.u64(..compacted_to);
    (compacted_to, pick.u64(..=check_until), check_until)
}

fn delta(pick: &mut Choices) -> Vec<u8> {
    (0..pick.usize(1..4)).flat_map(|_| participant_delta(pick)).collect()
}

/// Generates a delta with a write to a shared key, or a fragment of such a write.
fn shared_delta(pick: &mut Choices) -> Vec<u8> {
    let key = SHARED[pick.usize(..SHARED.len())];
    let time = match pick.u8(..40) {
        0 => (EVICTED - 1) >> 18,
        1 => 2 * 365 * 24 * 3_600_000,
        2 => 0,
        _ => NOW + pick.u64(..8),
    };
    let version = time << 18 | pick.u64(1..4);
    let value = vec![version as u8; [0, 1, 1, 3, 40][pick.usize(..5)]];
    let value = (pick.u8(..3) > 0).then_some(&value[..]);
    let expiry_ms = if pick.u8(..3) == 0 { NOW + pick.u64(..200_000) } else { 0 };
    let whole = shared(version, id(pick), expiry_ms, value);
    if pick.u8(..4) > 0 {
        let delta = ParticipantDelta::new(key, 0, 0, version).entries(&whole);
        return delta.option(SHARED_PART, b"").finish();
    }
    let offset = if pick.bool() { 0 } else { pick.usize(..whole.len()) };
    let fragment = &whole[offset..pick.usize(offset + 1..=whole.len())];
    let delta = ParticipantDelta::new(key, 0, 0, 0).horizon(version);
    let delta = delta.fragment(version, whole.len() as u64, offset as u64, fragment);
    delta.option(SHARED_PART, b"").finish()
}

fn participant_delta(pick: &mut Choices) -> Vec<u8> {
    if pick.u8(..4) == 0 {
        return shared_delta(pick);
    }
    let (id, generation) = (id(pick), generation(pick));
    match pick.u8(..20) {
        0 => return ParticipantDelta::new(id, generation, 0, EVICTED).finish(),
        1 => return ParticipantDelta::new(id, generation, 0, 0).finish(),
        _ => {}
    }
    let from = if pick.bool() { 0 } else { pick.u64(..MAX_VERSION) };
    let to = from + pick.u64(..6) * pick.u64(..3);
    let (entries, has_left) = entries(pick, from, to);
    let mut delta = ParticipantDelta::new(id, generation, from, to).entries(&entries);
    if has_left {
        return delta.finish();
    }
    let has_fragment = pick.u8(..4) == 0;
    let above = u64::from(has_fragment) + pick.u64(..4) * pick.u64(..3);
    let horizon = to + above;
    let gc_version = if pick.bool() { pick.u64(..=horizon) } else { 0 };
    if gc_version > 0 {
        delta = delta.gc_version(gc_version);
    }
    if horizon != to {
        delta = delta.horizon(horizon);
    }
    let (compacted_to, checked_to, check_until) = catch_up(pick);
    let is_current = pick.bool() && check_until < gc_version;
    let compacted_to = if is_current { gc_version } else { compacted_to };
    let mut has_news = from < to;
    if compacted_to <= gc_version && pick.u8(..3) > 0 {
        delta = delta.keep(&keep(pick, (compacted_to, checked_to, check_until)));
        has_news = true;
    }
    if has_fragment {
        let version = pick.u64(to + 1..=horizon);
        let whole = one_entry(pick, version);
        let offset = pick.usize(..whole.len());
        let end = pick.usize(offset + 1..=whole.len());
        let offset = if pick.bool() { 0 } else { offset };
        let total = whole.len() as u64;
        delta = delta.fragment(version, total, offset as u64, &whole[offset..end]);
        has_news = true;
    }
    if has_news { delta.finish() } else { ParticipantDelta::new(id, generation, 0, 0).finish() }
}

/// Generates a keep list of consecutive versions.
///
/// A list with gaps could keep a value but drop its later tombstone, which would resurrect the key.
/// No real log produces such a list.
fn keep(pick: &mut Choices, progress: (u64, u64, u64)) -> Vec<u8> {
    let (_, checked_to, check_until) = progress;
    let end = pick.u64(checked_to..=check_until);
    let first = if checked_to == 0 { pick.u64(1..=end + 1) } else { checked_to + 1 };
    let gap = |version| if version == first { first - checked_to } else { 1 };
    keep_list(progress, end, &(first..=end).map(gap).collect::<Vec<u64>>())
}

/// Generates entries with versions in `(from, to]`. Also returns whether the last is a `Leave`.
fn entries(pick: &mut Choices, from: u64, to: u64) -> (Vec<u8>, bool) {
    let mut bytes = Vec::new();
    let mut is_compacted = false;
    for version in from + 1..=to {
        if version == to && pick.u8(..16) == 0 {
            bytes.extend(leave(version));
            return (bytes, true);
        }
        if version > 1 && !is_compacted && pick.u8(..6) == 0 {
            is_compacted = true;
            bytes.extend(compact(version, pick.u64(1..version)));
        } else if pick.u8(..4) > 0 {
            bytes.extend(one_entry(pick, version));
        }
    }
    (bytes, false)
}

/// Generates a set, a delete, a batch, an eviction or a card.
///
/// The two keys used in batches are never deleted outside a batch. Otherwise a compaction could
/// remove the tombstone and keep the batch, resurrecting the old value. A real owner prevents this
/// by rewriting the batch's live values before it compacts.
fn one_entry(pick: &mut Choices, version: u64) -> Vec<u8> {
    const KEYS: [&[u8]; 5] = [b"a", b"b", b"c", b"d", b"e"];
    let value = vec![version as u8; [0, 1, 1, 3, 40][pick.usize(..5)]];
    let mut op = |key| (key, pick.bool().then_some(&value[..]));
    let two = [op(KEYS[3]), op(KEYS[4])];
    match pick.u8(..20) {
        0 => evict(version, id(pick), generation(pick)),
        10 => card(version, &value),
        1..=5 => delete(version, KEYS[pick.usize(..3)]),
        6..=9 => batch(version, &two),
        _ => set(version, KEYS[pick.usize(..KEYS.len())], &value),
    }
}
