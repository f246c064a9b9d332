//! Forged envelopes.

use plasmid_tests::craft::{batch, updates};
use plasmid_tests::kit::{MAX_DATAGRAM, answering_host, gossip, inject};
use plasmid_tests::values::{envelope, sets, slot, stamp};

/// Forges a message of `a` with a stamp. Then asserts that a later message of `a` arrives.
fn messages_arrive_after(stamp: &[u8]) {
    let (mut a, mut b) = (answering_host("a"), answering_host("b"));
    inject(&mut b, &sets(b"a", 1, 0, &[(slot(0), envelope(stamp, b"", b"t", b"forged"))]));
    (0..4).for_each(|_| gossip(&mut a, &mut b, MAX_DATAGRAM));
    assert!(a.generation() > 1, "the owner has replaced the forged map");
    let reader = b.subscribe(b"");
    a.broadcast(b"t", b"true").expect("a short value");
    gossip(&mut a, &mut b, MAX_DATAGRAM);
    let read = b.take_messages(reader, 10);
    assert!(read.iter().any(|it| it.value() == b"true"), "the reader gets only {read:?}");
}

#[test]
fn a_forged_number_does_not_silence_a_sender() {
    messages_arrive_after(&stamp(1, (1 << 63) - 1, 0));
}

#[test]
fn a_forged_generation_does_not_silence_a_sender() {
    messages_arrive_after(&stamp(1 << 62, 1, 0));
}

#[test]
fn a_reserved_key_in_a_batch_is_no_key() {
    let mut host = answering_host("a");
    let entry = batch(1, &[(&slot(0), Some(b"")), (b"key", Some(b""))]);
    inject(&mut host, &updates(b"p", 1, 0, 1, &entry));
    let copy = host.participant(b"p").expect("a copy");
    assert_eq!((copy.len(), copy.entries().len()), (1, 1));
}
