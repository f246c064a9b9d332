//! Turns a comparison into an answer: the updates that the peer lacks, and a request for those that
//! this host lacks. A *want* is a request that names the participants whose updates it asks for.
//!
//! Every Syn gets an answer, even if the hosts are in sync. Silence would look like a dead host,
//! and would confirm no writes.

use alloc::vec::Vec;

use crate::round::compare::{Comparison, ComparisonSummary, Coverage, Missing, Wanted};
use crate::round::context::Context;
use crate::round::cut;
use crate::round::describe::Request;
use crate::round::grant::Grant;
use crate::round::resume::{ResumePoint, RoundProgress};
use crate::round::sweep::SweepFindings;
use crate::round::terms::Terms;
use crate::round::write::{MessageDraft, write};
use crate::state::view::View;
use crate::wire::call::StartStage;
use crate::wire::extensions::Extensions;
use crate::wire::message::{Kind, Message};

/// Builds the answer to `message`, with the `extensions`. Returns `None` if the round is over.
pub(crate) fn answer(
    view: &View,
    message: &Message<'_>,
    found: Comparison<'_>,
    terms: &Terms,
    grant: &Grant,
    extensions: &mut Extensions<'_>,
    cx: &mut Context,
) -> Option<Vec<u8>> {
    let Comparison { mut missing, wants, summary } = found;
    let mut excerpts = Vec::new();
    grant.cut(view, &mut missing, &mut excerpts, terms.budget);

    let mut request = choose_request(view, message, wants, &summary, terms);
    let mut asked = None;
    if terms.policy.resumes
        && let Some(rest) =
            ResumePoint::after(terms.stream.asked, view, message, summary.until, cx.is_news)
    {
        if cut::declines(message, terms) {
            request = Request::Nothing;
            extensions.declines = true;
            cx.declines = true;
        } else {
            let start = start_of_rest(rest, message, &request, &missing);
            request = Request::Rest(start.short);
            asked = Some(start);
        }
    }
    note_findings(view, message, summary, &request, terms, cx);
    extensions.swept = summary.swept;
    let has_news = !request.is_empty() || !missing.is_empty() || extensions.are_worth_a_message();
    if !needs_answer(message, has_news, terms) {
        return None;
    }

    let mut draft = MessageDraft {
        kind: if message.kind == Kind::Syn { Kind::SynAck } else { Kind::Ack },
        peer: Some((message.sender.short, message.sender.generation)),
        missing,
        shared_first: grant.shared_first,
        until: None,
        progress: None,
        request,
    };
    if terms.policy.resumes {
        // `until` makes the peer request more updates. Omit it if this end only receives (pulls).
        if !terms.stream.is_pull {
            draft.until = summary.until.into_iter().chain(summary.missing_until).min();
        }
        let in_sync = match draft.until {
            None => view.held_count().saturating_sub(draft.missing.len()),
            Some(_) => 0,
        };
        draft.progress = Some(RoundProgress::after(message, terms.stream.progress, in_sync));
        cx.asked = asked;
    } else if message.kind == Kind::Syn
        && matches!(summary.coverage, Coverage::PartialSketch { .. })
        && terms.is_sufficient(&summary)
        && !draft.missing.is_empty()
    {
        cx.may_lack_more = true;
    } else if message.kind == Kind::Syn
        && summary.coverage == Coverage::PartialDigest
        && summary.swept.is_none()
    {
        // Only `more` can tell a new gossiper that a host without one has compared just a part.
        let is_for_newcomer = Extensions::stage(message) != StartStage::Ready;
        cx.may_lack_more |= is_for_newcomer && terms.call.is_none();
    }
    let bytes = write(view, draft, extensions, terms, cx);
    // An answer with a truncated delta makes the peer start another round. If this host started one
    // too, the number of rounds would double each time.
    if cx.sent.is_some() && cx.has_omitted {
        cx.sweep.leave_to_peer();
        cx.again = false;
    }
    Some(bytes)
}

