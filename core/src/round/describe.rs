//! Writes the sections that describe this host's state. The request is a *digest* (a line with each
//! copy's generation and version), a *sketch* (these numbers summed into cells) or a *want* (the
//! participants to send). The status sections are `heard` (who was alive when), `acked` (the state
//! of this host's copy of the receiver's map) and `refused` (a write from the future).

use alloc::vec::Vec;

use fastrand::Rng;

use crate::config::{Digests, millis};
use crate::ground::membership::Status;
use crate::maps::copy::Replica;
use crate::maps::perishable;
use crate::random;
use crate::round::compare::{Coverage, Wanted};
use crate::round::terms::Terms;
use crate::sketch::round_up_size;
use crate::state::view::View;
use crate::wire::bounds::MAX_VERSION;
use crate::wire::digest::{self, DigestLine, Range};
use crate::wire::extensions::Extensions;
use crate::wire::lines::{Acked, CatchUpLine, FragmentLine, HeardLine, Line as _, Refused};
use crate::wire::message::{INITIAL_CAPACITY, Message, RequestKind, Writer};
use crate::wire::short::ShortId;
use crate::wire::sketch::{CELL_LEN, MAX_CELLS};
use crate::wire::want;

/// A digest of up to this many bytes is preferred even to a smaller sketch, because decoding a
/// sketch can fail.
const SMALL_DIGEST_LEN: usize = 64;

/// A practical lower bound on the size of a digest line, in bytes. Used to skip building a complete
/// digest that would not fit.
const SHORT_LINE_LEN: usize = 8;

/// The maximum size of a digest line, in bytes.
pub(crate) const MAX_LINE_LEN: usize = 27;

/// The maximum total size of the headers (tag and length) of a request's three sections.
const HEADS_LEN: usize = 3 * 5;

/// The minimum number of cells in the sketch that answers an undecodable sketch.
const MIN_RETRY_CELLS: usize = 32;

/// The minimum space for a request, in bytes: enough for one digest line with its catch-up line and
/// fragment line.
pub(crate) const MIN_REQUEST_LEN: usize = 128;

/// The maximum size of the body of the `heard` section, in bytes.
const MAX_HEARD_LEN: usize = 64;

/// The maximum size in bytes of the `acked` section without its *horizon*, the highest version
/// known to exist. The horizon is rarely needed, and is written only if space is left.
const ACKED_LEN: usize = 24;
const HORIZON_LEN: usize = 9;

/// The space reserved for the `heard` and `acked` sections, in bytes. The `refused` section is
/// rare, and is written only if space is left.
pub(crate) const MAX_STATUS_LEN: usize = MAX_HEARD_LEN + 2 + ACKED_LEN;

/// The number of participants that are considered for the `heard` section.
const MAX_HEARD_CANDIDATES: usize = 16;

/// Writes the request, and then as many of the `heard`, `acked` and `refused` sections as fit.
/// `peer` is the receiver's short id and generation, if known. A brief message has no `heard`.
pub(crate) fn describe(
    out: &mut Writer,
    view: &View,
    request: &Request,
    peer: Option<(ShortId, u64)>,
    is_brief: bool,
    rng: &mut Rng,
    terms: &Terms,
) {
    let space = out.remaining();
    let heard_len = if view.env.clock.is_some() { MAX_HEARD_LEN + 2 } else { 0 };
    let status_len = heard_len + if peer.is_some() { ACKED_LEN } else { 0 };
    let request_space =
        if space < MIN_REQUEST_LEN + status_len { space } else { space - status_len };
    if let Some(lines) = request.sections(view, rng, request_space, terms.policy.resumes) {
        out.request(lines.kind, &lines.body, &lines.catch_up, &lines.fragments);
    }
    // If the local copy has a newer generation than the peer itself, another process uses the
    // peer's id. The peer needs to know whether that process is still alive.
    let mut twin = None;
    if let Some((short, generation)) = peer
        && let Some(copy) = view.copies.at(short)
        && generation < copy.generation
    {
        twin = Some((short, copy));
    }
    if !is_brief {
        out.heard(|out, space| heard(view, twin, rng, out, space));
    }
    put_acked(out, view, peer.map(|peer| peer.0));
    if let Some(refusal) = view.shared.refusals().recent(view.id(), view.env.now_ms().unwrap_or(0))
    {
        let writer = &*refusal.writer;
        let ahead_ms = millis(refusal.ahead);
        out.refused(Refused { writer, ahead_ms });
    }
}

