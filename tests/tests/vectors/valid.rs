//! Valid messages, which every implementation must accept. Real hosts generate most of them.

use plasmid_core::wire::{self, Message};
use plasmid_core::{Config, Digests, Host, LocalState, Mode, Process, Rounds};
use plasmid_tests::craft::{Craft, digest, frames, set, tag, updates};
use serde_json::{Value, json};

use super::hosts::{answer, host, host_with, initiate, run_round, set_all};
use super::json::{hex, message, received_state, u64_hex};
use super::{lifecycle, receiver, requests, shared};

/// The vectors in `messages.json`.
pub(crate) struct List(Vec<Value>);

impl List {
    pub(crate) fn add(&mut self, name: &str, meaning: &str, bytes: &[u8]) {
        self.add_of_cluster(name, meaning, "", bytes);
    }

    fn add_of_cluster(&mut self, name: &str, meaning: &str, cluster_name: &str, bytes: &[u8]) {
        let decoded = Message::decode(bytes).expect(name);
        let mut host = receiver(cluster_name);
        host.receive(bytes, 4096).expect(name);
        self.0.push(json!({
            "name": name,
            "meaning": meaning,
            "cluster_name": cluster_name,
            "hex": hex(bytes),
            "message": message(&decoded),
            "after": received_state(&host),
        }));
    }
}

pub(crate) fn vectors() -> Vec<Value> {
    let mut list = List(Vec::new());
    rounds(&mut list);
    a_pull(&mut list);
    ranges(&mut list);
    extremes(&mut list);
    generations(&mut list);
    by_hand(&mut list);
    lifecycle::by_hosts(&mut list);
    lifecycle::by_hand(&mut list);
    requests::by_hosts(&mut list);
    requests::by_hand(&mut list);
    shared::by_hosts(&mut list);
    shared::by_hand(&mut list);
    list.0
}

fn rounds(list: &mut List) {
    let (mut a, mut b) = (host(b"a", 1), host(b"b", 2));
    let meaning = "a has written nothing. It lists itself at version 0.";
    list.add("syn_of_a_new_host", meaning, &initiate(&mut a));
    set_all(&mut a, &[(b"color", b"red"), (b"size", b""), (b"color", b"blue")]);
    set_all(&mut b, &[(b"shape", b"round")]);
    let syn = initiate(&mut a);
    list.add("syn", "a holds its own map at version 3.", &syn);
    let syn_ack = answer(&mut b, &syn);
    let meaning = "b sends its only update, and wants everything from a.";
    list.add("syn_ack", meaning, &syn_ack);
    let ack = answer(&mut a, &syn_ack);
    list.add("ack", "The three updates of a, with the replaced value.", &ack);
    b.receive(&ack, 0).expect("a valid message");
    let syn_ack = answer(&mut a, &initiate(&mut b));
    list.add("syn_ack_in_sync", "Nothing differs, but every Syn is answered.", &syn_ack);
    a.set(b"size", b"large").expect("a small value");
    let syn_ack = answer(&mut a, &initiate(&mut b));
    list.add("syn_ack_of_one_update", "b has version 3 of a, so `from` is 3.", &syn_ack);
    let mut c = host(b"c", 3);
    let syn_ack = answer(&mut c, &initiate(&mut a));
    list.add("syn_ack_without_delta", "c has nothing to send, and wants a and b.", &syn_ack);
    let ack = answer(&mut a, &syn_ack);
    list.add("ack_of_two_participants", "a sends its own updates and those of b.", &ack);
}

fn a_pull(list: &mut List) {
    let (mut a, mut b) = (host(b"a", 1), host(b"b", 2));
    set_all(&mut b, &[(b"k", b"v")]);
    let mut stream = a.create_stream(Rounds::One, Mode::Pull);
    let bytes = stream.transmit(&mut a, usize::MAX);
    // The first frame is the hello.
    let syn = frames(&bytes)[1];
    list.add("syn_that_pulls", "a wants to receive updates, and sends none.", syn);
    let meaning = "b sends its update, and wants nothing.";
    list.add("syn_ack_to_a_pull", meaning, &answer(&mut b, syn));
}

fn ranges(list: &mut List) {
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
    let meaning = "81 participants do not fit into 512 bytes, so the digest covers a range.";
    list.add("syn_with_a_range", meaning, &find(false));
    let meaning = "The digest covers a range that wraps around the ring of short ids.";
    list.add("syn_with_a_range_around_the_end", meaning, &find(true));
}

