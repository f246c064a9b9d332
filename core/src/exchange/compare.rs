//! Compares the copies here with what a message says about the peer's copies: what does each of the
//! two hosts lack?

use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use core::cmp::Ordering;
use core::iter::Peekable;

use crate::exchange::decide::{Payload, PeerCopy, can_help, decide, is_in_sync};
use crate::exchange::sample::Sample;
use crate::replica::catch_up::Sendable;
use crate::replica::copy::Replica;
use crate::replica::view::View;
use crate::sketch::difference;
use crate::sketch::peel::{Difference, peel};
use crate::wire::bounds::{EVICTED, MAX_GENERATION};
use crate::wire::digest::{Digest, DigestLine, Range};
use crate::wire::lines::{CatchUpLine, FragmentLine, Lines};
use crate::wire::message::{Kind, Message};
use crate::wire::short::ShortId;
use crate::wire::sketch::Sketch;
use crate::wire::want::{Want, WantLine};

/// The differences between two hosts.
#[derive(Debug, Default)]
pub(crate) struct Comparison<'a> {
    /// The updates that the peer lacks, in the order of the message.
    pub(crate) missing: Vec<Missing<'a>>,
    /// The participants of which this host lacks updates, sorted by short id.
    pub(crate) wants: Vec<Wanted<'a>>,
    pub(crate) summary: Summary,
}

/// The description of the peer's copies, as far as a message contains one.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Summary {
    pub(crate) coverage: Coverage,
    /// About how many numbers (generations and versions) differ, as far as was found.
    pub(crate) differences: usize,
    /// The generation and version of this host's own state that the peer holds.
    pub(crate) own: Option<(u64, u64)>,
    /// The comparison covers only the participants below this short id. `None`: it covers
    /// everything that the message asks for.
    pub(crate) until: Option<ShortId>,
    /// The same for the updates that the peer lacks, if the host has compared fewer of them.
    pub(crate) missing_until: Option<ShortId>,
}

/// The completeness of such a description.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Coverage {
    /// The message does not describe them.
    #[default]
    Nothing,
    /// The sketch shows only some of the differences. About `left` more numbers differ.
    PartialSketch { undecoded: usize },
    /// The digest covers some of the participants.
    PartialDigest,
    /// The message tells everything.
    Complete,
}

/// The updates of one participant that the peer lacks.
#[derive(Clone, Debug)]
pub(crate) struct Missing<'a> {
    pub(crate) short: ShortId,
    pub(crate) copy: &'a Replica,
    pub(crate) payload: Payload,
    /// The updates that the peer lacks.
    pub(crate) updates: Sendable<'a>,
    /// The version of an update that the peer holds in part, and how many bytes it has.
    pub(crate) partial: Option<(u64, u64)>,
}

/// A participant of which this host lacks updates.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Wanted<'a> {
    pub(crate) line: WantLine,
    /// The copy here, if it is of the same generation as the peer's copy.
    pub(crate) copy: Option<&'a Replica>,
}

type PeekableLines<'m, T> = Peekable<core::iter::Flatten<core::option::IntoIter<Lines<'m, T>>>>;

/// A comparison that is being made.
struct Comparer<'a, 'm> {
    view: &'a View,
    /// The short id of the peer.
    peer: ShortId,
    catch_ups: PeekableLines<'m, CatchUpLine>,
    fragments: PeekableLines<'m, FragmentLine>,
    /// The peer has described its copies with a sketch.
    is_sketch: bool,
    found: Comparison<'a>,
}

impl<'a> Comparison<'a> {
    /// Compare the copies here with what the message says.
    pub(crate) fn new(view: &'a View, message: &Message<'_>, sample: Sample) -> Self {
        let mut comparer = Comparer {
            view,
            peer: message.sender.short,
            catch_ups: message.catch_up.into_iter().flatten().peekable(),
            fragments: message.fragments.into_iter().flatten().peekable(),
            is_sketch: message.sketch.is_some(),
            found: Comparison::default(),
        };
        if let Some(digest) = message.digest {
            comparer.digest(digest, sample.part(view, &digest));
        } else if let Some(sketch) = message.sketch {
            let catch_ups = message.catch_up.into_iter().flatten().map(|line| line.short);
            let unfinished = catch_ups.chain(sample.unfinished(view));
            comparer.sketch(sketch, message.sender.generation, unfinished);
            // If a SynAck was not read completely, this host asks for everything. If a Syn was not,
            // the peer finds the differences.
            let is_partial = comparer.found.summary.coverage != Coverage::Complete;
            comparer.found.summary.until =
                (is_partial && message.kind == Kind::SynAck).then_some(0);
        } else if let Some(want) = message.want {
            comparer.want(want);
        }
        comparer.outdated(message);
        comparer.found
    }
}

