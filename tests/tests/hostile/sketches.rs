//! Peers that send random cells as a sketch, or exaggerate the number of differences. The extra
//! traffic must be bounded.

use plasmid_core::wire::{Cell, Message};
use plasmid_core::{Config, Digests, Host};
use plasmid_tests::craft::{answering, more, sketch, tag};
use plasmid_tests::kit::{
    MAX_DATAGRAM, answering_host, from, gossip, host_with, id, ids, round, teach, version,
};

const SIZES: [usize; 8] = [1, 4, 8, 32, 96, 384, 1536, 3072];

/// Creates a host that sends sketches even if a digest is smaller.
pub(crate) fn sketching(id: &str) -> Host {
    host_with(id, Config { digests: Digests::Sketch, ..answering() })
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

/// Builds a message whose sketch consists of random cells.
fn noise(rng: &mut fastrand::Rng, kind: u8, size: usize) -> Vec<u8> {
    let cells: Vec<Cell> = (0..size).map(|_| any_cell(rng)).collect();
    from(b"x", kind).section(tag::SKETCH, &sketch(&cells)).finish()
}

#[test]
fn one_message_at_most_doubles_the_next_sketch() {
    let mut rng = fastrand::Rng::with_seed(1);
    let mut victim = sketching("a");
    teach(&mut victim, &ids(2_000), 1);
    let mut before = next(&mut victim);
    for _ in 0..600 {
        let (kind, size) = (rng.u8(1..3), SIZES[rng.usize(..SIZES.len())]);
        let answer =
            victim.receive(&noise(&mut rng, kind, size), MAX_DATAGRAM).expect("a valid message");
        assert!(answer.message.is_none_or(|answer| Message::decode(&answer).is_ok()));
        let now = next(&mut victim);
        // The doubled size is rounded up to a valid one, which adds at most 50%.
        assert!(now <= 3 * before.max(32), "{before} cells, then {now}");
        before = now;
    }
    assert_eq!(victim.view().participants().len(), 2_001, "no participant was invented");
}

/// Builds a message that claims the maximum number of remaining differences.
fn claim() -> Vec<u8> {
    from(b"x", 2).section(tag::MORE, &more((1 << 63) - 1, None)).finish()
}

#[test]
fn claims_that_much_differs_are_soon_forgotten() {
    let (mut a, mut b) = (sketching("a"), sketching("b"));
    for host in [&mut a, &mut b] {
        teach(host, &ids(2_000), 1);
    }
    for _ in 0..200 {
        a.receive(&claim(), 0).expect("a valid message");
    }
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
    let (mut a, mut b) = (answering_host("a"), answering_host("b"));
    for host in [&mut a, &mut b] {
        teach(host, &ids(20_000), 1);
    }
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

/// Creates a host with `participants` copies that expects the maximum number of differences.
fn misled(participants: usize) -> Host {
    let mut host = answering_host("a");
    teach(&mut host, &ids(participants), 1);
    for _ in 0..200 {
        host.receive(&claim(), 0).expect("a valid message");
    }
    host
}

#[test]
fn an_unreadable_sketch_is_answered_with_one_of_four_times_the_size() {
    let mut rng = fastrand::Rng::with_seed(2);
    let mut naive = answering_host("b");
    teach(&mut naive, &ids(20_000), 1);
    // The size of the answer does not depend on the host's estimate of the differences.
    for mut host in [misled(20_000), naive] {
        for (size, again) in [(1, 32), (4, 32), (8, 32), (32, 128), (96, 384), (384, 1536)] {
            let answer =
                host.receive(&noise(&mut rng, 1, size), MAX_DATAGRAM).expect("a valid message");
            let answer = answer.message.expect("every Syn is answered");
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
        let mut host = answering_host("b");
        teach(&mut host, &ids(participants), 1);
        let answer =
            host.receive(&noise(&mut rng, 1, size), MAX_DATAGRAM).expect("a valid message");
        let answer = answer.message.expect("every Syn is answered");
        assert_eq!(sketch_in(&answer).is_none(), has_digest, "{participants}, {size} cells");
    }
}

/// A complete digest would use 160 KB here. A host may answer an undecodable sketch with one, but a
/// peer's claims never make it send one in a Syn.
#[test]
fn no_claim_makes_a_syn_larger_than_the_largest_sketch() {
    let mut host = misled(20_000);
    for _ in 0..200 {
        let syn = host.initiate(1 << 20).expect("a valid budget");
        assert!(syn.len() < 20 * 3072 + 200, "{} bytes", syn.len());
    }
}
