//! Requests for updates, and the conclusions that a receiver draws from them.
//!
//! A digest contains the generation and version of the sender's copy. A sketch yields their
//! differences from the receiver's copy, possibly only in part. A want contains the version after
//! which the sender needs updates, but no generation.

use crate::guards::{Guard, Rules};
use crate::replica::{CatchUp, Replica};

/// The form of a request.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Form {
    /// A line of a digest.
    Digest,
    /// A generation and a version in a sketch. The encoding is not modelled: [`Reading`] determines
    /// which of the two numbers the receiver recovers.
    Sketch,
    /// A line of a want.
    Want,
}

/// The outcome of decoding a request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Reading {
    /// A digest or a want, which is always decoded completely.
    Exact,
    /// A sketch that is decoded completely.
    Whole,
    /// A sketch that yields the owner's generation and version, but has undecoded cells left.
    Both,
    /// A sketch that yields only the generation, although the version differs too.
    Generation,
    /// A sketch that yields only the version, although the generation differs too.
    Version,
    /// A sketch that yields neither number. The catch-up is sent separately, so it is still read.
    Neither,
}

impl Reading {
    /// All outcomes for a sketch that is decoded at least in part.
    pub(crate) const OF_SKETCHES: &[Reading] =
        &[Reading::Whole, Reading::Both, Reading::Generation, Reading::Version, Reading::Neither];

    /// The form of request that has this outcome. `Exact` maps to `Digest`.
    pub(crate) fn form(self) -> Form {
        if self == Reading::Exact { Form::Digest } else { Form::Sketch }
    }

    /// Returns false if this outcome has the same effect as an earlier variant, so that the search
    /// can skip it. `mine` and `theirs` are the generation and version at `reader` and at its peer.
    pub(crate) fn is_distinct(self, reader: u8, mine: (u8, u8), theirs: (u8, u8)) -> bool {
        match self {
            Reading::Exact | Reading::Whole => true,
            // Unlike `Whole`, this cannot prove a conflict, which matters only to the owner.
            Reading::Both => reader == 0,
            Reading::Generation | Reading::Version => mine.0 != theirs.0 && mine.1 != theirs.1,
            Reading::Neither => mine != theirs,
        }
    }

    fn finds_generation(self) -> bool {
        !matches!(self, Reading::Version | Reading::Neither)
    }

    fn finds_version(self) -> bool {
        !matches!(self, Reading::Generation | Reading::Neither)
    }

    /// Returns whether the request was decoded completely.
    fn is_whole(self) -> bool {
        matches!(self, Reading::Exact | Reading::Whole)
    }
}

/// A host's description of its copy, which it sends to get updates.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Request {
    pub(crate) form: Form,
    /// The generation, and the version or `EVICTED`. In a digest, (0, 0) means that the participant
    /// is unknown. In a sketch, it can also mean that the participant has not written. A want has
    /// no generation.
    pub(crate) reached: (u8, u8),
    /// The progress of the sender's catch-up, if any.
    pub(crate) catch_up: Option<CatchUp>,
    /// The version of the update that has arrived in part. 0: there is none.
    pub(crate) fragment: u8,
    /// The sender's generation if the sender is the owner, otherwise 0. This models the message
    /// header, which identifies the sender even if the sketch does not contain it yet.
    pub(crate) owner: u8,
}

impl Request {
    /// Builds the request that describes the copy of `host`.
    pub(crate) fn of(host: u8, copy: &Replica, form: Form, rules: Rules) -> Request {
        let reached = if form == Form::Sketch { copy.numbers() } else { copy.reached() };
        let owner = if host == 0 { copy.generation } else { 0 };
        let is_described = form == Form::Digest || rules.has(Guard::CatchUpsAreDescribed);
        let catch_up = if is_described { copy.catch_up } else { None };
        let fragment = if rules.has(Guard::FragmentsAreDescribed) { copy.fragment } else { 0 };
        Request { form, reached, catch_up, fragment, owner }
    }
}

/// The state of a peer's copy, as decoded from its request.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct PeerCopy {
    /// The generation, and the version or `EVICTED`. `None`: the peer does not know the
    /// participant.
    pub(crate) reached: Option<(u8, u8)>,
    /// The progress of the peer's catch-up, if any.
    pub(crate) catch_up: Option<CatchUp>,
    /// The version of the update that has arrived in part. 0: there is none.
    pub(crate) fragment: u8,
    /// Whether the peer is the owner.
    pub(crate) is_owner: bool,
}

