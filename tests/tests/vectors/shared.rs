//! Shared keys: valid messages, refused ones, and the hashes that decide which write wins.

use std::time::Duration;

use plasmid_core::wire::{self, Cell, Message};
use plasmid_core::{Config, Digests, Host};
use plasmid_tests::craft::{
    Craft, EVICTED, ParticipantDelta, delete, digest, keep_list, prefixed, refused as refused_line,
    set, shared_value, tag,
};
use serde_json::{Value, json};

use super::hosts::{answer, answer_within, host, host_with, initiate, run_round};
use super::json::{hex, sparse_cells, u64_hex};
use super::{refused, valid};

/// The minimum budget, which forces large values to be sent in fragments.
const MIN_BUDGET: usize = 512;

fn set_shared(host: &mut Host, key: &[u8], value: &[u8], ttl: Option<u64>) -> u64 {
    host.set_shared(key, value, ttl.map(Duration::from_millis)).expect("a small value")
}

pub(crate) fn by_hosts(list: &mut valid::List) {
    let (mut a, mut b) = (host(b"a", 1), host(b"b", 2));
    set_shared(&mut a, b"flag", b"on", None);
    let syn = initiate(&mut a);
    let meaning = "a lists itself and a shared key, which has the tie in place of a generation.";
    list.add("syn_with_a_shared_key", meaning, &syn);
    let meaning = "b lacks the shared key. It wants it from version 0.";
    list.add("want_of_a_shared_key", meaning, &answer(&mut b, &syn));
    let meaning = "The shared key, with its writer a.";
    list.add("shared_key", meaning, &answer(&mut a, &initiate(&mut b)));
    run_round(&mut a, &mut b);
    b.delete_shared(b"flag").expect("within the limits");
    let meaning = "b has deleted the key of a.";
    list.add("deleted_shared_key", meaning, &answer(&mut b, &initiate(&mut a)));
    run_round(&mut a, &mut b);
    set_shared(&mut b, b"lease", b"b", Some(30_000));
    let meaning = "The value expires 30 seconds after the write.";
    list.add("shared_key_with_a_ttl", meaning, &answer(&mut b, &initiate(&mut a)));
    run_round(&mut a, &mut b);

    set_shared(&mut a, b"large", &[7; 1000], None);
    let syn = b.initiate(MIN_BUDGET).expect("a valid budget");
    let first = answer_within(&mut a, &syn, MIN_BUDGET);
    let meaning = "The value fits into no message of 512 bytes. This is its first fragment.";
    list.add("fragment_of_a_shared_key", meaning, &first);
    b.receive(&first, MIN_BUDGET).expect("a valid message");
    let syn = b.initiate(MIN_BUDGET).expect("a valid budget");
    let meaning = "b holds a fragment of a shared key, which it lists at version 0.";
    list.add("syn_with_a_fragment_of_a_shared_key", meaning, &syn);
    ties(list);
    a_clock_that_is_ahead(list);
}

/// Adds messages about two writes with the same version. `hash_bits: 0` forces this, because a
/// version then consists only of the time.
fn ties(list: &mut valid::List) {
    let config = Config { hash_bits: 0, ..Config::default() };
    let (mut a, mut b) = (host_with(b"a", 1, config.clone()), host_with(b"b", 2, config));
    let version = set_shared(&mut a, b"mode", b"red", None);
    assert_eq!(set_shared(&mut b, b"mode", b"blue", None), version);
    let syn = initiate(&mut a);
    let meaning = "a and b have written this key at the same version. The ties differ.";
    list.add("syn_before_a_tie", meaning, &syn);
    let meaning = "One of the two hosts has the greater tie. Its write wins.";
    list.add("syn_ack_after_a_tie", meaning, &answer(&mut b, &syn));
    run_round(&mut a, &mut b);
    assert_eq!(a.view().get_shared(b"mode"), b.view().get_shared(b"mode"));
}

fn a_clock_that_is_ahead(list: &mut valid::List) {
    let (mut a, mut b) = (host(b"a", 1), host(b"b", 2));
    a.tick(Duration::from_millis(1_700_000_000_000));
    b.tick(Duration::from_millis(1_800_000_000_000));
    set_shared(&mut b, b"flag", b"on", None);
    run_round(&mut a, &mut b);
    assert_eq!(a.view().get_shared(b"flag"), None);
    let meaning = "a has refused a write of b, because it is three years ahead.";
    list.add("refused_write", meaning, &initiate(&mut a));
}

