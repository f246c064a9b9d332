//! Writes what a message says about the copies here, so that the peer can find out what is missing.

use alloc::vec::Vec;

use fastrand::Rng;

use crate::config::{Digests, millis};
use crate::exchange::compare::{Coverage, Wanted};
use crate::replica::copy::Replica;
use crate::replica::status::Status;
use crate::replica::view::View;
use crate::sketch::round_up_size;
use crate::wire::bounds::{MAX_ID_BYTES, MAX_VERSION};
use crate::wire::digest::{self, DigestLine, Range};
use crate::wire::lines::{Acked, CatchUpLine, FragmentLine, HeardLine, Line as _, Refused};
use crate::wire::message::{INITIAL_CAPACITY, Message, Writer, tag};
use crate::wire::short::ShortId;
use crate::wire::sketch::{CELL_LEN, MAX_CELLS};
use crate::wire::want;

/// A digest of so few bytes is always used, because a sketch can fail to show the differences.
const SMALL_DIGEST_LEN: usize = 64;

/// A digest line is hardly ever shorter. So a digest of very many participants need not be tried.
const SHORT_LINE_LEN: usize = 8;

/// The bytes of the longest digest line.
const MAX_LINE_LEN: usize = 27;

/// The most bytes of three section heads: a tag and a length each.
const HEADS_LEN: usize = 3 * 5;

/// The smallest sketch that is sent after another one could not be read.
const MIN_RETRY_CELLS: usize = 32;

/// The room that a request needs at least: for a digest with one line, whose copy is unfinished.
pub(crate) const MIN_REQUEST_LEN: usize = 128;

/// The most bytes of the lines that say which participants are alive.
const MAX_HEARD_LEN: usize = 64;

/// The most bytes of the section that says how far this host's copy of the peer is. The horizon is
/// rarely written, and gets the room that is left.
const ACKED_LEN: usize = 24;
const HORIZON_LEN: usize = 9;

/// The most bytes of the section that says that this host has refused a write.
const REFUSED_LEN: usize = 2 + MAX_ID_BYTES + 9;

/// The most bytes that a description takes beside the request, without refused writes. They are
/// rare, and get the room that is left.
pub(crate) const MAX_STATUS_LEN: usize = MAX_HEARD_LEN + 2 + ACKED_LEN;

/// The number of participants that are considered for these lines.
const MAX_HEARD_CANDIDATES: usize = 16;

/// Describe this host in the room that `out` has: as the request needs it, and how far this host's
/// copy of the peer is, and which participants are alive.
pub(crate) fn describe(
    out: &mut Writer,
    view: &View,
    request: &Request<'_>,
    peer: Option<(ShortId, u64)>,
    rng: &mut Rng,
    is_stream: bool,
) {
    let space = out.remaining();
    let heard_len = if view.clock.is_some() { MAX_HEARD_LEN + 2 } else { 0 };
    let status_len = heard_len + peer.map_or(0, |_| ACKED_LEN);
    let request_space =
        if space < MIN_REQUEST_LEN + status_len { space } else { space - status_len };
    if let Some(lines) = request.sections(view, rng, request_space, is_stream) {
        lines.put(out);
    }
    let rest = out.remaining();
    let copy = peer.and_then(|(peer, _)| Some((peer, view.at(peer)?)));
    // Another process uses the id of the peer. The peer must know whether that process is alive.
    let twin = copy.filter(|(_, copy)| peer.is_some_and(|peer| peer.1 < copy.generation));
    out.section(tag::HEARD, rest, MAX_HEARD_LEN, |out, space| heard(view, twin, rng, out, space));
    // Only with this section can the owner notice that the copy waits for something that never
    // happened.
    let should_ack = |copy: &&Replica| copy.max_version > 0 || copy.catch_up().is_some();
    let copy = copy.map(|(_, copy)| copy).filter(should_ack);
    if let Some(copy) = copy.filter(|_| out.remaining() >= ACKED_LEN) {
        let version = copy.max_version;
        let has_space = out.remaining() >= ACKED_LEN + HORIZON_LEN;
        // A participant that has left writes nothing more. If it still writes, a message was
        // forged, and this copy accepts nothing else in its generation.
        let horizon = if copy.status == Status::Left { MAX_VERSION } else { copy.horizon };
        let horizon = if has_space { horizon.max(version) } else { version };
        let (generation, checksum) = (copy.generation, copy.checksum());
        let acked = Acked { generation, version, checksum, horizon };
        out.section(tag::ACKED, usize::MAX, 1, |out, _| acked.put(out));
    }
    if let Some(refusal) = view.refusals.recent(view.id(), view.now_ms().unwrap_or(0)) {
        let (writer, ahead_ms) = (&*refusal.writer, millis(refusal.ahead));
        let refused = Refused { writer, ahead_ms };
        let rest = out.remaining();
        out.section(tag::REFUSED, rest, REFUSED_LEN, |out, space| {
            if space >= REFUSED_LEN {
                refused.put(out);
            }
        });
    }
}

