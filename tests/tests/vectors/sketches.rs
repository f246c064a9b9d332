//! Vectors for sketches: the cells for a set of copies, and the differences that can be decoded
//! from two sketches. A naive oracle computes the vectors. Real hosts must send the same cells, and
//! decode the same differences.

use std::collections::{BTreeMap, BTreeSet};

use plasmid_core::wire::{self, Cell, Message};
use plasmid_core::{Config, Host, Process};
use plasmid_tests::craft::{Craft, EVICTED, set, sketch, tag, updates};
use plasmid_tests::sketches::{Ahead, Copy, MAX_CELLS, Salt, fold};
use serde_json::{Value, json};

use super::hosts::{answer_within, initiate};
use super::json::{hex, sparse_cells, u64_hex};
use super::requests::{shrink_sketch, sketches};
use super::{bytes, text};

const BUDGET: usize = 1 << 18;

/// A copy: the id, the generation, and the version that it has reached.
type CopyState = (Vec<u8>, u64, u64);

/// The id, generation and version of the host under test.
const OWN: (&[u8], u64, u64) = (b"me", 5, 2);

fn held(id: &[u8], generation: u64, version: u64) -> CopyState {
    (id.to_vec(), generation, version)
}

fn own() -> CopyState {
    held(OWN.0, OWN.1, OWN.2)
}

/// Returns `count` copies with the same generation and version.
fn uniform(count: u8, version: u64) -> Vec<CopyState> {
    numbered(0..count, version)
}

fn numbered(numbers: impl Iterator<Item = u8>, version: u64) -> Vec<CopyState> {
    numbers.map(|number| held(&[b'p', number], 3, version)).collect()
}

fn copies(cluster: u64, held: &[CopyState]) -> Vec<Copy> {
    let copy = |(id, generation, version): &CopyState| {
        (wire::short_id(cluster, id), *generation, *version)
    };
    held.iter().map(copy).collect()
}

fn as_json(cluster: u64, held: &[CopyState]) -> Value {
    let copies = held.iter().map(|(id, generation, version)| {
        json!({
            "id": hex(id),
            "short_id": u64_hex(wire::short_id(cluster, id)),
            "generation": generation,
            "max_version": version,
        })
    });
    copies.collect()
}

/// The vectors in `sketches.json`.
pub(crate) fn vectors() -> Vec<Value> {
    const ALL: [usize; 6] = [1, 4, 8, 12, 96, MAX_CELLS];
    let edges = [held(b"greatest", 1 << 62, EVICTED - 1), held(b"evicted", 7, EVICTED)];
    let others = [held(b"first", 0, 1), held(b"restarted", 9, 0), held(&[0xff; 128], 1, 300)];
    let mut all = vec![own()];
    all.extend(edges.into_iter().chain(others));
    let mut many = uniform(40, 17);
    many.push(own());
    let empty = [held(OWN.0, OWN.1, 0)];
    vec![
        sketch_of("nothing", "The host has written nothing.", "", &ALL[..3], &empty),
        sketch_of("one_host", "Its own map, at version 2 of generation 5.", "", &ALL, &[own()]),
        sketch_of("other_cluster", "Another cluster uses other cells.", "blue", &ALL, &[own()]),
        sketch_of(
            "all_sorts",
            "The greatest numbers, an evicted participant, and one at version 0 (adds nothing).",
            "größer",
            &ALL,
            &all,
        ),
        sketch_of("many", "Each cell has several numbers.", "", &[1, 4, 8, 12, 96], &many),
    ]
}

