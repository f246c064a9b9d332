//! Attacks on the shared map.

use std::time::Duration;

use plasmid_core::{Config, Host, wire};
use plasmid_tests::craft::{
    Craft, ParticipantDelta, answering, digest, outline, page, shared_write, span, tag,
};
use plasmid_tests::kit::{answering_host, cluster, gossip, host_with, inject};

const NOW: u64 = 1_766_000_000_000;

/// 300 days in milliseconds, which is within the clock skew that hosts accept.
const AHEAD: u64 = 300 * 24 * 3600 * 1000;

fn ticked(id: &[u8], config: Config) -> Host {
    let mut host = host_with(id, config);
    host.tick(Duration::from_millis(NOW));
    host
}

/// A peer fills the lists of remembered deletes with deletes that have future timestamps.
#[test]
fn deletes_from_the_future_do_not_undo_writes() {
    let config = Config { remembered: 8, ..answering() };
    let (mut a, mut b) = (ticked(b"a", config.clone()), ticked(b"b", config));
    a.set_shared(b"flag", b"on", None).expect("within the limits");
    gossip(&mut a, &mut b, 1400);
    let future = (NOW + AHEAD) << 18;
    for end in [0, 1] {
        let delete = |at| shared_write(&[at as u8, end as u8], future + at, end, None);
        let deletes = Vec::from_iter((0..8).flat_map(delete));
        inject(&mut a, &deletes);
        inject(&mut b, &deletes);
    }
    a.set_shared(b"lease", b"mine", Some(Duration::from_secs(30))).expect("within the limits");
    a.delete_shared(b"flag").expect("a delete needs no space");
    for _ in 0..5 {
        gossip(&mut a, &mut b, 1400);
    }
    for host in [&a, &b] {
        assert_eq!(host.view().get_shared(b"lease"), Some(&b"mine"[..]));
        assert_eq!(host.view().get_shared(b"flag"), None);
    }
}

/// A peer claims that the values of a key were replaced, up to a time in the future.
#[test]
fn a_forged_ledger_does_not_block_a_key() {
    let (mut a, mut b) = (ticked(b"a", answering()), ticked(b"b", answering()));
    let (key, until) = (wire::shared_short_id(cluster(), b"flag"), (NOW + AHEAD) << 18);
    let ledger = [outline(0, 1), page(until, 0), span(key, 0, until, until)].concat();
    let syn = Craft::new(1, cluster()).section(tag::DIGEST, &digest(&[]));
    a.receive(&syn.section(tag::LEDGER, &ledger).finish(), 1400).expect("a valid message");
    gossip(&mut a, &mut b, 1400);
    b.set_shared(b"flag", b"on", None).expect("within the limits");
    gossip(&mut a, &mut b, 1400);
    for host in [&a, &b] {
        assert_eq!(host.view().get_shared(b"flag"), Some(&b"on"[..]));
    }
}

/// With `hash_bits: 0`, two writes in the same millisecond have the same version. Only digests
/// reveal the difference, and each round with a digest transfers one fragment.
#[test]
fn large_values_with_equal_versions_converge() {
    let config = Config { hash_bits: 0, ..answering() };
    let (mut a, mut b) = (ticked(b"a", config.clone()), ticked(b"b", config));
    a.set_shared(b"large", &[1; 3000], None).expect("within the limits");
    b.set_shared(b"large", &[2; 3000], None).expect("within the limits");
    for _ in 0..1000 {
        gossip(&mut a, &mut b, 512);
        gossip(&mut b, &mut a, 512);
    }
    assert!(a.view().get_shared(b"large") == b.view().get_shared(b"large"));
}

/// A peer sends the first byte of 100,000 shared keys.
#[test]
fn the_number_of_unfinished_shared_keys_is_bounded() {
    let mut host = ticked(b"a", answering());
    for first in (0..100_000_u32).step_by(1000) {
        let fragments = (first..first + 1000).flat_map(|key| {
            let delta = ParticipantDelta::new(&key.to_be_bytes(), 0, 0, 0).horizon(1);
            delta.fragment(1, 400, 0, &[1]).shared().finish()
        });
        inject(&mut host, &Vec::from_iter(fragments));
    }
    assert!(host.view().held_count() <= 1025);
}

/// After a flood of unfinished shared keys, an honest peer's large value still arrives. This takes
/// many rounds, because each digest covers only some of the keys.
#[test]
fn unfinished_shared_keys_hold_up_no_others() {
    let (mut a, mut b) = (ticked(b"a", answering()), ticked(b"b", answering()));
    let fragments = (0..2000_u32).flat_map(|key| {
        let delta = ParticipantDelta::new(&key.to_be_bytes(), 0, 0, 0).horizon(1);
        delta.fragment(1, 4000, 0, &[1; 400]).shared().finish()
    });
    inject(&mut a, &Vec::from_iter(fragments));
    b.set_shared(b"large", &[2; 3000], None).expect("within the limits");
    let mut rounds = 0;
    while a.view().get_shared(b"large").is_none() {
        gossip(&mut a, &mut b, 1400);
        rounds += 1;
        assert!(rounds < 1000);
    }
}

/// Hosts without a clock cannot detect a timestamp far in the future. But they refuse timestamps so
/// close to the maximum that later writes could not exceed them.
#[test]
fn a_future_write_does_not_block_a_key_without_a_clock() {
    let end = (1 << 42) - 1;
    let year = 365 * 24 * 3600 * 1000;
    for time in [NOW + 3 * year, end - year - 1, end - year, end - AHEAD, end] {
        let (mut a, mut b) = (answering_host("a"), answering_host("b"));
        a.set_shared(b"flag", b"on", None).expect("within the limits");
        inject(&mut a, &shared_write(b"flag", time << 18, 0, Some(b"forged")));
        for round in 0..10u8 {
            for key in [&b"flag"[..], b"other"] {
                let writer = if round % 2 == 0 { &mut a } else { &mut b };
                writer.set_shared(key, &[round], None).expect("within the limits");
                gossip(&mut a, &mut b, 1400);
                gossip(&mut b, &mut a, 1400);
                for host in [&a, &b] {
                    assert_eq!(host.view().get_shared(key), Some(&[round][..]), "{time}");
                }
            }
        }
    }
}
