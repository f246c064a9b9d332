//! Builds an outgoing message, and divides its budget between the updates for the peer and this
//! host's request.

use alloc::vec::Vec;

use fastrand::Rng;

use crate::maps::log::checksum::Checksum;
use crate::round::apply::Applied;
use crate::round::compare::{Coverage, Missing, Summary};
use crate::round::decide::Payload;
use crate::round::describe::{MAX_STATUS_LEN, MIN_REQUEST_LEN, Opening, Request, describe};
use crate::round::lack::Lack;
use crate::round::resume::{Position, Progress};
use crate::round::select::{DeltaBudget, Omitted, Order, select};
use crate::round::terms::{Pushes, StreamTerms, Terms};
use crate::shared::vouch::Vouching;
use crate::state::held::Held;
use crate::state::view::View;
use crate::stream::control::ReceivedPush;
use crate::wire::bounds::{EVICTED, MIN_BUDGET};
use crate::wire::extensions::Extensions;
use crate::wire::message::{Kind, Message, More, Writer};
use crate::wire::push::Features;
use crate::wire::rates::Rates;
use crate::wire::short::ShortId;
use crate::wire::time::{Time, VISITOR_PREFIX};
use crate::wire::unheard::MAX_UNHEARD;

/// The minimum budget at which space is always reserved for the status sections (`heard` and
/// `acked`). With a smaller budget, only the request has reserved space.
const MIN_BUDGET_FOR_STATUS: usize = 1024;

/// The number of bytes reserved for the request and the status sections together.
const MIN_DESCRIPTION_LEN: usize = MIN_REQUEST_LEN + MAX_STATUS_LEN;

/// The maximum size of the updates in a Syn, in bytes. It is small because the peer may already
/// have received these updates from another host.
const MAX_SYN_DELTA_LEN: usize = 4096;

impl View {
    /// Builds the Syn that starts a round.
    pub fn syn(&self, opening: &Opening, terms: &Terms) -> Vec<u8> {
        let request = opening.request.clone();
        let missing = opening.held.and_then(|held| self.own_updates(held));
        let offering = terms.stream.filter(|stream| stream.pushes == Pushes::Offered);
        let contents = Draft {
            kind: Kind::Syn,
            peer: None,
            missing: missing.into_iter().collect(),
            shared_first: true,
            until: None,
            announces: offering.map(|stream| stream.offer).unwrap_or_default(),
            time: None,
            rates: opening.rates,
            progress: terms.stream.map(|_| Progress::default()),
            request,
            vouching: Vouching::for_syn(self, terms, opening.objections.clone()),
        };
        write(self, contents, opening.seed, terms).bytes
    }

    /// Returns this host's own updates after version `held`, to be sent in a Syn.
    ///
    /// Returns `None` if there are none, if they are too large, or if the map was compacted past
    /// `held`. The peer then requests any missing updates in its SynAck.
    pub(crate) fn own_updates(&self, held: u64) -> Option<Missing<'_>> {
        let copy = self.own();
        // If `held` is below `gc_version`, the peer would also need a keep list.
        let is_simple = (copy.gc_version..copy.max_version).contains(&held);
        let updates = is_simple.then(|| copy.sendable_after(held))?;
        let (short, payload) = (self.own_short(), Payload::Updates(held));
        let missing = Missing { short, copy: Held::Map(copy), payload, updates, partial: None };
        (missing.len() <= MAX_SYN_DELTA_LEN).then_some(missing)
    }
}

