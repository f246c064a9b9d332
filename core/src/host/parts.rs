//! Tells the other parts of a host about each step of the [protocol](super::protocol), and collects
//! what they add to a message. A round needs none of this to reconcile two hosts.
//!
//! A *round* is the exchange Syn, SynAck, Ack. A *view* is the read-only state from which messages
//! are built. A *push* delivers changes outside of a round. *Broadcasts* are the program's own
//! messages, which travel as updates of their sender's map.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use core::time::Duration;

use crate::control::ReceivedPush;
use crate::data::Data;
use crate::data::outbox::Source;
use crate::ground::membership::MemberState;
use crate::host::Host;
use crate::host::steps::{Answer, Applied, Opening};
use crate::host::unheard::Unheard;
use crate::maps::event::Event;
use crate::maps::perishable::Cutoff;
use crate::round::compare::Comparison;
use crate::round::context::Context;
use crate::round::flow::Flow;
use crate::round::grant::Grant;
use crate::round::lack::Lack;
use crate::round::terms::{PushMode, Terms};
use crate::round::{Plan, Standing, cut};
use crate::shared::losses::FIRST_REAL_MS;
use crate::shared::sections;
use crate::state::State;
use crate::state::view::View;
use crate::visitors;
use crate::warnings::warning::Warning;
use crate::wire::call::{CallSection, StartStage};
use crate::wire::deadlines::Deadline;
use crate::wire::delta::ParticipantDelta;
use crate::wire::entry::Entry;
use crate::wire::extensions::Extensions;
use crate::wire::ledger::{LedgerPage, Span};
use crate::wire::message::{Kind, Message, Sender};
use crate::wire::push::Push;
use crate::wire::short::ShortId;

/// A host without a clock advances its running time by this much for each received message.
const MESSAGE_MS: u64 = 500;

const SECONDS_PER_YEAR: u64 = 31_556_952;

impl Host {
    /// Completes the plan of a Syn with the data that is in the host but not in its view.
    pub(super) fn opening(&mut self, plan: Plan, terms: &Terms) -> Opening {
        let Data { state, sinks } = &mut self.data;
        let objections = state.shared_mut().begin(terms.stream.peer);
        let mut rates = None;
        if terms.policy.controls_flow
            && let Some(flow) = &mut sinks.flow
        {
            flow.on_syn(terms.full_budget as u64, state.copies.present() as u64);
            rates = Some(flow.rates());
        }
        Opening { plan, objections, rates, facts: self.messages.facts(state) }
    }

    /// Reads the optional sections of a message that must be handled before its updates.
    pub(super) fn read_extensions(&mut self, message: &Message<'_>) {
        self.data.state.shared_mut().prepare(&mut self.data.sinks, message);
        self.unheard.read(&self.data.state, message);
        self.pass_on();
    }

    /// Takes over the ledger that a peer had at the start of a round which is now complete.
    pub(crate) fn take_ledger(&mut self, page: LedgerPage<Vec<Span>>) {
        self.data.state.shared_mut().take_page(&mut self.data.sinks, page, true);
        self.pass_on();
    }

    /// Collects the data that the answer to a message needs, and that is not in the host's view.
    pub(super) fn applied(&mut self, cx: Context, message: &Message<'_>) -> Applied {
        let Data { state, sinks } = &self.data;
        let is_visitor = visitors::has_prefix(message.sender.id);
        let source = || Source { host: cx.peer, is_push: Extensions::has_push(message) };
        Applied {
            cx,
            source: (state.has_whole_copies() && sinks.outbox.forwards(cx.peer)).then(source),
            usage: if is_visitor {
                state.shared_map.usage(state.shared())
            } else {
                Default::default()
            },
            rates: sinks.flow.as_deref().map(Flow::rates),
            facts: self.messages.on_message(&self.data, message, cx.seed),
            deadlines: Extensions::deadlines(message).unwrap_or_default(),
        }
    }

