//! The top level of the protocol, by which a host and a peer bring each other up to date.
//!
//! ```text
//! initiator                                                               responder
//!     | -- Syn     a summary of the initiator's state ------------------------> |
//!     | <- SynAck  updates for the initiator, and a request for updates ------- |
//!     | -- Ack     updates for the responder ---------------------------------> |
//! ```
//!
//! A host handles every message in four steps: **decode, apply, answer, learn**. Only apply and
//! learn change the host, so only they need a lock if threads share it. The answer can be built
//! from a clone of the [`View`].
//!
//! On a stream, a host can also [push](crate::push) changes between the messages of its rounds.

use alloc::boxed::Box;
use alloc::vec::Vec;

use crate::error::Error;
use crate::host::Host;
use crate::maps::catch_up::Sendable;
use crate::maps::member_state::MemberState;
use crate::round::answer::{Answer, AnswerBuilder};
use crate::round::apply::{self, Applied};
use crate::round::compare::{Comparison, Missing};
use crate::round::describe::Request;
use crate::round::sample::Sample;
use crate::round::terms::{StreamTerms, Terms};
use crate::shared::vouch::Vouching;
use crate::state::outcome::Outcome;
use crate::state::view::View;
use crate::stream::control::ReceivedPush;
use crate::stream::outbox::{Item, Source};
use crate::wire::delta::ParticipantDelta;
use crate::wire::extensions::Extensions;
use crate::wire::message::{Kind, Message};
use crate::wire::time::VISITOR_PREFIX;

impl Host {
    /// Starts a round and returns its Syn, which has at most `budget` bytes. The host keeps no
    /// state for the round, so losing the Syn is harmless.
    ///
    /// # Errors
    ///
    /// [`Error::BudgetTooSmall`] if `budget` is below 512 bytes, or below 545 bytes if the host has
    /// [secrets](crate::Config::secrets).
    pub fn initiate(&mut self, budget: usize) -> Result<Vec<u8>, Error> {
        let terms = self.view().syn_terms(budget)?;
        let opening = self.begin(&terms);
        Ok(self.view().syn(&opening, &terms))
    }

    /// Handles a received message. Returns the answer to send back, which has at most `budget`
    /// bytes. With a budget of 0, there is no answer.
    ///
    /// Messages may arrive late, twice or in any order. No message changes the host's own map.
    ///
    /// # Errors
    ///
    /// [`Error::Malformed`], [`Error::Foreign`], [`Error::Unsealed`] or [`Error::UnknownSecret`] if
    /// the message is refused. [`Error::Limit`] if it is larger than `message_bytes`.
    /// [`Error::BudgetTooSmall`] as for [`initiate`](Host::initiate), unless `budget` is 0.
    pub fn receive(&mut self, message: &[u8], budget: usize) -> Result<Answer, Error> {
        let terms = self.view().datagram_terms(budget)?;
        self.respond(message, terms)
    }

    /// Handles a message, and updates the counters of refused messages on an error.
    pub(crate) fn respond(&mut self, bytes: &[u8], terms: Terms) -> Result<Answer, Error> {
        if terms.is_read_only() {
            return self.take_steps(bytes, terms);
        }
        self.take_steps(bytes, terms).inspect_err(|error| self.note_refused(error))
    }

    /// Runs the four steps: decode, apply, answer, learn.
    fn take_steps(&mut self, bytes: &[u8], mut terms: Terms) -> Result<Answer, Error> {
        let bytes = terms.unpack(bytes)?;
        let message = terms.decode(&bytes)?;
        let applied = self.apply(&message);
        let answer = self.view().answer(&message, applied, &terms);
        self.learn(&message, &answer);
        Ok(answer)
    }

    /// Handles a message on a stream.
    pub(crate) fn respond_on_stream(
        &mut self,
        bytes: &[u8],
        terms: StreamTerms,
    ) -> Result<Answer, Error> {
        self.respond(bytes, self.view().stream_terms(terms))
    }

    /// Applies the updates in a message (step 2 of 4). Only this step changes the copies of other
    /// participants.
    pub fn apply(&mut self, message: &Message<'_>) -> Applied {
        let mut applied = self.prepare(message);
        message.updates().for_each(|updates| self.apply_updates(&updates, &mut applied));
        applied
    }

    /// Prepares the host for a message. This is the first part of [`apply`](Host::apply), and is
    /// followed by [`apply_updates`](Host::apply_updates) for each participant.
    pub fn prepare(&mut self, message: &Message<'_>) -> Applied {
        self.totals.pack_for(&mut self.data, &message.sender);
        if needs_sketch(message) {
            // The answer step needs this host's sketch, but is read-only and cannot build it.
            self.data.state.view.track_full_sketch();
        }
        self.data.shared.prepare(&mut self.data.state, &mut self.data.sinks, message);
        self.pass_on();
        if let Some(unheard) = Extensions::unheard(message).filter(|_| self.data.state.is_node()) {
            self.unheard = unheard;
        }
        let peer = message.sender.short;
        // Copies with gaps must reach no peer. Their checksums would alarm their owners.
        let has_whole_copies = self.data.state.own_scope.is_none();
        if has_whole_copies {
            self.data.copies.track_checksums(&mut self.data.state, peer);
        }
        let source = || Source { host: peer, is_push: Extensions::has_push(message) };
        Applied {
            peer,
            source: (has_whole_copies && self.data.sinks.outbox.relays(peer)).then(source),
            permanent_keys: self.data.shared.remembered().permanent,
            oldest_recent: self.data.shared.remembered().oldest_recent(),
            rates: self.rates(),
            seed: self.data.state.rng.u64(..),
            ..Applied::default()
        }
    }

