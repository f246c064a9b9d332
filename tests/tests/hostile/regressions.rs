//! Regression tests for inputs that once corrupted state or used excessive time or memory.

use std::time::Duration;

use plasmid_core::wire::Message;
use plasmid_core::{Batch, Config, Filter, Limits, LocalState, Ordering, Status};
use plasmid_tests::craft::{
    self, EVICTED, ParticipantDelta, answering, catch_up_line, compact, digest, entry, heard_line,
    keep_list, leave, prefixed, set, tag, updates,
};
use plasmid_tests::kit::{answering_host, from, gossip, host_with, inject, short, value, version};
use plasmid_tests::memory;

use crate::hostile::cost::assert_linear;

#[test]
fn fragments_of_other_updates_never_overflow_a_counter() {
    let mut host = answering_host("me");
    let fragment = |version, offset| {
        let delta = ParticipantDelta::new(b"p", 1, 0, 0).horizon(version);
        delta.fragment(version, 10, offset, b"ab").finish()
    };
    inject(&mut host, &fragment(3, 0));
    for _ in 0..300 {
        inject(&mut host, &fragment(5, 4));
    }
}

#[test]
fn the_cost_of_a_batch_is_linear_in_its_size() {
    const KEYS: u32 = 40_000;
    let ops = (0..KEYS).flat_map(|key| [&[2][..], &prefixed(&key.to_be_bytes())].concat());
    let ops: Vec<u8> = ops.collect();
    let both = [entry(1, 3, &ops), entry(2, 3, &ops), compact(3, 2)].concat();
    let mut host = answering_host("me");
    assert_linear("receiving a batch that replaces another one", KEYS, || {
        inject(&mut host, &updates(b"p", 1, 0, 3, &both));
    });
    assert_eq!((version(&host, b"p"), host.skipped()), (Some(3), 0));

    let mut batch = Batch::new();
    for key in 0..KEYS {
        batch.set(key.to_be_bytes(), b"v");
    }
    assert_linear("committing a batch twice, and reading it", KEYS, || {
        host.commit(&batch).expect("a batch within the limits");
        host.commit(&batch).expect("a batch within the limits");
        (0..KEYS).for_each(|key| assert!(host.get(&key.to_be_bytes()).is_some()));
        let changes = host.changes(None, usize::MAX, Filter::default());
        assert!(changes.list.len() > KEYS as usize);
    });
}

#[test]
fn many_batches_of_one_key_are_compacted_quickly() {
    let mut host = host_with(b"me", Config { auto_compact: false, ..answering() });
    for number in 0..20_000u32 {
        let mut batch = Batch::new();
        batch.set(b"beat", number.to_be_bytes()).set((number % 64).to_be_bytes(), b"v");
        host.commit(&batch).expect("a batch within the limits");
    }
    assert_linear("a compaction", 20_000, || {
        host.compact(None).expect("there is something to remove");
    });
    assert_eq!(host.participant(b"me").map(|own| own.len()), Some(65));
}

/// Receiving a large batch allocates at most 16 times the size of the message.
#[test]
fn a_large_batch_uses_memory_proportional_to_its_size() {
    const KEYS: u32 = 200_000;
    let ops = (0..KEYS).flat_map(|key| [&[2][..], &prefixed(&key.to_be_bytes()[1..])].concat());
    let entries = entry(1, 3, &ops.collect::<Vec<u8>>());
    for number in 0..3 {
        // Vary the number of entries, to cover logs with and without an index.
        let sets = (0..20 * number).flat_map(|at| set(at + 2, &[at as u8], b"v"));
        let delta = updates(b"p", 1, 0, 100, &[entries.clone(), sets.collect()].concat());
        let message = from(b"x", 3).section(tag::DELTA, &delta).finish();
        let mut host = answering_host("me");
        let (_, peak) = memory::measure(|| host.receive(&message, 0).map(drop));
        assert_eq!(host.skipped(), 0);
        assert!(peak <= 16 * message.len(), "{peak} bytes for {}", message.len());
    }
}

#[test]
fn a_peer_that_claims_to_be_evicted_causes_no_invalid_message() {
    let mut host = answering_host("me");
    host.tick(Duration::from_secs(1_000));
    inject(&mut host, &updates(b"x", 1, 0, 1, &set(1, b"k", b"v")));
    let lines = digest(&[(short(b"x"), 1, EVICTED)]);
    let syn = from(b"x", 1).section(tag::DIGEST, &lines).finish();
    host.receive(&syn, 0).expect("a valid message");
    let syn = host.initiate(4096).expect("a valid budget");
    assert_eq!(Message::decode(&syn).map(drop), Ok(()));
}

#[test]
fn a_clock_that_jumps_causes_no_invalid_message() {
    let (mut a, mut b) = (answering_host("a"), answering_host("b"));
    b.set(b"k", b"v").expect("a small value");
    a.tick(Duration::ZERO);
    gossip(&mut a, &mut b, 4096);
    gossip(&mut b, &mut a, 4096);
    a.tick(Duration::MAX);
    gossip(&mut a, &mut b, 4096);
}

