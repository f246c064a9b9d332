//! The core, compared with chitchat.

use super::contestant::{Contestant, Program, Runs, measure, measure_fresh};
use super::table::{Unit, beside, row};

const BOTH: [Program; 2] = [Program::Ours, Program::Chitchat];

/// The name and the request of each case.
const ROUNDS: [(&str, &str); 7] = [
    ("cold sync, one entry", "sync plain"),
    ("the same, both in datagrams", "sync datagrams"),
    ("the same, on a compressed stream", "sync compressed"),
    ("a round in sync, 10 participants", "round 10 0"),
    ("a round in sync, 1,000 participants", "round 1000 0"),
    ("a round in sync, 10,000 participants", "round 10000 0"),
    ("a round, 10 of 1,000 changed", "round 1000 10"),
];

pub(crate) fn chitchat() -> String {
    let mut table = beside("chitchat");
    for (name, request) in [
        ("set, without history", "set off"),
        ("a round that brings the newest 10 of 100,000 keys", "newest"),
    ] {
        let runs = measure(&mut BOTH.map(Contestant::start), request);
        table.add_row(row(name, Unit::Time, "ns", &runs));
    }
    for (name, request) in ROUNDS {
        let runs = measure(&mut BOTH.map(Contestant::start), request);
        table.add_row(row(name, Unit::Time, "ns", &runs));
        table.add_row(row(name, Unit::Bytes, "bytes", &runs));
    }
    let runs = measure_fresh(&BOTH, "memory 1000 1000 16");
    table.add_row(row("memory of an entry of 16 bytes", Unit::Bytes, "bytes", &runs));
    // The simulation is deterministic, so it runs only once.
    let runs = BOTH.map(|program| Runs::from_iter(Contestant::start(program).ask("spread 128")));
    table.add_row(row("128 hosts, periods until all have everything", Unit::Rounds, "all", &runs));
    table.add_row(row("128 hosts, bytes of each until then", Unit::Bytes, "bytes", &runs));
    table.to_string()
}
