//! The core, compared with chitchat.

use super::contestant::{Contestant, Program, measure, measure_fresh, start};
use super::table::{BYTES, NS, Rows, Target, Unit};

const BOTH: [Program; 2] = [Program::Ours, Program::Chitchat];

/// The name and the request of each case, with its targets for the time and for the bytes.
const ROUNDS: [(&str, &str, Target, Target); 7] = [
    ("cold sync, one entry", "sync plain", Target::Times(35.0), Target::AtMost(90.0)),
    ("the same, both in datagrams", "sync datagrams", Target::Nothing, Target::Nothing),
    ("the same, on a compressed stream", "sync compressed", Target::Nothing, Target::Less),
    ("a round in sync, 10 participants", "round 10 0", Target::Nothing, IDLE),
    ("a round in sync, 1,000 participants", "round 1000 0", Target::Nothing, IDLE),
    ("a round in sync, 10,000 participants", "round 10000 0", Target::Nothing, IDLE),
    ("a round, 10 of 1,000 changed", "round 1000 10", Target::Times(40.0), Target::AtMost(2e3)),
];
/// The target for the bytes of a round in sync, with any number of participants.
const IDLE: Target = Target::AtMost(160.0);

const MEMORY: [(&str, &str, Target); 3] = [
    ("1,000 participants x 1,000 keys x 16 bytes", "memory 1000 1000 16", Target::AtMost(84.0)),
    ("10,000 participants x 10 keys x 64 bytes", "memory 10000 10 64", Target::AtMost(120.0)),
    ("10,000 participants x 1 key x 16 bytes", "memory 10000 1 16", Target::Nothing),
];

pub(crate) fn chitchat() -> Rows {
    let mut rows = Rows::default();
    for (name, request, times) in [
        ("set, without history", "set off", 3.0),
        ("a round that brings the newest 10 of 100,000 keys", "newest", 1_000.0),
    ] {
        let runs = measure(&mut start(&BOTH), request);
        rows.add_paired(name, NS, (&runs[0], &runs[1]), Target::Times(times));
    }
    for (name, request, time, bytes) in ROUNDS {
        let runs = measure(&mut start(&BOTH), request);
        rows.add_paired(name, NS, (&runs[0], &runs[1]), time);
        rows.add_paired(name, BYTES, (&runs[0], &runs[1]), bytes);
    }
    for (name, request, target) in MEMORY {
        let runs = measure_fresh(&BOTH, request);
        rows.add_paired(format!("memory of an entry, {name}"), BYTES, (&runs[0], &runs[1]), target);
    }
    // The simulation is deterministic, so it runs only once.
    let fleets = BOTH.map(|program| Contestant::start(program).ask("spread 128"));
    for (name, unit, figure) in [
        ("128 hosts, periods until all have everything", Unit::Rounds, "all"),
        ("128 hosts, bytes of each until then", Unit::Bytes, "bytes"),
    ] {
        let [ours, theirs] = fleets.each_ref().map(|fleet| fleet.as_ref()?.get(figure));
        rows.add_compared(name, unit, ours, (Program::Chitchat.name(), theirs), Target::Nothing);
    }
    rows
}