/// Appends the section `acked` for the copy of the receiver's map.
pub(crate) fn put_acked(out: &mut Writer, view: &View, peer: Option<ShortId>) {
    let Some(peer) = peer else { return };
    let Some(copy) = view.copies.at(peer) else { return };
    // Send `acked` even for an empty copy if it is catching up on a missed compaction. The map's
    // owner can then notice that the copy waits for a compaction that never happened.
    if copy.max_version == 0 && copy.catch_up().is_none() || out.remaining() < ACKED_LEN {
        return;
    }
    let version = copy.max_version;
    let has_space = out.remaining() >= ACKED_LEN + HORIZON_LEN;
    // Without its horizon, an incomplete copy would look complete.
    if !has_space && copy.horizon > version {
        return;
    }
    // A forged `Leave` would block this copy for the rest of the generation. So claim the maximum
    // horizon for an owner that seems to have left. If it has not, it starts a new generation.
    // Delay the claim while members may still fetch the owner's broadcasts from the old one.
    let is_free = copy.status == Status::Left && !perishable::are_awaited(&view.copies, peer);
    let horizon = if is_free { MAX_VERSION } else { copy.horizon };
    let horizon = if has_space { horizon.max(version) } else { version };
    let checksum = copy.checksum();
    out.acked(Acked { generation: copy.generation, version, checksum, horizon });
}

/// The part of a message that asks the peer for updates.
#[derive(Clone, Debug)]
pub(crate) enum Request {
    /// No request.
    Nothing,
    /// A sketch with at least `cells` cells. A complete digest is sent instead if it is at most
    /// `digest_factor` times as large.
    Sketch { cells: usize, digest_factor: usize },
    /// A digest. In a datagram, it is truncated to this many bytes.
    Digest(usize),
    /// A digest that starts at this short id, to continue a round on a stream.
    Rest(ShortId),
    /// A digest in a datagram: of all copies if they fit, or else of those from this short id on.
    Sweep(ShortId),
    /// A want for these participants.
    Want(Vec<Wanted>),
}

impl Request {
    /// Chooses the request that answers a Syn whose sketch could not be decoded.
    ///
    /// The request is normally a sketch four times as large, or a digest if the sketch cannot grow.
    /// If nearly all cells were occupied, the larger sketch may fail too. A digest is then
    /// preferred even at four times the size of that sketch.
    pub(crate) fn after_failure(
        view: &View,
        message: &Message<'_>,
        coverage: Coverage,
        terms: &Terms,
    ) -> Self {
        let size = message.sketch.map_or(MAX_CELLS, |sketch| sketch.size());
        let are_gossipers = terms.accepts_channels && Extensions::accepts_channels(message);
        let least_len = (4 * size * CELL_LEN).min(view.held_count() * SHORT_LINE_LEN);
        if are_gossipers && !terms.policy.resumes && least_len > terms.full_budget {
            // No request that fits would find much. Any partial one makes the peer open a channel.
            return Request::Digest(MIN_REQUEST_LEN);
        }
        let is_full =
            matches!(coverage, Coverage::PartialSketch { undecoded } if 4 * undecoded >= 3 * size);
        let largest = if is_full { MAX_CELLS / 4 } else { MAX_CELLS };
        if size >= largest {
            return Request::Digest(usize::MAX);
        }
        let digest_factor = if is_full && size >= MIN_RETRY_CELLS { 4 } else { 1 };
        // A gossiper tries again if this one fails too. Any other host would list all its keys.
        let growth = if are_gossipers && terms.policy.resumes { 2 } else { 4 };
        Request::Sketch { cells: (growth * size).max(MIN_RETRY_CELLS), digest_factor }
    }

    pub(crate) const fn is_empty(&self) -> bool {
        match self {
            Request::Nothing => true,
            Request::Want(wanted) => wanted.is_empty(),
            _ => false,
        }
    }

    /// Whether this is a single-cell sketch, which a host sends when it expects to be in sync.
    pub(crate) const fn expects_in_sync(&self) -> bool {
        matches!(self, Request::Sketch { cells: 1, .. })
    }

    /// Whether a sketch may have to be built for this request. In a small cluster, the digest is
    /// always small enough to be sent instead.
    pub(crate) fn needs_full_sketch(&self, view: &View) -> bool {
        let Request::Sketch { cells, digest_factor } = self else {
            return false;
        };
        view.held_count() * MAX_LINE_LEN
            > max_digest_len(view, round_up_size(*cells), *digest_factor)
    }

