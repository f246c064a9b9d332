//! Writes one message: the updates that the peer lacks and the request of this host share its room.

use alloc::vec::Vec;

use fastrand::Rng;

use crate::exchange::apply::Applied;
use crate::exchange::compare::{Coverage, Missing, Summary};
use crate::exchange::decide::Payload;
use crate::exchange::describe::{MAX_STATUS_LEN, MIN_REQUEST_LEN, Opening, Request, describe};
use crate::exchange::resume::Position;
use crate::exchange::select::{DeltaBudget, Omitted, Order, select};
use crate::exchange::terms::{StreamTerms, Terms};
use crate::log::checksum::Checksum;
use crate::replica::view::View;
use crate::wire::bounds::MIN_BUDGET;
use crate::wire::message::{Kind, Message, More, Writer, tag};
use crate::wire::short::ShortId;

/// From this budget on, every message has room for a full description beside its updates. In a
/// smaller one, updates can leave room for a request only.
const MIN_BUDGET_FOR_STATUS: usize = 1024;

/// The room that updates leave at least to the description of this host.
const MIN_DESCRIPTION_LEN: usize = MIN_REQUEST_LEN + MAX_STATUS_LEN;

/// The most bytes of the updates in a Syn. The peer can have received them from others by now.
const MAX_SYN_DELTA_LEN: usize = 4096;

/// The most bytes of the section that says that something was left out.
const MORE_LEN: usize = 20;

impl View {
    /// The Syn that begins a round.
    pub fn syn(&self, opening: &Opening, terms: &Terms) -> Vec<u8> {
        let request = opening.request.clone();
        let missing = opening.held.and_then(|held| self.own_updates(held));
        let contents = Contents {
            kind: Kind::Syn,
            peer: None,
            missing: missing.into_iter().collect(),
            shared_first: true,
            until: None,
            request,
        };
        write(self, contents, opening.seed, terms).bytes
    }

    /// The updates of this host's own map after that version, for a Syn. `None`: there are none, or
    /// too many. The peer then asks for what it lacks.
    pub(crate) fn own_updates(&self, held: u64) -> Option<Missing<'_>> {
        let copy = self.own();
        // After a compaction, a keep list would have to go with them.
        let is_simple = (copy.gc_version..copy.max_version).contains(&held);
        let updates = is_simple.then(|| copy.sendable_after(held))?;
        let (short, payload) = (self.own_short(), Payload::Updates(held));
        let missing = Missing { short, copy, payload, updates, partial: None };
        (missing.len() <= MAX_SYN_DELTA_LEN).then_some(missing)
    }
}

/// The answer to a message.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Answer {
    /// The message to send back to the peer. `None`: the round is over.
    pub message: Option<Vec<u8>>,
    /// The peer has more updates, and this message brought new ones. So it is worth starting
    /// another round at once. Only one of the two hosts says so, even if both lack updates.
    pub again: bool,
    /// The peer will answer this message.
    pub(crate) asks: bool,
    /// The sender of the message.
    pub(crate) peer: ShortId,
    /// On a stream: this message asks for everything from this position on.
    pub(crate) asked: Option<Position>,
    pub(crate) learned: Learned,
    /// Another process with the id of this host has sent the message.
    pub(crate) is_for_twin: bool,
}

impl Answer {
    /// Whether another process with the id of this host has sent the message. It gets no answer.
    pub const fn is_for_twin(&self) -> bool {
        self.is_for_twin
    }

    /// Whether the peer will answer the message. If not, the round is complete.
    pub const fn asks(&self) -> bool {
        self.asks
    }
}

/// The facts that a host remembers after a message. [`Host::learn`](crate::Host::learn) takes it.
#[derive(Debug, Default)]
pub(crate) struct Learned {
    /// The generation and version of this host's own state that the peer holds.
    pub(crate) own: Option<(u64, u64)>,
    /// About how many numbers differed between the two hosts.
    pub(crate) differences: Option<usize>,
    /// The version and checksum of this host's own map, if the answer contains updates of anybody.
    pub(crate) sent: Option<(u64, Option<Checksum>)>,
    pub(crate) room_needed: usize,
}

