//! Builds an outgoing message, and divides its budget between the updates for the peer and this
//! host's request.

use alloc::vec::Vec;

use fastrand::Rng;

use crate::maps::perishable::Label;
use crate::round::compare::Missing;
use crate::round::context::Context;
use crate::round::describe::{MAX_STATUS_LEN, MIN_REQUEST_LEN, Request, describe};
use crate::round::put::Labels;
use crate::round::resume::RoundProgress;
use crate::round::select::{DeltaBudget, Order, select};
use crate::round::terms::Terms;
use crate::state::view::View;
use crate::wire::bounds::MIN_BUDGET;
use crate::wire::extensions::Extensions;
use crate::wire::message::{Kind, More, Writer};
use crate::wire::push::Weight;
use crate::wire::short::ShortId;
use crate::wire::swept::Swept;

/// The minimum budget at which space is always reserved for the status sections (`heard` and
/// `acked`). With a smaller budget, only the request has reserved space.
const MIN_BUDGET_FOR_STATUS: usize = 1024;

/// The number of bytes reserved for the request and the status sections together.
const MIN_DESCRIPTION_LEN: usize = MIN_REQUEST_LEN + MAX_STATUS_LEN;

/// The contents of an outgoing message, before they are fitted into the budget.
#[derive(Debug)]
pub(super) struct MessageDraft<'a> {
    pub(super) kind: Kind,
    /// The short id and the generation of the peer, if it is known.
    pub(super) peer: Option<(ShortId, u64)>,
    /// The updates that the peer lacks.
    pub(super) missing: Vec<Missing<'a>>,
    /// Whether shared keys take priority if not all updates fit.
    pub(super) shared_first: bool,
    /// If set, `missing` is complete only for short ids below this one.
    pub(super) until: Option<ShortId>,
    /// The state of the round, or `None` for a datagram.
    pub(super) progress: Option<RoundProgress>,
    pub(super) request: Request,
}