    /// Applies the updates of one participant, and tells the parts what they have changed.
    #[inline]
    pub(super) fn apply_and_tell(&mut self, updates: &ParticipantDelta<'_>, applied: &mut Applied) {
        let Data { state, sinks } = &mut self.data;
        let Applied { cx, source, deadlines, .. } = applied;
        // The ages of the broadcasts among the updates, and which ones the sender has omitted.
        let report = self.messages.age_report(state, updates, cx.seed);
        // The copy's (generation, version) before the updates. It is needed only if they are
        // forwarded or have broadcasts. Other updates skip hashing the id and looking up the copy.
        let mut before = None;
        if report.is_some() || source.is_some() {
            let short = updates.short(state.env.cluster);
            if short != cx.peer
                && let Some(report) = report
                && self.messages.waits(short, report)
            {
                cx.has_skipped = true;
                return;
            }
            before = Some((short, state.held(short).map(|held| held.reached())));
        }
        let changes = state.journal.changes();
        let is_unheard = self.unheard.is_new(state, updates);

        self.reconciler.apply(state, updates, cx);

        if !deadlines.is_empty() && !updates.is_shared {
            add_deadlines(state, updates, deadlines);
        }
        if let Some(source) = *source
            && let Some((short, reached)) = before
        {
            sinks.outbox.add_if_changed(state, short, reached, source);
        }
        if is_unheard {
            state.copies_mut().mark(updates.id, MemberState::Suspect);
        }
        self.learned += state.journal.changes() - changes;
        if report.is_some()
            && let Some((short, reached)) = before
        {
            report_advance(state, short, reached);
        }
        if state.has_events() {
            self.pass_on_waiting((Some(cx.peer), report));
        }
        self.pass_on();
    }

    /// Updates the parts after a message was handled. Returns how much the host trusts the sender.
    pub(super) fn after_message(&mut self, message: &Message<'_>, answer: &Answer) -> Standing {
        if self.view().env.clock.is_none() {
            self.data.pass_time(MESSAGE_MS);
        }
        let Data { state, sinks } = &mut self.data;
        let standing = standing(state, &message.sender);
        if let Some(warning) = why_ignored(state, message, answer) {
            self.warnings.add(warning, state.env.elapsed_ms);
        }
        if answer.cx.policy.controls_flow
            && standing != Standing::Doubtful
            && let Some(flow) = &mut sinks.flow
        {
            flow.on_message(message, &answer.cx, state.copies.present() as u64);
        }
        if answer.message.is_some() && !answer.is_cut {
            state.shared_mut().take_objections(message.sender.short);
        }
        state.shared_mut().learn(sinks, message, answer.has_all_shared);
        self.unheard.clear();
        self.messages.close(&mut state.view, message, answer.cx.seed);
        if let Some(usage) = Extensions::time(message).and_then(|time| time.usage) {
            self.reported_usage = self.reported_usage.join(usage);
        }
        standing
    }
}

/// Sets the deadlines of the values that `updates` have brought. `lines` are those of the message.
fn add_deadlines(state: &mut State, updates: &ParticipantDelta<'_>, lines: &[Deadline]) {
    let short = updates.short(state.env.cluster);
    let last = updates.fragment.map_or(updates.to, |fragment| fragment.version);
    let up_to = |version| lines.partition_point(|it| (it.short, it.version) <= (short, version));
    let lines = &lines[up_to(updates.from)..up_to(last)];
    if !lines.is_empty()
        && let Some(copy) = state.copies.other(short)
        && copy.generation == updates.generation
        && let Some(now_ms) = state.env.running_ms()
    {
        // A deadline holds only for the entry that comes with it. No checksum would repair a forged
        // deadline of a true entry.
        let is_held =
            |entry: &Entry<'_>| copy.log.at(entry.version).is_some_and(|it| it.body == entry.body);
        let entries = updates.entries.filter(is_held).map(|entry| entry.version);
        let versions = BTreeSet::from_iter(entries.chain(updates.fragment.map(|it| it.version)));
        let lines =
            Vec::from_iter(lines.iter().filter(|it| versions.contains(&it.version)).copied());
        state.copies_mut().add_deadlines(short, &lines, now_ms);
    }
}

