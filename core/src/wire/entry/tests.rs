//! Tests that entries survive a round trip, and that the fast and slow decoders agree.

use super::*;
use crate::random::first_seed;

fn read(bytes: &[u8]) -> Entry<'_> {
    let entry = Entry::read(&mut Reader::new(bytes)).expect("a valid encoding");
    assert_eq!(entry.bytes, bytes);
    entry
}

#[test]
fn a_set_round_trips() {
    for (version, key, value) in [(1, 1, 0), (127, 5, 120), (128, 127, 128), (1 << 59, 300, 70)] {
        let key = alloc::vec![7u8; key];
        let value = alloc::vec![9u8; value];
        let mut bytes = Vec::new();
        put_set(&mut bytes, version, &key, &value);
        let op = Op { key: &key, value: Some(&value) };
        assert_eq!((read(&bytes).version, read(&bytes).body), (version, Body::One(op)));
    }
}

/// Encodes a random `Set`, truncates or extends it, and corrupts up to two of its first bytes.
fn mutated_entry(rng: &mut fastrand::Rng) -> Vec<u8> {
    let bits = rng.u8(1..25);
    let key = rng.usize(1..4);
    let mut bytes = Vec::new();
    put_set(&mut bytes, rng.u64(1..1 << bits), &[7; 3][..key], &[9; 20]);
    bytes.resize(rng.usize(1..40), rng.u8(..));
    for _ in 0..rng.usize(..3) {
        let at = rng.usize(..bytes.len().min(8));
        bytes[at] = [0, 1, 2, 5, 0x7f, 0x80, 0x81, 0xff][rng.usize(..8)];
    }
    bytes
}

#[test]
fn the_fast_path_reads_the_same_as_the_slow_one() {
    let mut rng = fastrand::Rng::with_seed(first_seed());
    let mut short = 0;
    for _ in 0..200_000 {
        let bytes = mutated_entry(&mut rng);
        if let Some(entry) = Entry::short_set(&bytes) {
            short += 1;
            let mut reader = Reader::new(&bytes);
            assert_eq!(Entry::read_long(&mut reader, Ops::decode), Ok(entry), "{bytes:x?}");
            assert_eq!(reader.rest().len(), bytes.len() - entry.bytes.len());
        }
    }
    assert!(short > 20_000, "{short}");
}
