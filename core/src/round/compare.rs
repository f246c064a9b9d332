//! Compares the local copies with the peer's digest, sketch or want, to find the updates that each
//! of the two hosts lacks (paper, §3.2). A *digest* lists each copy's generation and version. A
//! *sketch* sums these into a few cells. A *want* requests the updates of particular participants.

use alloc::boxed::Box;
use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use core::cell::Cell;
use core::cmp::Ordering;
use core::iter::Peekable;

use crate::maps::catch_up::Sendable;
use crate::maps::copy::Replica;
use crate::maps::perishable::Label;
use crate::round::decide::{Payload, PeerCopy, can_help, decide, is_in_sync};
use crate::round::lifetimes::Lifetimes;
use crate::round::sample::Sample;
use crate::shared::key::SharedKey;
use crate::sketch::difference;
use crate::sketch::peel::{Difference, peel};
use crate::state::held::Held;
use crate::state::view::View;
use crate::wire::bounds::{EVICTED, MAX_GENERATION};
use crate::wire::digest::{Digest, DigestLine, Range};
use crate::wire::lines::{CatchUpLine, FragmentLine, Lines};
use crate::wire::message::{Kind, Message};
use crate::wire::short::ShortId;
use crate::wire::sketch::Sketch;
use crate::wire::swept::Swept;
use crate::wire::want::{Want, WantLine};

/// The differences between two hosts.
#[derive(Debug, Default)]
pub(crate) struct Comparison<'a> {
    /// The updates that the peer lacks, in the order of the peer's request.
    pub(crate) missing: Vec<Missing<'a>>,
    /// The participants whose updates this host lacks, sorted by short id.
    pub(crate) wants: Vec<Wanted>,
    pub(crate) summary: ComparisonSummary,
}

/// The extent of a comparison, and its results other than the missing updates.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct ComparisonSummary {
    pub(crate) coverage: Coverage,
    /// The approximate number of differing generations and versions that were found.
    pub(crate) differences: usize,
    /// The generation and version of the peer's copy of this host's map.
    pub(crate) own: Option<(u64, u64)>,
    /// If set, the peer's state is known only for short ids below this one.
    pub(crate) until: Option<ShortId>,
    /// If set, [`Comparison::missing`] is complete only for short ids below this one. It can be
    /// lower than `until`, because [`Sample`] limits the number of copies that are compared.
    pub(crate) missing_until: Option<ShortId>,
    /// In a [sweep](super::sweep) (a series of partial digests), the range that was compared.
    pub(crate) swept: Option<Swept>,
}

/// The share of the peer's state that a comparison covered.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Coverage {
    /// The message has neither a digest nor a sketch.
    #[default]
    Nothing,
    /// The sketch was only partly decoded. About `undecoded` differences remain.
    PartialSketch { undecoded: usize },
    /// Only a range of short ids was compared.
    PartialDigest,
    /// All differences were found.
    Complete,
}

/// The updates of one participant that the peer lacks.
#[derive(Clone, Debug)]
pub(crate) struct Missing<'a> {
    pub(crate) short: ShortId,
    pub(crate) copy: Held<'a>,
    pub(crate) payload: Payload,
    /// The updates that the peer lacks.
    pub(crate) updates: Sendable<'a>,
    /// The version of an update that the peer has partially received, and the bytes received so
    /// far.
    pub(crate) partial: Option<(u64, u64)>,
    /// The age of any program broadcasts among the updates. It counts towards their size.
    pub(crate) label: Option<Label>,
    /// Set if some of the updates may have a TTL. Their deadlines count towards their size too.
    pub(super) lifetimes: Option<Box<Lifetimes>>,
    /// Whether some of the updates are in the message.
    pub(super) is_put: Cell<bool>,
}