/// The answer to a message.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Answer {
    /// The message to send back to the peer, or `None` if the round is over.
    pub message: Option<Vec<u8>>,
    /// Whether to start another round immediately: the received message contained new updates, and
    /// the peer has more. This is set at only one of the two hosts, even if both lack updates.
    pub again: bool,
    /// Whether the peer will answer `message`.
    pub(crate) asks: bool,
    /// The sender of the received message.
    pub(crate) peer: ShortId,
    /// On a stream, the position from which `message` requests the remaining updates.
    pub(crate) asked: Option<Position>,
    /// On a stream, the state of the round if `message` omits updates.
    pub(crate) progress: Option<Progress>,
    pub(crate) learned: Learned,
    /// Whether the received message came from another process that uses this host's id.
    pub(crate) is_for_twin: bool,
    /// Whether the received message arrived on a read-only exchange.
    pub(crate) is_for_follower: bool,
    /// What the sender of the received message has announced.
    pub(crate) features: Features,
    /// Whether the received message advanced any copy.
    pub(crate) is_news: bool,
    /// Whether the received message was the first to show a ledger that this host lacks.
    pub(crate) is_first_ledger: bool,
    /// Set if the received message was a push.
    pub(crate) push: Option<ReceivedPush>,
    /// On a stream, the updates that the received message has shown the peer to lack.
    pub(crate) lacks: Vec<Lack>,
}

impl Answer {
    /// Whether the received message came from another process that uses this host's id. Such a
    /// message is not answered.
    pub const fn is_for_twin(&self) -> bool {
        self.is_for_twin
    }

    /// Whether the received message was a push, which is not part of any round.
    pub const fn is_for_push(&self) -> bool {
        self.push.is_some()
    }

    /// Whether the received message contained updates that were new to this host.
    pub const fn is_for_news(&self) -> bool {
        self.is_news
    }

    /// Whether the received message came from a read-only exchange, which drops all updates.
    pub const fn is_for_read_only_peer(&self) -> bool {
        self.features.is_read_only
    }

    /// The generation of this host's id in the digest or sketch of the received message.
    #[doc(hidden)]
    pub fn shown_generation(&self) -> Option<u64> {
        self.learned.own.map(|(generation, _)| generation)
    }

    /// Takes the updates that the received message has shown the peer of a stream to lack.
    #[doc(hidden)]
    pub fn take_lacks(&mut self) -> Vec<Lack> {
        core::mem::take(&mut self.lacks)
    }

    /// Whether the peer will reply to this answer. If not, the round is complete.
    pub const fn asks(&self) -> bool {
        self.asks
    }
}

/// Results of the read-only answer step, which [`Host::learn`](crate::Host::learn) then stores in
/// the host.
#[derive(Debug, Default)]
pub(crate) struct Learned {
    /// The generation and version of the peer's copy of this host's map.
    pub(crate) own: Option<(u64, u64)>,
    /// The estimated number of generations and versions that differed between the two hosts.
    pub(crate) differences: Option<usize>,
    /// The version and checksum of this host's own map. Set if the answer contains updates of any
    /// participant.
    pub(crate) sent: Option<(u64, Option<Checksum>)>,
    /// The budget needed to send the largest update unfragmented, or 0 if no update is too large.
    pub(crate) room_needed: usize,
    /// Whether the message has shown that this host has all shared writes of the peer.
    pub(crate) lacks_no_shared_key: bool,
    /// The budget for the answer, unless the message is on a stream.
    pub(crate) datagram_budget: Option<usize>,
    /// Whether some updates did not fit into the answer.
    pub(crate) has_omitted: bool,
}

/// The inputs from which an [`Answer`] is built.
#[derive(Debug)]
pub(crate) struct AnswerBuilder<'a, 'm> {
    pub(crate) message: &'m Message<'m>,
    pub(crate) applied: Applied,
    pub(crate) summary: Summary,
    /// The updates that the peer lacks.
    pub(crate) missing: Vec<Missing<'a>>,
    /// The request of this host.
    pub(crate) request: Request,
    pub(crate) vouching: Vouching,
}