/// Encodes and packs a message, and records in `cx` what has gone into it.
pub(super) fn write(
    view: &View,
    draft: MessageDraft<'_>,
    extensions: &mut Extensions<'_>,
    terms: &Terms,
    cx: &mut Context,
) -> Vec<u8> {
    let MessageDraft { kind, peer, mut missing, shared_first, until, progress, request } = draft;
    let rng = &mut Rng::with_seed(cx.seed);
    let resumes = terms.policy.resumes;
    let budget = terms.budget.max(MIN_BUDGET);
    let mut out = Writer::new(kind, view.env.cluster, view.sender(), budget);
    if kind == Kind::Syn && terms.stream.is_pull {
        out.pull();
    }
    if missing.iter().any(|missing| missing.label.is_some()) {
        Label::reserve(extensions);
    }
    let space = out.remaining() - More::LEN - extensions.required_len();
    let reserved =
        if budget < MIN_BUDGET_FOR_STATUS { MIN_REQUEST_LEN } else { MIN_DESCRIPTION_LEN };
    let max_delta = space - reserved;
    let for_updates = match request {
        // On a stream, the want takes priority: it is sent only once per round, whereas updates can
        // follow in later messages.
        Request::Want(_) | Request::Nothing if resumes => 0,
        _ => space_for_updates(&missing, space, max_delta),
    };
    // Reserve space for optional extensions, or the digest of a large state would fill the message.
    // Reserve none beside a want (a list of requested participants), so as not to truncate it.
    let for_extensions = match request {
        Request::Want(_) => 0,
        _ => extensions.wanted_len().min(max_delta.saturating_sub(for_updates) / 2),
    };
    let start = out.len();
    let for_request = space - for_updates - for_extensions;
    let is_brief = terms.is_brief && (request.expects_in_sync() || cx.is_in_sync());
    out.within(for_request, |out| describe(out, view, &request, peer, is_brief, rng, terms));
    // The delta must precede the request and status sections on the wire, so set those aside. Most
    // messages have no delta and skip this copy.
    let has_more = !missing.is_empty() || until.is_some() || cx.may_lack_more;
    let description = if has_more { out.split_off(start) } else { Vec::new() };

    let start = out.len();
    // An objection that does not fit is dropped, so the updates must leave room for it.
    let free = space - description.len();
    let free = free - extensions.wanted_len().min(free / 2);
    let mut bytes = free;
    // Only a full round can send its updates in several messages.
    if cx.weight == Weight::Full && progress.is_some() {
        // A part is at least as long as its request, or long digests would take most of the time.
        let part = terms.stream.part_bytes.max(terms.received_len);
        bytes = free.min(part).min(delta_limit(&missing, terms.stream.perishable_bytes));
    }
    let delta_budget = DeltaBudget { bytes, max_delta };
    let order = Order {
        ordering: view.env.config.ordering,
        shared_first,
        large_last: terms.policy.defers_large && progress.is_some_and(RoundProgress::is_first),
        start: extensions.swept.map(|it| it.first),
    };
    let omitted = select(&mut out, &mut missing, order, rng, delta_budget, progress);
    let mut labels = Labels::default();
    missing.iter().for_each(|missing| missing.add_labels_to(&mut labels));
    Label::attach(extensions, labels.ages);
    extensions.deadlines = labels.deadlines;
    let has_updates = out.len() > start;
    if let Some((Swept { first, next }, rank)) = extensions.swept.as_mut().zip(omitted.rank) {
        *next = first.wrapping_add(rank.min(next.wrapping_sub(*first)));
    }
    cx.asks = !request.is_empty();
    // On a stream, the peer resumes at the omitted updates or at `until`, whichever is lower.
    let from = if resumes { omitted.from.into_iter().chain(until).min() } else { None };
    let is_truncated = omitted.from.is_some() || from.is_some();
    if is_truncated || cx.may_lack_more {
        out.more(More { left: if is_truncated { omitted.numbers } else { 1 }, from });
        cx.has_omitted = true;
        cx.asks |= from.is_some();
        cx.progress = progress.map(|progress| progress.truncated_at(omitted.truncated));
    }
    out.append(&description);
    if !is_brief && (kind == Kind::Syn || !request.is_empty()) {
        extensions.padded_len = terms.padded_len(request.expects_in_sync());
    }
    extensions.put(&mut out);
    // The budget at which the largest update would fit as the only update in a message.
    let needed = budget - max_delta + omitted.largest;
    if needed > terms.full_budget {
        cx.room_needed = needed + view.env.config.seal_len();
    }
    if has_updates {
        cx.sent = Some((view.own().max_version, view.own().log.checksum()));
    }
    cx.plain_len = out.len();
    terms.pack(out.finish(), has_updates, cx.seed)
}

/// Returns the number of bytes to reserve for updates: their total size, capped at half of `space`.
/// If a participant's next update needs more than that, and fits into `max_delta`, its size is
/// reserved instead.
///
/// The other half is for the request. Otherwise a host with many updates to send would never ask
/// for any.
fn space_for_updates(missing: &[Missing<'_>], space: usize, max_delta: usize) -> usize {
    let all = missing.iter().fold(0, |sum: usize, missing| sum.saturating_add(missing.len()));
    let next = missing.iter().map(Missing::next_len).filter(|len| *len <= max_delta).max();
    all.min(space / 2).max(next.unwrap_or(0))
}

/// Limits a delta with broadcasts (perishable updates) to `max` bytes, plus the other maps' size.
fn delta_limit(missing: &[Missing<'_>], max: usize) -> usize {
    if max == usize::MAX || !missing.iter().any(Missing::is_perishable) {
        return usize::MAX;
    }
    let others = missing.iter().filter(|it| !it.is_perishable());
    others.map(Missing::len).fold(max, usize::saturating_add)
}
