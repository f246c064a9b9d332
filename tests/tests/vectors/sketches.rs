//! Hosts send the cells in `sketches.json`, and decode the differences in `differences.json`.

use std::collections::{BTreeMap, BTreeSet};

use plasmid_core::wire::{self, Cell, Message};
use plasmid_core::{Config, Host, Process};
use plasmid_tests::craft::{Craft, EVICTED, set, sketch, tag, updates};
use plasmid_tests::sketches::{MAX_CELLS, fold};
use serde_json::Value;

use super::files::{bytes, number, text, vectors};
use super::hosts::{answer_within, initiate, shrink_sketch, sketches};

const BUDGET: usize = 1 << 18;

/// A copy: the id, the generation, and the version that it has reached.
type CopyState = (Vec<u8>, u64, u64);

/// The id, generation and version of the host under test.
const OWN: (&[u8], u64, u64) = (b"me", 5, 2);

fn held_in(copies: &Value) -> Vec<CopyState> {
    let copies = copies.as_array().expect("copies").iter();
    let copies = copies
        .map(|copy| (bytes(copy, "id"), number(copy, "generation"), number(copy, "max_version")));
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
    if held.contains(&(id.to_vec(), generation, version)) {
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
fn check(vector: &Value) {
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
        let size = number(sketch, "size") as usize;
        let expected = cells(size, &sketch["cells"]);
        assert_eq!(fold(&sent[&MAX_CELLS], size), expected, "{name}, {size}");
    }
}

/// Checks that a real host sends and requests the updates that the vector's differences imply.
fn check_difference(vector: &Value) {
    let name = text(vector, "name");
    let cluster = wire::cluster_hash(b"");
    let mine = held_in(&vector["mine"]["copies"]);
    let mut host = host("", &mine);
    let size = number(vector, "size") as usize;
    let sketch = sketch(&cells(size, &vector["theirs"]["cells"]));
    let syn = Craft::new(1, cluster).section(tag::SKETCH, &sketch).finish();
    let answer = answer_within(&mut host, &syn, BUDGET);
    let answer = Message::decode(&answer).expect("a valid message");

    let (mut sent, mut wanted) = (BTreeSet::new(), BTreeSet::new());
    for difference in vector["differences"].as_array().expect("differences") {
        let short = u64::from_str_radix(text(difference, "short_id"), 16).expect("hex");
        let copy = mine.iter().find(|(id, ..)| wire::short_id(cluster, id) == short);
        let mine = copy.map_or((0, 0), |(_, generation, version)| (*generation, *version));
        let ahead = |field: &str| difference[field].as_i64().expect("a number");
        let theirs = (
            mine.0.checked_add_signed(ahead("generation")).expect("a generation"),
            mine.1.checked_add_signed(ahead("version")).expect("a version"),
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

#[test]
fn hosts_send_these_sketches() {
    vectors("sketches.json").iter().for_each(check);
}

#[test]
fn hosts_read_these_differences() {
    vectors("differences.json").iter().for_each(check_difference);
}