fn sketch_of(
    name: &str,
    meaning: &str,
    cluster_name: &str,
    sizes: &[usize],
    held: &[CopyState],
) -> Value {
    let cluster = wire::cluster_hash(cluster_name.as_bytes());
    let (salt, copies) = (Salt::new(cluster), copies(cluster, held));
    let sketches = sizes.iter().map(|size| {
        let cells = salt.cells(*size, &copies);
        assert_eq!(cells, fold(&salt.cells(MAX_CELLS, &copies), *size), "{name}");
        json!({ "size": size, "cells": sparse_cells(&cells) })
    });
    json!({
        "name": name,
        "meaning": meaning,
        "cluster_name": cluster_name,
        "cluster": u64_hex(cluster),
        "copies": as_json(cluster, held),
        "sketches": sketches.collect::<Vec<_>>(),
    })
}

/// The vectors in `differences.json`.
pub(crate) fn differences() -> Vec<Value> {
    let with = |mut all: Vec<CopyState>, more: &[CopyState]| {
        all.extend_from_slice(more);
        all
    };
    let shared = || uniform(6, 9);
    let most = 1 << 62;
    let mut list = Vec::new();
    let mut add =
        |name: &str, meaning: &str, size: usize, mine: Vec<CopyState>, theirs: Vec<CopyState>| {
            list.push(difference_of(name, meaning, size, &mine, &theirs));
        };
    add("none", "All cells are equal.", 1, shared(), shared());
    let one = with(shared(), &[held(b"y", 3, 8)]);
    let meaning = "One cell is enough for one number.";
    add("one_number_in_one_cell", meaning, 1, one.clone(), with(shared(), &[held(b"y", 3, 9)]));
    let meaning = "The peer is behind, so the sum is negative.";
    add("one_negative_number", meaning, 1, one.clone(), with(shared(), &[held(b"y", 3, 7)]));
    let meaning = "An unknown participant differs in two numbers. One cell is not enough.";
    add("two_numbers_in_one_cell", meaning, 1, shared(), one.clone());
    add("unknown", "Four rows are enough.", 8, shared(), one.clone());
    let meaning = "The generation is greater, and the version is smaller.";
    add("restarted", meaning, 8, one.clone(), with(shared(), &[held(b"y", 4, 2)]));
    let meaning = "A participant at version 0 adds nothing.";
    add("nothing_written", meaning, 1, shared(), with(shared(), &[held(b"y", 3, 0)]));
    let mine = with(shared(), &[held(b"a", 0, 1), held(b"b", most, 1), held(b"e", 6, 4)]);
    let theirs =
        with(shared(), &[held(b"a", most, EVICTED - 1), held(b"c", 1, 1), held(b"e", 6, EVICTED)]);
    add("greatest", "The greatest differences that are possible.", 32, mine, theirs);
    let mine = with(uniform(10, 9), &[held(b"y", 3, 8), held(b"z", 3, 5), held(b"e", 1, EVICTED)]);
    let meaning = "The peer is ahead for ten participants, and lacks three others.";
    add("some", meaning, 48, mine, uniform(10, 11));
    let meaning = "23 numbers differ, and some of them can be read in 32 cells.";
    add("a_part", meaning, 32, uniform(23, 9), with(uniform(11, 4), &uniform(23, 12)[11..]));
    // The participants 161 and 197 hash to the same four cells.
    let most_of_them = || (4..22).chain([161, 197]);
    let meaning = "Two numbers are in the same four cells. All others can be read.";
    add("nearly_all", meaning, 32, numbered(most_of_them(), 9), numbered(most_of_them(), 10));
    let meaning = "Far more numbers than cells: nothing can be read.";
    add("too_many", meaning, 8, uniform(30, 4), uniform(30, 9));
    add("sixty", "60 numbers in 128 cells.", 128, uniform(60, 4), uniform(60, 9));
    list
}

