//! Messages between members: the updates that carry them, and what a reader gets.

use std::time::Duration;

use plasmid_core::{Host, Message};
use plasmid_tests::values::{MARKER, envelope, sets, slot, stamp};
use serde_json::{Value, json};

use super::hosts::{NOW_MS, host_with_clock, whole_state, with_delta};
use super::json::hex;

const NOW_US: u64 = NOW_MS * 1000;

/// The vectors in `envelopes.json`.
pub(crate) fn vectors() -> Vec<Value> {
    [from_hosts(), crafted()].concat()
}

fn from_hosts() -> Vec<Value> {
    let sent = |name, meaning, then: fn(&mut Host)| {
        let mut host = host_with_clock(b"a", 1);
        host.broadcast(b"chat/1", b"hello").expect("a small value");
        then(&mut host);
        vector(name, meaning, "host", &whole_state(&mut host))
    };
    vec![
        sent("broadcast", "The header and the marker precede the first message.", |_| ()),
        sent("send", "The second message is only for a.", |host| {
            host.send(b"a", b"chat/2", b"private").expect("a member");
        }),
        sent("any_bytes", "A topic and a value can be empty, or have any bytes.", |host| {
            host.broadcast(b"", b"").expect("a small value");
            host.broadcast(&[0xff; 128], b"\0\xff").expect("a small value");
        }),
        sent("many_slots", "The digits of a slot are in base 32.", |host| {
            (0..32).for_each(|_| host.send(b"a", b"", b"").expect("a member"));
        }),
        sent("reused_slot", "After 20 seconds, the next message takes the slot.", |host| {
            host.tick(Duration::from_millis(NOW_MS + 20_000));
            host.broadcast(b"chat/1", b"later").expect("a small value");
        }),
        sent("deleted_slot", "After 30 seconds, only the marker shows the message.", |host| {
            host.tick(Duration::from_millis(NOW_MS + 30_000));
        }),
        sent("new_generation", "The numbers go on in a new generation.", |host| {
            host.renew().expect("a generation");
            host.broadcast(b"chat/1", b"again").expect("a small value");
        }),
        sent("leave", "The marker comes right before the Leave.", |host| {
            host.leave().expect("a member");
        }),
    ]
}

fn crafted() -> Vec<Value> {
    let to =
        |member: &[u8], number| envelope(&stamp(1, number, NOW_US), member, b"t", &[number as u8]);
    let nth = |number| to(b"", number);
    let cut = |tail: &[u8]| [&stamp(1, 1, NOW_US), tail].concat();
    let list = [
        (
            "addressed",
            "Only the second is for the receiver.",
            vec![to(b"b", 1), to(b"receiver", 2)],
        ),
        ("missing_number", "A jump in the numbers is a gap.", vec![nth(1), nth(3)]),
        ("missing_before_another_member", "Any envelope can show a gap.", vec![to(b"b", 2)]),
        ("old_numbers", "Old stamps are ignored.", vec![nth(1), nth(2), nth(2), nth(1)]),
        (
            "old_generation",
            "So are those of an older generation.",
            vec![nth(1), envelope(&stamp(0, 2, NOW_US), b"", b"t", b"")],
        ),
        ("greatest_number", "A number can be 2^63 - 1.", vec![nth((1 << 63) - 1)]),
        ("empty", "A malformed envelope is a missing message.", vec![Vec::new(), nth(2)]),
        ("only_a_stamp", "The first envelope lacks its member.", vec![cut(b""), nth(2)]),
        ("cut_topic", "The first topic is truncated.", vec![cut(b"\0\x05t"), nth(2)]),
        ("padded_varint", "The first member has a padded length.", vec![cut(b"\x80\0\0"), nth(2)]),
    ];
    let build = |(name, meaning, envelopes): (&str, &str, Vec<Vec<u8>>)| {
        let mut pairs = vec![(MARKER.to_vec(), stamp(1, 0, NOW_US))];
        pairs.extend((0..).map(slot).zip(envelopes));
        vector(name, meaning, "crafted", &with_delta(&sets(b"a", 1, 0, &pairs)))
    };
    list.map(build).into()
}

fn vector(name: &str, meaning: &str, origin: &str, bytes: &[u8]) -> Value {
    let mut host = host_with_clock(b"receiver", 77);
    let reader = host.subscribe(b"");
    host.receive(bytes, 0).expect(name);
    assert!(host.participant(b"a").is_some_and(|copy| copy.is_empty()), "{name} shows a key");
    let describe = |it: Message| {
        let [sender, topic, value] = [it.sender(), it.topic(), it.value()].map(hex);
        json!({ "kind": it.kind().name(), "sender": sender, "topic": topic, "value": value })
    };
    let read = Vec::from_iter(host.take_messages(reader, usize::MAX).into_iter().map(describe));
    json!({
        "name": name, "meaning": meaning, "origin": origin, "hex": hex(bytes), "now": NOW_MS,
        "read": read,
    })
}