/// The decisions with which a round begins.
#[derive(Debug)]
pub struct Opening {
    pub(crate) request: Request<'static>,
    /// The peer holds this host's own map up to this version. The Syn brings the rest, so that a
    /// change needs only one message.
    pub(crate) held: Option<u64>,
    /// The seed of the random choices in the Syn.
    pub(crate) seed: u64,
}

/// The request in a message.
#[derive(Clone, Debug)]
pub(crate) enum Request<'a> {
    /// Nothing.
    Nothing,
    /// Compare everything: here is a sketch with at least `cells` cells. If a digest takes at most
    /// `times` as many bytes, it is sent instead.
    Sketch { cells: usize, digest_factor: usize },
    /// Compare some participants: here is a digest of at most so many bytes.
    Digest(usize),
    /// Send everything that is missing from this short id on: here is a digest.
    Rest(ShortId),
    /// Send the missing updates of these participants.
    Want(Vec<Wanted<'a>>),
}

impl Request<'_> {
    /// The description of this host that answers a Syn whose sketch could not be read.
    ///
    /// A larger sketch shows the differences, unless there is none. If nearly all cells were
    /// filled, nobody knows how many numbers differ. A digest is then worth up to four times as
    /// many bytes.
    pub(crate) fn after_failure(message: &Message<'_>, coverage: Coverage) -> Self {
        let size = message.sketch.map_or(MAX_CELLS, |sketch| sketch.size());
        let is_full =
            matches!(coverage, Coverage::PartialSketch { undecoded } if 4 * undecoded >= 3 * size);
        let largest = if is_full { MAX_CELLS / 4 } else { MAX_CELLS };
        if size >= largest {
            return Request::Digest(usize::MAX);
        }
        let digest_factor = if is_full && size >= MIN_RETRY_CELLS { 4 } else { 1 };
        Request::Sketch { cells: (4 * size).max(MIN_RETRY_CELLS), digest_factor }
    }

    pub(crate) const fn is_empty(&self) -> bool {
        match self {
            Request::Nothing => true,
            Request::Want(wanted) => wanted.is_empty(),
            Request::Sketch { .. } | Request::Digest(_) | Request::Rest(_) => false,
        }
    }

    /// Whether the two hosts are probably in sync. Otherwise the sketch has more than one cell.
    pub(crate) const fn expects_in_sync(&self) -> bool {
        matches!(self, Request::Sketch { cells: 1, .. })
    }

    /// Whether this request may need the sums for sketches. A small fleet always sends digests.
    pub(crate) fn needs_full_sketch(&self, view: &View) -> bool {
        let Request::Sketch { cells, digest_factor } = self else {
            return false;
        };
        view.total() * MAX_LINE_LEN > max_digest_len(view, round_up_size(*cells), *digest_factor)
    }

    /// The lines of the request, if there is one. As sections, they have at most `room` bytes.
    fn sections(
        &self,
        view: &View,
        rng: &mut Rng,
        space: usize,
        is_stream: bool,
    ) -> Option<RequestSections> {
        let digest_from = |first: ShortId| {
            // If the digest is cut, its range takes 16 more bytes.
            digest_of(view, Range { first, last: ShortId::MAX }, space.saturating_sub(16)).0
        };
        let digest = |rng: &mut Rng, max_len: usize| {
            // On a stream, a digest that does not fit is continued. So it begins at the start of
            // the circle.
            if is_stream { digest_from(0) } else { digest(view, rng, space.min(max_len)) }
        };
        Some(match self {
            Request::Nothing => return None,
            Request::Want(wanted) if wanted.is_empty() => return None,
            Request::Want(wanted) => want(wanted, rng, space),
            Request::Sketch { cells, digest_factor } => sketch(view, *cells, *digest_factor, space)
                .unwrap_or_else(|| digest(rng, usize::MAX)),
            Request::Digest(max_len) => digest(rng, *max_len),
            Request::Rest(from) => digest_from(*from),
        })
    }
}