impl<'a> Missing<'a> {
    /// Collects the updates that `payload` selects.
    pub(crate) fn new(
        view: &View,
        short: ShortId,
        copy: Held<'a>,
        payload: Payload,
        partial: Option<(u64, u64)>,
    ) -> Self {
        let mut missing = Missing::unlabelled(short, copy, payload, partial);
        if let (Held::Map(map), Some(from)) = (copy, payload.start()) {
            missing.label = Label::new(&view.copies, &view.env, short, from);
            missing.lifetimes = Lifetimes::new(view, short, map, from);
        }
        missing
    }

    fn unlabelled(
        short: ShortId,
        copy: Held<'a>,
        payload: Payload,
        partial: Option<(u64, u64)>,
    ) -> Self {
        let updates = copy.sendable_after(payload.start().unwrap_or(u64::MAX));
        let is_put = Cell::new(false);
        Missing { short, copy, payload, updates, partial, label: None, lifetimes: None, is_put }
    }

    fn key(short: ShortId, key: SharedKey<'a>, partial: Option<(u64, u64)>) -> Self {
        Missing::unlabelled(short, Held::Key(key), Payload::Updates(0), partial)
    }

    /// Returns what a peer lacks if it has `copy` up to version `held`, in the same generation.
    pub(crate) fn after(view: &View, short: ShortId, copy: &'a Replica, held: u64) -> Option<Self> {
        let theirs = PeerCopy { reached: Some((copy.generation, held)), ..PeerCopy::default() };
        Some(Missing::new(view, short, Held::Map(copy), decide(copy, &theirs)?, None))
    }
}

/// A participant whose updates this host lacks.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Wanted {
    pub(crate) line: WantLine,
    /// Whether the host has the shared key, or a copy in the same generation as the peer's.
    pub(crate) is_held: bool,
    /// Whether the short id is known to belong to a participant, and not to a shared key.
    pub(crate) is_map: bool,
}

type PeekableLines<'m, T> = Peekable<core::iter::Flatten<core::option::IntoIter<Lines<'m, T>>>>;

/// The working state of a comparison.
struct Comparer<'a, 'm> {
    view: &'a View,
    /// The short id of the peer.
    peer: ShortId,
    catch_ups: PeekableLines<'m, CatchUpLine>,
    fragments: PeekableLines<'m, FragmentLine>,
    /// Whether the peer's message contains a sketch.
    is_sketch: bool,
    /// The lines of the message are sorted by their distance from the start of this range.
    range: Range,
    found: Comparison<'a>,
}

impl<'a> Comparison<'a> {
    /// Compares the copies in `view` with the digest, sketch or want in `message`.
    pub(crate) fn new(view: &'a View, message: &Message<'_>, sample: Sample) -> Self {
        let mut comparer = Comparer {
            view,
            peer: message.sender.short,
            catch_ups: message.catch_up.into_iter().flatten().peekable(),
            fragments: message.fragments.into_iter().flatten().peekable(),
            is_sketch: message.sketch.is_some(),
            range: message.digest.map_or(Range::COMPLETE, |digest| digest.range),
            found: Comparison::default(),
        };
        if let Some(digest) = message.digest {
            comparer.digest(digest, sample, sample.is_sweep(message, &digest));
        } else if let Some(sketch) = message.sketch {
            let catch_ups = message.catch_up.into_iter().flatten().map(|line| line.short);
            let unfinished = catch_ups.chain(sample.unfinished(view));
            comparer.sketch(sketch, message.sender.generation, unfinished);
            // If a SynAck's sketch was only partly decoded, a stream continues with digests from
            // short id 0. For a Syn, the answer lets the peer find the differences instead.
            let is_partial = comparer.found.summary.coverage != Coverage::Complete;
            comparer.found.summary.until =
                (is_partial && message.kind == Kind::SynAck).then_some(0);
        } else if let Some(want) = message.want {
            comparer.want(want);
        }
        if message.kind == Kind::SynAck {
            comparer.outdated(message);
        }
        comparer.found
    }

    /// Whether all differences were found.
    pub(crate) fn is_complete(&self) -> bool {
        self.summary.coverage == Coverage::Complete
    }

