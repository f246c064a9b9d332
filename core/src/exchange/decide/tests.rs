//! Tests for each row of the decision table.

use super::*;

/// A copy in generation 5, at version 30.
fn copy() -> Replica {
    Replica { max_version: 30, horizon: 30, ..Replica::new(b"a", 5) }
}

fn at(generation: u64, version: u64) -> PeerCopy {
    PeerCopy { reached: Some((generation, version)), ..PeerCopy::default() }
}

const fn check(compacted_to: u64, checked_to: u64, check_until: u64) -> CatchUp {
    CatchUp { compacted_to, checked_to, check_until }
}

/// Checks the table under "Answering" in PROTOCOL.md.
#[test]
fn the_peer_is_sent_what_it_lacks() {
    let none = PeerCopy::default();
    let owner = |theirs| PeerCopy { is_owner: true, ..theirs };
    let checking = |theirs, catch_up| PeerCopy { catch_up: Some(catch_up), ..theirs };
    let keep = |from, catch_up, is_required| Payload::WithKeepList { from, catch_up, is_required };

    let silent = || Replica { max_version: 0, horizon: 0, ..copy() };
    let evicted = || Replica { status: Status::Evicted, max_version: 0, ..copy() };
    let left = || Replica { status: Status::Left, ..copy() };
    let compacted = || Replica { gc_version: 20, ..copy() };
    let mut behind = copy();
    behind.set_catch_up(Some(check(40, 0, 30)));

    let table: [(&str, Replica, PeerCopy, Option<Payload>); 24] = [
        // The peer has no copy.
        ("all updates", copy(), none, Some(Payload::Updates(0))),
        ("the eviction", evicted(), none, Some(Payload::HeaderOnly(EVICTED))),
        ("nothing, if there are no updates", silent(), none, None),
        ("a keep list", compacted(), none, Some(keep(0, check(20, 0, 0), true))),
        // The peer has a copy of an older generation.
        ("all updates", copy(), at(4, 50), Some(Payload::Updates(0))),
        ("the generation", silent(), at(4, 50), Some(Payload::HeaderOnly(0))),
        ("the generation, to its owner", copy(), owner(at(4, 50)), Some(Payload::HeaderOnly(0))),
        ("the eviction", evicted(), at(4, 50), Some(Payload::HeaderOnly(EVICTED))),
        // The peer has a copy of a newer generation.
        ("nothing", copy(), at(6, 0), None),
        // The peer has a copy of the same generation.
        ("the updates after its version", copy(), at(5, 10), Some(Payload::Updates(10))),
        ("nothing, if it has all", copy(), at(5, 30), None),
        ("nothing, if it has more", copy(), at(5, 31), None),
        ("nothing, if it knows of an eviction", copy(), at(5, EVICTED), None),
        ("the eviction", evicted(), at(5, 30), Some(Payload::HeaderOnly(EVICTED))),
        ("the Leave", left(), at(5, 10), Some(Payload::Updates(10))),
        // The local copy was compacted.
        ("no keep list, if not needed", compacted(), at(5, 20), Some(Payload::Updates(20))),
        ("a keep list", compacted(), at(5, 19), Some(keep(19, check(20, 0, 19), true))),
        // The peer is catching up.
        (
            "the rest of the keep list",
            compacted(),
            checking(at(5, 25), check(20, 7, 19)),
            Some(keep(25, check(20, 7, 19), false)),
        ),
        (
            "no keep list, if all was checked",
            compacted(),
            checking(at(5, 25), check(20, 19, 19)),
            Some(Payload::Updates(25)),
        ),
        (
            "a new keep list, if this compaction is newer",
            compacted(),
            checking(at(5, 12), check(15, 7, 9)),
            Some(keep(12, check(20, 0, 12), true)),
        ),
        (
            "nothing, if this host has missed the compaction too",
            copy(),
            checking(at(5, 10), check(15, 0, 9)),
            None,
        ),
        // The local copy is catching up.
        ("nothing", behind.clone(), at(5, 10), None),
        ("nothing", behind.clone(), at(4, 10), None),
        ("the generation, to its owner", behind, owner(at(4, 10)), Some(Payload::HeaderOnly(0))),
    ];
    for (row, (name, copy, theirs, expected)) in table.into_iter().enumerate() {
        assert_eq!(decide(&copy, &theirs), expected, "row {row}: {name}");
    }
}

#[test]
fn a_peer_that_is_ahead_can_help() {
    let mut behind = copy();
    behind.set_catch_up(Some(check(40, 0, 30)));
    let checking = PeerCopy { catch_up: Some(check(40, 0, 9)), ..at(5, 40) };
    for (copy, theirs, expected) in [
        (copy(), at(5, 30), false),
        (copy(), at(5, 31), true),
        (copy(), at(6, 0), true),
        (copy(), PeerCopy::default(), false),
        (behind.clone(), at(5, 30), false),
        (Replica { max_version: 45, ..behind.clone() }, at(5, 40), true),
        (Replica { max_version: 45, ..behind }, checking, false),
    ] {
        assert_eq!(can_help(&copy, &theirs), expected, "{theirs:?}");
    }
}
