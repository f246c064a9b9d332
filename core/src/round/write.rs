//! Builds an outgoing message, and divides its budget between the updates for the peer and this
//! host's request.

use alloc::vec::Vec;

use fastrand::Rng;

use crate::round::compare::Missing;
use crate::round::describe::{MAX_STATUS_LEN, MIN_REQUEST_LEN, Request, describe};
use crate::round::resume::Progress;
use crate::round::select::{DeltaBudget, Omitted, Order, select};
use crate::round::terms::Terms;
use crate::state::view::View;
use crate::wire::bounds::MIN_BUDGET;
use crate::wire::extensions::Extensions;
use crate::wire::message::{Kind, More, Writer};
use crate::wire::short::ShortId;
use crate::wire::swept::Swept;

/// The minimum budget at which space is always reserved for the status sections (`heard` and
/// `acked`). With a smaller budget, only the request has reserved space.
const MIN_BUDGET_FOR_STATUS: usize = 1024;

/// The number of bytes reserved for the request and the status sections together.
const MIN_DESCRIPTION_LEN: usize = MIN_REQUEST_LEN + MAX_STATUS_LEN;

/// The contents of an outgoing message, before they are fitted into the budget.
#[derive(Debug)]
pub(super) struct Draft<'a> {
    pub(super) kind: Kind,
    /// The short id and the generation of the peer, if it is known.
    pub(super) peer: Option<(ShortId, u64)>,
    /// The updates that the peer lacks.
    pub(super) missing: Vec<Missing<'a>>,
    /// Whether the peer may lack further updates than these.
    pub(super) has_more: bool,
    /// Whether shared keys take priority if not all updates fit.
    pub(super) shared_first: bool,
    /// If set, `missing` is complete only for short ids below this one.
    pub(super) until: Option<ShortId>,
    /// The state of the round, or `None` for a datagram.
    pub(super) progress: Option<Progress>,
    pub(super) request: Request,
}

/// An encoded message, and a summary of its contents.
#[derive(Debug)]
pub(super) struct EncodedMessage {
    pub(super) bytes: Vec<u8>,
    pub(super) has_updates: bool,
    /// The `more` section, if updates were omitted.
    pub(super) more: Option<More>,
    /// On a stream, the participant at which the message became full.
    pub(super) truncated: Option<ShortId>,
    /// The budget needed to send the largest update unfragmented, or 0 if no update is too large.
    pub(super) room_needed: usize,
}

/// Encodes and packs a message. `seed` determines all random choices.
pub(super) fn write(
    view: &View,
    draft: Draft<'_>,
    extensions: &mut Extensions<'_>,
    seed: u64,
    terms: &Terms,
) -> EncodedMessage {
    let Draft { kind, peer, mut missing, shared_first, until, progress, request, .. } = draft;
    let rng = &mut Rng::with_seed(seed);
    let resumes = terms.policy.resumes;
    let budget = terms.budget.max(MIN_BUDGET);
    let mut out = Writer::new(kind, view.env.cluster, view.sender(), budget);
    if kind == Kind::Syn && terms.stream.is_pull {
        out.pull();
    }
    if missing.iter().any(|missing| missing.age.is_some()) {
        extensions.ages.get_or_insert_default();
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
    // The digest of a large state would fill the message. A want must stay whole.
    let for_extensions = match request {
        Request::Want(_) => 0,
        _ => extensions.wanted_len().min(max_delta.saturating_sub(for_updates) / 2),
    };
    let (start, for_request) = (out.len(), space - for_updates - for_extensions);
    out.within(for_request, |out| describe(out, view, &request, peer, rng, resumes));
    // The delta must precede the request and status sections on the wire, so set those aside. Most
    // messages have no delta and skip this copy.
    let has_more = !missing.is_empty() || until.is_some();
    let description = if has_more { out.split_off(start) } else { Vec::new() };

    let start = out.len();
    let bytes = (space - description.len()).min(delta_limit(&missing, terms.stream.backlog_bytes));
    let delta_budget = DeltaBudget { bytes, max_delta };
    let order = Order {
        ordering: view.env.config.ordering,
        shared_first,
        start: extensions.swept.map(|it| it.first),
    };
    let omitted = select(&mut out, &mut missing, order, rng, delta_budget, progress);
    if let Some(ages) = &mut extensions.ages {
        ages.lines.splice(..0, missing.iter().filter_map(Missing::put_age).cloned());
    }
    let has_updates = out.len() > start;
    if let Some((Swept { first, next }, rank)) = extensions.swept.as_mut().zip(omitted.rank) {
        *next = first.wrapping_add(rank.min(next.wrapping_sub(*first)));
    }
    let more =
        more(&omitted, until, resumes).or(draft.has_more.then_some(More { left: 1, from: None }));
    more.into_iter().for_each(|more| out.more(more));
    out.append(&description);
    if kind == Kind::Syn || !request.is_empty() {
        extensions.padded_len = terms.padded_len(request.expects_in_sync());
    }
    extensions.put(&mut out);
    // The budget at which the largest update would fit as the only update in a message.
    let needed = budget - max_delta + omitted.largest;
    let is_too_large = needed > terms.full_budget;
    let room_needed = if is_too_large { needed + view.env.config.seal_len() } else { 0 };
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

/// Returns the size of a delta with all other updates and `max` bytes of backlogs, if it has any.
fn delta_limit(missing: &[Missing<'_>], max: usize) -> usize {
    if max == usize::MAX || !missing.iter().any(Missing::is_backlog) {
        return usize::MAX;
    }
    let others = missing.iter().filter(|it| !it.is_backlog());
    others.map(Missing::len).fold(max, usize::saturating_add)
}

/// Returns the `more` section, if updates were omitted. On a stream, it makes the peer resume at
/// the omitted updates or at `until`, the end of the comparison, whichever is lower.
fn more(omitted: &Omitted, until: Option<ShortId>, resumes: bool) -> Option<More> {
    let from = if resumes { omitted.from.into_iter().chain(until).min() } else { None };
    let is_truncated = omitted.from.is_some() || from.is_some();
    is_truncated.then_some(More { left: omitted.numbers, from })
}