/// Decodes a request at the host that holds `copy`. Returns `None` if there is nothing to compare.
pub(crate) fn read(
    copy: &Replica,
    request: &Request,
    reading: Reading,
    rules: Rules,
) -> Option<PeerCopy> {
    let Request { form, reached, catch_up, fragment, owner } = *request;
    let is_owner = owner > 0;
    let reached = match form {
        Form::Digest => (reached.0 > 0).then_some(reached),
        Form::Sketch => {
            let reached = difference(copy.numbers(), reached, reading)?;
            let is_compared = is_owner || catch_up.is_some() || copy.is_unfinished();
            if reached == copy.numbers() && !(is_compared && rules.has(Guard::UnfinishedIsCompared))
            {
                return None;
            }
            // An owner that has not written is absent from its sketch. Use the header's generation.
            let owner = is_owner.then_some((owner, 0));
            if reached == (0, 0) { owner } else { Some(reached) }
        }
        Form::Want => wanted_from(copy, reached.1, is_owner, rules)?,
    };
    Some(PeerCopy { reached, catch_up, fragment, is_owner })
}

/// Returns the peer's generation and version, assuming that an undecoded number equals ours.
/// Returns `None` if that gives an impossible pair.
fn difference(mine: (u8, u8), theirs: (u8, u8), reading: Reading) -> Option<(u8, u8)> {
    let generation = if reading.finds_generation() { theirs.0 } else { mine.0 };
    let version = if reading.finds_version() { theirs.1 } else { mine.1 };
    ((generation, version) == (0, 0) || version > 0).then_some((generation, version))
}

/// Infers the peer's generation and version from a want for the updates after `from`. A want has no
/// generation, so that of `copy` is assumed.
///
/// Returns `None` if this host has no copy, and `Some(None)` if the peer is taken to have none.
fn wanted_from(copy: &Replica, from: u8, is_owner: bool, rules: Rules) -> Option<Option<(u8, u8)>> {
    if copy.generation == 0 {
        return None;
    }
    // If `from` is 0, the peer may hold an older generation. It then needs the new generation even
    // if that has no updates.
    let has_new_data = copy.reached().1 == 0 || is_owner;
    Some(match from {
        0 if has_new_data && rules.has(Guard::WantsGetNewGenerations) => {
            Some((copy.generation - 1, 0))
        }
        0 => None,
        from => Some((copy.generation, from)),
    })
}

/// Returns the want that `host` sends to a peer with the copy `theirs`, if any. The owner never
/// sends one, because it accepts no updates of its own map.
pub(crate) fn want(host: u8, copy: &Replica, theirs: &PeerCopy, rules: Rules) -> Option<Request> {
    if host == 0 {
        return None;
    }
    let reached = theirs.reached?;
    let is_same = copy.generation > 0 && reached.0 == copy.generation;
    let can_check =
        |mine: CatchUp| is_same && reached.1 >= mine.compacted_to && theirs.catch_up.is_none();
    let is_behind = match copy.generation {
        0 => reached.1 > 0,
        _ => reached > copy.reached(),
    };
    let can_catch_up = copy.catch_up.is_some_and(can_check) && rules.has(Guard::CatchUpsAreWanted);
    if !is_behind && !can_catch_up {
        return None;
    }
    let counts = is_same || rules.lacks(Guard::WantsNameOneGeneration);
    let from = if counts { copy.max_version } else { 0 };
    let want = Request { reached: (0, from), ..Request::of(host, copy, Form::Want, rules) };
    Some(if counts { want } else { Request { catch_up: None, fragment: 0, ..want } })
}

/// Returns the generation and version that a request proves the peer to hold, or (0, 0). The owner
/// uses this to detect conflicts. A partly decoded sketch proves nothing because a number may be
/// missing, and a want proves nothing because it has no generation.
pub(crate) fn proven(
    request: &Request,
    theirs: &PeerCopy,
    reading: Reading,
    rules: Rules,
) -> (u8, u8) {
    let is_certain = reading.is_whole() || rules.lacks(Guard::PartialReadingProvesNothing);
    match theirs.reached {
        Some(reached) if request.form != Form::Want && is_certain => reached,
        _ => (0, 0),
    }
}