/// Adds an `Advanced` event if the copy has advanced from `before` and none is queued. The map adds
/// one only for certain keys, so updates whose broadcasts were all omitted would cause none.
fn report_advance(state: &mut State, short: ShortId, before: Option<(u64, u64)>) {
    let Some(copy) = state.copies.other(short) else { return };
    let is_reported = state.events.waiting.iter().any(|it| matches!(it, Event::Advanced { .. }));
    if is_reported || Some(copy.reached()) <= before {
        return;
    }
    let from = match before {
        Some((generation, version)) if generation == copy.generation => version,
        _ => 0,
    };
    let copy = copy.clone();
    state.events.add(Event::Advanced { short, copy, from });
}

fn why_ignored(view: &View, message: &Message<'_>, answer: &Answer) -> Option<Warning> {
    let must_answer =
        message.kind == Kind::Syn && answer.cx.policy.limits_amplification && answer.cx.budget > 0;
    let has_map = || message.updates().any(|updates| !updates.is_shared && updates.to > 0);
    // If a node (the networking layer) runs this host, the node itself warns of a wrong clock.
    if !view.env.is_node()
        && let Some(clock) = view.env.clock
        && view.env.is_too_far_ahead(message.sender.generation)
        && (clock.wall_ms < FIRST_REAL_MS || has_map())
    {
        let wall = Duration::from_millis(clock.wall_ms);
        if view.is_too_early(wall) {
            return Some(Warning::ClockFarBehind);
        }
        Some(Warning::PeerFarAhead { year: 1970 + wall.as_secs() / SECONDS_PER_YEAR })
    } else if must_answer && answer.message.is_none() {
        Some(Warning::UnpaddedRequest)
    } else {
        None
    }
}

fn standing(view: &View, sender: &Sender<'_>) -> Standing {
    if *sender.id == *view.id() || view.env.is_too_far_ahead(sender.generation) {
        Standing::Doubtful
    } else if visitors::has_prefix(sender.id) {
        Standing::Passing
    } else {
        Standing::Member
    }
}

/// Decides which updates the sender of a message may get.
pub(super) fn grant(view: &View, message: &Message<'_>, applied: &Applied, terms: &Terms) -> Grant {
    Grant {
        scope: visitors::scope(message, terms),
        only_own_writes: visitors::is_visiting(view),
        // Shared keys go first, unless the peer refuses this host's shared writes. The refused
        // writes would then fill every message. A gossiper that is not ready needs the members.
        shared_first: message.refused.is_none_or(|refused| *refused.writer != *view.id())
            && Extensions::stage(message) == StartStage::Ready,
        cutoff: applied.facts.backlog().map(|(age_us, own_version)| Cutoff { age_us, own_version }),
    }
}

/// Returns the sections that every message of a round has.
fn extend<'a>(view: &'a View, terms: &Terms) -> Extensions<'a> {
    Extensions {
        scope: if terms.policy.allows_scope { view.own_scope.as_ref() } else { None },
        call: terms.call,
        accepts_channels: terms.accepts_channels,
        has_skipped: terms.has_skipped,
        stage: terms.stage,
        ledger_bytes: terms.ledger_bytes,
        keeps_lasting: sections::keeps_lasting(view.shared()),
        ..Extensions::default()
    }
}

/// Returns the optional sections of a Syn.
pub(super) fn extend_syn<'a>(view: &'a View, opening: &Opening, terms: &Terms) -> Extensions<'a> {
    let mut out = extend(view, terms);
    if terms.stream.pushes == PushMode::Offered {
        out.features = terms.stream.offer;
    }
    out.features.weight = terms.stream.weight;
    if terms.policy.controls_flow {
        out.rates = opening.rates;
    }
    if !visitors::has_prefix(view.id()) {
        out.ledger = match terms.ledger_bytes {
            0 => sections::for_syn(view.shared(), !terms.stream.is_pull, opening.plan.seed),
            _ => sections::whole(view.shared(), 0),
        };
    }
    out.ages = opening.facts.section(view, None, false, opening.plan.seed);
    out.objections.clone_from(&opening.objections);
    out
}

