//! Seeded fuzz tests with random bytes, corrupted messages, and well-formed messages with arbitrary
//! contents. Most corrupted messages get a valid checksum, so that they reach the decoder.
//!
//! Refused input must change nothing, and no input may change the host's own map. Each call must
//! allocate a bounded amount of memory, and freeing all handles must release all of it.
//!
//! `FUZZ=n` multiplies the number of inputs by n.

mod changes;
mod corpus;
mod files;
mod golden;
mod handle;
mod hostile;
mod mutate;
mod ring;
mod snapshots;
mod state;
mod streams;

use std::collections::BTreeMap;

use handle::CHost;
use plasmid_core::wire::{Message, cluster_hash, short_id};
use plasmid_ffi::{
    PLASMID_FOREIGN, PLASMID_LIMIT, PLASMID_MALFORMED, PLASMID_OK, PLASMID_ORDERING_BREADTH,
    PLASMID_ORDERING_DEPTH, PLASMID_UNKNOWN_SECRET,
};
use plasmid_tests::craft::{Craft, digest, prefixed, tag};
use plasmid_tests::fuzz::choices::Choices;
use plasmid_tests::fuzz::{OWN, grammar, seeds};
use plasmid_tests::{checksum, memory};

#[global_allocator]
static MEMORY: memory::Counted = memory::Counted;

const INPUTS: u64 = 200_000;

/// The host is replaced after this many inputs, or once it holds more than `MAX_UPDATES` updates.
const INPUTS_PER_HOST: u64 = 1_000;
const MAX_UPDATES: usize = 90;

/// Multiplies a test's default number of inputs by the environment variable `FUZZ`.
fn scaled(default: u64) -> u64 {
    let factor = std::env::var("FUZZ").map_or(1, |text| text.parse().expect("a number"));
    default * factor
}

/// Creates the host under test, preloaded with the seed messages.
fn target(pick: &mut Choices) -> CHost {
    let ordering = if pick.bool() { PLASMID_ORDERING_DEPTH } else { PLASMID_ORDERING_BREADTH };
    let host = CHost::new(OWN, ordering, pick.u32(..2), pick.u32(..3));
    for number in 0..4u8 {
        host.set(&[b'k', number % 3], &[number; 20]);
    }
    host.delete(&[b'k', 0]);
    host.set_shared(b"lease", b"mine");
    if pick.bool() {
        host.tick(1_000_000);
    }
    for message in seeds::messages() {
        assert_eq!(host.receive(&message, &mut []), (PLASMID_OK, 0));
    }
    host
}

/// Returns the messages to mutate: the seed messages, real rounds between three hosts, a message
/// with a partial digest, and the golden vectors.
fn corpus() -> Vec<Vec<u8>> {
    let mut pick = Choices::random(1);
    let hosts = [target(&mut pick), CHost::new(b"p", 0, 1, 2), CHost::new(b"q", 1, 0, 0)];
    let mut messages = seeds::messages();
    for round in 0..3u8 {
        hosts[1].set(b"color", &[round; 9]);
        hosts[2].set(&[round], &[round; 90]);
        for (a, b) in [(0, 1), (1, 2), (2, 0), (1, 0)] {
            let mut message = hosts[a].initiate();
            for to in [b, a, b, a] {
                messages.push(message.clone());
                let mut out = [0; 4096];
                let (status, len) = hosts[to].receive(&message, &mut out);
                assert_eq!(status, PLASMID_OK);
                message = out[..len].to_vec();
            }
        }
        hosts[1].delete(b"color");
        hosts[1].compact();
    }
    for number in 0..50u8 {
        let other = CHost::new(&[b'x', number], 0, 1, 0);
        other.set(b"k", b"v");
        let mut out = [0; 4096];
        let (status, len) = other.receive(&hosts[1].initiate(), &mut out);
        assert_eq!(status, PLASMID_OK);
        hosts[1].receive(&out[..len], &mut []);
    }
    let mut out = [0; 512];
    let (_, len) = hosts[1].receive(&hosts[0].initiate(), &mut out);
    messages.push(out[..len].to_vec());
    messages.retain(|message| !message.is_empty());
    messages.extend(golden::messages());
    messages
}

/// Generates an input. Every fourth is well-formed, and the rest are mutations of the corpus.
fn input(pick: &mut Choices, corpus: &[Vec<u8>], number: u64) -> Vec<u8> {
    if number % 4 == 3 {
        return grammar::message(pick);
    }
    let mut bytes = mutate::input(pick, corpus);
    if number.is_multiple_of(2) {
        checksum::fix_checksum(&mut bytes);
    }
    bytes
}