    /// Encodes the request in at most `space` bytes. Returns `None` if the request is empty.
    fn sections(
        &self,
        view: &View,
        rng: &mut Rng,
        space: usize,
        resumes: bool,
    ) -> Option<RequestSections> {
        let digest_from = |first: ShortId| {
            // A truncated digest needs 16 more bytes for its range.
            digest_of(view, Range { first, last: ShortId::MAX }, space.saturating_sub(16)).0
        };
        let digest = |rng: &mut Rng, max_len: usize| {
            if resumes { digest_from(0) } else { digest(view, rng, space.min(max_len)) }
        };
        Some(match self {
            Request::Nothing => return None,
            Request::Want(wanted) if wanted.is_empty() => return None,
            Request::Want(wanted) => want(view, wanted, rng, space),
            Request::Sketch { cells, digest_factor } => sketch(view, *cells, *digest_factor, space)
                .unwrap_or_else(|| digest(rng, usize::MAX)),
            Request::Digest(max_len) => digest(rng, *max_len),
            Request::Rest(from) => digest_from(*from),
            Request::Sweep(first) => {
                complete_digest(view, space).unwrap_or_else(|| partial_digest(view, *first, space))
            }
        })
    }
}

/// Encodes a complete digest if it is within [`max_digest_len`], and a sketch otherwise. Returns
/// `None` if neither fits.
fn sketch(
    view: &View,
    cells: usize,
    digest_factor: usize,
    space: usize,
) -> Option<RequestSections> {
    let size = round_up_size(cells);
    if let Some(digest) =
        complete_digest(view, space.min(max_digest_len(view, size, digest_factor)))
    {
        return Some(digest);
    }
    if view.env.config.digests == Digests::Plain {
        return None;
    }
    let (_, cells) = view.sketch(size)?;
    let mut unfinished = view.summary.unfinished.iter();
    let mut lines = RequestSections::new(RequestKind::Sketch, space);
    let cells = |out: &mut Vec<u8>| cells.iter().for_each(|cell| cell.put(out));
    let fits =
        lines.add(None, cells) && unfinished.all(|short| lines.add(Some((*short, view)), |_| {}));
    fits.then_some(lines)
}

/// Returns the maximum size in bytes at which a digest is preferred to a sketch with `size` cells.
fn max_digest_len(view: &View, size: usize, digest_factor: usize) -> usize {
    match view.env.config.digests {
        Digests::Smallest => (digest_factor * size * CELL_LEN).max(SMALL_DIGEST_LEN),
        Digests::Plain => usize::MAX,
        Digests::Sketch => 0,
    }
}

/// Encodes a digest of all participants, or of a random range of them if not all fit.
fn digest(view: &View, rng: &mut Rng, space: usize) -> RequestSections {
    if let Some(digest) = complete_digest(view, space) {
        return digest;
    }
    // Start at a random copy, so that all copies are equally likely to be covered. With a random
    // short id, an attacker could crowd out a participant by placing many ids just before it.
    partial_digest(view, view.random(rng), space)
}

fn partial_digest(view: &View, first: ShortId, space: usize) -> RequestSections {
    // Exclude `first - 1`, which is not a valid short id. A range over all short ids would be
    // encoded as a complete digest, whose lines must start at 0.
    digest_of(view, Range { first, last: first.wrapping_sub(2) }, space).0
}

fn complete_digest(view: &View, space: usize) -> Option<RequestSections> {
    if view.held_count() * SHORT_LINE_LEN > space {
        return None;
    }
    let (digest, end) = digest_of(view, Range::COMPLETE, space);
    end.is_none().then_some(digest)
}

/// Encodes a digest of `range`, truncated to `space` bytes. Also returns the first short id that
/// did not fit, if any.
fn digest_of(view: &View, range: Range, space: usize) -> (RequestSections, Option<ShortId>) {
    // The encoded range uses 17 bytes, or one byte if it is complete.
    let range_len = if range == Range::COMPLETE { 1 } else { 17 };
    let mut lines =
        RequestSections::new(RequestKind::Digest(range), space.saturating_sub(range_len));
    let mut codec = digest::DigestCodec::start(range);
    let mut end = None;
    for (short, copy) in view.in_range(range) {
        let (generation, max_version) = match copy.line() {
            Some(line) => line,
            None if view.summary.unfinished.contains(&short) => (0, 0),
            None => continue,
        };
        let line = DigestLine { short, generation, max_version };
        if !lines.add(Some((short, view)), |out| codec.put(out, &line)) {
            end = Some(short);
            break;
        }
    }
    let last = end.map_or(range.last, |end| end.wrapping_sub(1));
    lines.kind = RequestKind::Digest(Range { last, ..range });
    (lines, end)
}