    /// Whether the peer has no write of a shared key that this host lacks.
    pub(crate) fn lacks_no_shared_key(&self) -> bool {
        self.is_complete() && self.wants.iter().all(|wanted| wanted.is_map)
    }
}

impl<'a> Comparer<'a, '_> {
    /// Compares the local `copy` with the generation and version that the peer has `reached`.
    /// Calls must follow the order of the message's lines.
    fn participant(&mut self, short: ShortId, copy: Option<Held<'a>>, reached: Option<(u64, u64)>) {
        let distance = |short| self.range.distance(short);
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
        let copy = match copy {
            Some(Held::Key(key)) => return self.shared(short, key, &theirs),
            Some(Held::Map(copy)) => Some(copy),
            None => None,
        };
        if is_in_sync(copy, &theirs) {
            return;
        }
        self.found.summary.differences += 1;
        if let Some(copy) = copy {
            self.add_missing(short, copy, &theirs);
        }
        // A host never requests updates of its own map.
        let wants = copy.is_none_or(|copy| can_help(copy, &theirs));
        if wants && short != self.view.own_short() {
            let is_same =
                |copy: &&Replica| reached.is_some_and(|theirs| theirs.0 == copy.generation);
            let copy = copy.filter(is_same);
            let line = WantLine { short, from: copy.map_or(0, |copy| copy.max_version) };
            self.found.wants.push(Wanted { line, is_held: copy.is_some(), is_map: copy.is_some() });
        }
    }

    /// Compares one shared key. The key is sent if the local write wins, and requested if the
    /// peer's write wins.
    fn shared(&mut self, short: ShortId, key: SharedKey<'a>, theirs: &PeerCopy) {
        let order = key.compare(theirs.reached, self.is_sketch);
        self.found.summary.differences += usize::from(order != Ordering::Equal);
        match order {
            Ordering::Greater => self.found.missing.push(Missing::key(short, key, theirs.partial)),
            Ordering::Less => {
                let line = WantLine { short, from: 0 };
                self.found.wants.push(Wanted { line, is_held: true, is_map: false });
            }
            Ordering::Equal => {}
        }
    }

    /// Records the data that the peer lacks about one participant, if any.
    fn add_missing(&mut self, short: ShortId, copy: &'a Replica, theirs: &PeerCopy) {
        let Some(payload) = decide(copy, theirs) else {
            return;
        };
        // The peer's partial update cannot be continued if it belongs to an older generation.
        let is_older = theirs.reached.is_some_and(|theirs| theirs.0 < copy.generation);
        let partial = if is_older { None } else { theirs.partial };
        self.found.missing.push(Missing::new(self.view, short, Held::Map(copy), payload, partial));
    }

    /// Compares every participant that the digest lists, and every local copy in a part of the
    /// digest's range. If a copy in that part is not listed, the peer does not have it.
    fn digest(&mut self, digest: Digest<'_>, sample: Sample, is_sweep: bool) {
        let view = self.view;
        let range = digest.range;
        let mut part = sample.part(view, &digest, is_sweep);
        let mut key_bytes = 0;
        let distance = |short| range.distance(short);
        let mut lines = digest.lines().peekable();
        // The state of the peer's copy of this host's map. It counts as version 0 if the digest
        // covers this host's short id but does not list it.
        let mut own = range.contains(view.own_short()).then_some((view.generation(), 0));
        let mut compare = |short, copy, line: Option<DigestLine>| {
            let reached = line.map(|line| (line.generation, line.max_version));
            if short == view.own_short() && reached.is_some() {
                own = reached;
            }
            self.participant(short, copy, reached);
        };
        // Compares a copy, and the lines before it. Returns whether the digest lists that copy.
        let mut compare_up_to = |short, copy| {
            while let Some(line) = lines.next_if(|line| distance(line.short) < distance(short)) {
                compare(line.short, view.held(line.short), Some(line));
            }
            let line = lines.next_if(|line| line.short == short);
            compare(short, Some(copy), line);
            line.is_some()
        };
        for (short, copy) in sample.earlier_maps(view, part, range) {
            compare_up_to(short, Held::Map(copy));
        }
        for (copies, (short, copy)) in view.in_range(part).enumerate() {
            if sample.is_full(&digest, copies, key_bytes) {
                part.last = short.wrapping_sub(1);
                break;
            }
            let is_listed = compare_up_to(short, copy);
            if !is_listed && let Held::Key(SharedKey { key, bytes, withheld: None, .. }) = copy {
                key_bytes += key.len() + bytes.len();
            }
        }
        for (short, copy) in sample.later_maps(view, part, range) {
            compare_up_to(short, Held::Map(copy));
        }
        lines.for_each(|line| compare(line.short, view.held(line.short), Some(line)));
        // The wants can be out of order, because the range of a digest can wrap around.
        self.found.wants.sort_by_key(|wanted| wanted.line.short);
        let summary = &mut self.found.summary;
        summary.own = own;
        summary.swept =
            is_sweep.then(|| Swept { first: part.first, next: part.last.wrapping_add(1) });
        summary.coverage =
            if part.is_complete() { Coverage::Complete } else { Coverage::PartialDigest };
        summary.until = range.end();
        summary.missing_until = part.end();
    }

    /// Compares the participants in which the peer's sketch differs from this host's. Also compares
    /// those in `unfinished`, because a sketch does not reflect catch-ups or partial updates.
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
            let copy = view.held(short);
            let Ok(mut reached) = add_difference(copy, by) else {
                is_complete = false;
                continue;
            };
            // Sketches omit participants at version 0, but the sender always has its own map.
            if reached.is_none() && short == self.peer {
                reached = Some((sender_generation, 0));
            }
            if short == view.own_short() {
                self.found.summary.own = reached.or(Some((view.generation(), 0)));
            }
            self.participant(short, copy, reached);
        }
        self.found.summary.differences = peeled.found;
        if is_complete {
            self.found.summary.coverage = Coverage::Complete;
        } else {
            // A partial decode can find a generation without its version or the reverse, so `own`
            // is unreliable.
            self.found.summary.own = None;
            self.found.summary.coverage =
                Coverage::PartialSketch { undecoded: peeled.undecoded.max(1) };
        }
    }

    /// Finds the updates that the peer requests.
    fn want(&mut self, want: Want<'_>) {
        for WantLine { short, from } in want.lines() {
            let Some(copy) = self.view.held(short) else {
                continue;
            };
            let reached = match from {
                // No updates will be sent, because there are none or the peer is their owner.
                // Assume that the peer has an older generation, so that the answer announces the
                // current generation.
                0 if copy.reached().1 == 0 || short == self.peer => {
                    copy.reached().0.checked_sub(1).map(|older| (older, 0))
                }
                0 => None,
                from => Some((copy.reached().0, from)),
            };
            self.participant(short, Some(copy), reached);
        }
        // A want does not describe the peer's full state, so no requests can be derived from it.
        self.found.wants.clear();
    }

    /// Finds participants for which a SynAck contains updates of an outdated generation, and
    /// records that the peer lacks the newer generation.
    fn outdated(&mut self, message: &Message<'_>) {
        let view = self.view;
        let outdated: Vec<_> = message
            .updates()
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
            let short = view.env.short(updates.id);
            if included.insert(short) {
                let reached = Some((updates.generation, updates.from));
                let theirs =
                    PeerCopy { reached, is_owner: short == self.peer, ..PeerCopy::default() };
                self.add_missing(short, copy, &theirs);
            }
        }
    }
}

/// Computes the generation and version of the peer's copy by adding a decoded sketch difference to
/// the local copy.
///
/// Returns `Ok(None)` if the peer has no copy, and `Err` if the result is invalid, which means that
/// the difference was not decoded correctly.
fn add_difference(copy: Option<Held<'_>>, by: Difference) -> Result<Option<(u64, u64)>, ()> {
    let (generation, version) = copy.map_or((0, 0), |copy| copy.numbers());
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
