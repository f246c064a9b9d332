//! Valid messages with deletes, compactions, evictions, catch-ups, fragments and liveness data.

use std::time::Duration;

use plasmid_core::wire::{self, Message};
use plasmid_core::{Batch, Config, Host, LocalState};
use plasmid_tests::craft::{
    Craft, EVICTED, ParticipantDelta, acked, batch, card, catch_up_line, compact, digest_of_range,
    evict, fragment_line, heard_line, keep_list, leave, set, tag, updates, varint,
};

use super::hosts::{BUDGET, answer, answer_within, host, host_with, initiate, run_round, set_all};
use super::valid::List;

/// The minimum budget.
const MIN_BUDGET: usize = 512;

pub(crate) fn by_hosts(list: &mut List) {
    entries(list);
    evictions(list);
    catching_up(list);
    keep_lists_in_parts(list);
    fragments(list);
    evidence(list);
}

/// Returns the SynAck with which `from` answers a Syn of `to`.
fn syn_ack(from: &mut Host, to: &mut Host, budget: usize) -> Vec<u8> {
    let syn = to.initiate(budget).expect("a valid budget");
    answer_within(from, &syn, budget)
}

/// Like [`syn_ack`], but also delivers the SynAck to `to`.
fn send(from: &mut Host, to: &mut Host, budget: usize) -> Vec<u8> {
    let message = syn_ack(from, to, budget);
    to.receive(&message, 0).expect("a valid message");
    message
}

/// The options of a host without automatic compaction.
fn manual() -> Config {
    Config { auto_compact: false, ..Config::default() }
}

fn entries(list: &mut List) {
    let (mut a, mut b) = (host_with(b"a", 1, manual()), host(b"b", 2));
    set_all(&mut a, &[(b"color", b"red"), (b"size", b"9")]);
    a.delete(b"color").expect("the key exists");
    list.add("delete", "a has deleted a key: a tombstone.", &send(&mut a, &mut b, BUDGET));
    let mut both = Batch::new();
    both.set(b"shape", b"round").set(b"weight", b"").delete(b"size");
    a.commit(&both).expect("a small batch");
    let meaning = "Two keys were set and one was deleted, all with one version.";
    list.add("batch", meaning, &send(&mut a, &mut b, BUDGET));
    a.compact(None).expect("there is something to remove");
    let meaning = "A compaction is sent as one Compact entry. b removes the same entries as a.";
    list.add("compact", meaning, &send(&mut a, &mut b, BUDGET));
    let mut c = host(b"c", 3);
    let meaning = "c has no copy of a. A compacted map is never sent without a keep list.";
    list.add("compacted_from_the_start", meaning, &send(&mut a, &mut c, BUDGET));
    let old = initiate(&mut a);
    a.leave().expect("the host has not left");
    list.add("leave", "a has left. Only the Leave is sent.", &send(&mut a, &mut b, BUDGET));
    let meaning = "b lists a at the version at which it left.";
    list.add("syn_after_a_leave", meaning, &initiate(&mut b));
    let meaning = "An old Syn of a is answered like any other.";
    list.add("leave_to_the_owner", meaning, &answer(&mut b, &old));
}

fn evictions(list: &mut List) {
    let (mut a, mut b, mut c) = (host(b"a", 1), host(b"b", 2), host(b"c", 3));
    set_all(&mut b, &[(b"k", b"v")]);
    send(&mut b, &mut a, BUDGET);
    send(&mut b, &mut c, BUDGET);
    a.evict(b"b").expect("a known participant");
    let meaning = "a has evicted b. It sends its Evict entry, and marks b as evicted.";
    list.add("evict", meaning, &syn_ack(&mut a, &mut c, BUDGET));
    list.add("syn_after_an_eviction", "b is listed at 2^60.", &initiate(&mut a));
    let meaning = "b learns that it was evicted. It continues in a newer generation.";
    list.add("evict_to_the_evicted", meaning, &send(&mut a, &mut b, BUDGET));
    let meaning = "b is back: all of its updates, in a newer generation.";
    list.add("the_evicted_comes_back", meaning, &send(&mut b, &mut a, BUDGET));

    let mut older = host(b"b", 9);
    set_all(&mut older, &[(b"k", b"old")]);
    let meaning = "An earlier process of b learns only that there is a newer generation.";
    list.add("a_newer_generation_to_its_owner", meaning, &syn_ack(&mut a, &mut older, BUDGET));
}