/// Records what the comparison means for later rounds.
fn note_findings(
    view: &View,
    message: &Message<'_>,
    summary: ComparisonSummary,
    request: &Request,
    terms: &Terms,
    cx: &mut Context,
) {
    cx.policy = terms.policy;
    cx.budget = terms.full_budget;
    cx.own = summary.own;
    cx.again = cx.is_news && message.more.is_some();
    cx.differences = differences(message, summary);
    cx.is_complete_syn = message.kind == Kind::Syn && summary.coverage == Coverage::Complete;
    cx.is_partial = !matches!(summary.coverage, Coverage::Nothing | Coverage::Complete);
    if terms.policy.sweeps {
        let found = SweepFindings {
            coverage: summary.coverage,
            is_news: cx.is_news,
            has_skipped: cx.has_skipped,
            has_request: !request.is_empty(),
            budget: cx.budget,
        };
        cx.again |= cx.sweep.follow(view, message, found);
    }
}

fn choose_request(
    view: &View,
    message: &Message<'_>,
    wants: Vec<Wanted>,
    summary: &ComparisonSummary,
    terms: &Terms,
) -> Request {
    match message.kind {
        // The peer's sketch was too small to decode. Send a larger sketch or a digest, so that
        // the peer can find the differences.
        Kind::Syn if !terms.is_sufficient(summary) => {
            Request::after_failure(view, message, summary.coverage, terms)
        }
        // The peer only wants to receive.
        Kind::Syn if message.pull => Request::Nothing,
        // Request the updates that this host lacks, according to the comparison.
        Kind::Syn | Kind::SynAck => Request::Want(wants),
        // An Ack never leads to a new want.
        Kind::Ack => Request::Nothing,
    }
}

/// Returns where to start the request for the `rest` of the updates on a stream.
fn start_of_rest(
    rest: ResumePoint,
    message: &Message<'_>,
    request: &Request,
    missing: &[Missing<'_>],
) -> ResumePoint {
    // A message has only one request, so this one replaces the want. It must therefore start no
    // later than the first wanted participant.
    let mut first = match request {
        Request::Want(wanted) => wanted.first().map(|wanted| wanted.line.short),
        _ => None,
    };
    // The request is sent as a digest, and some peers then ignore the SynAck's `more` section,
    // which reports omitted updates. So start no later than the first update that the peer lacks.
    if message.kind == Kind::Syn {
        first = missing.iter().map(|missing| missing.short).chain(first).min();
    }
    match first {
        Some(first) if first < rest.short => ResumePoint::start(first),
        _ => rest,
    }
}

/// Whether the peer expects an answer, or this host has news for it.
fn needs_answer(message: &Message<'_>, has_news: bool, terms: &Terms) -> bool {
    if terms.policy.alternates {
        return message.asks();
    }
    terms.budget > 0 && (message.kind == Kind::Syn || has_news)
}

/// Estimates how many generations and versions differed between the two hosts. Returns `None` if
/// the message allows no estimate.
fn differences(message: &Message<'_>, summary: ComparisonSummary) -> Option<usize> {
    let numbers = |from: u64| if from == 0 { 2 } else { 1 };
    match summary.coverage {
        Coverage::Complete => Some(summary.differences),
        Coverage::PartialSketch { undecoded } => Some(summary.differences + undecoded),
        // The peer did the comparison, so its delta, want and `more` sections add up to all
        // differences.
        Coverage::Nothing if message.kind == Kind::SynAck => {
            let sent = message.updates();
            let wanted = message.want.iter().flat_map(|want| want.lines());
            let left = message.more.and_then(|more| usize::try_from(more.left).ok()).unwrap_or(0);
            let froms = sent.map(|updates| updates.from).chain(wanted.map(|line| line.from));
            Some(froms.map(numbers).sum::<usize>().saturating_add(left))
        }
        Coverage::Nothing | Coverage::PartialDigest => None,
    }
}
