//! Hosts write the bytes in `messages.json`. The field `meaning` there explains each message.

use std::time::Duration;

use plasmid_core::wire::{self, Message};
use plasmid_core::{Batch, Config, Digests, Host, LocalState, Mode, Process, Rounds};
use plasmid_tests::craft::frames;

use super::files::assert_written;
use super::hosts::{
    BUDGET, answer, answer_within, disjoint_hosts, host, host_with, initiate, run_round, set_all,
    shrink_sketch, sketches,
};

/// The minimum budget, which forces large values to be sent in fragments.
const MIN_BUDGET: usize = 512;

#[track_caller]
fn assert_message(name: &str, written: &[u8]) {
    assert_written("messages.json", name, written);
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

fn is_catching_up(message: &[u8]) -> bool {
    Message::decode(message).expect("a valid message").catch_up.is_some()
}

/// `sections.json` has the vectors of the ledger.
#[track_caller]
fn assert_without_ledger(name: &str, written: &[u8]) {
    const LEDGER: u64 = 34;
    let mut message = Message::decode(written).expect("a valid message");
    message.skipped.retain(|(tag, _)| *tag != LEDGER);
    assert_message(name, &message.encode());
}

fn set_shared(host: &mut Host, key: &[u8], value: &[u8], ttl: Option<u64>) -> u64 {
    host.set_shared(key, value, ttl.map(Duration::from_millis)).expect("a small value")
}

#[test]
fn rounds() {
    let (mut a, mut b) = (host(b"a", 1), host(b"b", 2));
    assert_message("syn_of_a_new_host", &initiate(&mut a));
    set_all(&mut a, &[(b"color", b"red"), (b"size", b""), (b"color", b"blue")]);
    set_all(&mut b, &[(b"shape", b"round")]);
    let syn = initiate(&mut a);
    assert_message("syn", &syn);
    let syn_ack = answer(&mut b, &syn);
    assert_message("syn_ack", &syn_ack);
    let ack = answer(&mut a, &syn_ack);
    assert_message("ack", &ack);
    b.receive(&ack, 0).expect("a valid message");
    let syn_ack = answer(&mut a, &initiate(&mut b));
    assert_message("syn_ack_in_sync", &syn_ack);
    a.set(b"size", b"large").expect("a small value");
    let syn_ack = answer(&mut a, &initiate(&mut b));
    assert_message("syn_ack_of_one_update", &syn_ack);
    let mut c = host(b"c", 3);
    let syn_ack = answer(&mut c, &initiate(&mut a));
    assert_message("syn_ack_without_delta", &syn_ack);
    let ack = answer(&mut a, &syn_ack);
    assert_message("ack_of_two_participants", &ack);
}

#[test]
fn a_pull() {
    let (mut a, mut b) = (host(b"a", 1), host(b"b", 2));
    set_all(&mut b, &[(b"k", b"v")]);
    let mut stream = a.create_stream(Rounds::One, Mode::Pull);
    let bytes = stream.transmit(&mut a, usize::MAX);
    // The first frame is the hello.
    let syn = frames(&bytes)[1];
    assert_message("syn_that_pulls", syn);
    assert_message("syn_ack_to_a_pull", &answer(&mut b, syn));
}

#[test]
fn ranges() {
    let plain = Config { digests: Digests::Plain, ..Config::default() };
    let mut hub = host_with(b"hub", 1, plain);
    for number in 0..80u8 {
        let mut other = host(&[b'p', number], 2);
        other.set(b"k", &[number]).expect("a small value");
        run_round(&mut hub, &mut other);
    }
    let is_wrapped = |bytes: &[u8]| {
        let digest = Message::decode(bytes).expect("a valid message").digest;
        digest.and_then(|digest| digest.range()).is_some_and(|(first, last)| first > last)
    };
    let mut find = |should_wrap: bool| {
        let mut syns = std::iter::repeat_with(|| hub.initiate(512).expect("a valid budget"));
        syns.find(|syn| is_wrapped(syn) == should_wrap).expect("the iterator is endless")
    };
    assert_message("syn_with_a_range", &find(false));
    assert_message("syn_with_a_range_around_the_end", &find(true));
}

#[test]
fn extremes() {
    let greatest = Process { generation: (1 << 63) - 1, nonce: u64::MAX, seed: 1 };
    let mut a = Host::new(&[0xff; 128], greatest, Config::default()).expect("a valid id");
    let syn = initiate(&mut a);
    assert_message("longest_header", &syn);
    let newest = Config { state: LocalState { history: false }, ..Config::default() };
    let mut b = host_with(b"b", 2, newest);
    for _ in 0..130 {
        b.set(b"counter", b"x").expect("a small value");
    }
    set_all(&mut b, &[(&[0; 200], &[1; 300]), (b"empty", b"")]);
    assert_message("syn_ack_with_gaps_and_long_lengths", &answer(&mut b, &syn));
    let mut c = host_with(b"c", 3, Config { cluster: b"blue".to_vec(), ..Config::default() });
    c.set(b"k", b"v").expect("a small value");
    assert_message("syn_of_cluster_blue", &initiate(&mut c));
}

#[test]
fn generations() {
    let (mut a, mut b) = (host(b"a", 1), host(b"b", 2));
    a.set(b"k", b"old").expect("a small value");
    run_round(&mut a, &mut b);
    let newer = Process { generation: 2, nonce: 3, seed: 1 };
    let mut a = Host::new(b"a", newer, Config::default()).expect("a valid id");
    let syn = initiate(&mut b);
    assert_message("generation_without_updates", &answer(&mut a, &syn));
    a.set(b"k", b"new").expect("a small value");
    assert_message("a_generation_replaces_another", &answer(&mut a, &syn));
}

#[test]
fn entries() {
    let (mut a, mut b) = (host_with(b"a", 1, manual()), host(b"b", 2));
    set_all(&mut a, &[(b"color", b"red"), (b"size", b"9")]);
    a.delete(b"color").expect("the key exists");
    assert_message("delete", &send(&mut a, &mut b, BUDGET));
    let mut both = Batch::new();
    both.set(b"shape", b"round").set(b"weight", b"").delete(b"size");
    a.commit(&both).expect("a small batch");
    assert_message("batch", &send(&mut a, &mut b, BUDGET));
    a.compact(None).expect("there is something to remove");
    assert_message("compact", &send(&mut a, &mut b, BUDGET));
    let mut c = host(b"c", 3);
    assert_message("compacted_from_the_start", &send(&mut a, &mut c, BUDGET));
    let old = initiate(&mut a);
    a.leave().expect("the host has not left");
    assert_message("leave", &send(&mut a, &mut b, BUDGET));
    assert_message("syn_after_a_leave", &initiate(&mut b));
    assert_message("leave_to_the_owner", &answer(&mut b, &old));
}

#[test]
fn evictions() {
    let (mut a, mut b, mut c) = (host(b"a", 1), host(b"b", 2), host(b"c", 3));
    set_all(&mut b, &[(b"k", b"v")]);
    send(&mut b, &mut a, BUDGET);
    send(&mut b, &mut c, BUDGET);
    a.evict(b"b").expect("a known participant");
    assert_message("evict", &syn_ack(&mut a, &mut c, BUDGET));
    assert_message("syn_after_an_eviction", &initiate(&mut a));
    assert_message("evict_to_the_evicted", &send(&mut a, &mut b, BUDGET));
    assert_message("the_evicted_comes_back", &send(&mut b, &mut a, BUDGET));

    let mut older = host(b"b", 9);
    set_all(&mut older, &[(b"k", b"old")]);
    assert_message("a_newer_generation_to_its_owner", &syn_ack(&mut a, &mut older, BUDGET));
}

#[test]
fn catching_up() {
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
    assert_message("keep_list", &syn_ack(&mut a, &mut b, BUDGET));
}

/// This catch-up needs several messages. The budget is small, and each gap of the keep list
/// uses two bytes, so neither the list nor the updates fit into one message.
#[test]
fn keep_lists_in_parts() {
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
    assert_message("keep_list_in_part", &send(&mut a, &mut b, MIN_BUDGET));
    let syn = b.initiate(MIN_BUDGET).expect("a valid budget");
    assert!(is_catching_up(&syn));
    assert_message("syn_while_catching_up", &syn);
    assert_message("keep_list_continues", &send(&mut a, &mut b, MIN_BUDGET));
    while is_catching_up(&b.initiate(MIN_BUDGET).expect("a valid budget")) {
        send(&mut a, &mut b, MIN_BUDGET);
    }
    let copy = b.participant(b"a").expect("a known participant");
    assert!(copy.get(&[139]).is_some(), "suspects stay until the horizon is reached");
    let mut c = host(b"c", 3);
    assert_message("horizon_above_max_version", &syn_ack(&mut b, &mut c, MIN_BUDGET));
}

#[test]
fn fragments() {
    let (mut a, mut b) = (host(b"a", 1), host(b"b", 2));
    set_all(&mut a, &[(b"small", b"1"), (b"large", &[7; 1000])]);
    send(&mut a, &mut b, MIN_BUDGET);
    assert_message("first_fragment", &send(&mut a, &mut b, MIN_BUDGET));
    let syn = b.initiate(MIN_BUDGET).expect("a valid budget");
    assert_message("syn_with_a_fragment_line", &syn);
    assert_message("next_fragment", &send(&mut a, &mut b, MIN_BUDGET));
    while b.participant(b"a").expect("a known participant").max_version() < 2 {
        send(&mut a, &mut b, MIN_BUDGET);
    }
    let copy = b.participant(b"a").expect("a known participant");
    assert_eq!(copy.get(b"large"), Some(&[7; 1000][..]));
}

#[test]
fn evidence() {
    let (mut a, mut b) = (host(b"a", 1), host(b"b", 2));
    set_all(&mut a, &[(b"k", b"v")]);
    set_all(&mut b, &[(b"k", b"v")]);
    for host in [&mut a, &mut b] {
        host.tick(Duration::from_millis(1_700_000_000_000));
    }
    run_round(&mut a, &mut b);
    a.tick(Duration::from_millis(1_700_000_001_500));
    assert_message("heard", &initiate(&mut a));
    assert_message("acked", &syn_ack(&mut a, &mut b, BUDGET));
}

#[test]
fn a_round_with_sketches() {
    let (mut a, mut b) = (host_with(b"a", 1, sketches()), host_with(b"b", 2, sketches()));
    assert_message("syn_with_an_empty_sketch", &initiate(&mut a));
    set_all(&mut a, &[(b"color", b"red"), (b"color", b"blue")]);
    set_all(&mut b, &[(b"shape", b"round")]);
    let syn = initiate(&mut a);
    assert_message("syn_with_a_sketch", &syn);
    let syn_ack = answer(&mut b, &syn);
    assert_message("syn_ack_with_a_want", &syn_ack);
    assert_message("ack_to_a_want", &answer(&mut a, &syn_ack));
    run_round(&mut a, &mut b);
    shrink_sketch(&mut b, wire::cluster_hash(b""));
    let syn = initiate(&mut b);
    assert_message("syn_with_one_cell", &syn);
    set_all(&mut a, &[(b"size", b"9")]);
    assert_message("syn_ack_to_one_cell", &answer(&mut a, &syn));
    a.evict(b"b").expect("a known participant");
    assert_message("syn_with_a_sketch_after_an_eviction", &initiate(&mut a));
}

#[test]
fn a_sketch_that_is_too_small() {
    let (mut a, mut b) = disjoint_hosts(&sketches(), 6);
    let syn = initiate(&mut a);
    assert_message("syn_with_a_sketch_that_is_too_small", &syn);
    let syn_ack = answer(&mut b, &syn);
    assert_message("syn_ack_with_a_sketch", &syn_ack);
    let ack = answer(&mut a, &syn_ack);
    assert_message("ack_with_a_want", &ack);
    assert_message("ack_to_an_ack", &answer(&mut b, &ack));
}

#[test]
fn a_digest_after_a_sketch() {
    let (mut a, mut b) = disjoint_hosts(&Config::default(), 16);
    let syn = initiate(&mut a);
    assert!(Message::decode(&syn).expect("a valid message").sketch.is_some());
    assert_message("syn_ack_with_a_digest", &answer(&mut b, &syn));
}

#[test]
fn unfinished_copies() {
    let manual = Config { auto_compact: false, ..sketches() };
    let (mut a, mut b) = (host_with(b"a", 1, manual), host_with(b"b", 2, sketches()));
    set_all(&mut a, &[(b"k", b"v"), (b"gone", b"v")]);
    run_round(&mut b, &mut a);
    a.delete(b"gone").expect("the key exists");
    a.compact(None).expect("there is something to remove");
    set_all(&mut a, &[(b"large", &[7; 600]), (b"larger", &[8; 600])]);
    let syn = loop {
        let syn = initiate(&mut b);
        if Message::decode(&syn).expect("a valid message").fragments.is_some() {
            break syn;
        }
        let syn_ack = answer_within(&mut a, &syn, 512);
        b.receive(&syn_ack, 0).expect("a valid message");
    };
    assert_message("syn_with_a_sketch_and_a_fragment_line", &syn);
    let syn = initiate(&mut a);
    assert_message("syn_ack_that_wants_the_rest", &answer(&mut b, &syn));
}

#[test]
fn shared_keys() {
    let (mut a, mut b) = (host(b"a", 1), host(b"b", 2));
    set_shared(&mut a, b"flag", b"on", None);
    let syn = initiate(&mut a);
    assert_without_ledger("syn_with_a_shared_key", &syn);
    assert_without_ledger("want_of_a_shared_key", &answer(&mut b, &syn));
    assert_without_ledger("shared_key", &answer(&mut a, &initiate(&mut b)));
    run_round(&mut a, &mut b);
    b.delete_shared(b"flag").expect("within the limits");
    assert_without_ledger("deleted_shared_key", &answer(&mut b, &initiate(&mut a)));
    run_round(&mut a, &mut b);
    set_shared(&mut b, b"lease", b"b", Some(30_000));
    assert_without_ledger("shared_key_with_a_ttl", &answer(&mut b, &initiate(&mut a)));
    run_round(&mut a, &mut b);

    set_shared(&mut a, b"large", &[7; 1000], None);
    let syn = b.initiate(MIN_BUDGET).expect("a valid budget");
    let first = answer_within(&mut a, &syn, MIN_BUDGET);
    assert_without_ledger("fragment_of_a_shared_key", &first);
    b.receive(&first, MIN_BUDGET).expect("a valid message");
    let syn = b.initiate(MIN_BUDGET).expect("a valid budget");
    assert_without_ledger("syn_with_a_fragment_of_a_shared_key", &syn);
}

/// Two writes have the same version. `hash_bits: 0` forces this, because a
/// version then consists only of the time.
#[test]
fn ties() {
    let config = Config { hash_bits: 0, ..Config::default() };
    let (mut a, mut b) = (host_with(b"a", 1, config.clone()), host_with(b"b", 2, config));
    let version = set_shared(&mut a, b"mode", b"red", None);
    assert_eq!(set_shared(&mut b, b"mode", b"blue", None), version);
    let syn = initiate(&mut a);
    assert_message("syn_before_a_tie", &syn);
    assert_message("syn_ack_after_a_tie", &answer(&mut b, &syn));
    run_round(&mut a, &mut b);
    assert_eq!(a.view().get_shared(b"mode"), b.view().get_shared(b"mode"));
}

#[test]
fn a_clock_that_is_ahead() {
    let (mut a, mut b) = (host(b"a", 1), host(b"b", 2));
    a.tick(Duration::from_millis(1_700_000_000_000));
    b.tick(Duration::from_millis(1_800_000_000_000));
    set_shared(&mut b, b"flag", b"on", None);
    run_round(&mut a, &mut b);
    assert_eq!(a.view().get_shared(b"flag"), None);
    assert_message("refused_write", &initiate(&mut a));
}