/// Builds the delta of a shared key. `stored` is its encoded shared value.
fn shared(key: &[u8], version: u64, stored: &[u8]) -> ParticipantDelta {
    ParticipantDelta::new(key, 0, 0, version).entries(&set(version, b"=", stored)).shared()
}

pub(crate) fn by_hand(list: &mut valid::List) {
    let cluster = wire::cluster_hash(b"");
    let greatest = EVICTED - 1;
    let all = [
        shared(&[0xff; 128], greatest, &shared_value(1, (1 << 63) - 1, &[0xff; 128], b"")),
        shared(b"k", 1, &shared_value(0, 0, b"w", b"")),
        shared(b"l", 300, &shared_value(1, 1, b"w", b"v")),
    ];
    let delta: Vec<u8> = all.into_iter().flat_map(ParticipantDelta::finish).collect();
    let message = Craft::new(3, cluster)
        .section(tag::DELTA, &delta)
        .section(tag::REFUSED, &refused_line(&[0xff; 128], (1 << 63) - 1));
    let meaning = "The longest key and writer, the greatest numbers, and a delete at version 1.";
    list.add("shared_keys_of_all_sorts", meaning, &message.finish());
}

pub(crate) fn refused(list: &mut refused::List) {
    let mut add = |name: &str, meaning: &str, delta: ParticipantDelta| {
        list.delta(name, meaning, &delta.finish());
    };
    let stored = shared_value(1, 0, b"w", b"v");
    let valid = || shared(b"k", 9, &stored);
    let of = |generation, from, to, entries: &[u8]| {
        ParticipantDelta::new(b"k", generation, from, to).entries(entries).shared()
    };
    let one = set(9, b"=", &stored);
    add("shared_key_of_generation_1", "The generation must be 0.", of(1, 0, 9, &one));
    add("shared_key_from_3", "`from` must be 0.", of(0, 3, 9, &one));
    add("shared_key_with_gc_version", "Shared keys are never compacted.", valid().gc_version(1));
    add("shared_key_with_a_horizon", "The horizon must be `to`.", valid().horizon(10));
    let keep = keep_list((8, 2, 7), 6, &[1, 3]);
    add(
        "shared_key_with_a_keep_list",
        "Shared keys are never compacted.",
        valid().gc_version(8).keep(&keep),
    );
    add("shared_key_without_entry", "It needs one entry or a fragment.", of(0, 0, 9, b""));
    add("shared_key_with_nothing", "It needs one entry or a fragment.", of(0, 0, 0, b""));
    let two = [set(8, b"=", &stored), one.clone()].concat();
    add("shared_key_with_two_entries", "A shared key has one entry.", of(0, 0, 9, &two));
    add("shared_key_below_to", "The version of the entry must be `to`.", of(0, 0, 10, &one));
    add("shared_key_evicted", "Only participants are evicted.", of(0, 0, EVICTED, b""));
    let other = of(0, 0, 9, &set(9, b"k", &stored));
    add("shared_key_with_another_entry_key", "The key of the entry is \"=\".", other);
    let tombstone = of(0, 0, 9, &delete(9, b"="));
    add("shared_key_with_a_tombstone", "A delete is a Set without a value inside.", tombstone);

    let fragment = |to| ParticipantDelta::new(b"k", 0, 0, to).horizon(12);
    let meaning = "A shared key has an entry or a fragment, but not both.";
    let both = fragment(9).entries(&one).fragment(12, 9, 0, b"x").shared();
    add("shared_key_with_an_entry_and_a_fragment", meaning, both);
    let above = fragment(9).fragment(12, 9, 0, b"x").shared();
    add("shared_fragment_after_version_9", "With a fragment, `to` must be 0.", above);

    let mut value = |name: &str, meaning: &str, stored: &[u8]| {
        add(name, meaning, shared(b"k", 9, stored));
    };
    value("shared_value_empty", "The body is empty.", b"");
    let meaning = "A shared value must start with 0 or 1.";
    value("shared_value_of_form_2", meaning, &shared_value(2, 0, b"w", b"v"));
    let meaning = "A deleted key has no value.";
    value("shared_delete_with_a_value", meaning, &shared_value(0, 0, b"w", b"v"));
    let meaning = "An id has at least one byte.";
    value("shared_value_of_empty_id", meaning, &shared_value(1, 0, b"", b"v"));
    let meaning = "An id has at most 128 bytes.";
    value("shared_value_of_a_long_id", meaning, &shared_value(1, 0, &[b'w'; 129], b"v"));
    value("shared_value_truncated", "The writer's id is truncated.", &[1, 0, 9, b'w']);
    let form = [&[1, 0x80, 0][..], &prefixed(b"w"), b"v"].concat();
    value("shared_value_end_not_shortest", "0 encoded as 8000.", &form);

    let mut section = |name: &str, meaning: &str, body: &[u8]| {
        let syn = refused::craft(refused::SYN).section(tag::DIGEST, &digest(&[]));
        list.add(name, meaning, &syn.section(tag::REFUSED, body).finish());
    };
    section("refused_of_empty_id", "An id has at least one byte.", &refused_line(b"", 1));
    section("refused_without_a_time", "The time is missing.", &prefixed(b"w"));
    let long = [refused_line(b"w", 1), vec![0]].concat();
    section("refused_trailing_byte", "A byte after the time.", &long);
}