/// Everything from which an answer is made.
#[derive(Debug)]
pub(crate) struct AnswerBuilder<'a, 'm> {
    pub(crate) message: &'m Message<'m>,
    pub(crate) applied: Applied,
    pub(crate) summary: Summary,
    /// The updates that the peer lacks.
    pub(crate) missing: Vec<Missing<'a>>,
    /// The request of this host.
    pub(crate) request: Request<'a>,
}

impl AnswerBuilder<'_, '_> {
    /// Write the answer, if there is one.
    pub(crate) fn write(mut self, view: &View, terms: &Terms) -> Answer {
        let again = self.applied.is_news && self.message.more.is_some();
        let differences = differences(self.message, self.summary);
        let learned = Learned { own: self.summary.own, differences, ..Learned::default() };
        if terms.stream.is_some_and(|stream| stream.is_pull) {
            // This end only receives.
            self.missing.clear();
        }
        let asked = terms.stream.and_then(|stream| self.ask_for_rest(view, stream));
        if !self.needs_answer(terms) {
            return Answer { again, peer: self.applied.peer, learned, ..Answer::default() };
        }
        let AnswerBuilder { message, applied, summary, missing, request } = self;
        let kind = if message.kind == Kind::Syn { Kind::SynAck } else { Kind::Ack };
        let peer = Some((message.sender.short, message.sender.generation));
        // A host that sends no updates leaves none out.
        let sends_updates = terms.stream.is_some_and(|stream| !stream.is_pull);
        let until =
            summary.until.into_iter().chain(summary.missing_until).min().filter(|_| sends_updates);
        let is_request = !request.is_empty();
        // The peer would refuse the same keys again and again, and never receive anything else.
        let is_refused = message.refused.is_some_and(|refused| *refused.writer == *view.id());
        let shared_first = !is_refused;
        let contents = Contents { kind, peer, missing, shared_first, until, request };
        let Written { bytes, has_updates, more, room_needed } =
            write(view, contents, applied.seed, terms);
        let own = view.own();
        let sent = has_updates.then(|| (own.max_version, own.log.checksum()));
        Answer {
            message: Some(bytes),
            // This answer may tell the peer to start another round. If both hosts started one, the
            // number of rounds would double each time.
            again: again && !(has_updates && more.is_some()),
            asks: is_request || more.is_some_and(|more| more.from.is_some()),
            peer: message.sender.short,
            asked,
            learned: Learned { sent, room_needed, ..learned },
            is_for_twin: false,
        }
    }

    /// If this end of a stream has not received everything, ask for the rest. Returns the position
    /// from which it asks.
    fn ask_for_rest(&mut self, view: &View, stream: StreamTerms) -> Option<Position> {
        let AnswerBuilder { message, summary, applied, .. } = self;
        let rest = Position::after(stream.asked, view, message, summary.until, applied.is_news)?;
        // A message has only one request. So this one includes what the host lacks before the rest.
        let first = match &self.request {
            Request::Want(wanted) => wanted.first().map(|wanted| wanted.line.short),
            _ => None,
        };
        let from = first.filter(|first| *first < rest.short).map_or(rest, Position::start);
        self.request = Request::Rest(from.short);
        Some(from)
    }

    /// Whether the peer waits for an answer, or this host has something to tell it.
    fn needs_answer(&self, terms: &Terms) -> bool {
        if terms.is_stream() {
            return self.message.asks();
        }
        let has_news = !self.missing.is_empty() || !self.request.is_empty();
        terms.budget > 0 && (self.message.kind == Kind::Syn || has_news)
    }
}

/// About how many numbers (generations and versions) differed between the two hosts. `None`: the
/// message does not tell.
fn differences(message: &Message<'_>, summary: Summary) -> Option<usize> {
    let numbers = |from: u64| if from == 0 { 2 } else { 1 };
    match summary.coverage {
        Coverage::Complete => Some(summary.differences),
        Coverage::PartialSketch { undecoded } => Some(summary.differences + undecoded),
        // The peer has compared everything, and sends or asks for everything that differs.
        Coverage::Nothing if message.kind == Kind::SynAck => {
            let sent = message.delta.iter().flat_map(|delta| delta.participants());
            let wanted = message.want.iter().flat_map(|want| want.lines());
            let left = message.more.and_then(|more| usize::try_from(more.left).ok()).unwrap_or(0);
            let froms = sent.map(|updates| updates.from).chain(wanted.map(|line| line.from));
            Some(froms.map(numbers).sum::<usize>().saturating_add(left))
        }
        Coverage::Nothing | Coverage::PartialDigest => None,
    }
}