/// Returns the optional sections of an answer. Notes in `answer` what the parts have found.
pub(super) fn extend_answer<'a>(
    view: &'a View,
    message: &Message<'_>,
    found: &mut Comparison<'_>,
    applied: &Applied,
    terms: &Terms,
    answer: &mut Answer,
) -> Extensions<'a> {
    let mut out = extend(view, terms);
    let is_syn = message.kind == Kind::Syn;
    if terms.policy.has_session {
        answer.features = Extensions::features(message).unwrap_or_default();
        answer.cx.weight = cut::agreed_weight(message, terms);
        answer.has_peer_skipped = Extensions::has_skipped(message);
        answer.is_declined = Extensions::declines(message);
        answer.is_first_ledger = sections::is_first_ledger(view.shared(), message);
        if message.asks() {
            answer.lacks = found.missing.iter().filter_map(Lack::of).collect();
            out.unheard = Unheard::among(view, &found.missing, terms.budget);
        }
        if is_syn {
            out.features = terms.stream.offer.agree(answer.features);
            out.features.weight = answer.cx.weight;
            out.time = visitors::time(view, message.sender.id, applied.usage);
        }
    }
    if terms.policy.controls_flow
        && is_syn
        && applied.rates.is_some()
        && Extensions::rates(message).is_some()
    {
        out.rates = applied.rates;
    }
    if terms.call.is_some() || terms.accepts_channels {
        let own = found.missing.iter().find(|missing| missing.short == view.own_short());
        answer.may_lack_host = !found.is_complete() || own.is_some_and(|own| own.numbers() > 1);
    }
    // The gossipers that send one of these sections also read the section `failed`.
    let takes_verdicts =
        Extensions::accepts_channels(message) || Extensions::stage(message) != StartStage::Ready;
    if !terms.policy.has_session && (takes_verdicts || Extensions::call(message).is_some()) {
        let count = found.missing.len();
        out.unheard = Unheard::in_datagram(view, &mut found.missing, terms.budget);
        answer.cx.may_lack_more |= found.missing.len() < count;
    }
    if takes_verdicts {
        let state = |short| view.copies.at(short).map(|copy| copy.extras.member_state);
        out.failed =
            out.unheard.extract_if(.., |it| state(*it) == Some(MemberState::Failed)).collect();
    }
    if let Some(CallSection::Answer { lacks: Some(lacks), .. }) = &mut out.call {
        let count = if found.is_complete() { found.wants.len() } else { usize::MAX };
        *lacks = count.try_into().unwrap_or(u16::MAX);
    }
    let has_lines = found.missing.iter().any(|missing| missing.label.is_some());
    out.ages = applied.facts.section(view, Some(message.sender.short), has_lines, applied.cx.seed);
    answer.has_all_shared = is_syn && found.lacks_no_shared_key();
    if terms.is_read_only() {
        return out;
    }
    out.objections = view.shared.ledger().objections_for(message.sender.short);
    answer.lacks.extend(out.objections.iter().map(Lack::of_delete));
    if is_syn && !visitors::has_prefix(message.sender.id) {
        // A visitor (a host that never joins the cluster) sends only its own writes. There,
        // `missing` is not all that the peer lacks.
        let is_all = found.is_complete() && !visitors::is_visiting(view);
        let lacked = is_all.then(|| found.missing.iter().filter_map(|missing| missing.copy.key()));
        out.ledger = match terms.ledger_bytes {
            0 => {
                sections::for_answer(view.shared(), message, lacked, terms.budget, applied.cx.seed)
            }
            // With another nonce, the peer takes the page only after a complete round.
            _ => sections::whole(view.shared(), !message.sender.nonce),
        };
        out.wants_outline = Extensions::stage(message) != StartStage::Ready;
    }
    out
}

/// Notes in `answer` what a push says. A push is not answered.
pub(super) fn read_push(
    view: &View,
    message: &Message<'_>,
    mut section: Push,
    answer: &mut Answer,
) {
    // A round fetches the updates that were skipped, and tells the peer of its dead values.
    if answer.cx.has_skipped || view.shared.ledger().has_just_objected_to(message.sender.short) {
        section.asks_for_round = true;
    }
    let push = ReceivedPush::read(section, message, view);
    answer.has_all_shared = push.has_found_same_state();
    answer.push = Some(push);
}
