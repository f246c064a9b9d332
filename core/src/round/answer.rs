//! Turns a comparison into an answer: the updates that the peer lacks, and a request for those that
//! this host lacks.

use alloc::vec::Vec;

use crate::maps::log::checksum::Checksum;
use crate::round::apply::Tally;
use crate::round::compare::{Comparison, Coverage, Missing, Summary, Wanted};
use crate::round::describe::Request;
use crate::round::grant::Grant;
use crate::round::pinning;
use crate::round::policy::Policy;
use crate::round::resume::{Position, Progress};
use crate::round::sweep::{Found, Sweep};
use crate::round::terms::Terms;
use crate::round::write::{Draft, EncodedMessage, write};
use crate::state::pins::Pin;
use crate::state::view::View;
use crate::wire::extensions::Extensions;
use crate::wire::message::{Kind, Message};
use crate::wire::short::ShortId;

#[derive(Debug)]
pub(crate) struct Reply {
    /// The message to send back, or `None` if the round is over.
    pub(crate) message: Option<Vec<u8>>,
    /// Whether to start another round immediately.
    pub(crate) again: bool,
    pub(crate) report: Report,
}

/// What the answer has found. That step only reads, so the host and the stream store this later.
#[derive(Debug, Default)]
pub(crate) struct Report {
    /// The sender of the received message.
    pub(crate) peer: ShortId,
    /// Whether the peer will reply to the answer.
    pub(crate) asks: bool,
    /// On a stream, the position from which the answer requests the remaining updates.
    pub(crate) asked: Option<Position>,
    /// On a stream, the state of the round if the answer omits updates.
    pub(crate) progress: Option<Progress>,
    /// The generation and version of the peer's copy of this host's map.
    pub(crate) own: Option<(u64, u64)>,
    /// The estimated number of generations and versions that differed between the two hosts.
    pub(crate) differences: Option<usize>,
    /// The version and checksum of this host's own map. Set if the answer contains updates of any
    /// participant.
    pub(crate) sent: Option<(u64, Option<Checksum>)>,
    /// The budget needed to send the largest update unfragmented, or 0 if no update is too large.
    pub(crate) room_needed: usize,
    pub(crate) policy: Policy,
    pub(crate) budget: usize,
    /// Whether some updates did not fit into the answer.
    pub(crate) has_omitted: bool,
    pub(crate) sweep: Sweep,
    /// The pins that the answer has used, and whether the peer needs no others.
    pub(crate) pinning: (Vec<Pin>, bool),
}

/// Builds the answer to `message`. An answer carries the `extensions`.
pub(crate) fn answer(
    view: &View,
    message: &Message<'_>,
    found: Comparison<'_>,
    tally: &Tally,
    (terms, grant): (&Terms, &Grant),
    extensions: &mut Extensions<'_>,
) -> Reply {
    let Comparison { mut missing, wants, summary } = found;
    let mut excerpts = Vec::new();
    let (pinning, is_outdated) = if terms.policy.pins {
        pinning::serve(view, message, &mut missing, terms.budget)
    } else {
        (Vec::new(), false)
    };
    grant.cut(view, &mut missing, &mut excerpts, terms.budget);
    let request = choose_request(message, wants, &summary, terms);
    let mut asked = None;
    if terms.policy.resumes
        && let Some(rest) =
            Position::after(terms.stream.asked, view, message, summary.until, tally.is_news)
    {
        asked = Some(start_of_rest(rest, message, &request, &missing));
    }
    let request = asked.map_or(request, |asked| Request::Rest(asked.short));
    let (has_request, mut sweep) = (!request.is_empty(), tally.sweep);
    let Tally { is_news, has_skipped, .. } = *tally;
    let (coverage, budget) = (summary.coverage, terms.full_budget);
    let found = Found { coverage, is_news, has_skipped, has_request, budget };
    let is_sweeping = terms.policy.sweeps && sweep.follow(view, message, found);
    let again = is_sweeping || tally.is_news && message.more.is_some();
    extensions.swept = summary.swept;
    let report = Report {
        peer: message.sender.short,
        own: summary.own,
        sweep,
        pinning: (pinning, message.kind == Kind::Syn && matches!(coverage, Coverage::Complete)),
        differences: differences(message, summary),
        policy: terms.policy,
        budget,
        ..Report::default()
    };
    let has_news = has_request || !missing.is_empty() || extensions.are_worth_a_message();
    if !needs_answer(message, has_news, terms) {
        return Reply { message: None, again, report };
    }

    // `until` makes the peer request more updates, which is pointless in pull mode.
    let until = summary.until.into_iter().chain(summary.missing_until).min();
    let until = until.filter(|_| terms.policy.resumes && !terms.stream.is_pull);
    let in_sync = if until.is_none() { view.held_count().saturating_sub(missing.len()) } else { 0 };
    let progress =
        terms.policy.resumes.then(|| Progress::after(message, terms.stream.progress, in_sync));
    let has_undecoded = message.kind == Kind::Syn
        && terms.is_sufficient(&summary)
        && !terms.policy.resumes
        && !missing.is_empty()
        && matches!(coverage, Coverage::PartialSketch { .. });
    let draft = Draft {
        kind: if message.kind == Kind::Syn { Kind::SynAck } else { Kind::Ack },
        peer: Some((message.sender.short, message.sender.generation)),
        missing,
        has_more: is_outdated || has_undecoded,
        shared_first: grant.shared_first,
        until,
        progress,
        request,
    };
    let EncodedMessage { bytes, has_updates, more, truncated, room_needed } =
        write(view, draft, extensions, tally.seed, terms);
    let mut report = Report {
        asks: has_request || more.is_some_and(|more| more.from.is_some()),
        asked,
        progress: more.and(progress).map(|progress| progress.truncated_at(truncated)),
        sent: has_updates.then(|| (view.own().max_version, view.own().log.checksum())),
        room_needed,
        has_omitted: more.is_some(),
        ..report
    };
    // An answer with a truncated delta makes the peer start another round. If this host started one
    // too, the number of rounds would double each time.
    let is_peers_turn = has_updates && more.is_some();
    if is_peers_turn {
        report.sweep.yield_turn();
    }
    Reply { message: Some(bytes), again: again && !is_peers_turn, report }
}

fn choose_request(
    message: &Message<'_>,
    wants: Vec<Wanted>,
    summary: &Summary,
    terms: &Terms,
) -> Request {
    match message.kind {
        // The peer's sketch was too small to decode. Send a larger sketch or a digest, so that
        // the peer can find the differences.
        Kind::Syn if !terms.is_sufficient(summary) => {
            Request::after_failure(message, summary.coverage)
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
    rest: Position,
    message: &Message<'_>,
    request: &Request,
    missing: &[Missing<'_>],
) -> Position {
    // A message has only one request, so this one replaces the want. It must therefore start no
    // later than the first wanted participant.
    let first = match request {
        Request::Want(wanted) => wanted.first().map(|wanted| wanted.line.short),
        _ => None,
    };
    // Some peers ignore the `more` section of a SynAck that has a digest. So that digest must
    // also cover the updates that may be omitted.
    let offered = missing.iter().map(|missing| missing.short).min();
    let first = first.into_iter().chain(offered.filter(|_| message.kind == Kind::Syn)).min();
    first.filter(|first| *first < rest.short).map_or(rest, Position::start)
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
