//! An update that no sketch shows. An attacker on the way replaces the sender's sketch with the
//! receiver's own, so the two hosts always seem to be in sync. No collision of ids can hide more.
//! The digests that a host sends now and then show the update after a known number of rounds.

use plasmid_core::Host;
use plasmid_core::wire::Message;

use crate::pair::{id, ids, sketching, teach, version};

/// One in so many rounds of a host begins with a digest.
const DIGEST_EVERY: usize = 67;

/// The most bytes of this digest, and of one of its lines here.
const DIGEST_LEN: usize = 2048;
const LINE_LEN: usize = 11;

const BUDGET: usize = 1 << 20;

/// The next Syn of `from`, with a sketch that says that nothing differs from `to`.
fn hidden(from: &mut Host, to: &mut Host) -> Vec<u8> {
    let syn = from.initiate(BUDGET).expect("a good budget");
    let message = Message::decode(&syn).expect("a sound message");
    if message.sketch.is_none() {
        return syn;
    }
    let others = [0; 2].map(|_| to.initiate(BUDGET).expect("a good budget"));
    let others = others.iter().map(|syn| Message::decode(syn).expect("a sound message"));
    let sketch = others.into_iter().find_map(|other| other.sketch);
    assert!(sketch.is_some(), "two digests in a row");
    Message { sketch, ..message }.encode()
}

/// The number of rounds, all begun by `a`, until `b` has an update that only `a` had.
fn rounds_until_found(participants: usize, most: usize) -> usize {
    let (mut a, mut b) = (sketching(b"a", 1), sketching(b"b", 2));
    for host in [&mut a, &mut b] {
        teach(host, &ids(participants), 1);
    }
    let changed = id(participants / 2);
    teach(&mut a, &[changed], 2);
    for count in 1..=most {
        let mut message = Some(hidden(&mut a, &mut b));
        let (mut to, mut from) = (&mut b, &mut a);
        while let Some(bytes) = message {
            message = to.receive(&bytes, BUDGET).expect("a sound message").message;
            (to, from) = (from, to);
        }
        if version(&b, &changed) == Some(2) {
            return count;
        }
    }
    panic!("the update is still hidden after {most} rounds");
}

#[test]
fn in_a_small_fleet_the_next_digest_shows_everything() {
    for participants in [10, 50, 100] {
        assert!(participants * LINE_LEN < DIGEST_LEN, "the digest is complete");
        rounds_until_found(participants, DIGEST_EVERY);
    }
}

/// A digest covers a part of a large fleet, from a random participant on. So after k digests, an
/// update is still hidden with a probability of (1 − part)^k.
#[test]
fn in_a_large_fleet_it_takes_several_digests() {
    for participants in [1_000, 3_000] {
        let parts = participants * LINE_LEN / DIGEST_LEN + 1;
        // It takes longer with a probability of e^-12.
        let count = rounds_until_found(participants, 12 * parts * DIGEST_EVERY);
        println!("{participants} participants, {parts} parts: {count} rounds");
    }
}