fn extremes(list: &mut List) {
    let greatest = Process { generation: (1 << 63) - 1, nonce: u64::MAX, seed: 1 };
    let mut a = Host::new(&[0xff; 128], greatest, Config::default()).expect("a valid id");
    let syn = initiate(&mut a);
    list.add("longest_header", "The longest id, and the greatest generation and nonce.", &syn);
    let newest = Config { state: LocalState { history: false }, ..Config::default() };
    let mut b = host_with(b"b", 2, newest);
    for _ in 0..130 {
        b.set(b"counter", b"x").expect("a small value");
    }
    set_all(&mut b, &[(&[0; 200], &[1; 300]), (b"empty", b"")]);
    let meaning =
        "Without history, there are gaps between the versions. Some lengths use two bytes.";
    list.add("syn_ack_with_gaps_and_long_lengths", meaning, &answer(&mut b, &syn));
    let mut c = host_with(b"c", 3, Config { cluster: b"blue".to_vec(), ..Config::default() });
    c.set(b"k", b"v").expect("a small value");
    let meaning = "Another cluster has another hash, and other short ids.";
    list.add_of_cluster("syn_of_cluster_blue", meaning, "blue", &initiate(&mut c));
}

fn generations(list: &mut List) {
    let (mut a, mut b) = (host(b"a", 1), host(b"b", 2));
    a.set(b"k", b"old").expect("a small value");
    run_round(&mut a, &mut b);
    let newer = Process { generation: 2, nonce: 3, seed: 1 };
    let mut a = Host::new(b"a", newer, Config::default()).expect("a valid id");
    let syn = initiate(&mut b);
    let meaning = "A new generation without updates: from 0 to 0.";
    list.add("generation_without_updates", meaning, &answer(&mut a, &syn));
    a.set(b"k", b"new").expect("a small value");
    let meaning = "b has version 1 of generation 1, so generation 2 is sent from 0.";
    list.add("a_generation_replaces_another", meaning, &answer(&mut a, &syn));
}

fn by_hand(list: &mut List) {
    let cluster = wire::cluster_hash(b"");
    let craft = |kind| Craft::new(kind, cluster);
    let unknown = craft(1).section(2, b"new").section(tag::DIGEST, &digest(&[(144, 1, 5)]));
    let unknown = unknown.section(300, b"").finish();
    let meaning = "Sections with unknown even tags are skipped: here 2 and 300.";
    list.add("unknown_even_sections", meaning, &unknown);

    let greatest = (1 << 60) - 1;
    let delta = updates(b"p", 7, greatest - 1, greatest, &set(greatest, b"k", b"v"));
    let message = craft(3).section(tag::DELTA, &delta).finish();
    let meaning = "The greatest version. The receiver lacks earlier updates, so it skips this one.";
    list.add("greatest_version", meaning, &message);

    let delta = updates(b"p", 7, 0, 9, &[set(5, b"k", b"v"), set(8, b"l", b"")].concat());
    let message = craft(3).section(tag::DELTA, &delta).finish();
    let meaning = "`to` can be above the last entry, because later entries were replaced.";
    list.add("to_above_the_last_entry", meaning, &message);

    let first = updates(b"q", 7, 0, 1, &set(1, b"k", b"v"));
    let parts = [first, updates(b"p", 1, 0, 0, b""), updates(b"q", 7, 1, 2, &set(2, b"l", b"w"))];
    let message = craft(3).section(tag::DELTA, &parts.concat()).finish();
    let meaning = "A participant can appear twice, and participants can be in any order.";
    list.add("a_participant_comes_twice", meaning, &message);

    let message = craft(1).section(tag::DIGEST, &[0]).finish();
    list.add("empty_digest", "The digest covers all short ids and has no lines.", &message);
    list.add("empty_ack", "An Ack needs no section.", &craft(3).finish());

    let message = (11..=41).fold(craft(1).section(tag::DIGEST, &[0]), |message, half| {
        message.section(half * 2, &vec![half as u8; half as usize % 4])
    });
    list.add("thirty_two_sections", "The maximum number of sections.", &message.finish());
}

/// The vectors in `hashes.json`: cluster hashes and short ids.
pub(crate) fn hashes() -> Vec<Value> {
    let cases: [(&[u8], &[u8]); 6] = [
        (b"", b"a"),
        (b"", b""),
        (b"blue", b"a"),
        (b"blue", b"seven b"),
        (b"", b"eight by"),
        ("größer als acht".as_bytes(), &[0xff; 128]),
    ];
    let hashes = cases.into_iter().map(|(cluster_name, id)| {
        let cluster = wire::cluster_hash(cluster_name);
        json!({
            "cluster_name": hex(cluster_name),
            "cluster": u64_hex(cluster),
            "id": hex(id),
            "short_id": u64_hex(wire::short_id(cluster, id)),
        })
    });
    hashes.collect()
}
