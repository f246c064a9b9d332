//! An on-path attacker replaces the sender's sketch with the receiver's own, so the hosts always
//! appear to be in sync. This is the worst case of any id collision. The periodic digests must
//! still reveal an update within a bounded number of rounds.

use plasmid_core::wire::Message;
use plasmid_core::{Digests, Host};
use plasmid_tests::kit::{finish_round, id, teach, version};

use crate::hostile::sketches::knowing;

/// One in this many rounds starts with a digest.
pub(crate) const DIGEST_EVERY: usize = 67;

/// The maximum sizes of a periodic digest, and of a digest line in these tests.
pub(crate) const DIGEST_LEN: usize = 2048;
pub(crate) const LINE_LEN: usize = 11;

const BUDGET: usize = 1 << 20;

/// Returns the next Syn of `from`, with its sketch replaced by that of `to`.
fn hidden(from: &mut Host, to: &mut Host) -> Vec<u8> {
    let syn = from.initiate(BUDGET).expect("a valid budget");
    let message = Message::decode(&syn).expect("a valid message");
    if message.sketch.is_none() {
        return syn;
    }
    let others = [0; 2].map(|_| to.initiate(BUDGET).expect("a valid budget"));
    let others = others.iter().map(|syn| Message::decode(syn).expect("a valid message"));
    let sketch = others.into_iter().find_map(|other| other.sketch);
    assert!(sketch.is_some(), "two digests in a row");
    Message { sketch, ..message }.encode()
}

/// Returns the number of rounds until the initiator's hidden update arrives. Panics after `max`.
fn rounds_until_found(participants: usize, max: usize) -> usize {
    let [mut a, mut b] = ["a", "b"].map(|id| knowing(id, Digests::Sketch, participants));
    let changed = id(participants / 2);
    teach(&mut a, &[changed], 2);
    for count in 1..=max {
        let syn = hidden(&mut a, &mut b);
        finish_round(syn, [&mut a, &mut b], BUDGET, usize::MAX).expect("valid messages");
        if version(&b, &changed) == Some(2) {
            return count;
        }
    }
    panic!("the update is still hidden after {max} rounds");
}

#[test]
fn in_a_small_fleet_the_next_digest_shows_everything() {
    for participants in [10, 50, 100] {
        assert!(participants * LINE_LEN < DIGEST_LEN, "the digest is complete");
        rounds_until_found(participants, DIGEST_EVERY);
    }
}

/// Each digest covers a random fraction p of the participants. So after k digests, an update is
/// still hidden with a probability of (1 − p)^k.
#[test]
fn in_a_large_fleet_it_takes_several_digests() {
    for participants in [1_000, 3_000] {
        let parts = participants * LINE_LEN / DIGEST_LEN + 1;
        // The probability of exceeding this bound is e^-12.
        let count = rounds_until_found(participants, 12 * parts * DIGEST_EVERY);
        println!("{participants} participants, {parts} parts: {count} rounds");
    }
}
