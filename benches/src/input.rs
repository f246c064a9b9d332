//! Test data with the same lengths and entropy for every library. Ids and keys have 16 bytes.

pub(crate) const VALUE: usize = 64;

/// The base64 alphabet. A 64-byte value has 48 bytes of entropy, so it can compress by a quarter.
const ALPHABET: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

pub(crate) fn id(number: usize) -> Vec<u8> {
    format!("member-{number:09}").into_bytes()
}

pub(crate) fn key(number: usize) -> Vec<u8> {
    format!("key-{number:012}").into_bytes()
}

/// A deterministic generator of values, seeded with a participant's number.
pub(crate) struct Values(fastrand::Rng);

impl Values {
    pub(crate) fn of(participant: usize) -> Self {
        Values(fastrand::Rng::with_seed(participant as u64))
    }

    pub(crate) fn next(&mut self, len: usize) -> Vec<u8> {
        (0..len).map(|_| ALPHABET[self.0.usize(..ALPHABET.len())]).collect()
    }
}