fn difference_of(
    name: &str,
    meaning: &str,
    size: usize,
    mine: &[CopyState],
    theirs: &[CopyState],
) -> Value {
    let cluster = wire::cluster_hash(b"");
    let salt = Salt::new(cluster);
    let cells = [mine, theirs].map(|held| salt.cells(size, &copies(cluster, held)));
    let (ahead, is_complete) = salt.differences(&cells[0], &cells[1]);
    let ahead = ahead.iter().map(|(short, generation, version)| {
        json!({ "short_id": u64_hex(*short), "generation": generation, "version": version })
    });
    json!({
        "name": name,
        "meaning": meaning,
        "cluster_name": "",
        "cluster": u64_hex(cluster),
        "size": size,
        "mine": { "copies": as_json(cluster, mine), "cells": sparse_cells(&cells[0]) },
        "theirs": { "copies": as_json(cluster, theirs), "cells": sparse_cells(&cells[1]) },
        "differences": ahead.collect::<Vec<_>>(),
        "is_complete": is_complete,
    })
}

fn number(value: &Value) -> u64 {
    value.as_u64().expect("a number")
}

fn held_in(copies: &Value) -> Vec<CopyState> {
    let copies = copies.as_array().expect("copies").iter();
    let copies = copies
        .map(|copy| (bytes(copy, "id"), number(&copy["generation"]), number(&copy["max_version"])));
    copies.collect()
}

fn cells(size: usize, list: &Value) -> Vec<Cell> {
    let mut cells = vec![Cell::default(); size];
    for (at, cell) in list.as_object().expect("cells") {
        let cell = cell.as_str().expect("hex");
        let hex = |digits: &str| u64::from_str_radix(digits, 16).expect("hex");
        let checks = hex(&cell[32..]).try_into().expect("four bytes");
        let (sum, places) = (hex(&cell[..16]), hex(&cell[16..32]));
        cells[at.parse::<usize>().expect("a number")] = Cell { sum, places, checks };
    }
    cells
}

/// Creates a host that holds exactly these copies.
fn host(cluster_name: &str, held: &[CopyState]) -> Host {
    let (id, generation, version) = OWN;
    let cluster = wire::cluster_hash(cluster_name.as_bytes());
    let config = Config { cluster: cluster_name.into(), ..sketches() };
    let process = Process { generation, nonce: 1, seed: 1 };
    let mut host = Host::new(id, process, config).expect("a valid id");
    if held.contains(&own()) {
        (0..version).for_each(|_| host.set(b"k", b"v").map(drop).expect("a small value"));
    }
    let mut send = |delta: Vec<u8>| {
        let message = Craft::new(3, cluster).section(tag::DELTA, &delta).finish();
        host.receive(&message, 0).expect("a valid message");
    };
    for (id, generation, to) in held.iter().filter(|(id, ..)| id != OWN.0) {
        match *to {
            // A participant at version 0 is known only if it wrote in an older generation.
            0 => {
                send(updates(id, generation - 1, 0, 1, &set(1, b"k", b"v")));
                send(updates(id, *generation, 0, 0, b""));
            }
            EVICTED => send(updates(id, *generation, 0, EVICTED, b"")),
            to => send(updates(id, *generation, 0, to, &set(to, b"k", b"v"))),
        }
    }
    assert_eq!(host.skipped(), 0);
    host
}

/// Makes the host send sketches of several sizes, and returns them by size. Undecodable sketches
/// from a peer provoke larger ones, and in-sync rounds provoke the smallest.
fn sent(host: &mut Host, cluster: u64) -> BTreeMap<usize, Vec<Cell>> {
    let mut sent = BTreeMap::new();
    let mut note = |message: &[u8]| {
        let message = Message::decode(message).expect("a valid message");
        let cells: Vec<Cell> = message.sketch.iter().flat_map(|sketch| sketch.cells()).collect();
        sent.insert(cells.len(), cells.clone());
        cells
    };
    note(&initiate(host));
    let noise = Cell { sum: 1, places: 1, checks: 1 };
    let mut ask = |cells: &[Cell]| {
        let syn = Craft::new(1, cluster).section(tag::SKETCH, &sketch(cells)).finish();
        note(&answer_within(host, &syn, BUDGET))
    };
    for size in [8, 24] {
        ask(&vec![noise; size]);
    }
    // Corrupt only 600 of the 768 cells. If all of them differed, the host would answer with a
    // digest.
    let mut most = ask(&[noise; 192]);
    most[..600].fill(noise);
    ask(&most);
    shrink_sketch(host, cluster);
    note(&initiate(host));
    sent
}