fn catching_up(list: &mut List) {
    let (mut a, mut b) = (host_with(b"a", 1, manual()), host(b"b", 2));
    let key = |number: u8| [b'k', number];
    for number in 0..20 {
        a.set(&key(number), b"v").expect("a small value");
    }
    run_round(&mut a, &mut b);
    for number in 0..15 {
        a.delete(&key(number)).expect("the key exists");
    }
    a.compact(None).expect("there is something to remove");
    a.set(&key(17), b"late").expect("a small value");
    let meaning =
        "b missed deletes and a compaction. The keep list contains the entries that a holds.";
    list.add("keep_list", meaning, &syn_ack(&mut a, &mut b, BUDGET));
}

/// Adds a catch-up that needs several messages. The budget is small, and each gap of the keep list
/// uses two bytes, so neither the list nor the updates fit into one message.
fn keep_lists_in_parts(list: &mut List) {
    let newest = Config { state: LocalState { history: false }, ..manual() };
    let (mut a, mut b) = (host_with(b"a", 1, newest), host(b"b", 2));
    for number in 0..140u8 {
        a.set(&[number], b"").expect("a small value");
        (0..130).try_for_each(|_| a.set(b"counter", b"").map(drop)).expect("a small value");
    }
    run_round(&mut a, &mut b);
    a.delete(&[139]).expect("the key exists");
    a.compact(None).expect("there is something to remove");
    for number in 0..12u8 {
        a.set(&[b'n', number], &[number; 60]).expect("a small value");
    }
    let meaning = "Updates are left out, so the horizon is above `to`.";
    list.add("keep_list_in_part", meaning, &send(&mut a, &mut b, MIN_BUDGET));
    let syn = b.initiate(MIN_BUDGET).expect("a valid budget");
    assert!(is_catching_up(&syn));
    let meaning = "b is catching up with a, and reports its progress.";
    list.add("syn_while_catching_up", meaning, &syn);
    let meaning = "The keep list continues at the position that b reported.";
    list.add("keep_list_continues", meaning, &send(&mut a, &mut b, MIN_BUDGET));
    while is_catching_up(&b.initiate(MIN_BUDGET).expect("a valid budget")) {
        send(&mut a, &mut b, MIN_BUDGET);
    }
    let copy = b.participant(b"a").expect("a known participant");
    assert!(copy.get(&[139]).is_some(), "suspects stay until the horizon is reached");
    let mut c = host(b"c", 3);
    let meaning = "b has caught up, but has not reached the horizon. It forwards the horizon too.";
    list.add("horizon_above_max_version", meaning, &syn_ack(&mut b, &mut c, MIN_BUDGET));
}

fn is_catching_up(message: &[u8]) -> bool {
    Message::decode(message).expect("a valid message").catch_up.is_some()
}

fn fragments(list: &mut List) {
    let (mut a, mut b) = (host(b"a", 1), host(b"b", 2));
    set_all(&mut a, &[(b"small", b"1"), (b"large", &[7; 1000])]);
    send(&mut a, &mut b, MIN_BUDGET);
    let meaning = "The next update fits into no message of 512 bytes. This is its first fragment.";
    list.add("first_fragment", meaning, &send(&mut a, &mut b, MIN_BUDGET));
    let syn = b.initiate(MIN_BUDGET).expect("a valid budget");
    list.add("syn_with_a_fragment_line", "b reports how many bytes it has received.", &syn);
    list.add(
        "next_fragment",
        "It starts at the offset that b reported.",
        &send(&mut a, &mut b, MIN_BUDGET),
    );
    while b.participant(b"a").expect("a known participant").max_version() < 2 {
        send(&mut a, &mut b, MIN_BUDGET);
    }
    let copy = b.participant(b"a").expect("a known participant");
    assert_eq!(copy.get(b"large"), Some(&[7; 1000][..]));
}

