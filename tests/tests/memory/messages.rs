//! Generates messages with each kind of update, to fill a host's memory.

use plasmid_tests::craft::{self, ParticipantDelta, batch, delete, set, updates};

/// Returns a three-byte key.
fn key(number: u64) -> Vec<u8> {
    number.to_be_bytes()[5..].to_vec()
}

/// Builds the delta of the n-th message of a series. Each one contains new updates.
pub(crate) type Messages = Box<dyn Fn(u64) -> Vec<u8>>;

/// Returns a series for one participant, with `count` entries per message.
fn one(count: u64, entry: impl Fn(u64) -> Vec<u8> + 'static) -> Messages {
    Box::new(move |step| {
        let (from, to) = (step * count, (step + 1) * count);
        let entries: Vec<u8> = (from + 1..=to).flat_map(&entry).collect();
        updates(b"p", 1, from, to, &entries)
    })
}

/// Returns a series with 100 new participants or shared keys per message.
fn many(delta: impl Fn(&[u8], u64) -> Vec<u8> + 'static) -> Messages {
    Box::new(move |step| {
        let numbers = step * 100 + 1..=step * 100 + 100;
        let id = |number: u64| format!("host-{number:06}").into_bytes();
        numbers.flat_map(|number| delta(&id(number), number)).collect()
    })
}

/// Encodes a batch of `count` changes.
fn batch_of(count: u64, version: u64, value: Option<&[u8]>) -> Vec<u8> {
    let keys: Vec<Vec<u8>> = (0..count).map(|at| key(version * count + at)).collect();
    batch(version, &keys.iter().map(|key| (&key[..], value)).collect::<Vec<_>>())
}

/// Returns a named series for each kind of entry. Each fills the map of one participant.
pub(crate) fn entries() -> Vec<(&'static str, Messages)> {
    let value = |len| one(60, move |version| set(version, &key(version), &vec![7; len]));
    vec![
        ("tiny values", value(1)),
        ("values of 60 bytes", value(60)),
        ("large values", one(1, |version| set(version, &key(version), &[7; 20_000]))),
        ("tombstones", one(60, |version| delete(version, &key(version)))),
        ("batches of 2", one(20, |version| batch_of(2, version, Some(b"v")))),
        ("batches of 20", one(2, |version| batch_of(20, version, Some(b"v")))),
        ("batches of 20 deletes", one(2, |version| batch_of(20, version, None))),
    ]
}

/// Returns a named series for each kind of participant and of shared key.
pub(crate) fn copies() -> Vec<(&'static str, Messages)> {
    let keys = |count| {
        many(move |id, _| {
            let entries: Vec<u8> = (1..=count).flat_map(|at| set(at, &key(at), b"v")).collect();
            updates(id, 1, 0, count, &entries)
        })
    };
    vec![
        ("participants without keys", many(|id, _| updates(id, 1, 0, 1, &[]))),
        ("participants with 1 key", keys(1)),
        ("participants with 16 keys", keys(16)),
        ("participants with 17 keys", keys(17)),
        ("participants with 100 keys", keys(100)),
        ("participants with a batch", many(|id, _| updates(id, 1, 0, 1, &batch_of(2, 1, None)))),
        ("shared keys", shared(0, Some(&[7; 1]))),
        ("large shared keys", shared(0, Some(&[7; 5_000]))),
        ("shared keys with a time to live", shared(2_000_000, Some(&[7; 10]))),
    ]
}

/// Returns a series of shared keys. Without a value, they are deleted.
pub(crate) fn shared(end_ms: u64, value: Option<&'static [u8]>) -> Messages {
    many(move |key, number| {
        let version = number << 18;
        let entry = craft::shared(version, b"writer", end_ms, value);
        ParticipantDelta::new(key, 0, 0, version).entries(&entry).shared().finish()
    })
}

/// Returns a series in which each new participant sends only a first fragment of `len` bytes.
pub(crate) fn fragments(len: usize) -> Messages {
    many(move |id, _| {
        let delta = ParticipantDelta::new(id, 1, 0, 0).horizon(1);
        delta.fragment(1, 100_000, 0, &vec![7; len]).finish()
    })
}
