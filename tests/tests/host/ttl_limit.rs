//! The limit on shared keys with a TTL, and the number that hosts remember. Both are eight here.

use std::ops::Range;
use std::time::Duration;

use plasmid_core::wire::Message;
use plasmid_core::{Config, Error, Host, Limit, Limits};
use plasmid_tests::kit::{answer, gossip, host_with};

const NOW: u64 = 1_766_000_000_000;
const HOUR: u64 = 3_600_000;

/// A host that has not ticked yet.
fn host(id: u8) -> Host {
    let limits = Limits { ttl_keys: 8, ..Limits::default() };
    host_with([id], Config { remembered: 8, limits, ..Config::default() })
}

fn ticked(id: u8) -> Host {
    let mut host = host(id);
    host.tick(Duration::from_millis(NOW));
    host
}

/// Writes key number n at n seconds after `NOW`.
fn write(host: &mut Host, keys: Range<u8>, ttl_ms: u64) {
    for key in keys {
        tick(host, key);
        host.set_shared(&[key], b"", Some(Duration::from_millis(ttl_ms))).expect("a small value");
    }
}

fn tick(host: &mut Host, seconds: u8) {
    host.tick(Duration::from_millis(NOW + 1000 * u64::from(seconds)));
}

fn keys(host: &Host) -> Vec<u8> {
    host.view().shared_entries().iter().map(|entry| entry.key[0]).collect()
}

/// Checks that rounds with sketches and with digests neither send nor request anything.
fn assert_quiet(a: &mut Host, b: &mut Host) {
    for _ in 0..70 {
        let answer = answer(a, b, 4096);
        let answer = Message::decode(&answer).expect("a valid message");
        assert!(answer.delta.is_none() && answer.want.is_none(), "{answer:?}");
    }
}

#[test]
fn expired_keys_do_not_displace_a_live_one() {
    let (mut a, mut b) = (ticked(b'a'), ticked(b'b'));
    let mut clockless = host(b'f');
    for key in 0..50 {
        write(&mut a, key..key + 1, if key == 0 { HOUR } else { 1 });
        tick(&mut b, key);
        gossip(&mut a, &mut b, 4096);
        gossip(&mut a, &mut clockless, 4096);
    }
    for host in [&mut a, &mut b] {
        tick(host, 50);
        assert_eq!(keys(host), [0]);
        assert_quiet(host, &mut clockless);
        assert_quiet(&mut clockless, host);
    }
    assert_quiet(&mut a, &mut b);

    assert!(b.delete_shared(&[0]).expect("a delete needs no space").is_some());
    gossip(&mut a, &mut b, 4096);
    assert!(keys(&a).is_empty());
}

#[test]
fn a_key_beyond_the_limit_is_refused_until_a_ttl_ends() {
    let mut a = ticked(b'a');
    write(&mut a, 0..8, 60_000);
    a.delete_shared(&[0]).expect("a delete needs no space");
    let ttl = Some(Duration::from_secs(60));
    let refusal = Err(Error::Limit { limit: Limit::TtlKeys, value: 9, max: 8 });
    assert_eq!(a.set_shared(b"new", b"", ttl), refusal, "a deleted key counts");

    a.set_shared(&[7], b"", ttl).expect("a renewal needs no space");
    a.set_shared(b"permanent", b"", None).expect("it has another limit");
    tick(&mut a, 60);
    a.set_shared(b"new", b"", ttl).expect("the first key has ended");
    assert_eq!(a.set_shared(b"newer", b"", ttl), refusal);
    a.add_to_total(b"hits/", b"alice", 1, Duration::from_secs(60)).expect("totals always fit");
}

#[test]
fn writers_that_exceed_the_limit_together_lose_no_key_no_delete_and_no_total() {
    let mut hosts = [b'a', b'b', b'c', b'd'].map(ticked);
    hosts[0].add_to_total(b"hits/", b"alice", 100, Duration::from_secs(600)).expect("a total");
    write(&mut hosts[0], 0..7, HOUR);
    let [a, away, ..] = &mut hosts;
    gossip(a, away, 4096);
    a.delete_shared(&[0]).expect("a delete needs no space");
    write(&mut hosts[2], 7..15, HOUR);
    write(&mut hosts[3], 15..23, HOUR);

    let mut new = ticked(b'n');
    for at in [3, 2, 0, 1, 0, 2, 3] {
        tick(&mut hosts[at], 30);
        gossip(&mut new, &mut hosts[at], 4096);
    }
    for host in &mut hosts {
        assert_eq!(keys(host)[..22], Vec::from_iter(1..23));
        assert_eq!(host.total(b"hits/", b"alice"), Ok(100));
        assert_quiet(host, &mut new);
    }
}

#[test]
fn expired_keys_are_forgotten() {
    let mut a = ticked(b'a');
    write(&mut a, 0..200, 5000);
    assert_eq!(a.view().shared_writes().count(), 12, "eight, and four that were live beside them");
    assert_eq!(a.shared_dropped(), 0);
}

#[test]
fn keys_that_a_wrong_clock_ends_are_counted() {
    let (mut a, mut ahead) = (ticked(b'a'), ticked(b'b'));
    write(&mut a, 0..2, 60_000);
    write(&mut ahead, 100..108, 60_000);
    gossip(&mut a, &mut ahead, 4096);
    assert_eq!(a.shared_dropped(), 2);
}
