//! Checks that a host that has reached a memory limit uses that much heap, within 25%.

use std::time::Duration;

use plasmid_core::{Config, Error, Host, Limits};
use plasmid_tests::kit::{host, host_with, inject};
use plasmid_tests::memory::live;

use crate::memory::messages::{self, Messages};

/// A log's index grows by doubling. One of these limits is reached just after a doubling, and the
/// other just before.
const BYTES: [u64; 2] = [2 << 20, 3 << 20];

fn unlimited() -> Limits {
    let max = u64::from(u32::MAX >> 1);
    Limits { participants: max, keys_per_participant: max, ..Limits::default() }
}

/// Feeds a new host messages until it skips an update. Returns its heap usage at that point.
fn fill(limits: Limits, messages: &Messages) -> isize {
    let before = live();
    let mut host = host_with("me", Config { limits, ..Config::default() });
    host.tick(Duration::from_secs(1_000));
    for step in 0.. {
        inject(&mut host, &messages(step));
        if host.skipped() > 0 {
            break;
        }
    }
    live() - before
}

#[track_caller]
fn check(name: &str, memory: isize, counted: u64) {
    let ratio = memory as f64 / counted as f64;
    assert!((0.75..=1.25).contains(&ratio), "{name}: {ratio:.2} of {counted} bytes");
}

#[test]
fn participant_bytes_counts_the_memory_of_every_kind_of_entry() {
    for (name, messages) in messages::entries() {
        for participant_bytes in BYTES {
            let limits = Limits { participant_bytes, ..unlimited() };
            check(name, fill(limits, &messages), participant_bytes);
        }
    }
}

#[test]
fn state_bytes_counts_the_memory_of_every_kind_of_copy() {
    for (name, messages) in messages::copies() {
        for state_bytes in BYTES {
            let limits = Limits { state_bytes, ..unlimited() };
            // Shared keys count as in 0.1.5, because all hosts must agree on what fits. Those
            // without a TTL take less.
            let percent = if name == "shared keys" { 37 } else { 100 };
            check(name, fill(limits, &messages), state_bytes * percent / 100);
        }
    }
}

/// Each unfinished update also creates a copy. Its 231 bytes count towards `state_bytes` instead.
#[test]
fn fragment_bytes_counts_the_memory_of_unfinished_updates() {
    for len in [1, 1_000, 10_000] {
        let messages = messages::fragments(len);
        let fragment_bytes = 3 << 20;
        let memory = fill(Limits { fragment_bytes, ..unlimited() }, &messages);
        let count = fragment_bytes / (200 + len as u64);
        check(&format!("fragments of {len} bytes"), memory, fragment_bytes + count * 231);
    }
}

/// Deleted shared keys do not count towards the limits, because hosts must remember them. Their
/// number is bounded instead: 65,536 without a TTL, and as many with one.
#[test]
fn a_deleted_shared_key_uses_130_bytes() {
    let before = live();
    let mut host = host("me");
    let messages = messages::shared(0, None);
    for step in 0..700 {
        inject(&mut host, &messages(step));
    }
    check("deleted keys", live() - before, 65_536 * 130);
    check("the host's estimate", live() - before, host.memory());
}

#[test]
fn a_host_estimates_the_memory_of_its_expired_keys() {
    let before = live();
    let mut host = host("me");
    for number in 0..70_000 {
        host.tick(Duration::from_millis(1_000_000 + number));
        let (key, ttl) = (format!("cache/{number:010}"), Duration::from_millis(1));
        host.set_shared(key.as_bytes(), &[7; 1000], Some(ttl)).expect("a small value");
    }
    check("expired keys", live() - before, host.memory());
}

/// Calls `set` until the host's own map is full, and checks the heap usage against the limit.
fn write(history: bool, mut set: impl FnMut(&mut Host, u64) -> Result<u64, Error>) {
    for participant_bytes in BYTES {
        let limits = Limits { participant_bytes, ..unlimited() };
        let mut config = Config { limits, auto_compact: !history, ..Config::default() };
        config.state.history = history;
        let before = live();
        let mut host = host_with("me", config);
        let refused = (0..).find_map(|number| set(&mut host, number).err());
        assert!(matches!(refused, Some(Error::Limit { .. })), "{refused:?}");
        check("the own map", live() - before, participant_bytes);
    }
}

#[test]
fn participant_bytes_counts_the_history() {
    write(true, |host, _| host.set(b"key", b"value"));
    write(true, |host, _| host.set(b"key", &[7; 60]));
}

#[test]
fn participant_bytes_counts_times_to_live() {
    let ttl = Duration::from_secs(60);
    write(false, |host, number| host.set_expiring(&number.to_be_bytes(), b"v", ttl));
    write(false, |host, number| host.set_expiring(&number.to_be_bytes(), &[7; 60], ttl));
}
