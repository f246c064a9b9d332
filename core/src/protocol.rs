//! The protocol on one screen: how a host and a peer bring each other up to date.
//!
//! ```text
//! initiator                                                       responder
//!     | -- Syn     "This is what I hold." --------------------------> |
//!     | <- SynAck  "This is what you lack. This is what I lack." ---- |
//!     | -- Ack     "This is what you lack." ------------------------> |
//! ```
//!
//! A host handles every message in four steps: **decode, apply, answer, learn**. If threads share
//! the host, it is locked for the second and the fourth step only.

use alloc::vec::Vec;

use crate::error::Error;
use crate::exchange::answer::{Answer, AnswerBuilder};
use crate::exchange::apply::{self, Applied};
use crate::exchange::compare::Comparison;
use crate::exchange::describe::Request;
use crate::exchange::sample::Sample;
use crate::exchange::terms::{StreamTerms, Terms};
use crate::host::Host;
use crate::replica::view::View;
use crate::wire::delta::ParticipantDelta;
use crate::wire::message::{Kind, Message};

impl Host {
    /// Begin a round: returns a Syn of at most `budget` bytes. The host does not remember the Syn,
    /// so it may get lost.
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

    /// Receive a message. Returns the answer to send back, which has at most `budget` bytes. With a
    /// budget of 0, there is no answer.
    ///
    /// Messages may arrive late, twice or in any order. The host's own map never changes.
    ///
    /// # Errors
    ///
    /// [`Error::Malformed`], [`Error::Foreign`], [`Error::Unsealed`], [`Error::UnknownSecret`],
    /// [`Error::Limit`] if the message has more than `message_bytes`, and
    /// [`Error::BudgetTooSmall`] as [`initiate`](Host::initiate), unless `budget` is 0.
    pub fn receive(&mut self, message: &[u8], budget: usize) -> Result<Answer, Error> {
        let terms = self.view().datagram_terms(budget)?;
        self.respond(message, terms)
    }

    /// Handle a message, and count it if it is refused.
    pub(crate) fn respond(&mut self, bytes: &[u8], terms: Terms) -> Result<Answer, Error> {
        let answer = self.take_steps(bytes, terms);
        answer.inspect_err(|error| self.note_refused(error))
    }

    /// Handle a message in four steps.
    fn take_steps(&mut self, bytes: &[u8], mut terms: Terms) -> Result<Answer, Error> {
        let bytes = terms.unpack(bytes)?;
        let message = terms.decode(&bytes)?;
        let applied = self.apply(&message);
        let answer = self.view().answer(&message, applied, &terms);
        self.learn(&message, &answer);
        Ok(answer)
    }

    /// Handle a message on a stream.
    pub(crate) fn respond_on_stream(
        &mut self,
        bytes: &[u8],
        terms: StreamTerms,
    ) -> Result<Answer, Error> {
        self.respond(bytes, self.view().stream_terms(terms))
    }

    /// Step 2: apply the updates in the message. Only this step changes the copies of other
    /// participants.
    pub fn apply(&mut self, message: &Message<'_>) -> Applied {
        let mut applied = self.prepare(message);
        message.updates().for_each(|updates| self.apply_updates(&updates, &mut applied));
        applied
    }

    /// The first part of [`apply`](Host::apply): prepare the host for a message.
    pub fn prepare(&mut self, message: &Message<'_>) -> Applied {
        if message.sketch.is_some() {
            // The answer compares the peer's sketch with one that is made from these sums.
            self.state.track_full_sketch();
        }
        let peer = message.sender.short;
        self.state.track_checksums(peer);
        Applied { peer, seed: self.rng.u64(..), ..Applied::default() }
    }

    /// The second part of [`apply`](Host::apply): apply the updates of one participant. A program
    /// whose threads share the host can do other things between two of these calls.
    pub fn apply_updates(&mut self, updates: &ParticipantDelta<'_>, applied: &mut Applied) {
        let before = self.change_count();
        let is_complete = apply::apply(&mut self.state, updates, applied);
        self.skipped += u64::from(!is_complete);
        self.learned += self.change_count() - before;
    }
}

impl View {
    /// Step 3: answer the message. This changes nothing.
    pub fn answer(&self, message: &Message<'_>, applied: Applied, terms: &Terms) -> Answer {
        if *message.sender.id == *self.id() {
            // A message of this host has come back, or another process uses its id.
            let is_for_twin = message.sender.nonce != self.nonce;
            return Answer { is_for_twin, ..Answer::default() };
        }
        let sample = Sample::new(terms.budget, terms.is_stream(), applied.seed);
        let Comparison { missing, wants, summary } = Comparison::new(self, message, sample);
        let request = match message.kind {
            // The peer begins a round, but its sketch was too small to show all differences. This
            // host describes itself, so that the peer finds them.
            Kind::Syn if !terms.is_sufficient(&summary) => {
                Request::after_failure(message, summary.coverage)
            }
            // The peer only wants to receive.
            Kind::Syn if message.pull => Request::Nothing,
            // The peer has described itself. This host asks for what it lacks.
            Kind::Syn | Kind::SynAck => Request::Want(wants),
            // The peer has sent what this host asked for.
            Kind::Ack => Request::Nothing,
        };
        AnswerBuilder { message, applied, summary, missing, request }.write(self, terms)
    }
}