    /// Applies the updates of one participant. This is the second part of [`apply`](Host::apply).
    /// If threads share the host, the caller can release its lock between calls.
    pub fn apply_updates(&mut self, updates: &ParticipantDelta<'_>, applied: &mut Applied) {
        let (before, is_unheard) = (self.change_count(), self.is_new_and_unheard(updates));
        let outcome = if let Some(source) = applied.source {
            self.apply_and_record(updates, source, applied)
        } else {
            apply::apply(
                &mut self.data.state,
                &mut self.data.copies,
                &mut self.data.shared,
                updates,
                applied,
            )
        };
        if outcome == Outcome::Disconnected {
            self.totals.on_disconnected(&self.data.state, updates);
        }
        self.pass_on();
        let is_complete = outcome == Outcome::Complete;
        applied.has_skipped |= !is_complete;
        self.skipped += u64::from(!is_complete);
        self.learned += self.change_count() - before;
        if is_unheard {
            self.mark(updates.id, MemberState::Suspect);
        }
    }

    /// Whether these updates bring a process of which neither this host nor their sender has heard.
    fn is_new_and_unheard(&self, updates: &ParticipantDelta<'_>) -> bool {
        !self.unheard.is_empty()
            && self.unheard.binary_search(&updates.short(self.data.state.cluster)).is_ok()
            && self
                .data
                .state
                .copy(updates.id)
                .is_none_or(|copy| copy.generation < updates.generation)
    }

    /// Applies the updates of one participant, and lists them in the outbox if they are new.
    fn apply_and_record(
        &mut self,
        updates: &ParticipantDelta<'_>,
        source: Source,
        applied: &mut Applied,
    ) -> Outcome {
        let short = updates.short(self.data.state.cluster);
        let before = self.data.state.held(short).map(|held| held.reached());
        let outcome = apply::apply(
            &mut self.data.state,
            &mut self.data.copies,
            &mut self.data.shared,
            updates,
            applied,
        );
        if let Some(copy) =
            self.data.state.held(short).filter(|copy| Some(copy.reached()) != before)
        {
            let (generation, newest) = copy.reached();
            let held = before.filter(|before| before.0 == generation).map_or(0, |held| held.1);
            let version = if copy.is_key() { newest } else { held };
            self.data.sinks.outbox.add(Item { short, source, version });
        }
        outcome
    }
}

fn needs_sketch(message: &Message<'_>) -> bool {
    message.sketch.is_some() || Extensions::need_sketch(message)
}

impl View {
    /// Builds the answer to a message (step 3 of 4). This does not change the host.
    pub fn answer(&self, message: &Message<'_>, applied: Applied, terms: &Terms) -> Answer {
        // A prefix costs a pass over all keys, which a follower must not be able to demand.
        let scope = Extensions::scope(message)
            .filter(|_| message.sender.id.starts_with(VISITOR_PREFIX))
            .filter(|_| terms.is_stream() && !terms.is_read_only());
        let narrowed = scope.map(|scope| Box::new(self.narrowed(scope, needs_sketch(message))));
        let answer = narrowed.as_deref().unwrap_or(self).build_answer(message, applied, terms);
        Answer { is_news: applied.is_news, is_for_follower: terms.is_read_only(), ..answer }
    }

    fn build_answer(&self, message: &Message<'_>, applied: Applied, terms: &Terms) -> Answer {
        if let Ok(Some(mut push)) = terms.push_in(message) {
            // A push is not answered. If it could not be applied, a round must repair that.
            push.asks_for_round |= applied.has_skipped;
            let push = ReceivedPush::read(push, message, self);
            return Answer { push: Some(push), ..Answer::default() };
        }
        if *message.sender.id == *self.id() {
            // Either this host received its own message, or another process uses its id.
            let is_for_twin = message.sender.nonce != self.nonce;
            return Answer { is_for_twin, ..Answer::default() };
        }
        let sample = Sample::new(terms.budget, terms.is_stream(), applied.seed);
        let found = Comparison::new(self, message, sample);
        let vouching = Vouching::for_answer(self, message, &found, terms);
        let lacks_no_shared_key = found.lacks_no_shared_key();
        let excerpts: Vec<_>;
        let Comparison { mut missing, wants, summary } = found;
        if self.peer_scope.is_none() && !Extensions::keeps_lasting(message) {
            // The peer keeps only the keys with a TTL that were written last.
            missing.retain(|Missing { short, copy, .. }| {
                (copy.reached().1, *short) >= applied.oldest_recent
                    || copy.write().is_none_or(|write| write.end_ms == 0)
            });
        }
        if let Some(scope) = &self.peer_scope {
            excerpts = missing.iter().map(|it| it.excerpt(self, scope, terms.budget)).collect();
            for (missing, excerpt) in missing.iter_mut().zip(&excerpts) {
                excerpt.iter().for_each(|entries| missing.updates = Sendable::of(entries));
            }
        }
        let request = match message.kind {
            // The peer's sketch was too small to decode. Send a larger sketch or a digest, so that
            // the peer can find the differences.
            Kind::Syn if !terms.is_sufficient(&summary) => {
                Request::after_failure(message, summary.coverage)
            }
            // The peer only wants to receive.
            Kind::Syn if message.pull => Request::Nothing,
            // Request the updates that this host lacks, according to the comparison.
            Kind::Syn | Kind::SynAck => Request::Want(wants),
            // An Ack never leads to a new want.
            Kind::Ack => Request::Nothing,
        };
        let builder = AnswerBuilder { message, applied, summary, missing, request, vouching };
        let mut answer = builder.write(self, terms);
        answer.is_first_ledger = self.is_first_ledger(message);
        answer.learned.datagram_budget = (!terms.is_stream()).then_some(terms.full_budget);
        answer.learned.lacks_no_shared_key = lacks_no_shared_key;
        answer
    }
}