/// The smaller of a sketch and a complete digest. `None`: neither fits.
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
    let (_, cells) = view.sketch(size).filter(|_| view.config.digests != Digests::Plain)?;
    let mut lines = RequestSections::new(tag::SKETCH, space);
    let cells = |out: &mut Vec<u8>| cells.iter().for_each(|cell| cell.put(out));
    let unfinished = view.unfinished.iter().filter_map(|short| Some((*short, view.at(*short)?)));
    let fits = lines.add(None, cells)
        && unfinished.into_iter().all(|(short, copy)| lines.add(Some((short, copy)), |_| {}));
    fits.then_some(lines)
}

/// The most bytes of a digest that is sent in place of a sketch with `size` cells.
fn max_digest_len(view: &View, size: usize, digest_factor: usize) -> usize {
    match view.config.digests {
        Digests::Smallest => (digest_factor * size * CELL_LEN).max(SMALL_DIGEST_LEN),
        Digests::Plain => usize::MAX,
        Digests::Sketch => 0,
    }
}

/// A digest of all participants, or if there is not enough room, of as many as fit.
fn digest(view: &View, rng: &mut Rng, space: usize) -> RequestSections {
    if let Some(digest) = complete_digest(view, space) {
        return digest;
    }
    // The digest begins at a random copy, so that each gets its turn. It does not begin at a random
    // short id: a peer could then choose ids that hide another participant behind them.
    let first = view.random(rng);
    // The range leaves out one number, which is no short id. A digest of the whole circle would be
    // written as a complete one, whose lines begin at 0.
    digest_of(view, Range { first, last: first.wrapping_sub(2) }, space).0
}

fn complete_digest(view: &View, space: usize) -> Option<RequestSections> {
    if view.total() * SHORT_LINE_LEN > space {
        return None;
    }
    let (digest, end) = digest_of(view, Range::COMPLETE, space);
    end.is_none().then_some(digest)
}

/// A digest of the participants in that range, or of the first ones that fit. Returns the short id
/// of the first one that did not fit.
fn digest_of(view: &View, range: Range, space: usize) -> (RequestSections, Option<ShortId>) {
    // The range takes 17 bytes, or one byte if it is complete.
    let range_len = if range == Range::COMPLETE { 1 } else { 17 };
    let mut lines = RequestSections::new(tag::DIGEST, space.saturating_sub(range_len));
    let mut before = digest::LineCodec::start(range);
    let mut end = None;
    for (short, copy) in view.in_range(range) {
        let (generation, max_version) = copy.line();
        let mut next = before;
        let line = DigestLine { short, generation, max_version };
        if !lines.add(Some((short, copy)), |out| next.put(out, &line)) {
            end = Some(short);
            break;
        }
        before = next;
    }
    let last = end.map_or(range.last, |end| end.wrapping_sub(1));
    lines.range = Some(Range { last, ..range });
    (lines, end)
}

/// The participants of which this host lacks updates, or as many of them as fit.
fn want(wanted: &[Wanted<'_>], rng: &mut Rng, space: usize) -> RequestSections {
    let write = |wanted: &[Wanted<'_>]| {
        let (mut lines, mut before) =
            (RequestSections::new(tag::WANT, space), want::LineCodec::default());
        let fits = |wanted: &&Wanted<'_>| {
            let copy = wanted.copy.map(|copy| (wanted.line.short, copy));
            let mut next = before;
            let fits = lines.add(copy, |out| next.put(out, &wanted.line));
            before = if fits { next } else { before };
            fits
        };
        let count = wanted.iter().take_while(fits).count();
        (lines, count)
    };
    let (lines, count) = write(wanted);
    if count == wanted.len() {
        return lines;
    }
    // Begin at a random participant, so that each gets its turn.
    let start = rng.usize(..wanted.len());
    let some = wanted[start..].iter().chain(&wanted[..start]).take(count.max(1));
    let mut some: Vec<Wanted<'_>> = some.copied().collect();
    some.sort_unstable_by_key(|wanted| wanted.line.short);
    write(&some).0
}

