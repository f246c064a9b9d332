//! Decides, for one participant, what to send to the peer and whether to request updates from it. A
//! copy that missed a compaction may still hold deleted keys, and must *catch up*. It gets a *keep
//! list* of the versions that still exist, and drops the others.

use crate::ground::membership::Status;
use crate::maps::copy::Replica;
use crate::wire::bounds::EVICTED;
use crate::wire::keep::CatchUp;

/// The data to send to the peer about one participant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Payload {
    /// No updates, only the generation and this end version: 0 announces the generation, and
    /// `EVICTED` announces an eviction.
    HeaderOnly(u64),
    /// The updates after this version.
    Updates(u64),
    /// The updates after version `from`, and a keep list for `catch_up`. If `is_required` is set,
    /// the peer accepts no updates without the list.
    WithKeepList { from: u64, catch_up: CatchUp, is_required: bool },
}

impl Payload {
    /// The version after which the updates start, or `None` if no updates are sent.
    pub(super) const fn start(self) -> Option<u64> {
        match self {
            Payload::Updates(from) | Payload::WithKeepList { from, .. } => Some(from),
            Payload::HeaderOnly(_) => None,
        }
    }
}

/// The state of the peer's copy of one participant, according to the peer's message.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct PeerCopy {
    /// The generation and version, or `None` if the peer has no copy.
    pub(super) reached: Option<(u64, u64)>,
    pub(super) catch_up: Option<CatchUp>,
    /// The version of a partially received update, and the bytes received so far.
    pub(super) partial: Option<(u64, u64)>,
    /// Whether the peer is the participant itself.
    pub(super) is_owner: bool,
}

/// Decides what to send to the peer about one participant. Implements the table under "Answering"
/// in PROTOCOL.md.
pub(super) fn decide(copy: &Replica, theirs: &PeerCopy) -> Option<Payload> {
    let (generation, reached) = copy.reached();
    let is_older = theirs.reached.is_some_and(|theirs| theirs.0 < generation);
    // A copy that is catching up may contain deleted keys, so it is not sent. The exception is an
    // owner with an older generation: it is sent the newer generation without updates, because this
    // host may be the only one that knows of it.
    if copy.catch_up().is_some() && !(theirs.is_owner && is_older) {
        return None;
    }
    let start_check = |from: u64| {
        let compacted_to = copy.gc_version;
        (from < compacted_to).then_some(CatchUp { compacted_to, checked_to: 0, check_until: from })
    };
    let with = |from: u64, catch_up: Option<CatchUp>, is_required| match catch_up {
        Some(catch_up) => Payload::WithKeepList { from, catch_up, is_required },
        None => Payload::Updates(from),
    };
    let (theirs_generation, from) = match theirs.reached {
        None if reached == 0 => return None,
        None if reached == EVICTED => return Some(Payload::HeaderOnly(EVICTED)),
        None => return Some(with(0, start_check(0), true)),
        Some(theirs) => theirs,
    };
    if is_older {
        return Some(match reached {
            EVICTED => Payload::HeaderOnly(EVICTED),
            0 => Payload::HeaderOnly(0),
            _ if theirs.is_owner => Payload::HeaderOnly(0),
            _ => with(0, start_check(0), true),
        });
    }
    if theirs_generation > generation || from == EVICTED {
        return None;
    }
    if reached == EVICTED {
        return Some(Payload::HeaderOnly(EVICTED));
    }
    if copy.status == Status::Left {
        return (reached > from).then_some(Payload::Updates(from));
    }
    // This copy cannot help the peer catch up if it missed the same compaction.
    if theirs.catch_up.is_some_and(|theirs| copy.gc_version < theirs.compacted_to) {
        return None;
    }
    let is_newer = |started: &CatchUp| {
        theirs.catch_up.is_none_or(|theirs| theirs.compacted_to < started.compacted_to)
    };
    let started = start_check(from).filter(is_newer);
    let continued = theirs.catch_up.filter(|theirs| theirs.checked_to < theirs.check_until);
    let catch_up = started.or(continued);
    (reached > from || catch_up.is_some()).then(|| with(from, catch_up, started.is_some()))
}

/// Whether the peer has updates or a keep list that would advance `copy`.
pub(super) fn can_help(copy: &Replica, theirs: &PeerCopy) -> bool {
    let Some(reached) = theirs.reached else {
        return false;
    };
    let can_check = |mine: CatchUp| {
        reached.0 == copy.generation && reached.1 >= mine.compacted_to && theirs.catch_up.is_none()
    };
    reached > copy.reached() || copy.catch_up().is_some_and(can_check)
}

/// Whether neither host has anything to send about this participant.
pub(super) fn is_in_sync(copy: Option<&Replica>, theirs: &PeerCopy) -> bool {
    let Some(copy) = copy else {
        return theirs.reached.is_none_or(|theirs| theirs.1 == 0);
    };
    match theirs.reached {
        None => copy.numbers() == (0, 0),
        Some(reached) => {
            reached == copy.reached() && theirs.catch_up.is_none() && copy.catch_up().is_none()
        }
    }
}

#[cfg(test)]
mod tests {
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
        let keep =
            |from, catch_up, is_required| Payload::WithKeepList { from, catch_up, is_required };

        let silent = || Replica { max_version: 0, horizon: 0, ..copy() };
        let evicted = || Replica { status: Status::Evicted, max_version: 0, ..copy() };
        let left = || Replica { status: Status::Left, ..copy() };
        let compacted = || Replica { gc_version: 20, ..copy() };
        let mut behind = copy();
        behind.set_catch_up(Some(check(40, 0, 30)));

        let table = [
            // The peer has no copy.
            ("all updates", copy(), none, Some(Payload::Updates(0))),
            ("the eviction", evicted(), none, Some(Payload::HeaderOnly(EVICTED))),
            ("nothing, if there are no updates", silent(), none, None),
            ("a keep list", compacted(), none, Some(keep(0, check(20, 0, 0), true))),
            // The peer has a copy of an older generation.
            ("all updates", copy(), at(4, 50), Some(Payload::Updates(0))),
            ("the generation", silent(), at(4, 50), Some(Payload::HeaderOnly(0))),
            (
                "the generation, to its owner",
                copy(),
                owner(at(4, 50)),
                Some(Payload::HeaderOnly(0)),
            ),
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
            (
                "the generation, to its owner",
                behind,
                owner(at(4, 10)),
                Some(Payload::HeaderOnly(0)),
            ),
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
}