impl<'a> Comparer<'a, '_> {
    /// Compare one participant. `distance` is its distance from the start of the message's range.
    fn participant(
        &mut self,
        short: ShortId,
        copy: Option<&'a Replica>,
        reached: Option<(u64, u64)>,
        distance: impl Fn(ShortId) -> u64,
    ) {
        let here = distance(short);
        while self.catch_ups.next_if(|line| distance(line.short) < here).is_some() {}
        while self.fragments.next_if(|line| distance(line.short) < here).is_some() {}
        let theirs = PeerCopy {
            reached,
            catch_up: self.catch_ups.next_if(|line| line.short == short).map(|line| line.catch_up),
            partial: self
                .fragments
                .next_if(|line| line.short == short)
                .map(|line| (line.version, line.len)),
            is_owner: short == self.peer,
        };
        if let Some(copy) = copy.filter(|copy| copy.is_shared) {
            return self.shared(short, copy, &theirs);
        }
        if is_in_sync(copy, &theirs) {
            return;
        }
        self.found.summary.differences += 1;
        if let Some(copy) = copy {
            self.add_missing(short, copy, &theirs);
        }
        // Nobody can bring the host's own state further.
        let wants = copy.is_none_or(|copy| can_help(copy, &theirs));
        if wants && short != self.view.own_short() {
            let is_same =
                |copy: &&Replica| reached.is_some_and(|theirs| theirs.0 == copy.generation);
            let copy = copy.filter(is_same);
            let line = WantLine { short, from: copy.map_or(0, |copy| copy.max_version) };
            self.found.wants.push(Wanted { line, copy });
        }
    }

    /// Compare one shared key. One of the two hosts has the write that wins.
    fn shared(&mut self, short: ShortId, copy: &'a Replica, theirs: &PeerCopy) {
        let order = copy.compare(theirs.reached, self.is_sketch);
        self.found.summary.differences += usize::from(order != Ordering::Equal);
        match order {
            Ordering::Greater => self.found.missing.push(Missing {
                short,
                copy,
                payload: Payload::Updates(0),
                updates: copy.sendable_after(0),
                partial: theirs.partial,
            }),
            Ordering::Less => {
                let line = WantLine { short, from: 0 };
                self.found.wants.push(Wanted { line, copy: Some(copy) });
            }
            Ordering::Equal => {}
        }
    }

    /// Note what the peer lacks of one participant, if anything.
    fn add_missing(&mut self, short: ShortId, copy: &'a Replica, theirs: &PeerCopy) {
        let Some(payload) = decide(copy, theirs) else {
            return;
        };
        let from = match payload {
            Payload::Updates(from) | Payload::WithKeepList { from, .. } => from,
            Payload::HeaderOnly(_) => u64::MAX,
        };
        let updates = copy.sendable_after(from);
        // The unfinished update of an older generation is of no use.
        let is_older = theirs.reached.is_some_and(|theirs| theirs.0 < copy.generation);
        let partial = theirs.partial.filter(|_| !is_older);
        self.found.missing.push(Missing { short, copy, payload, updates, partial });
    }

    /// Compare the copies in a part of the range of a digest, and all that the digest lists. The
    /// peer does not know those that are in the range but not listed.
    fn digest(&mut self, digest: Digest<'_>, part: Range) {
        let (view, range) = (self.view, digest.range);
        let distance = |short| range.distance(short);
        let mut lines = digest.lines().peekable();
        // The generation and version of this host that the peer holds. If the digest covers this
        // host but does not list it, the peer holds nothing of it.
        let mut own = range.contains(view.own_short()).then_some((view.generation(), 0));
        let mut compare = |short, copy, line: Option<DigestLine>| {
            let reached = line.map(|line| (line.generation, line.max_version));
            own = if short == view.own_short() { reached.or(own) } else { own };
            self.participant(short, copy, reached, distance);
        };
        while let Some(line) = lines.next_if(|line| distance(line.short) < distance(part.first)) {
            compare(line.short, view.at(line.short), Some(line));
        }
        for (short, copy) in view.in_range(part) {
            while let Some(line) = lines.next_if(|line| distance(line.short) < distance(short)) {
                compare(line.short, None, Some(line));
            }
            compare(short, Some(copy), lines.next_if(|line| line.short == short));
        }
        lines.for_each(|line| compare(line.short, view.at(line.short), Some(line)));
        // The range of a digest can wrap around the circle.
        self.found.wants.sort_unstable_by_key(|wanted| wanted.line.short);
        let summary = &mut self.found.summary;
        summary.own = own;
        summary.coverage =
            if part.is_complete() { Coverage::Complete } else { Coverage::PartialDigest };
        (summary.until, summary.missing_until) = (range.end(), part.end());
    }

    /// Compare the peer's sketch with that of this host. Unfinished copies are compared anyway.
    fn sketch(
        &mut self,
        theirs: Sketch<'_>,
        sender_generation: u64,
        unfinished: impl Iterator<Item = ShortId>,
    ) {
        let view = self.view;
        let Some((full, mine)) = view.sketch(theirs.size()) else {
            return;
        };
        let peeled = peel(&full.salt, difference(theirs.cells(), &mine));
        let mut shorts: Vec<ShortId> = peeled.differences.iter().map(|ahead| ahead.short).collect();
        shorts.extend(unfinished);
        shorts.push(view.own_short());
        shorts.sort_unstable();
        shorts.dedup();
        let mut is_complete = peeled.is_complete;
        let mut ahead = peeled.differences.iter().copied().peekable();
        for short in shorts {
            let by = ahead.next_if(|ahead| ahead.short == short).unwrap_or_default();
            let copy = view.at(short);
            let Ok(reached) = add_difference(copy, by) else {
                is_complete = false;
                continue;
            };
            // A sender that has not written anything is in no sketch, but knows itself.
            let is_sender = short == self.peer;
            let reached = reached.or(is_sender.then_some((sender_generation, 0)));
            if short == view.own_short() {
                self.found.summary.own = reached.or(Some((view.generation(), 0)));
            }
            self.participant(short, copy, reached, |short| short);
        }
        self.found.summary.differences = peeled.found;
        if is_complete {
            self.found.summary.coverage = Coverage::Complete;
        } else {
            // One of the two numbers of a copy can be missing, so they prove nothing.
            self.found.summary.own = None;
            self.found.summary.coverage =
                Coverage::PartialSketch { undecoded: peeled.undecoded.max(1) };
        }
    }

    /// Find the updates that the peer asks for.
    fn want(&mut self, want: Want<'_>) {
        for WantLine { short, from } in want.lines() {
            let Some(copy) = self.view.at(short) else {
                continue;
            };
            let reached = match from {
                // The peer has nothing of this generation, so it may hold an older one. If there
                // are no updates for it, it can still learn about the generation.
                0 if copy.reached().1 == 0 || short == self.peer => {
                    copy.generation.checked_sub(1).map(|older| (older, 0))
                }
                0 => None,
                from => Some((copy.generation, from)),
            };
            self.participant(short, Some(copy), reached, |short| short);
        }
        // A want says what the peer lacks. It says nothing about what the peer has.
        self.found.wants.clear();
    }

    /// A SynAck can bring updates of older generations than those here. Its sender then learns of
    /// the newer ones.
    fn outdated(&mut self, message: &Message<'_>) {
        let view = self.view;
        let delta = message.delta.filter(|_| message.kind == Kind::SynAck);
        let participants = delta.iter().flat_map(|delta| delta.participants());
        let outdated: Vec<_> = participants
            .filter(|updates| !updates.is_shared)
            .filter_map(|updates| Some((view.copy(updates.id)?, updates)))
            .filter(|(copy, updates)| copy.generation > updates.generation)
            .collect();
        if outdated.is_empty() {
            return;
        }
        let mut included: BTreeSet<ShortId> =
            self.found.missing.iter().map(|missing| missing.short).collect();
        for (copy, updates) in outdated {
            let short = view.short(updates.id);
            if included.insert(short) {
                let reached = Some((updates.generation, updates.from));
                let theirs =
                    PeerCopy { reached, is_owner: short == self.peer, ..PeerCopy::default() };
                self.add_missing(short, copy, &theirs);
            }
        }
    }
}

/// The generation and version of the peer's copy, which is ahead of the copy here by that much.
/// `None`: the peer has none. `Err`: no copy can be there, so the difference was not read
/// correctly.
fn add_difference(copy: Option<&Replica>, by: Difference) -> Result<Option<(u64, u64)>, ()> {
    let (generation, version) = copy.map_or((0, 0), Replica::numbers);
    let generation = generation.checked_add_signed(by.generation);
    let version = version.checked_add_signed(by.version);
    match generation.zip(version) {
        Some((0, 0)) => Ok(None),
        Some((generation, version))
            if generation <= MAX_GENERATION && (1..=EVICTED).contains(&version) =>
        {
            Ok(Some((generation, version)))
        }
        _ => Err(()),
    }
}