/// The contents of a message.
#[derive(Debug)]
struct Contents<'a> {
    kind: Kind,
    /// The short id and the generation of the peer, if it is known.
    peer: Option<(ShortId, u64)>,
    /// The updates that the peer lacks. They are known only for participants below `until`.
    missing: Vec<Missing<'a>>,
    /// Shared keys go first if there is not enough room.
    shared_first: bool,
    until: Option<ShortId>,
    request: Request<'a>,
}

/// A message that was written.
#[derive(Debug)]
struct Written {
    bytes: Vec<u8>,
    has_updates: bool,
    /// The hint that the message leaves something out.
    more: Option<More>,
    /// The budget that the largest update needs to be sent whole. 0: no update is too large.
    room_needed: usize,
}

/// Write a message.
fn write(view: &View, contents: Contents<'_>, seed: u64, terms: &Terms) -> Written {
    let Contents { kind, peer, missing, shared_first, until, request } = contents;
    let (rng, is_stream) = (&mut Rng::with_seed(seed), terms.is_stream());
    let budget = terms.budget.max(MIN_BUDGET);
    let mut out = Writer::new(kind, view.cluster, view.sender(), budget);
    if kind == Kind::Syn && terms.stream.is_some_and(|stream| stream.is_pull) {
        out.flag(tag::PULL);
    }
    let space = out.remaining() - MORE_LEN;
    let reserved =
        if budget < MIN_BUDGET_FOR_STATUS { MIN_REQUEST_LEN } else { MIN_DESCRIPTION_LEN };
    let max_delta = space - reserved;
    let for_updates = match request {
        // On a stream, updates can follow later. But this host asks only once for what it lacks.
        Request::Want(_) | Request::Nothing if is_stream => 0,
        _ => space_for_updates(&missing, space, max_delta),
    };
    let start = out.len();
    out.within(space - for_updates, |out| describe(out, view, &request, peer, rng, is_stream));
    // Updates come before the description. Most messages have none.
    let has_more = !missing.is_empty() || until.is_some();
    let description = if has_more { out.split_off(start) } else { Vec::new() };

    let start = out.len();
    let delta_budget = DeltaBudget { bytes: space - description.len(), max_delta };
    let order = Order { ordering: view.config.ordering, shared_first };
    let omitted = select(&mut out, missing, order, rng, delta_budget, is_stream);
    let has_updates = out.len() > start;
    let more = more(&omitted, until, is_stream);
    if let Some(more) = &more {
        out.section(tag::MORE, MORE_LEN, 1, |out, _| more.put(out));
    }
    out.append(&description);
    if kind == Kind::Syn || !request.is_empty() {
        terms.pad(&mut out, request.expects_in_sync());
    }
    // With this budget, the largest update would fit if no other one went before it.
    let needed = budget - max_delta + omitted.largest;
    let is_too_large = needed > terms.full_budget;
    let room_needed = if is_too_large { needed + view.config.seal_len() } else { 0 };
    let bytes = terms.pack(out.finish(), has_updates, seed);
    Written { bytes, has_updates, more, room_needed }
}

/// The room that the description of this host must leave to the updates: as much as they take, but
/// at most half of `room`. If a single update needs more, and a message can hold it, it gets that.
fn space_for_updates(missing: &[Missing<'_>], space: usize, max_delta: usize) -> usize {
    let all = missing.iter().fold(0, |sum: usize, missing| sum.saturating_add(missing.len()));
    let next = missing.iter().map(Missing::next_len).filter(|len| *len <= max_delta).max();
    all.min(space / 2).max(next.unwrap_or(0))
}

/// The hint that updates are left out. On a stream, the peer continues where the delta
/// or the comparison ended, whichever comes first.
fn more(omitted: &Omitted, until: Option<ShortId>, is_stream: bool) -> Option<More> {
    let from = omitted.first.into_iter().chain(until).min().filter(|_| is_stream);
    let is_truncated = omitted.first.is_some() || from.is_some();
    is_truncated.then_some(More { left: omitted.numbers, from })
}
