//! The core, compared with chitchat.

use super::contestant::{Contestant, Program, measure, measure_fresh, start};
use super::table::{BYTES, NS, Rows, Unit};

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

const MEMORY: [(&str, &str); 3] = [
    ("1,000 participants x 1,000 keys x 16 bytes", "memory 1000 1000 16"),
    ("10,000 participants x 10 keys x 64 bytes", "memory 10000 10 64"),
    ("10,000 participants x 1 key x 16 bytes", "memory 10000 1 16"),
];

pub(crate) fn chitchat() -> Rows {
    let mut rows = Rows::default();
    for (name, request) in [
        ("set, without history", "set off"),
        ("a round that brings the newest 10 of 100,000 keys", "newest"),
    ] {
        let runs = measure(&mut start(&BOTH), request);
        rows.add_paired(name, NS, (&runs[0], &runs[1]));
    }
    for (name, request) in ROUNDS {
        let runs = measure(&mut start(&BOTH), request);
        rows.add_paired(name, NS, (&runs[0], &runs[1]));
        rows.add_paired(name, BYTES, (&runs[0], &runs[1]));
    }
    for (name, request) in MEMORY {
        let runs = measure_fresh(&BOTH, request);
        rows.add_paired(format!("memory of an entry, {name}"), BYTES, (&runs[0], &runs[1]));
    }
    // The simulation is deterministic, so it runs only once.
    let fleets = BOTH.map(|program| Contestant::start(program).ask("spread 128"));
    for (name, unit, figure) in [
        ("128 hosts, periods until all have everything", Unit::Rounds, "all"),
        ("128 hosts, bytes of each until then", Unit::Bytes, "bytes"),
    ] {
        let [ours, theirs] = fleets.each_ref().map(|fleet| fleet.as_ref()?.get(figure).copied());
        rows.add_compared(name, unit, ours, (Program::Chitchat.name(), theirs));
    }
    rows
}