fn fuzz(seed: u64, inputs: u64) -> BTreeMap<&'static str, u64> {
    let mut pick = Choices::random(seed);
    let corpus = corpus();
    let mut host = target(&mut pick);
    let mut before = host.dump(OWN);
    let mut counts = BTreeMap::from([("accepted", 0), ("refused", 0), ("answered", 0)]);
    let mut count = |name| *counts.entry(name).or_insert(0) += 1;
    for number in 0..inputs {
        if number % INPUTS_PER_HOST == INPUTS_PER_HOST - 1 || before.2 > MAX_UPDATES {
            host = target(&mut pick);
            before = host.dump(OWN);
        }
        let bytes = input(&mut pick, &corpus, number);
        let context = || format!("seed {seed}, input {number}: {bytes:02x?}");

        let budget = if pick.bool() { 4096 } else { 512 };
        let mut out = [0; 4096];
        let ((status, len), peak) = memory::measure(|| host.receive(&bytes, &mut out[..budget]));
        // The host's cached sketch uses 72 KiB, and copy-on-write may duplicate it once.
        assert!(
            peak <= 16 * bytes.len() + (160 << 10),
            "peak memory of {peak} bytes: {}",
            context()
        );

        let after = host.dump(OWN);
        assert_eq!(after.0, before.0, "the own map has changed: {}", context());
        match status {
            PLASMID_OK => {
                count("accepted");
                assert!(len <= budget, "{}", context());
                if len > 0 {
                    count("answered");
                    assert!(Message::decode(&out[..len]).is_ok(), "{}", context());
                }
            }
            PLASMID_MALFORMED | PLASMID_FOREIGN | PLASMID_LIMIT | PLASMID_UNKNOWN_SECRET => {
                count("refused");
                assert_eq!(after, before, "an error has changed the host: {}", context());
            }
            other => panic!("status {other}: {}", context()),
        }
        if let Ok(message) = Message::decode(&bytes) {
            assert_eq!(message.encode(), bytes, "{}", context());
        }
        before = after;
        if number % 16 == 0 {
            receive_on_stream(&mut pick, &host, &bytes);
            before = host.dump(OWN);
            assert_eq!(after.0, before.0, "the own map has changed: {}", context());
        }
    }
    counts
}

/// Builds a Syn that advertises an unknown update, so that the host requests it and awaits an Ack.
fn asking_syn() -> Vec<u8> {
    let cluster = cluster_hash(b"");
    let digest = digest(&[(short_id(cluster, b"unknown"), 5, 1)]);
    Craft::new(1, cluster).section(tag::DIGEST, &digest).finish()
}

/// Sends `bytes` to a new responder in random chunks, first with a length prefix and then without.
/// Half of the time, a valid Syn comes first.
fn receive_on_stream(pick: &mut Choices, host: &CHost, bytes: &[u8]) {
    let exchange = host.exchange();
    let hello = prefixed(&[pick.u8(..3)]);
    let start = if pick.bool() { prefixed(&asking_syn()) } else { Vec::new() };
    let mut failed = PLASMID_OK;
    for message in [hello, start, prefixed(bytes), bytes.to_vec()] {
        let mut rest = &message[..];
        while !rest.is_empty() {
            let (chunk, more) = rest.split_at(1 + pick.usize(..rest.len()));
            rest = more;
            let status = exchange.receive(chunk);
            assert!(failed == PLASMID_OK || status == failed, "a stream error is permanent");
            failed = status;
        }
        let mut out = [0; 1 << 12];
        loop {
            let (status, len) = exchange.transmit(&mut out);
            assert_eq!(status, PLASMID_OK);
            assert!(failed == PLASMID_OK || len == 0, "a stream that has failed sends nothing");
            if len == 0 {
                break;
            }
        }
    }
}

#[test]
fn hostile_bytes_do_no_harm() {
    // Warm up, so that one-time allocations such as lookup tables do not count as leaks.
    fuzz(0, 2_000);
    let live = memory::live();
    let inputs = scaled(INPUTS);
    let counts = fuzz(1, inputs);
    assert!(counts["accepted"] > inputs / 4, "too few inputs were accepted: {counts:?}");
    assert!(counts["refused"] > inputs / 4, "too few inputs were refused: {counts:?}");
    drop(counts);
    assert_eq!(memory::live(), live, "some memory was never freed");
}
