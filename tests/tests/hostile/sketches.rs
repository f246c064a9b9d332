//! Peers that send random cells as a sketch, or exaggerate the number of differences. The extra
//! traffic must be bounded.

use plasmid_core::wire::{Cell, Message};
use plasmid_core::{Config, Digests, Host};
use plasmid_tests::craft::{answering, more, sketch, tag};
use plasmid_tests::kit::{MAX_DATAGRAM, from, gossip, host_with, id, ids, round, teach, version};
use plasmid_tests::seeds::first_seed;

const SIZES: [usize; 8] = [1, 4, 8, 32, 96, 384, 1536, 3072];

/// Creates a host that has one update of each of so many participants.
pub(crate) fn knowing(id: &str, digests: Digests, participants: usize) -> Host {
    let mut host = host_with(id, Config { digests, ..answering() });
    teach(&mut host, &ids(participants), 1);
    host
}

/// Returns the number of cells in a message's sketch, if it has one.
fn sketch_in(message: &[u8]) -> Option<usize> {
    let message = Message::decode(message).expect("hosts send valid messages");
    message.sketch.map(|sketch| sketch.size())
}

/// Returns the number of cells in the host's next sketch.
fn next(host: &mut Host) -> usize {
    // At most one of two consecutive Syns has a digest instead of a sketch.
    let syns = [0; 2].map(|_| host.initiate(MAX_DATAGRAM).expect("a valid budget"));
    syns.iter().find_map(|syn| sketch_in(syn)).expect("the host sends sketches")
}

fn any_cell(rng: &mut fastrand::Rng) -> Cell {
    let small = rng.u64(..4).wrapping_sub(1);
    let sum = if rng.bool() { small } else { rng.u64(..) };
    Cell { sum, places: rng.u64(..(1 << 61) - 1), checks: rng.u32(..u32::MAX - 4) }
}

/// Sends the host a sketch of random cells, and returns its answer.
fn send_noise(host: &mut Host, rng: &mut fastrand::Rng, kind: u8, size: usize) -> Option<Vec<u8>> {
    let cells: Vec<Cell> = (0..size).map(|_| any_cell(rng)).collect();
    let message = from(b"x", kind).section(tag::SKETCH, &sketch(&cells)).finish();
    host.receive(&message, MAX_DATAGRAM).expect("a valid message").message
}

#[test]
fn one_message_at_most_doubles_the_next_sketch() {
    let mut rng = fastrand::Rng::with_seed(first_seed());
    let mut victim = knowing("a", Digests::Sketch, 2_000);
    let mut before = next(&mut victim);
    for _ in 0..600 {
        let (kind, size) = (rng.u8(1..3), SIZES[rng.usize(..SIZES.len())]);
        let answer = send_noise(&mut victim, &mut rng, kind, size);
        assert!(answer.is_none_or(|answer| Message::decode(&answer).is_ok()));
        let now = next(&mut victim);
        // The doubled size is rounded up to a valid one, which adds at most 50%.
        assert!(now <= 3 * before.max(32), "{before} cells, then {now}");
        before = now;
    }
    assert_eq!(victim.view().participants().len(), 2_001, "no participant was invented");
}

/// Creates a host to which a peer has often claimed the maximum number of remaining differences.
fn misled(digests: Digests, participants: usize) -> Host {
    let mut host = knowing("a", digests, participants);
    let claim = from(b"x", 2).section(tag::MORE, &more((1 << 63) - 1, None)).finish();
    for _ in 0..200 {
        host.receive(&claim, 0).expect("a valid message");
    }
    host
}

#[test]
fn claims_that_much_differs_are_soon_forgotten() {
    let (mut a, mut b) = (misled(Digests::Sketch, 2_000), knowing("b", Digests::Sketch, 2_000));
    assert_eq!(next(&mut a), 3072, "the largest sketch");
    let rounds = (1..=64).find(|_| {
        let messages = round(&mut a, &mut b, MAX_DATAGRAM);
        sketch_in(&messages[0]).is_some_and(|size| size <= 8)
    });
    assert!(rounds.is_some(), "the sketches stay large");
}

/// Not an attack: a partition can leave more differences than the largest sketch can decode.
#[test]
fn more_differences_than_a_sketch_shows_are_found_with_digests() {
    let [mut a, mut b] = ["a", "b"].map(|id| knowing(id, Digests::Smallest, 20_000));
    for _ in 0..10 {
        gossip(&mut a, &mut b, MAX_DATAGRAM);
    }
    teach(&mut b, &ids(5_000), 2);
    let rounds = (1..=40).find(|_| {
        gossip(&mut a, &mut b, MAX_DATAGRAM);
        (0..5_000).all(|number| version(&a, &id(number)) == Some(2))
    });
    println!("in sync after {rounds:?} rounds");
    assert!(rounds.is_some());
}

#[test]
fn an_unreadable_sketch_is_answered_with_one_of_four_times_the_size() {
    let mut rng = fastrand::Rng::with_seed(2);
    let naive = knowing("b", Digests::Smallest, 20_000);
    // The size of the answer does not depend on the host's estimate of the differences.
    for mut host in [misled(Digests::Smallest, 20_000), naive] {
        for (size, again) in [(1, 32), (4, 32), (8, 32), (32, 128), (96, 384), (384, 1536)] {
            let answer = send_noise(&mut host, &mut rng, 1, size).expect("every Syn is answered");
            assert_eq!(sketch_in(&answer), Some(again), "{size} cells");
        }
    }
}

/// If most cells differ, the number of differences is unknown. The host then prefers a digest,
/// unless that is over four times as large as the next sketch.
#[test]
fn a_full_sketch_is_answered_with_a_digest_if_it_is_not_much_larger() {
    let mut rng = fastrand::Rng::with_seed(3);
    // A digest takes 3 KB for 300 participants, and 160 KB for 20,000.
    let cases = [(300, 16, false), (300, 32, true), (20_000, 384, false), (20_000, 768, true)];
    for (participants, size, has_digest) in cases {
        let mut host = knowing("b", Digests::Smallest, participants);
        let answer = send_noise(&mut host, &mut rng, 1, size).expect("every Syn is answered");
        assert_eq!(sketch_in(&answer).is_none(), has_digest, "{participants}, {size} cells");
    }
}

/// A complete digest would use 160 KB here. A host may answer an undecodable sketch with one, but a
/// peer's claims never make it send one in a Syn.
#[test]
fn no_claim_makes_a_syn_larger_than_the_largest_sketch() {
    let mut host = misled(Digests::Smallest, 20_000);
    for _ in 0..200 {
        let syn = host.initiate(1 << 20).expect("a valid budget");
        assert!(syn.len() < 20 * 3072 + 200, "{} bytes", syn.len());
    }
}