/// Encodes a want for as many of `wanted` as fit into `space` bytes.
fn want(view: &View, wanted: &[Wanted], rng: &mut Rng, space: usize) -> RequestSections {
    let write = |wanted: &[Wanted]| {
        let mut lines = RequestSections::new(RequestKind::Want, space);
        let mut codec = want::WantCodec::default();
        let fits = |wanted: &&Wanted| {
            let copy = wanted.is_held.then_some((wanted.line.short, view));
            lines.add(copy, |out| codec.put(out, &wanted.line))
        };
        let count = wanted.iter().take_while(fits).count();
        (lines, count)
    };
    let (lines, count) = write(wanted);
    if count == wanted.len() {
        return lines;
    }
    // Not all fit. Start at a random participant, so that none is starved.
    let start = random::below(rng, wanted.len());
    let some = wanted[start..].iter().chain(&wanted[..start]).take(count.max(1));
    let mut some: Vec<Wanted> = some.copied().collect();
    some.sort_by_key(|wanted| wanted.line.short);
    write(&some).0
}

/// The section bodies of a request: a digest, sketch or want, and the `catch-up` and `fragments`
/// lines for the same copies. They share one size limit.
#[derive(Debug)]
struct RequestSections {
    kind: RequestKind,
    body: Vec<u8>,
    catch_up: Vec<u8>,
    fragments: Vec<u8>,
    space: usize,
}

impl RequestSections {
    fn new(kind: RequestKind, space: usize) -> Self {
        let body = Vec::with_capacity(INITIAL_CAPACITY);
        RequestSections { kind, body, catch_up: Vec::new(), fragments: Vec::new(), space }
    }

    /// Calls `line` to extend the body, and adds the catch-up and fragment lines of `copy`, if any.
    /// Rolls back and returns `false` if the result does not fit.
    fn add(&mut self, copy: Option<(ShortId, &View)>, line: impl FnOnce(&mut Vec<u8>)) -> bool {
        let RequestSections { body, catch_up, fragments, space, .. } = self;
        let body_len = body.len();
        let catch_up_len = catch_up.len();
        let fragments_len = fragments.len();
        line(body);
        if let Some((short, view)) = copy
            && view.summary.unfinished.contains(&short)
        {
            if let Some(progress) = view.copies.at(short).and_then(Replica::catch_up) {
                CatchUpLine { short, catch_up: progress }.put(catch_up);
            }
            if let Some(partial) = view.partial(short) {
                let version = partial.version();
                let len = partial.len() as u64;
                FragmentLine { short, version, len }.put(fragments);
            }
        }
        let fits = HEADS_LEN + body.len() + catch_up.len() + fragments.len() <= *space;
        if !fits {
            body.truncate(body_len);
            catch_up.truncate(catch_up_len);
            fragments.truncate(fragments_len);
        }
        fits
    }
}

/// Appends the body of the `heard` section, which reports when participants were last known to be
/// alive. It covers this host, then `first`, then random others, up to `space` bytes. A host
/// without a clock appends nothing.
fn heard(
    view: &View,
    first: Option<(ShortId, &Replica)>,
    rng: &mut Rng,
    out: &mut Vec<u8>,
    space: usize,
) {
    let Some(now) = view.env.now_ms() else {
        return;
    };
    let line = |short, copy: &Replica, age_ms, version| HeardLine {
        short,
        generation: copy.generation as u16,
        age_ms,
        version,
    };
    // The clock advances only on ticks, so an age can be too low by one tick interval. Add the
    // interval, so that a report does not look fresher each time it is forwarded.
    let step = view.env.clock.map_or(0, |clock| clock.step_ms);
    // Start at a random participant, not at a random short id. See `digest` for the reason.
    let start = view.copies.nth(random::below(rng, view.count())).unwrap_or(0);
    let ring = Range { first: start, last: start.wrapping_sub(1) };
    let is_first = |short| first.is_some_and(|(first, _)| first == short);
    let others = view
        .participants_in(ring)
        .take(MAX_HEARD_CANDIDATES)
        .filter(|(short, _)| !is_first(*short));
    let others = first.into_iter().chain(others).filter_map(|(short, copy)| {
        let evidence = copy.extras.evidence.as_ref()?;
        // A participant without a clock does not report its version, so use 0 (unknown).
        let (at, version) = evidence.seen.or(evidence.heard_at.map(|at| (at, 0)))?;
        Some(line(short, copy, now.saturating_sub(at).saturating_add(step), version))
    });
    let own = line(view.own_short(), view.own(), 0, view.own().max_version);
    let mut lines = Vec::new();
    let mut len = 0;
    let mut body = Vec::new();
    for line in core::iter::once(own).chain(others) {
        body.clear();
        line.put(&mut body);
        if len + body.len() <= space.min(MAX_HEARD_LEN) {
            len += body.len();
            lines.push(line);
        }
    }
    lines.sort_unstable_by_key(|line| line.short);
    lines.iter().for_each(|line| line.put(out));
}
