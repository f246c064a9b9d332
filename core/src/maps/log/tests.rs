//! Tests that compare a log with an oracle: a plain list of entries.

use alloc::collections::BTreeMap;
use alloc::vec;

use super::*;
use crate::maps::log::scan::Quota;
use crate::random::first_seed;
use crate::wire::entry::{self, Op};
use crate::wire::reader::Reader;

/// One entry of the oracle: its version, its key changes and its encoding.
#[derive(Clone)]
struct OracleEntry {
    version: u64,
    ops: Vec<(u8, Option<u8>)>,
    bytes: Vec<u8>,
}

/// A naive reference implementation of a log.
#[derive(Clone, Default)]
struct Oracle(Vec<OracleEntry>);

impl Oracle {
    fn newest(&self, key: u8) -> Option<u64> {
        let of_key = |held: &&OracleEntry| held.ops.iter().any(|op| op.0 == key);
        self.0.iter().rfind(of_key).map(|held| held.version)
    }

    fn value(&self, key: u8) -> Option<u8> {
        let op = |held: &OracleEntry| held.ops.iter().find(|op| op.0 == key).copied();
        self.0.iter().rev().find_map(op)?.1
    }

    fn append(&mut self, held: OracleEntry, history: bool) {
        self.0.push(held);
        if !history {
            let all = self.clone();
            let newest = |held: &OracleEntry| {
                held.ops.iter().any(|op| all.newest(op.0) == Some(held.version))
            };
            self.0.retain(newest);
        }
    }

    /// Returns whether a compaction up to `up_to` removes `held`. Only entries with a current value
    /// survive.
    fn drops(&self, held: &OracleEntry, up_to: u64) -> bool {
        let is_value =
            |op: &(u8, Option<u8>)| op.1.is_some() && self.newest(op.0) == Some(held.version);
        held.version <= up_to && !held.ops.iter().any(is_value)
    }

    /// Returns whether a compaction up to `up_to` leaves the value of every key unchanged.
    fn preserves_values(&self, up_to: u64) -> bool {
        let mut after = self.clone();
        after.0.retain(|held| !self.drops(held, up_to));
        (0..KEYS).all(|key| self.value(key) == after.value(key))
    }
}

const KEYS: u8 = 20;

fn version_and_op(update: Update<'_>) -> (u64, (u8, Option<u8>)) {
    (update.version, (update.key[0], update.value.map(|value| value[0])))
}

fn check(log: &Log, oracle: &Oracle, hasher: &KeyHasher, rng: &mut fastrand::Rng) {
    let kept = |from: u64| oracle.0.iter().filter(move |held| held.version > from);
    let from = rng.u64(..=oracle.0.last().map_or(0, |last| last.version));
    assert!(log.after(from).map(|e| e.bytes).eq(kept(from).map(|held| &held.bytes[..])));
    assert_eq!(log.after(from).remaining(), kept(from).count());
    assert_eq!(log.len(), kept(0).map(|held| held.bytes.len()).sum::<usize>());

    let values = (0..KEYS).filter(|key| oracle.value(*key).is_some());
    assert_eq!(log.keys(), values.clone().count());
    assert!(log.newest().iter().map(|update| update.key[0]).eq(values));
    let key = rng.u8(..KEYS);
    let all = kept(0).flat_map(|held| held.ops.iter().map(|op| (held.version, *op)));
    let mut of_key: Vec<_> = all.filter(|(_, op)| op.0 == key).collect();
    of_key.reverse();
    assert_eq!(log.get(&[key], hasher).map(version_and_op).as_ref(), of_key.first());
    let history: Vec<_> = log.history(&[key], hasher).into_iter().map(version_and_op).collect();
    assert_eq!(history, of_key);
    // An entry counts as dead if it contains no current value.
    let is_dead = |held: &&OracleEntry| {
        let is_value =
            |op: &(u8, Option<u8>)| op.1.is_some() && oracle.newest(op.0) == Some(held.version);
        !held.ops.iter().any(is_value)
    };
    let dead: usize = kept(0).filter(is_dead).map(|held| held.bytes.len()).sum();
    assert_eq!(log.dead(), dead);
    if let EntryStore::Large(index) = &log.store {
        let is_newest = |held: &OracleEntry| {
            held.ops.iter().any(|op| oracle.newest(op.0) == Some(held.version))
        };
        let superseded = kept(0).filter(|held| !is_newest(held)).map(|held| held.bytes.len());
        assert_eq!(index.superseded(), superseded.sum::<usize>());
    }

    let quota = Quota { bytes: rng.usize(..=log.len() + 3), entries: rng.usize(..60) };
    let prefix = log.after(from).prefix(quota);
    let mut bytes = Vec::new();
    let to = from.max(prefix.last);
    log.after(from).copy(prefix.len, &mut bytes);
    assert!(
        prefix.len == bytes.len() && prefix.len <= quota.bytes && prefix.count <= quota.entries
    );
    let mut reader = Reader::new(&bytes);
    let copied = core::iter::from_fn(|| Entry::read(&mut reader).ok());
    let expected = kept(from).map(|held| held.version).take_while(|version| *version <= to);
    assert!(copied.map(|entry| entry.version).eq(expected.clone()));
    assert_eq!(expected.count(), prefix.count);
    let next = log.after(to).next().map(|entry| entry.bytes.len());
    assert_eq!(prefix.next_len, next);
    let is_full = |next| prefix.len + next > quota.bytes || prefix.count == quota.entries;
    assert!(next.is_none_or(is_full));
}