impl AnswerBuilder<'_, '_> {
    /// Builds the answer. Its `message` is `None` if nothing needs to be sent.
    pub(crate) fn write(mut self, view: &View, terms: &Terms) -> Answer {
        let again = self.applied.is_news && self.message.more.is_some();
        let differences = differences(self.message, self.summary);
        let learned = Learned { own: self.summary.own, differences, ..Learned::default() };
        let features =
            terms.stream.and_then(|_| Extensions::features(self.message)).unwrap_or_default();
        if terms.stream.is_some_and(|stream| stream.is_pull) {
            // In pull mode, the initiator sends no updates.
            self.missing.clear();
        }
        if view.own().max_version == 0 && view.id().starts_with(VISITOR_PREFIX) {
            // A visitor that outlives its cluster must not bring the old state into the next one.
            self.missing.retain(|Missing { copy, payload, .. }| {
                matches!(payload, Payload::HeaderOnly(EVICTED))
                    || copy.write().is_some_and(|write| write.writer == view.id())
            });
        }
        let asked = terms.stream.and_then(|stream| self.ask_for_rest(view, stream));
        if !self.needs_answer(terms) {
            let peer = self.applied.peer;
            return Answer { again, peer, learned, features, ..Answer::default() };
        }
        let AnswerBuilder { message, applied, summary, missing, request, vouching } = self;
        let kind = if message.kind == Kind::Syn { Kind::SynAck } else { Kind::Ack };
        let peer = Some((message.sender.short, message.sender.generation));
        // `until` makes the peer request more updates, which is pointless in pull mode.
        let sends_updates = terms.stream.is_some_and(|stream| !stream.is_pull);
        let until =
            summary.until.into_iter().chain(summary.missing_until).min().filter(|_| sends_updates);
        let is_request = !request.is_empty();
        // If the peer refuses this host's shared writes, they lose their priority. Otherwise they
        // would fill every message, and the peer would never receive anything else.
        let is_refused = message.refused.is_some_and(|refused| *refused.writer == *view.id());
        let shared_first = !is_refused;
        let in_sync = if until.is_none() { view.total().saturating_sub(missing.len()) } else { 0 };
        let progress =
            terms.stream.map(|stream| Progress::after(message, stream.progress, in_sync));
        let announces = terms.stream.filter(|_| kind == Kind::SynAck);
        let announces = announces.map(|stream| stream.offer.agree(features));
        let lacks = missing.iter().filter(|_| terms.is_stream()).filter_map(Lack::of).collect();
        let shows_time = kind == Kind::SynAck
            && terms.is_stream()
            && message.sender.id.starts_with(VISITOR_PREFIX);
        let time_ms = shows_time.then(|| Some(view.current_clock()?.wall_ms)).flatten();
        let contents = Draft {
            kind,
            peer,
            missing,
            shared_first,
            until,
            announces: announces.unwrap_or_default(),
            time: time_ms.map(|ms| (ms, view.peer_scope.as_ref().map(|_| applied.permanent_keys))),
            rates: applied
                .rates
                .filter(|_| kind == Kind::SynAck && Extensions::rates(message).is_some()),
            progress,
            request,
            vouching,
        };
        let EncodedMessage { bytes, has_updates, more, truncated, room_needed } =
            write(view, contents, applied.seed, terms);
        let own = view.own();
        let sent = has_updates.then(|| (own.max_version, own.log.checksum()));
        Answer {
            message: Some(bytes),
            // An answer with a truncated delta makes the peer start another round. If this host
            // started one too, the number of rounds would double each time.
            again: again && !(has_updates && more.is_some()),
            asks: is_request || more.is_some_and(|more| more.from.is_some()),
            peer: message.sender.short,
            asked,
            progress: more.and(progress).map(|progress| progress.truncated_at(truncated)),
            learned: Learned { sent, room_needed, has_omitted: more.is_some(), ..learned },
            features,
            lacks,
            ..Answer::default()
        }
    }