/// Checks that a real host sends the cells of the vector.
pub(crate) fn check(vector: &Value) {
    let name = text(vector, "name");
    let cluster = wire::cluster_hash(text(vector, "cluster_name").as_bytes());
    let mut host = host(text(vector, "cluster_name"), &held_in(&vector["copies"]));
    let sent = sent(&mut host, cluster);
    let sizes: Vec<usize> = sent.keys().copied().collect();
    assert_eq!(sizes, [1, 32, 96, 192, 768, MAX_CELLS], "{name}");
    for (size, cells) in &sent {
        assert_eq!(*cells, fold(&sent[&MAX_CELLS], *size), "{name}, {size}");
    }
    for sketch in vector["sketches"].as_array().expect("sketches") {
        let size = number(&sketch["size"]) as usize;
        let expected = cells(size, &sketch["cells"]);
        assert_eq!(fold(&sent[&MAX_CELLS], size), expected, "{name}, {size}");
    }
}

/// Checks that a real host sends and requests the updates that the vector's differences imply.
pub(crate) fn check_difference(vector: &Value) {
    let name = text(vector, "name");
    let cluster = wire::cluster_hash(b"");
    let mine = held_in(&vector["mine"]["copies"]);
    let mut host = host("", &mine);
    let size = number(&vector["size"]) as usize;
    let sketch = sketch(&cells(size, &vector["theirs"]["cells"]));
    let syn = Craft::new(1, cluster).section(tag::SKETCH, &sketch).finish();
    let answer = answer_within(&mut host, &syn, BUDGET);
    let answer = Message::decode(&answer).expect("a valid message");

    let mine: BTreeMap<u64, (u64, u64)> = copies(cluster, &mine)
        .into_iter()
        .map(|(short, generation, version)| (short, (generation, version)))
        .collect();
    let ahead = vector["differences"].as_array().expect("differences").iter();
    let ahead = ahead.map(|one| -> Ahead {
        let by = |field: &str| one[field].as_i64().expect("a number");
        let short = u64::from_str_radix(text(one, "short_id"), 16).expect("hex");
        (short, by("generation"), by("version"))
    });
    let (mut sent, mut wanted) = (BTreeSet::new(), BTreeSet::new());
    for (short, generation, version) in ahead {
        let mine = mine.get(&short).copied().unwrap_or_default();
        let theirs = (
            mine.0.checked_add_signed(generation).expect("a generation"),
            mine.1.checked_add_signed(version).expect("a version"),
        );
        let from = |other: (u64, u64), of: (u64, u64)| if other.0 == of.0 { other.1 } else { 0 };
        if mine > theirs {
            sent.insert((short, if mine.1 == EVICTED { 0 } else { from(theirs, mine) }));
        } else {
            wanted.insert((short, from(mine, theirs)));
        }
    }
    let deltas = answer.delta.iter().flat_map(|delta| delta.participants());
    let deltas = deltas.map(|delta| (wire::short_id(cluster, delta.id), delta.from));
    assert_eq!(deltas.collect::<BTreeSet<_>>(), sent, "{name}");
    // If nearly all differences were decoded, the host leaves the rest for the next round.
    if vector["is_complete"] == true || name == "nearly_all" {
        let lines = answer.want.iter().flat_map(|want| want.lines());
        let lines = lines.map(|line| (line.short, line.from));
        assert_eq!(lines.collect::<BTreeSet<_>>(), wanted, "{name}");
    } else {
        assert!(answer.sketch.is_some_and(|again| again.size() > size), "{name}");
    }
}
