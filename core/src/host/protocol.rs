//! The top level of the protocol, by which a host and a peer bring each other up to date.
//!
//! ```text
//! initiator                                                               responder
//!     | -- Syn     a summary of the initiator's state ------------------------> |
//!     | <- SynAck  updates for the initiator, and a request for updates ------- |
//!     | -- Ack     updates for the responder ---------------------------------> |
//! ```
//!
//! A host handles every message in four steps: **decode, apply, answer, learn**. Decoding needs no
//! host, so each caller does that first, and can then look at the message. [`take_steps`] runs the
//! other three, for every transport.
//!
//! The steps themselves are in [`round`]. What a message means to the other parts of the host is in
//! [`parts`].
//!
//! On a stream, a host can also [push](crate::stream) changes between the messages of its rounds.

use alloc::boxed::Box;
use alloc::vec::Vec;
use core::convert::Infallible;

use crate::data::Data;
use crate::error::Error;
use crate::host::steps::{Answer, Applied, Opening};
use crate::host::{Host, parts};
use crate::round;
use crate::round::terms::{StreamTerms, Terms};
use crate::round::{cut, pinning};
use crate::state::view::View;
use crate::wire::delta::ParticipantDelta;
use crate::wire::message::Message;
use crate::wire::push::Weight;

/// Takes a [decoded](Terms::decode) message through the steps apply, answer and learn.
///
/// # Errors
///
/// Fails only if `access` cannot reach the host.
#[inline]
pub fn take_steps<A: Access>(
    access: &mut A,
    message: &Message<'_>,
    terms: &Terms,
) -> Result<Answer, A::Error> {
    let mut applied = access.write(|host| host.prepare(message))?;
    access.write_each(message, |host, updates| host.apply_updates(updates, &mut applied))?;
    let answer = access.read(|view| view.answer(message, applied, terms))?;
    access.write(|host| host.learn(message, &answer))?;
    Ok(answer)
}

/// How the steps access a host: directly, or through a lock that is released between the steps.
pub trait Access {
    /// Why the host is out of reach.
    type Error;

    /// Lets `work` change the host.
    fn write<R>(&mut self, work: impl FnOnce(&mut Host) -> R) -> Result<R, Self::Error>;

    /// Gives `work` all updates of `message`, in their order.
    fn write_each(
        &mut self,
        message: &Message<'_>,
        work: impl FnMut(&mut Host, &ParticipantDelta<'_>),
    ) -> Result<(), Self::Error>;

    /// Lets `work` read the host's view, or a clone of it.
    fn read<R>(&self, work: impl FnOnce(&View) -> R) -> Result<R, Self::Error>;
}

impl Access for Host {
    type Error = Infallible;

    fn write<R>(&mut self, work: impl FnOnce(&mut Host) -> R) -> Result<R, Infallible> {
        Ok(work(self))
    }

    fn write_each(
        &mut self,
        message: &Message<'_>,
        mut work: impl FnMut(&mut Host, &ParticipantDelta<'_>),
    ) -> Result<(), Infallible> {
        message.updates().for_each(|updates| work(self, &updates));
        Ok(())
    }

    fn read<R>(&self, work: impl FnOnce(&View) -> R) -> Result<R, Infallible> {
        Ok(work(self.view()))
    }
}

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
        Ok(self.build_syn(&terms))
    }

    pub(crate) fn build_syn(&mut self, terms: &Terms) -> Vec<u8> {
        let opening = self.begin(terms);
        self.view().syn(&opening, terms)
    }

    /// Starts a round by choosing the contents of its Syn: the form of the state summary and, on a
    /// stream, whether to include the host's own new updates.
    #[doc(hidden)]
    pub fn begin(&mut self, terms: &Terms) -> Opening {
        self.tick_if_due();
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

    /// Handles a message. Counts it if it is refused, unless its sender may only read.
    fn respond(&mut self, bytes: &[u8], mut terms: Terms) -> Result<Answer, Error> {
        let result = terms.unpack(bytes).and_then(|bytes| {
            let Ok(answer) = take_steps(self, &terms.decode(&bytes)?, &terms);
            Ok(answer)
        });
        if !terms.is_read_only()
            && let Err(error) = &result
        {
            self.note_refused(error);
        }
        result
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
    #[doc(hidden)]
    pub fn apply(&mut self, message: &Message<'_>) -> Applied {
        let mut applied = self.prepare(message);
        message.updates().for_each(|updates| self.apply_updates(&updates, &mut applied));
        applied
    }

    /// Prepares the host for a message. This is the first part of [`apply`](Host::apply), and is
    /// followed by [`apply_updates`](Host::apply_updates) for each participant.
    #[doc(hidden)]
    pub fn prepare(&mut self, message: &Message<'_>) -> Applied {
        self.tick_if_due();
        round::greet(&mut self.data.state, &message.sender);
        self.pass_on();
        self.read_extensions(message);
        let cx = self.reconciler.prepare(&mut self.data.state, message);
        self.applied(cx, message)
    }

    /// Applies the updates of one participant. This is the second part of [`apply`](Host::apply).
    /// If threads share the host, the caller can release its lock between calls.
    #[doc(hidden)]
    pub fn apply_updates(&mut self, updates: &ParticipantDelta<'_>, applied: &mut Applied) {
        self.apply_and_tell(updates, applied);
    }
}

#[doc(hidden)]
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
            answer.is_cut = push.cuts_round && terms.stream.weight != Weight::Full;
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
            if let Some(bytes) = &mut answer.message
                && cut::is_too_long(bytes.len(), cx, terms)
            {
                *bytes = cut::push(view, terms, applied.cx.seed);
                answer.is_cut = true;
            }
        }
        answer
    }
}

impl Host {
    /// Step 4 of handling a message: records signs of life and acknowledgements, and reacts to an
    /// id conflict or to the eviction of this host.
    ///
    /// A new generation appears only in the next message, because a durable host must store it
    /// first, and an answer never waits for the disk.
    #[doc(hidden)]
    pub fn learn(&mut self, message: &Message<'_>, answer: &Answer) {
        // The peer of a read-only exchange is not trusted. The host notes only what it has sent.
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