    /// Requests the remaining updates if this end of a stream has not received all of them. Returns
    /// the position at which the request starts.
    fn ask_for_rest(&mut self, view: &View, stream: StreamTerms) -> Option<Position> {
        let AnswerBuilder { message, summary, applied, missing, .. } = self;
        let rest = Position::after(stream.asked, view, message, summary.until, applied.is_news)?;
        // A message has only one request, so this one replaces the want. It must therefore start no
        // later than the first wanted participant.
        let first = match &self.request {
            Request::Want(wanted) => wanted.first().map(|wanted| wanted.line.short),
            _ => None,
        };
        // Some peers ignore the `more` section of a SynAck that has a digest. So that digest must
        // also cover the updates that may be omitted.
        let offered = missing.iter().map(|missing| missing.short).min();
        let first = first.into_iter().chain(offered.filter(|_| message.kind == Kind::Syn)).min();
        let from = first.filter(|first| *first < rest.short).map_or(rest, Position::start);
        self.request = Request::Rest(from.short);
        Some(from)
    }

    /// Whether the peer expects an answer, or this host has updates or a request to send.
    fn needs_answer(&self, terms: &Terms) -> bool {
        if terms.is_stream() {
            return self.message.asks();
        }
        let has_news = !self.missing.is_empty()
            || !self.request.is_empty()
            || !self.vouching.objections.is_empty();
        terms.budget > 0 && (self.message.kind == Kind::Syn || has_news)
    }
}

