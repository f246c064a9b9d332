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
//! The steps themselves are in [`round`]. What a message means to the other parts of the host is in
//! [`parts`].
//!
//! On a stream, a host can also [push](crate::stream) changes between the messages of its rounds.

use alloc::boxed::Box;
use alloc::vec::Vec;

use crate::data::Data;
use crate::error::Error;
use crate::host::steps::{Answer, Applied, Opening};
use crate::host::{Host, parts};
use crate::round;
use crate::round::pinning;
use crate::round::terms::{StreamTerms, Terms};
use crate::state::view::View;
use crate::wire::delta::ParticipantDelta;
use crate::wire::message::Message;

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

    /// Starts a round by choosing the contents of its Syn: a digest or a sketch and, on a stream,
    /// whether to include the host's own new updates.
    pub fn begin(&mut self, terms: &Terms) -> Opening {
        let plan = self.reconciler.begin(&mut self.data.state, terms);
        self.opening(plan, terms)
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
        round::greet(&mut self.data.state, &message.sender);
        self.pass_on();
        self.read_extensions(message);
        let cx = self.reconciler.prepare(&mut self.data.state, message);
        self.applied(cx, message)
    }

    /// Applies the updates of one participant. This is the second part of [`apply`](Host::apply).
    /// If threads share the host, the caller can release its lock between calls.
    pub fn apply_updates(&mut self, updates: &ParticipantDelta<'_>, applied: &mut Applied) {
        self.apply_and_tell(updates, applied);
    }
}

impl View {
    /// Builds the Syn that starts a round.
    pub fn syn(&self, opening: &Opening, terms: &Terms) -> Vec<u8> {
        round::syn(self, &opening.plan, terms, &mut parts::extend_syn(self, opening, terms))
    }

    /// Builds the answer to a message (step 3 of 4). This does not change the host.
    pub fn answer(&self, message: &Message<'_>, applied: Applied, terms: &Terms) -> Answer {
        let grant = parts::grant(self, message, &applied, terms);
        let narrow = |scope| Box::new(self.narrowed(scope, round::needs_sketch(message)));
        let narrowed = grant.scope.clone().map(narrow);
        let view = narrowed.as_deref().unwrap_or(self);
        let mut answer =
            Answer { cx: applied.cx, is_for_follower: terms.is_read_only(), ..Answer::default() };
        if let Ok(Some(push)) = terms.push_in(message) {
            parts::read_push(view, message, push, &mut answer);
        } else if *message.sender.id == *self.id() {
            // Either this host received its own message, or another process uses its id.
            answer.is_for_twin = message.sender.nonce != self.env.nonce;
        } else {
            let mut found = round::compare(view, message, terms, &grant, applied.cx.seed);
            let extensions =
                &mut parts::extend_answer(view, message, &mut found, &applied, terms, &mut answer);
            let cx = &mut answer.cx;
            if terms.policy.pins {
                answer.pins = pinning::serve(view, message, &mut found.missing, terms.budget, cx);
            }
            answer.message = round::answer(view, message, found, terms, &grant, extensions, cx);
            answer.again = cx.again;
            answer.peer = message.sender.short;
        }
        answer
    }
}

impl Host {
    /// Step 4 of handling a message: records signs of life and acknowledgements, and reacts to an
    /// id conflict or to the eviction of this host.
    pub fn learn(&mut self, message: &Message<'_>, answer: &Answer) {
        // The host believes nothing that a follower says. It notes only what it has sent.
        if !answer.is_for_follower {
            let sender = self.after_message(message, answer);
            let Data { state, sinks } = &mut self.data;
            self.reconciler.learn(state, sinks, &mut self.identity, message, &answer.cx, sender);
            if answer.cx.policy.pins {
                pinning::keep(&mut state.view, &answer.pins, answer.peer, &answer.cx);
            }
        }
        if let Some((version, checksum)) = answer.cx.sent {
            self.data.state.own_map.sent.add(version, checksum);
        }
    }
}
