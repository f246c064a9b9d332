//! Decides, for one participant, what to send to the peer and whether to request updates from it.

use crate::replica::copy::Replica;
use crate::replica::status::Status;
use crate::wire::bounds::EVICTED;
use crate::wire::keep::CatchUp;

/// The data to send to the peer about one participant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Payload {
    /// No updates, only the generation and this value of `to`: 0 announces the generation, and
    /// `EVICTED` announces an eviction.
    HeaderOnly(u64),
    /// The updates after this version.
    Updates(u64),
    /// The updates after version `from`, and a keep list for `catch_up`. If `is_required` is set,
    /// the peer accepts no updates without the list.
    WithKeepList { from: u64, catch_up: CatchUp, is_required: bool },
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
mod tests;
