//! Valid messages with sketches and wants.

use plasmid_core::wire::{self, Cell, Message};
use plasmid_core::{Config, Digests, Host};
use plasmid_tests::craft::{
    Craft, catch_up_line, digest, fragment_line, more, set, sketch, tag, updates, want,
};

use super::hosts::{answer, answer_within, host, host_with, initiate, run_round, set_all};
use super::valid::List;

/// The options of a host that sends sketches wherever it can.
pub(crate) fn sketches() -> Config {
    Config { digests: Digests::Sketch, ..Config::default() }
}

pub(crate) fn by_hosts(list: &mut List) {
    a_round(list);
    a_sketch_that_is_too_small(list);
    a_digest_after_a_sketch(list);
    unfinished_copies(list);
}

fn a_round(list: &mut List) {
    let (mut a, mut b) = (host_with(b"a", 1, sketches()), host_with(b"b", 2, sketches()));
    let meaning = "A host that has written nothing adds nothing to its sketch.";
    list.add("syn_with_an_empty_sketch", meaning, &initiate(&mut a));
    set_all(&mut a, &[(b"color", b"red"), (b"color", b"blue")]);
    set_all(&mut b, &[(b"shape", b"round")]);
    let syn = initiate(&mut a);
    let meaning = "Before its first round, a host sends 192 cells.";
    list.add("syn_with_a_sketch", meaning, &syn);
    let syn_ack = answer(&mut b, &syn);
    let meaning = "b has read the sketch. It sends its update, and wants everything from a.";
    list.add("syn_ack_with_a_want", meaning, &syn_ack);
    list.add("ack_to_a_want", "The two updates of a.", &answer(&mut a, &syn_ack));
    run_round(&mut a, &mut b);
    shrink_sketch(&mut b, wire::cluster_hash(b""));
    let syn = initiate(&mut b);
    let meaning = "If hardly anything differs, a sketch has one cell.";
    list.add("syn_with_one_cell", meaning, &syn);
    set_all(&mut a, &[(b"size", b"9")]);
    let meaning = "b lacks one update. The single cell shows which one.";
    list.add("syn_ack_to_one_cell", meaning, &answer(&mut a, &syn));
    a.evict(b"b").expect("a known participant");
    let meaning = "The evicted participant adds its generation and 2^60.";
    list.add("syn_with_a_sketch_after_an_eviction", meaning, &initiate(&mut a));
}

/// Simulates many in-sync rounds, so that the host's next sketch has a single cell.
pub(crate) fn shrink_sketch(host: &mut Host, cluster: u64) {
    let in_sync = Craft::new(2, cluster).finish();
    for _ in 0..60 {
        host.receive(&in_sync, 0).expect("a valid message");
    }
}

/// Creates two hosts that each have copies of a different half of `count` other participants. The
/// first host's next sketch has a single cell.
pub(crate) fn disjoint_hosts(config: &Config, count: u8) -> (Host, Host) {
    let mut hosts = [(b"a", 1), (b"b", 2)].map(|(id, nonce)| host_with(id, nonce, config.clone()));
    for number in 0..count {
        let mut other = host(&[b'p', number], 3);
        set_all(&mut other, &[(b"k", &[number])]);
        run_round(&mut hosts[usize::from(number % 2)], &mut other);
    }
    let [mut a, b] = hosts;
    shrink_sketch(&mut a, wire::cluster_hash(b""));
    (a, b)
}

fn a_sketch_that_is_too_small(list: &mut List) {
    let (mut a, mut b) = disjoint_hosts(&sketches(), 6);
    let syn = initiate(&mut a);
    let meaning = "One cell, but many numbers differ. The peer cannot decode it.";
    list.add("syn_with_a_sketch_that_is_too_small", meaning, &syn);
    let syn_ack = answer(&mut b, &syn);
    let meaning = "b answers with its own sketch of 32 cells.";
    list.add("syn_ack_with_a_sketch", meaning, &syn_ack);
    let ack = answer(&mut a, &syn_ack);
    let meaning = "a has read the sketch. It sends what b lacks, and wants what it lacks itself.";
    list.add("ack_with_a_want", meaning, &ack);
    list.add("ack_to_an_ack", "b sends what a wanted.", &answer(&mut b, &ack));
}

fn a_digest_after_a_sketch(list: &mut List) {
    let (mut a, mut b) = disjoint_hosts(&Config::default(), 16);
    let syn = initiate(&mut a);
    assert!(Message::decode(&syn).expect("a valid message").sketch.is_some());
    let meaning = "b could not read a sketch. A digest is smaller than a sketch of 32 cells.";
    list.add("syn_ack_with_a_digest", meaning, &answer(&mut b, &syn));
}

fn unfinished_copies(list: &mut List) {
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
    let meaning = "Beside the sketch, b reports that it holds a part of an update of a.";
    list.add("syn_with_a_sketch_and_a_fragment_line", meaning, &syn);
    let meaning = "b wants the rest of the update, and reports how much it holds.";
    let syn = initiate(&mut a);
    list.add("syn_ack_that_wants_the_rest", meaning, &answer(&mut b, &syn));
}

pub(crate) fn by_hand(list: &mut List) {
    let craft = |kind| Craft::new(kind, wire::cluster_hash(b""));
    let (greatest, last) = ((1u64 << 60) - 1, u64::MAX - 15);

    let most = Cell { sum: u64::MAX, places: (1 << 61) - 2, checks: u32::MAX - 5 };
    let cells = [most, Cell::default(), Cell { sum: 1, ..most }, Cell { checks: 0, ..most }];
    let message = craft(1).section(tag::SKETCH, &sketch(&cells)).finish();
    list.add("greatest_sums", "Sums that are as large as possible.", &message);

    let twelve: Vec<Cell> = (0..12u64).map(|at| Cell { sum: at, ..Cell::default() }).collect();
    let message = craft(2).section(tag::SKETCH, &sketch(&twelve)).finish();
    list.add("twelve_cells", "Four rows of three cells.", &message);

    let message = craft(1).section(tag::PULL, b"").section(tag::SKETCH, &sketch(&cells[1..2]));
    list.add("sketch_that_pulls", "An empty sketch in a pull.", &message.finish());

    let lines = want(&[(0, 0), (16, greatest), (last, 1)]);
    let catch_up = [catch_up_line(16, (30, 1, 5)), catch_up_line(last, (10, 9, 9))].concat();
    let message = craft(2)
        .section(tag::DELTA, &updates(b"p", 1, 0, 1, &set(1, b"k", b"v")))
        .section(tag::MORE, &more((1 << 63) - 1, None))
        .section(tag::WANT, &lines)
        .section(tag::CATCH_UP, &catch_up)
        .section(tag::FRAGMENTS, &fragment_line(32, 6, 1));
    let meaning = "The first and the last short id in a want, and two unfinished copies.";
    list.add("every_want", meaning, &message.finish());

    let message = craft(3)
        .section(tag::DELTA, &updates(b"p", 1, 0, 1, &set(1, b"k", b"v")))
        .section(tag::MORE, &more(7, Some(last)))
        .section(tag::DIGEST, &digest(&[(144, 1, 5)]));
    let meaning =
        "On a stream, an Ack can request more updates, and report where it was truncated.";
    list.add("ack_on_a_stream", meaning, &message.finish());
}
