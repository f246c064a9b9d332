//! The limit on shared keys with a TTL, which is lowered to eight here.

use std::ops::Range;
use std::time::Duration;

use plasmid_core::wire::Message;
use plasmid_core::{Change, Config, Filter, Host};
use plasmid_tests::kit::{answer, gossip, host_with};

const NOW: u64 = 1_766_000_000_000;
const HOUR: u64 = 3_600_000;

/// A host that has not ticked yet.
fn host(id: u8) -> Host {
    host_with([id], Config { remembered: 8, ..Config::default() })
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

/// Reads the feed to its end. Returns whether it had a reset.
fn is_reset(host: &mut Host, cursor: &mut Option<Vec<u8>>) -> bool {
    let page = host.changes(cursor.as_deref(), usize::MAX, Filter::default());
    *cursor = Some(page.cursor);
    page.list.contains(&Change::Reset)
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
    // A host without a clock forgets the oldest keys.
    let mut forgetful = host(b'f');
    for key in 0..50 {
        write(&mut a, key..key + 1, if key == 0 { HOUR } else { 1 });
        tick(&mut b, key);
        gossip(&mut a, &mut b, 4096);
        gossip(&mut a, &mut forgetful, 4096);
    }
    for host in [&mut a, &mut b] {
        tick(host, 50);
        assert_eq!(keys(host), [0]);
        assert_quiet(host, &mut forgetful);
        assert_quiet(&mut forgetful, host);
    }
    assert_quiet(&mut a, &mut b);

    assert!(b.delete_shared(&[0]).expect("a delete needs no space").is_some());
    gossip(&mut a, &mut b, 4096);
    assert!(keys(&a).is_empty());
}

#[test]
fn dropping_a_live_key_is_counted_and_reported() {
    let mut a = ticked(b'a');
    write(&mut a, 0..20, 1);
    write(&mut a, 20..28, HOUR);
    assert_eq!((a.shared_dropped(), a.take_warnings()), (0, vec![]));
    write(&mut a, 28..31, HOUR);
    assert_eq!(a.shared_dropped(), 3);
    assert!(a.take_warnings()[0].starts_with("3 shared keys were dropped"));

    write(&mut a, 31..50, HOUR);
    assert_eq!(keys(&a), Vec::from_iter(34..50), "the memory is bounded");
    assert_eq!(a.take_warnings(), [""; 0], "the last warning is less than a minute old");
    tick(&mut a, 90);
    assert!(a.take_warnings()[0].starts_with("19 shared keys were dropped"));
}

#[test]
fn only_a_reader_that_has_missed_a_dropped_key_is_reset() {
    let (mut a, mut b) = (ticked(b'a'), ticked(b'b'));
    let (mut slow, mut fast, mut remote) = (None, None, None);
    is_reset(&mut a, &mut slow);
    for key in 0..40 {
        write(&mut a, key..key + 1, HOUR);
        tick(&mut b, key);
        gossip(&mut b, &mut a, 4096);
        assert!(!is_reset(&mut a, &mut fast) && !is_reset(&mut b, &mut remote), "{key}");
    }
    assert!(is_reset(&mut a, &mut slow));
}

/// The host of the reader never sees the dropped keys.
#[test]
fn a_reader_is_reset_if_its_host_was_away_for_too_many_keys() {
    for before in [0, 3, 20] {
        let (mut a, mut b, mut cursor) = (ticked(b'a'), ticked(b'b'), None);
        for key in 0..before {
            write(&mut a, key..key + 1, 1);
            tick(&mut b, key);
            gossip(&mut b, &mut a, 4096);
        }
        is_reset(&mut b, &mut cursor);
        write(&mut a, 30..39, HOUR);
        tick(&mut b, 39);
        gossip(&mut b, &mut a, 4096);
        assert_eq!(keys(&b), Vec::from_iter(31..39));
        assert!(is_reset(&mut b, &mut cursor), "{before}");

        for key in 40..60 {
            write(&mut a, key..key + 1, HOUR);
            tick(&mut b, key);
            gossip(&mut b, &mut a, 4096);
            assert!(!is_reset(&mut b, &mut cursor), "one reset is enough: {before} {key}");
        }
    }
}

#[test]
fn a_reader_is_reset_if_a_live_key_arrives_too_late() {
    let (mut a, mut away, mut cursor) = (ticked(b'a'), ticked(b'b'), None);
    write(&mut away, 0..1, HOUR);
    write(&mut a, 1..9, HOUR);
    is_reset(&mut a, &mut cursor);
    gossip(&mut a, &mut away, 4096);
    assert!(is_reset(&mut a, &mut cursor));
}