fn evidence(list: &mut List) {
    let (mut a, mut b) = (host(b"a", 1), host(b"b", 2));
    set_all(&mut a, &[(b"k", b"v")]);
    set_all(&mut b, &[(b"k", b"v")]);
    for host in [&mut a, &mut b] {
        host.tick(Duration::from_millis(1_700_000_000_000));
    }
    run_round(&mut a, &mut b);
    a.tick(Duration::from_millis(1_700_000_001_500));
    let meaning = "a is alive. b was alive at version 1, at most 3 seconds ago.";
    list.add("heard", meaning, &initiate(&mut a));
    let meaning = "The hosts are in sync. a acknowledges version 1 of b.";
    list.add("acked", meaning, &syn_ack(&mut a, &mut b, BUDGET));
}

pub(crate) fn by_hand(list: &mut List) {
    let cluster = wire::cluster_hash(b"");
    let greatest = EVICTED - 1;
    let ack =
        |parts: &[Vec<u8>]| Craft::new(3, cluster).section(tag::DELTA, &parts.concat()).finish();

    let below = greatest - 1;
    let every = ParticipantDelta::new(b"p", 7, below - 1, below)
        .gc_version(greatest)
        .horizon(greatest)
        .keep(&keep_list((greatest, 1, below), below, &[1, below - 2]))
        .entries(&batch(below, &[(b"a", Some(b"")), (b"b", None)]))
        .fragment(greatest, (1 << 63) - 1, (1 << 63) - 2, b"x");
    let meaning = "All optional parts, with numbers that are as large as possible.";
    list.add("every_part", meaning, &ack(&[every.finish()]));

    let parts = [
        updates(b"p", 1 << 62, 0, EVICTED, b""),
        updates(b"q", 0, 0, 0, b""),
        updates(b"r", 7, 3, greatest, &leave(greatest)),
        updates(b"s", 7, 0, 3, &leave(3)),
    ];
    let meaning = "p was evicted, q has a generation without updates, and r and s have left.";
    list.add("statuses", meaning, &ack(&parts));

    let entries = [
        compact(2, 1),
        evict(3, &[0xff; 128], 1 << 62),
        evict(4, b"x", 0),
        batch(5, &[(b"k", None), (b"l", None)]),
    ];
    let meaning =
        "Evictions with the longest and the shortest body, and a batch that only deletes.";
    list.add("control_entries", meaning, &ack(&[updates(b"p", 7, 0, 9, &entries.concat())]));

    let entries = [card(1, b""), card(2, &[0xff; 4_096]), card(3, b"at 10.0.0.7:7527\nstopped\n")];
    let meaning = "An empty card, the longest one, and one that replaces them.";
    list.add("cards", meaning, &ack(&[updates(b"p", 7, 0, 3, &entries.concat())]));

    let keep = keep_list((30, 4, 20), 9, &[]);
    let checks = ParticipantDelta::new(b"p", 7, 50, 50).gc_version(30).horizon(40).keep(&keep);
    let meaning = "A sender that is behind the receiver can still send a keep list.";
    list.add("keep_list_alone", meaning, &ack(&[checks.finish()]));

    let alone = ParticipantDelta::new(b"p", 7, 0, 0).horizon(3);
    let alone = alone.fragment(3, 9, 0, &set(3, b"k", b"v")[..4]);
    let meaning = "A fragment of the first update. It makes the participant known.";
    list.add("fragment_alone", meaning, &ack(&[alone.finish()]));

    let (first, other) = (u64::MAX - 15, 64);
    let of = [(first, 7, 5), (48, (1 << 63) - 1, EVICTED), (other, (1 << 63) - 1, 9)];
    let catch_up = [catch_up_line(first, (30, 1, 5)), catch_up_line(other, (10, 9, 9))];
    let fragments = [fragment_line(first, 6, 1), fragment_line(other, greatest, (1 << 63) - 1)];
    let heard = [heard_line(other, 0xffff, 0, 0), heard_line(first, 0, (1 << 63) - 1, greatest)];
    let syn = Craft::new(1, cluster)
        .section(tag::DIGEST, &digest_of_range(first, 159, &of))
        .section(tag::CATCH_UP, &catch_up.concat())
        .section(tag::FRAGMENTS, &fragments.concat())
        .section(tag::HEARD, &heard.concat())
        .section(tag::ACKED, &[acked(0, 0, 1), varint(greatest)].concat());
    let meaning =
        "Catch-up and fragment lines are sorted from the start of the range, heard lines from 0.";
    list.add("every_line", meaning, &syn.finish());
}