/// Estimates how many generations and versions differed between the two hosts. Returns `None` if
/// the message allows no estimate.
fn differences(message: &Message<'_>, summary: Summary) -> Option<usize> {
    let numbers = |from: u64| if from == 0 { 2 } else { 1 };
    match summary.coverage {
        Coverage::Complete => Some(summary.differences),
        Coverage::PartialSketch { undecoded } => Some(summary.differences + undecoded),
        // The peer did the comparison, so its delta, want and `more` sections add up to all
        // differences.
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

/// The contents of an outgoing message, before they are fitted into the budget.
#[derive(Debug)]
struct Draft<'a> {
    kind: Kind,
    /// The short id and the generation of the peer, if it is known.
    peer: Option<(ShortId, u64)>,
    /// The updates that the peer lacks.
    missing: Vec<Missing<'a>>,
    /// Whether shared keys take priority if not all updates fit.
    shared_first: bool,
    /// If set, `missing` is complete only for short ids below this one.
    until: Option<ShortId>,
    /// What to announce about this end of the stream.
    announces: Features,
    /// The time and the number of keys to show to a visitor.
    time: Option<(u64, Option<u64>)>,
    rates: Option<Rates>,
    /// The state of the round, or `None` for a datagram.
    progress: Option<Progress>,
    request: Request,
    vouching: Vouching,
}

/// An encoded message, and a summary of its contents.
#[derive(Debug)]
struct EncodedMessage {
    bytes: Vec<u8>,
    has_updates: bool,
    /// The `more` section, if updates were omitted.
    more: Option<More>,
    /// On a stream, the participant at which the message became full.
    truncated: Option<ShortId>,
    /// The budget needed to send the largest update unfragmented, or 0 if no update is too large.
    room_needed: usize,
}

/// Encodes and packs a message. `seed` determines all random choices.
fn write(view: &View, contents: Draft<'_>, seed: u64, terms: &Terms) -> EncodedMessage {
    let Draft { kind, peer, missing, shared_first, until, announces, time, progress, .. } =
        contents;
    let Draft { request, vouching, .. } = contents;
    let (rng, is_stream) = (&mut Rng::with_seed(seed), terms.is_stream());
    let budget = terms.budget.max(MIN_BUDGET);
    let mut out = Writer::new(kind, view.cluster, view.sender(), budget);
    if kind == Kind::Syn && terms.stream.is_some_and(|stream| stream.is_pull) {
        out.pull();
    }
    let scope = view.own_scope.as_ref().filter(|_| is_stream);
    let rates = contents.rates.filter(|_| !is_stream);
    // A host without a node saves these bytes until the section can matter.
    let keeps_lasting = view.is_node() || view.shared.len() >= view.config.remembered;
    let unheard = missing.iter().filter(|missing| is_stream && view.is_unheard(&missing.copy));
    let unheard = Vec::from_iter(unheard.map(|missing| missing.short).take(MAX_UNHEARD));
    let mut extensions = Extensions {
        features: announces,
        time: time.map(|(wall_ms, permanent_keys)| Time { wall_ms, permanent_keys }),
        ledger: vouching.section(view, seed),
        objections: vouching.objections,
        scope,
        rates,
        keeps_lasting,
        unheard,
        ..Extensions::default()
    };
    let space = out.remaining() - More::LEN - extensions.required_len();
    let reserved =
        if budget < MIN_BUDGET_FOR_STATUS { MIN_REQUEST_LEN } else { MIN_DESCRIPTION_LEN };
    let max_delta = space - reserved;
    let for_updates = match request {
        // On a stream, the want takes priority: it is sent only once per round, whereas updates can
        // follow in later messages.
        Request::Want(_) | Request::Nothing if is_stream => 0,
        _ => space_for_updates(&missing, space, max_delta),
    };
    // The digest of a large state would fill the message. A want must stay whole.
    let for_extensions = match request {
        Request::Want(_) => 0,
        _ => extensions.wanted_len().min(max_delta.saturating_sub(for_updates) / 2),
    };
    let (start, for_request) = (out.len(), space - for_updates - for_extensions);
    out.within(for_request, |out| describe(out, view, &request, peer, rng, is_stream));
    // The delta must precede the request and status sections on the wire, so set those aside. Most
    // messages have no delta and skip this copy.
    let has_more = !missing.is_empty() || until.is_some();
    let description = if has_more { out.split_off(start) } else { Vec::new() };

    let start = out.len();
    let delta_budget = DeltaBudget { bytes: space - description.len(), max_delta };
    let order = Order { ordering: view.config.ordering, shared_first };
    let omitted = select(&mut out, missing, order, rng, delta_budget, progress);
    let has_updates = out.len() > start;
    let more = more(&omitted, until, is_stream);
    more.into_iter().for_each(|more| out.more(more));
    out.append(&description);
    if kind == Kind::Syn || !request.is_empty() {
        extensions.padded_len = terms.padded_len(request.expects_in_sync());
    }
    extensions.put(&mut out);
    // The budget at which the largest update would fit as the only update in a message.
    let needed = budget - max_delta + omitted.largest;
    let is_too_large = needed > terms.full_budget;
    let room_needed = if is_too_large { needed + view.config.seal_len() } else { 0 };
    let bytes = terms.pack(out.finish(), has_updates, seed);
    EncodedMessage { bytes, has_updates, more, truncated: omitted.truncated, room_needed }
}

/// Returns the number of bytes to reserve for updates: their total size, capped at half of `space`.
/// If a participant's next update needs more than that, and fits into `max_delta`, its size is
/// reserved instead.
fn space_for_updates(missing: &[Missing<'_>], space: usize, max_delta: usize) -> usize {
    let all = missing.iter().fold(0, |sum: usize, missing| sum.saturating_add(missing.len()));
    let next = missing.iter().map(Missing::next_len).filter(|len| *len <= max_delta).max();
    all.min(space / 2).max(next.unwrap_or(0))
}

/// Returns the `more` section, if updates were omitted. On a stream, it makes the peer resume at
/// the omitted updates or at `until`, the end of the comparison, whichever is lower.
fn more(omitted: &Omitted, until: Option<ShortId>, is_stream: bool) -> Option<More> {
    let from = omitted.from.into_iter().chain(until).min().filter(|_| is_stream);
    let is_truncated = omitted.from.is_some() || from.is_some();
    is_truncated.then_some(More { left: omitted.numbers, from })
}
