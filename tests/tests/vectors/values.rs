//! The values that carry messages between members (envelopes) and totals (shares and packs).

use std::time::Duration;

use plasmid_core::Host;
use serde_json::json;

use super::files::{assert_written, bytes, number, text, vectors};
use super::hosts::{NOW_MS, host, host_with_clock, run_round, whole_state};
use super::json::hex;

#[test]
fn hosts_read_these_envelopes() {
    for vector in vectors("envelopes.json") {
        let name = text(&vector, "name");
        let mut host = host(b"receiver", 77);
        host.tick(Duration::from_millis(number(&vector, "now")));
        let reader = host.subscribe(b"");
        host.receive(&bytes(&vector, "hex"), 0).expect(name);
        assert!(host.participant(b"a").is_some_and(|copy| copy.is_empty()), "{name} shows a key");
        let mut read = Vec::new();
        for message in host.take_messages(reader, usize::MAX) {
            read.push(json!({
                "kind": message.kind().name(),
                "sender": hex(message.sender()),
                "topic": hex(message.topic()),
                "value": hex(message.value()),
            }));
        }
        assert_eq!(json!(read), vector["read"], "{name}");
    }
}

#[test]
fn hosts_write_these_envelopes() {
    let assert_sent = |name, then: fn(&mut Host)| {
        let mut host = host_with_clock(b"a", 1);
        host.broadcast(b"chat/1", b"hello").expect("a small value");
        then(&mut host);
        assert_written("envelopes.json", name, &whole_state(&mut host));
    };
    assert_sent("broadcast", |_| ());
    assert_sent("send", |host| {
        host.send(b"a", b"chat/2", b"private").expect("a member");
    });
    assert_sent("any_bytes", |host| {
        host.broadcast(b"", b"").expect("a small value");
        host.broadcast(&[0xff; 128], b"\0\xff").expect("a small value");
    });
    assert_sent("many_slots", |host| {
        (0..32).for_each(|_| host.send(b"a", b"", b"").expect("a member"));
    });
    assert_sent("reused_slot", |host| {
        host.tick(Duration::from_millis(NOW_MS + 20_000));
        host.broadcast(b"chat/1", b"later").expect("a small value");
    });
    assert_sent("deleted_slot", |host| {
        host.tick(Duration::from_millis(NOW_MS + 30_000));
    });
    assert_sent("new_generation", |host| {
        host.renew().expect("a generation");
        host.broadcast(b"chat/1", b"again").expect("a small value");
    });
    assert_sent("leave", |host| {
        host.leave().expect("a member");
    });
}

#[test]
fn hosts_read_these_shares() {
    for vector in vectors("shares.json") {
        let (name, now) = (text(&vector, "name"), number(&vector, "now"));
        let mut host = host(b"receiver", 77);
        host.tick(Duration::from_millis(now));
        host.receive(&bytes(&vector, "hex"), 0).expect(name);
        let mut totals = Vec::new();
        for total in host.total_names(b"") {
            let value = host.total(b"", total).ok();
            let end = host.total_ttl(b"", total).map(|ttl| now + ttl.as_millis() as u64);
            totals.push(json!({ "name": hex(total), "value": value, "end": end }));
        }
        assert_eq!(json!(totals), vector["totals"], "{name}");
    }
}

fn add(host: &mut Host, name: &[u8], amount: i64, seconds: u64) {
    host.add_to_total(b"hits/", name, amount, Duration::from_secs(seconds)).expect("room");
}

/// Lets `host` learn of a share of `b` that ends earlier.
fn race(host: &mut Host) {
    let mut other = host_with_clock(b"b", 2);
    add(&mut other, b"alice", 10, 30);
    run_round(host, &mut other);
}

#[test]
fn hosts_write_these_shares() {
    let assert_sent = |name, then: fn(&mut Host)| {
        let mut host = host_with_clock(b"a", 1);
        add(&mut host, b"alice", 5, 60);
        then(&mut host);
        assert_written("shares.json", name, &whole_state(&mut host));
    };
    assert_sent("share", |_| ());
    assert_sent("second_add", |it| add(it, b"alice", -7, 1));
    assert_sent("clear", |host| {
        race(host);
        host.clear_total(b"hits/", b"alice").expect("room");
    });
    assert_sent("add_after_clear", |host| {
        host.clear_totals(b"hits/").expect("room");
        add(host, b"alice", 1, 10);
    });
    assert_sent("race", |host| {
        race(host);
        host.tick(Duration::from_millis(NOW_MS));
    });
    assert_sent("escapes", |host| {
        add(host, b"\"\\%, \0\x7f\xff#~", i64::MIN, 90);
    });
}