/// A participant that has left has no entries for a catch-up to verify. The leave must still reach
/// a copy that is in the middle of a catch-up.
#[test]
fn a_participant_can_leave_while_its_copy_is_catching_up() {
    let state = LocalState { history: false };
    let mut a = host_with(b"a", Config { auto_compact: false, state, ..answering() });
    let mut b = answering_host("b");
    for number in 0..140u8 {
        a.set(&[number], b"").expect("a small value");
        for _ in 0..130 {
            a.set(b"counter", b"").expect("a small value");
        }
    }
    gossip(&mut a, &mut b, 1 << 16);
    a.delete(&[139]).expect("the key exists");
    a.compact(None).expect("there is something to remove");
    gossip(&mut b, &mut a, 512);
    let syn = b.initiate(512).expect("a valid budget");
    let message = Message::decode(&syn).expect("a valid message");
    assert!(message.catch_up.is_some(), "the copy is catching up");
    a.leave().expect("it has not left");
    gossip(&mut b, &mut a, 1 << 16);
    assert_eq!(b.participant(b"a").map(|a| a.status()), Some(Status::Left));
}

/// A host tracks a limited number of peers. Forged senders must not permanently crowd out real
/// peers.
#[test]
fn forged_senders_do_not_block_acknowledgements() {
    let limits = Limits { participants: 4, ..Limits::default() };
    let mut host = host_with(b"me", Config { limits, ..answering() });
    host.set(b"k", b"v").expect("a small value");
    let ack_of = |sender: &[u8]| {
        let delta = updates(sender, 1, 0, 1, &set(1, b"k", b"v"));
        let message = from(sender, 3).section(tag::DELTA, &delta);
        message.section(tag::ACKED, &craft::acked(1, 1, 0)).finish()
    };
    for number in 0..100u8 {
        host.receive(&ack_of(&[number]), 0).expect("a valid message");
    }
    host.receive(&ack_of(b"honest"), 0).expect("a valid message");
    assert_eq!(host.acked_version(b"honest"), Some(1));
}

#[test]
fn a_participant_that_left_is_not_alive() {
    let mut host = answering_host("me");
    host.tick(Duration::from_secs(1_000));
    let left = updates(b"p", 1, 0, 1, &leave(1));
    inject(&mut host, &left);
    let heard = heard_line(short(b"p"), 1, 5, 1);
    let message = from(b"x", 3).section(tag::DELTA, &left).section(tag::HEARD, &heard).finish();
    host.receive(&message, 0).expect("a valid message");
    let p = host.participant(b"p").expect("the host remembers it");
    assert_eq!((p.status(), p.last_heard()), (Status::Left, None));
}

/// Fragments of an update larger than the message limit are refused without displacing the
/// fragments of other updates.
#[test]
fn fragments_of_an_oversized_update_displace_no_other_fragments() {
    let mut host = answering_host("me");
    let fragment = |id: &[u8], from, total| {
        let delta = ParticipantDelta::new(id, 1, from, from).horizon(from + 1);
        delta.fragment(from + 1, total, 0, b"ab").finish()
    };
    inject(&mut host, &fragment(b"p", 0, 10));
    inject(&mut host, &updates(b"q", 1, 0, 1, &set(1, b"k", b"v")));
    for _ in 0..100 {
        inject(&mut host, &fragment(b"q", 1, 1 << 40));
    }
    assert_eq!(host.skipped(), 100);
    let syn = host.initiate(4096).expect("a valid budget");
    let fragments = Message::decode(&syn).expect("a valid message").fragments;
    assert_eq!(fragments.map(Iterator::count), Some(1), "the fragment of p is still there");
}

/// A peer that has all updates but is still catching up needs only a keep list. If the list does
/// not fit in the budget, that participant must be left out of the answer.
#[test]
fn a_keep_list_that_does_not_fit_causes_no_invalid_message() {
    for ordering in [Ordering::Breadth, Ordering::Depth] {
        let mut host = host_with(b"me", Config { ordering, ..answering() });
        let entries = [compact(6, 5), set(9, b"k", b"v")].concat();
        let keep = keep_list((5, 0, 0), 0, &[]);
        let compacted = ParticipantDelta::new(b"t", 1, 0, 9).gc_version(5).keep(&keep);
        inject(&mut host, &compacted.entries(&entries).finish());
        for number in 0..60u8 {
            let value = vec![number; usize::from(number)];
            inject(&mut host, &updates(&[number], 1, 0, 1, &set(1, b"k", &value)));
        }
        let lines = digest(&[(short(b"t"), 1, 9)]);
        let syn = from(b"x", 1).section(tag::DIGEST, &lines);
        let syn = syn.section(tag::CATCH_UP, &catch_up_line(short(b"t"), (5, 1, 4))).finish();
        for _ in 0..300 {
            let answer = host.receive(&syn, 512).expect("a valid message").message;
            let answer = answer.expect("every Syn is answered");
            assert_eq!(Message::decode(&answer).map(drop), Ok(()), "{ordering:?}");
        }
    }
}

/// The section `ages` makes the owner look like a sender of messages, whose checksum may differ.
#[test]
fn forged_ages_do_not_hide_a_forged_value() {
    let (mut owner, mut peer) = (answering_host("owner"), answering_host("peer"));
    owner.set(b"k", b"true").expect("a write");
    let delta = updates(b"owner", owner.generation(), 0, 1, &set(1, b"k", b"false"));
    let ages = [&[0, 0], &short(b"owner").to_be_bytes()[..], &[1, 0, 0, 0]].concat();
    let message = from(b"x", 3).section(tag::DELTA, &delta).section(tag::AGES, &ages).finish();
    peer.receive(&message, 0).expect("a valid message");
    (0..5).for_each(|_| gossip(&mut owner, &mut peer, 1200));
    assert_eq!(value(&peer, b"owner", b"k"), Some(&b"true"[..]));
}