/// Returns the bytes of a log, with its holes.
fn stored(log: &Log) -> &Vec<u8> {
    match &log.store {
        EntryStore::Small(small) => small,
        EntryStore::Large(index) => &index.bytes,
    }
}

fn random_entry(version: u64, has_batches: bool, rng: &mut fastrand::Rng) -> OracleEntry {
    let count = if has_batches && rng.u8(..8) == 0 { rng.usize(2..6) } else { 1 };
    let mut ops: BTreeMap<u8, Option<u8>> = BTreeMap::new();
    while ops.len() < count {
        ops.insert(rng.u8(..KEYS), (rng.u8(..4) > 0).then(|| rng.u8(..)));
    }
    // Vary the length, because the decoder has a separate path for the shortest entries.
    let len = rng.usize(1..4);
    let owned: Vec<_> =
        ops.iter().map(|(key, value)| ([*key], value.map(|value| vec![value; len]))).collect();
    let borrowed: Vec<_> = owned
        .iter()
        .map(|(key, value)| Op { key, value: value.as_ref().map(|value| &value[..]) })
        .collect();
    let mut bytes = Vec::new();
    entry::put_ops(&mut bytes, version, &borrowed);
    OracleEntry { version, ops: ops.into_iter().collect(), bytes }
}

#[test]
fn a_log_agrees_with_a_list() {
    let mut rng = fastrand::Rng::with_seed(first_seed());
    for round in 0..300 {
        let history = round % 2 == 0;
        let hasher = KeyHasher::with_seed(round);
        let mut log = Log::default();
        let mut oracle = Oracle::default();
        let mut version = 0;
        let mut clones = Vec::new();
        for _ in 0..rng.usize(..100) {
            if rng.u8(..10) == 0 {
                clones.push((log.clone(), oracle.clone()));
            }
            version += rng.u64(1..100);
            let held = random_entry(version, round % 4 < 2, &mut rng);
            let entry = Entry::read(&mut Reader::new(&held.bytes)).expect("just written");
            log.append(&entry, history, &hasher);
            oracle.append(held.clone(), history);
            if rng.u8(..20) == 0 {
                let asked = rng.u64(..=version);
                let (up_to, blocking) = log.compactable(asked, &hasher);
                assert!(oracle.preserves_values(up_to) && (up_to == asked || !blocking.is_empty()));
                let before = oracle.clone();
                oracle.0.retain(|held| !before.drops(held, up_to));
                let removed = before.0.iter().filter(|held| before.drops(held, up_to));
                let is_tombstone = |held: &&OracleEntry| {
                    let is_newest = |op: &(u8, _)| before.newest(op.0) == Some(held.version);
                    held.ops.iter().any(is_newest)
                };
                let deleted = removed.filter(is_tombstone).map(|held| held.version).max();
                assert_eq!(log.compact(up_to, &hasher), deleted.unwrap_or(0));
                assert!((0..KEYS).all(|key| oracle.value(key) == before.value(key)));
            }
            check(&log, &oracle, &hasher, &mut rng);
        }
        for (clone, oracle) in clones {
            check(&clone, &oracle, &hasher, &mut rng);
        }
    }
}

#[test]
fn without_history_overwriting_takes_no_more_memory() {
    const KEYS: u64 = 20;
    let hasher = KeyHasher::with_seed(1);
    let mut log = Log::default();
    let mut bytes = Vec::new();
    for version in 1..=100_000 {
        bytes.clear();
        entry::put_set(&mut bytes, version, &[(version % KEYS) as u8], b"value");
        let entry = Entry::read(&mut Reader::new(&bytes)).expect("it was just written");
        log.append(&entry, false, &hasher);
        // Holes make up at most half of the bytes, and all entries have about the same size.
        assert!(stored(&log).len() <= 2 * log.len() + bytes.len());
        if let EntryStore::Large(index) = &log.store {
            let locators = index.position(u64::MAX);
            assert!(locators as u64 <= 3 * KEYS, "{locators} locators");
        }
    }
    assert_eq!(log.newest().len() as u64, KEYS);
    assert!(stored(&log).capacity() <= 4 * log.len(), "spare capacity is released");
}

#[test]
fn only_the_newest_entry_about_a_key_is_current() {
    let hasher = KeyHasher::with_seed(1);
    for (history, keys) in [(false, 3), (true, 3), (false, 30), (true, 30)] {
        let mut log = Log::default();
        for version in 1..=keys + 2 {
            let mut bytes = Vec::new();
            entry::put_set(&mut bytes, version, &[(version % keys) as u8], b"value");
            log.append(&Entry::stored(&bytes, 0), history, &hasher);
        }
        let is_current = |it: &Entry<'_>| log.is_current(it, &[(it.version % keys) as u8], &hasher);
        let current = log.after(0).filter(is_current).map(|entry| entry.version);
        assert!(current.eq(3..=keys + 2), "{history} {keys}");
    }
}
