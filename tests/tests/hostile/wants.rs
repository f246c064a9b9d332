//! Peers that send arbitrary wants. Each gets at most one answer within the budget, with less
//! amplification than an empty digest.

use plasmid_core::Host;
use plasmid_tests::craft::{digest, set, tag, updates, want};
use plasmid_tests::kit::{MAX_DATAGRAM, answering_host, from, id, inject, short};
use plasmid_tests::seeds::first_seed;

const PARTICIPANTS: usize = 1_000;

/// Creates a host with `PARTICIPANTS` copies, each with one 64-byte value.
fn victim() -> Host {
    let mut victim = answering_host("me");
    victim.set(b"k", b"v").expect("a small value");
    let update = set(1, b"k", &[b'v'; 64]);
    let delta: Vec<u8> =
        (0..PARTICIPANTS).flat_map(|number| updates(&id(number), 1, 0, 1, &update)).collect();
    inject(&mut victim, &delta);
    victim
}

/// Returns the sorted short ids of all participants, including the victim.
fn all_short_ids() -> Vec<u64> {
    let mut shorts: Vec<_> = (0..PARTICIPANTS).map(|number| short(&id(number))).collect();
    shorts.push(short(b"me"));
    shorts.sort_unstable();
    shorts
}

fn wants(lines: &[(u64, u64)]) -> Vec<u8> {
    from(b"x", 3).section(tag::WANT, &want(lines)).finish()
}

#[test]
fn a_want_amplifies_less_than_an_empty_digest() {
    let all: Vec<_> = all_short_ids().into_iter().map(|short| (short, 0)).collect();
    let empty = from(b"x", 1).section(tag::DIGEST, &digest(&[])).finish();
    let mut victim = victim();
    for budget in [1_200, MAX_DATAGRAM, 1 << 24] {
        let mut factor = |request: &[u8]| {
            let answer = victim.receive(request, budget).expect("a valid message");
            let len = answer.message.expect("there are updates to send").len();
            assert!(len <= budget);
            len as f64 / request.len() as f64
        };
        let factors = [&wants(&all), &wants(&all[..1]), &empty].map(|request| factor(request));
        println!("budget {budget}: bytes out per byte in: all, one, empty digest: {factors:?}");
        assert!(factors[0] < factors[2] && factors[1] < factors[2]);
    }
}

#[test]
fn a_flood_of_wants_changes_nothing() {
    let mut victim = victim();
    let all_short_ids = all_short_ids();
    let mut rng = fastrand::Rng::with_seed(first_seed());
    let edges = [0, 1, 2, 7, (1 << 60) - 1];
    for _ in 0..300 {
        let mut shorts: Vec<u64> = (0..rng.usize(1..50))
            .map(|_| {
                let known = all_short_ids[rng.usize(..all_short_ids.len())];
                [known, short(b"me"), rng.u64(..) & !15][rng.usize(..3)]
            })
            .collect();
        shorts.sort_unstable();
        shorts.dedup();
        let lines: Vec<_> =
            shorts.into_iter().map(|short| (short, edges[rng.usize(..edges.len())])).collect();
        let answer = victim.receive(&wants(&lines), MAX_DATAGRAM).expect("a valid message");
        assert!(answer.message.is_none_or(|answer| answer.len() <= MAX_DATAGRAM));
    }
    assert_eq!((victim.conflicts(), victim.generation()), (0, 1));
    assert_eq!(victim.view().participants().len(), PARTICIPANTS + 1);
}

#[test]
fn a_want_for_nonexistent_updates_gets_no_answer() {
    let mut victim = victim();
    for from in [1, 2, (1 << 60) - 1] {
        let all: Vec<_> = all_short_ids().into_iter().map(|short| (short, from)).collect();
        let answer = victim.receive(&wants(&all), MAX_DATAGRAM).expect("a valid message");
        assert_eq!(answer.message, None);
    }
}
