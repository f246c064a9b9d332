//! False claims about the receiver's own generation and version. A claim in a sketch must have the
//! same effect as one in a digest.

use std::time::Duration;

use plasmid_core::Host;
use plasmid_core::wire::Cell;
use plasmid_tests::craft::{digest, sketch, tag};
use plasmid_tests::kit::{answering_host, cluster, from, short};
use plasmid_tests::sketches::Salt;

/// Creates a host that has written three updates.
fn victim() -> Host {
    let mut victim = answering_host("me");
    for number in 0..3u8 {
        victim.set(&[number], b"v").expect("a small value");
    }
    victim
}

/// Builds a sketch that contains only the victim, with the given generation and version.
fn cells(generation: u64, version: u64) -> Vec<Cell> {
    Salt::new(cluster()).cells(32, &[(short(b"me"), generation, version)])
}

fn receive(victim: &mut Host, tag: u64, body: &[u8]) {
    let message = from(b"x", 1).section(tag, body).finish();
    victim.receive(&message, 4096).expect("a valid message");
}

#[test]
fn a_sketch_claims_no_more_than_a_digest() {
    let last = 1 << 62;
    for (generation, version) in
        [(1, 4), (1, 1 << 59), (1, 1 << 60), (2, 1), (1 << 40, 7), (last, 1), (0, 9), (1, 3)]
    {
        let (mut by_sketch, mut by_digest) = (victim(), victim());
        receive(&mut by_sketch, tag::SKETCH, &sketch(&cells(generation, version)));
        receive(&mut by_digest, tag::DIGEST, &digest(&[(short(b"me"), generation, version)]));
        let after = |host: &Host| (host.conflicts(), host.generation() > 1);
        assert_eq!(after(&by_sketch), after(&by_digest), "{generation} {version}");
        for host in [&by_sketch, &by_digest] {
            assert!((0..3u8).all(|key| host.get(&[key]) == Some(b"v")), "the own map is damaged");
        }
        // A host with a clock ignores a generation that is far in the future.
        if generation == last {
            let mut with_clock = victim();
            with_clock.tick(Duration::from_secs(1_000));
            receive(&mut with_clock, tag::SKETCH, &sketch(&cells(generation, version)));
            assert_eq!(after(&with_clock), (0, false));
        }
    }
}

#[test]
fn a_sketch_that_cannot_be_read_completely_claims_nothing() {
    let mut victim = victim();
    let mut cells = cells(9, 9);
    cells[31].sum ^= 1 << 40;
    cells[30].sum ^= 1 << 41;
    receive(&mut victim, tag::SKETCH, &sketch(&cells));
    assert_eq!((victim.conflicts(), victim.generation()), (0, 1));
}