/// One write of a shared key, by a host that writes nothing else.
struct Write<'a> {
    cluster_name: &'a [u8],
    writer: &'a [u8],
    key: &'a [u8],
    /// `None`: the writer has no clock.
    time: Option<u64>,
    /// `None`: the key is set and then deleted.
    value: Option<&'a [u8]>,
    ttl: Option<u64>,
}

/// The vectors in `shared.json`: the short id, version, tie and sketch of each write.
pub(crate) fn keys() -> Vec<Value> {
    let first = Write {
        cluster_name: b"",
        writer: b"a",
        key: b"flag",
        time: None,
        value: Some(b"on"),
        ttl: None,
    };
    let time = Some(1_766_000_000_123);
    vec![
        first.vector("no_clock", "The first write of a host without a clock has the time 1."),
        Write { time, ..first }.vector("clock", "The version contains the time."),
        Write { time, writer: b"b", ..first }
            .vector("other_writer", "Another writer has another hash."),
        Write { time, value: None, ..first }.vector(
            "deleted",
            "A delete is one millisecond later than the value that it replaces.",
        ),
        Write { time, value: Some(b""), ttl: Some(500), ..first }
            .vector("ttl", "An empty value with a TTL."),
        Write { time, value: None, ttl: Some(500), ..first }
            .vector("deleted_with_a_ttl", "A delete keeps the expiry time of the value."),
        Write { time, cluster_name: b"blue", key: &[0xff; 128], ..first }
            .vector("longest_key", "The cluster changes the short id, but not the version."),
    ]
}

impl Write<'_> {
    /// Performs the write on real hosts, and builds the vector from their digest and sketch.
    fn vector(&self, name: &str, meaning: &str) -> Value {
        let (mut digest_host, version) = self.write(Digests::Plain);
        let cluster = wire::cluster_hash(self.cluster_name);
        let short = wire::shared_short_id(cluster, self.key);
        let syn = initiate(&mut digest_host);
        let digest = Message::decode(&syn).expect("a valid message").digest.expect("a digest");
        let line = digest.lines().find(|line| line.short == short).expect("the shared key");
        assert_eq!(line.max_version, version);

        let (mut sketch_host, _) = self.write(Digests::Sketch);
        let syn = initiate(&mut sketch_host);
        let sketch = Message::decode(&syn).expect("a valid message").sketch.expect("a sketch");
        let cells: Vec<Cell> = sketch.cells().collect();
        let time = version >> 18;
        json!({
            "name": name,
            "meaning": meaning,
            "cluster_name": hex(self.cluster_name),
            "cluster": u64_hex(cluster),
            "key": hex(self.key),
            "short_id": u64_hex(short),
            "time": time,
            "end": self.ttl.map_or(0, |ttl| self.time.unwrap_or(0) + ttl),
            "writer": hex(self.writer),
            "value": self.value.map(hex),
            "version": version,
            "tie": line.generation,
            "sketch": { "size": cells.len(), "cells": sparse_cells(&cells) },
        })
    }

    /// Performs the write on a new host. Returns the host and the version of the write.
    fn write(&self, digests: Digests) -> (Host, u64) {
        let config = Config { cluster: self.cluster_name.to_vec(), digests, ..Config::default() };
        let mut host = host_with(self.writer, 1, config);
        if let Some(time) = self.time {
            host.tick(Duration::from_millis(time));
        }
        let version = set_shared(&mut host, self.key, self.value.unwrap_or(b"old"), self.ttl);
        match self.value {
            Some(_) => (host, version),
            None => {
                let deleted = host.delete_shared(self.key).expect("within the limits");
                (host, deleted.expect("it has a value"))
            }
        }
    }
}