/// Lines about copies, and beside them what is unfinished of these copies.
#[derive(Debug)]
struct RequestSections {
    /// The tag of the first section.
    tag: u64,
    /// Only in a digest: the participants that it covers.
    range: Option<Range>,
    body: Vec<u8>,
    catch_up: Vec<u8>,
    fragments: Vec<u8>,
    space: usize,
}

impl RequestSections {
    fn new(tag: u64, space: usize) -> Self {
        let body = Vec::with_capacity(INITIAL_CAPACITY);
        RequestSections {
            tag,
            range: None,
            body,
            catch_up: Vec::new(),
            fragments: Vec::new(),
            space,
        }
    }

    /// Append what `line` appends, and what is unfinished of the copy. If there is not enough room,
    /// nothing is appended, and this returns `false`.
    fn add(&mut self, copy: Option<(ShortId, &Replica)>, line: impl FnOnce(&mut Vec<u8>)) -> bool {
        let RequestSections { body, catch_up, fragments, space, .. } = self;
        let before = (body.len(), catch_up.len(), fragments.len());
        line(body);
        if let Some((short, copy)) = copy.filter(|(_, copy)| copy.is_unfinished()) {
            if let Some(progress) = copy.catch_up() {
                CatchUpLine { short, catch_up: progress }.put(catch_up);
            }
            if let Some(fragment) = &copy.extras.partial {
                let (version, len) = (fragment.version(), fragment.len() as u64);
                FragmentLine { short, version, len }.put(fragments);
            }
        }
        let fits = HEADS_LEN + body.len() + catch_up.len() + fragments.len() <= *space;
        if !fits {
            body.truncate(before.0);
            catch_up.truncate(before.1);
            fragments.truncate(before.2);
        }
        fits
    }

    /// Append the lines as sections.
    fn put(self, out: &mut Writer) {
        let RequestSections { tag, range, body, catch_up, fragments, .. } = self;
        out.section(tag, usize::MAX, body.len(), |out, _| {
            range.iter().for_each(|range| range.put(out));
            out.extend_from_slice(&body);
        });
        for (tag, lines) in [(tag::CATCH_UP, catch_up), (tag::FRAGMENTS, fragments)] {
            out.section(tag, usize::MAX, lines.len(), |out, _| out.extend_from_slice(&lines));
        }
    }
}

/// Append a sample of participants, and when each was last known to be alive: the host itself, and
/// some others, `first` before all. They take at most `room` bytes. A host without a clock appends
/// nothing.
fn heard(
    view: &View,
    first: Option<(ShortId, &Replica)>,
    rng: &mut Rng,
    out: &mut Vec<u8>,
    space: usize,
) {
    let Some(now) = view.now_ms() else {
        return;
    };
    let line = |short, copy: &Replica, age_ms, version| HeardLine {
        short,
        generation: copy.generation as u16,
        age_ms,
        version,
    };
    // The clock stands still between two ticks. Without this, an age would shrink on its way.
    let step = view.clock.map_or(0, |clock| clock.step_ms);
    // Begin at a random participant, not at a random short id, as digests do.
    let start = view.nth(rng.usize(..view.count())).unwrap_or(0);
    let ring = Range { first: start, last: start.wrapping_sub(1) };
    let is_first = |short| first.is_some_and(|(first, _)| first == short);
    let others = view
        .participants_in(ring)
        .take(MAX_HEARD_CANDIDATES)
        .filter(|(short, _)| !is_first(*short));
    let others = first.into_iter().chain(others).filter_map(|(short, copy)| {
        let evidence = copy.extras.evidence.as_ref()?;
        // A participant without a clock never says how far it is, but it is alive all the same.
        let (at, version) = evidence.seen.or(evidence.heard_at.map(|at| (at, 0)))?;
        Some(line(short, copy, now.saturating_sub(at).saturating_add(step), version))
    });
    let own = line(view.own_short(), view.own(), 0, view.own().max_version);
    let (mut lines, mut len, mut body) = (Vec::new(), 0, Vec::new());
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
