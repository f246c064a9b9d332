//! Test data with the same lengths and entropy for every library. Ids and keys have 16 bytes.

pub(crate) const VALUE: usize = 64;

/// The base64 alphabet. A 64-byte value has 48 bytes of entropy, so it can compress by a quarter.
const ALPHABET: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

type Entry = (String, String);

pub(crate) fn id(number: usize) -> String {
    format!("member-{number:09}")
}

pub(crate) fn key(number: usize) -> String {
    format!("key-{number:012}")
}

/// The map of a participant: `keys` values of `len` bytes. Keys are unique across participants.
pub(crate) fn entries(number: usize, keys: usize, len: usize) -> impl Iterator<Item = Entry> {
    let mut values = Values::of(number);
    (0..keys).map(move |at| (key(number * keys + at), values.next(len)))
}

/// A deterministic generator of values, seeded with a participant's number.
pub(crate) struct Values(fastrand::Rng);

impl Values {
    pub(crate) fn of(participant: usize) -> Self {
        Values(fastrand::Rng::with_seed(participant as u64))
    }

    pub(crate) fn next(&mut self, len: usize) -> String {
        (0..len).map(|_| char::from(ALPHABET[self.0.usize(..ALPHABET.len())])).collect()
    }
}
