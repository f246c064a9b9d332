//! The state machine that both ends of a stream share: which end sends next, and what. The
//! ends alternate in a *round* of gossip. A *push* delivers changes at any time, outside of a
//! round.

use alloc::borrow::Cow;
use alloc::vec::Vec;

use crate::data::Data;
use crate::data::outbox::Source;
use crate::error::Error;
use crate::host::Host;
use crate::host::steps::Answer;
use crate::round::terms::{PushMode, StreamTerms, UNEXPECTED};
use crate::seal::SEALED;
use crate::stream::frame::{HELLO_COMPRESSED, Inbound, Outbound};
use crate::stream::pusher::Pusher;
use crate::wire::bounds::MAX_STREAM_MESSAGE;
use crate::wire::message::Kind;
use crate::wire::push::Weight;

const NO_HELLO: Error = Error::Malformed("the stream does not start with a hello");
const SAME_ID: Error = Error::Malformed("the peer has the same id as this host");

/// The bytes of one message. They are borrowed if they have arrived together.
type Frame<'b> = Cow<'b, [u8]>;

/// The number of rounds on a stream.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Rounds {
    /// One round. Then the stream is finished.
    #[default]
    One,
    /// Any number of rounds, until the connection closes. [`Stream::gossip`](crate::Stream::gossip)
    /// starts each one.
    Many,
}

/// What a round has proved. One that was cut short has proved neither.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RoundEnd {
    /// Whether this host has got all that the peer had at the start.
    pub has_got_all: bool,
    /// Whether this host has offered all that it had at the start.
    pub has_offered_all: bool,
}

impl RoundEnd {
    const COMPLETE: RoundEnd = RoundEnd { has_got_all: true, has_offered_all: true };
    const CUT: RoundEnd = RoundEnd { has_got_all: false, has_offered_all: false };
}

/// The state machine for one end of a connection, of the initiator or of the responder.
///
/// A caller that has its own way to the host takes each [`next_message`](Endpoint::next_message),
/// lets the host answer it, and passes the result to [`on_answer`](Endpoint::on_answer).
#[derive(Debug)]
pub struct Endpoint {
    inbound: Inbound,
    outbound: Outbound,
    /// The hello byte to send before the first message, or `None` once it is queued.
    hello: Option<u8>,
    has_peer_hello: bool,
    rounds: Rounds,
    /// The terms that last from one message to the next. [`terms`](Endpoint::terms) adds the rest.
    pub(crate) session: StreamTerms,
    /// The kind of message that must arrive next, or `None` if no message is expected.
    expected: Option<Kind>,
    /// The value of `expected` between rounds: `Syn` for the responder, `None` for the initiator.
    first_kind: Option<Kind>,
    /// The round that the initiator's program has requested, until it starts.
    requested: Option<Weight>,
    /// What the current round will prove, unless an end declines the rest of it.
    outcome: RoundEnd,
    /// The numbers of the rounds in which this host has got all, and of the other ones.
    completed_rounds: u64,
    cut_rounds: u64,
    /// `None` unless pushes are enabled.
    pusher: Option<Pusher>,
    /// Whether the last queued message is a push.
    has_pushed_last: bool,
    /// Whether the last received message was encrypted.
    is_message_sealed: bool,
    error: Option<Error>,
}

impl Endpoint {
    pub(super) fn new(
        data: &Data,
        rounds: Rounds,
        is_pull: bool,
        first_kind: Option<Kind>,
    ) -> Self {
        let can_decompress = data.state.env.config.compression.is_some();
        Endpoint {
            inbound: Inbound::default(),
            outbound: Outbound::default(),
            hello: Some(if can_decompress { HELLO_COMPRESSED } else { 0 }),
            has_peer_hello: false,
            rounds,
            session: StreamTerms { is_pull, ..StreamTerms::NONE },
            expected: first_kind,
            first_kind,
            requested: (rounds == Rounds::One && first_kind.is_none()).then_some(Weight::Full),
            outcome: RoundEnd::COMPLETE,
            completed_rounds: 0,
            cut_rounds: 0,
            pusher: None,
            has_pushed_last: false,
            is_message_sealed: false,
            error: None,
        }
    }

    fn message_bytes(&self) -> (usize, usize) {
        self.pusher.as_ref().map_or((MAX_STREAM_MESSAGE, MAX_STREAM_MESSAGE), Pusher::message_bytes)
    }

    fn terms(&self, expected: Option<Kind>) -> StreamTerms {
        let mut terms =
            StreamTerms { expected, message_bytes: self.message_bytes(), ..self.session };
        if let Some(pusher) = &self.pusher {
            terms.pushes = if pusher.is_agreed() { PushMode::Agreed } else { PushMode::Offered };
            terms.offer = pusher.offer;
            terms.part_bytes = pusher.part_bytes;
            terms.perishable_bytes = pusher.backlog_bytes;
            terms.declines = pusher.may_decline();
        }
        terms.offer.is_read_only = terms.is_read_only;
        terms
    }

    /// Whether this end starts the rounds.
    pub const fn is_initiator(&self) -> bool {
        self.first_kind.is_none()
    }

    /// The number of rounds in which this host has got all that the peer had.
    pub const fn completed_rounds(&self) -> u64 {
        self.completed_rounds
    }

    /// The number of rounds that have ended before that.
    pub const fn cut_rounds(&self) -> u64 {
        self.cut_rounds
    }

    /// Whether only a part of a message has arrived.
    pub const fn is_within_message(&self) -> bool {
        self.inbound.is_within_frame()
    }

    /// Whether the only round is complete and fully transmitted.
    pub fn is_finished(&self) -> bool {
        let is_over = self.completed_rounds > 0 && self.outbound.is_empty() && self.error.is_none();
        self.rounds == Rounds::One && is_over
    }

    /// Whether all messages of rounds have been transmitted.
    fn has_answered(&self) -> bool {
        self.outbound.is_empty() || self.has_pushed_last
    }

    /// Whether a round has started, and this end has yet to receive or to transmit a part of it.
    pub fn is_in_round(&self) -> bool {
        self.expected != self.first_kind || !self.has_answered()
    }

    /// Makes this end send unencrypted messages, to a peer that has no secret. Its host must
    /// [accept](crate::Config::accept_unsealed) the answers.
    pub const fn unseal(&mut self) {
        self.session.is_unsealed = true;
    }

    /// Whether [`unseal`](Endpoint::unseal) was called.
    pub const fn is_unsealed(&self) -> bool {
        self.session.is_unsealed
    }

    /// Lets the initiator start a further round, after the current one.
    pub fn request_round(&mut self, weight: Weight) {
        if self.rounds == Rounds::Many && self.is_initiator() {
            self.requested = Some(weight);
        }
    }

    /// If a requested round can start, returns the terms for its Syn.
    pub fn due_round(&self) -> Option<StreamTerms> {
        if self.is_in_round() || self.error.is_some() {
            return None;
        }
        let weight = self.requested?;
        Some(StreamTerms { weight, ..self.terms(Some(Kind::SynAck)) })
    }

    /// Starts the [due round](Endpoint::due_round) with its Syn.
    pub fn start_round(&mut self, syn: &[u8]) {
        self.session.weight = self.requested.take().unwrap_or_default();
        self.session.asked = None;
        self.expected = Some(Kind::SynAck);
        if let Some(pusher) = &mut self.pusher {
            pusher.cursor.on_round_started();
        }
        self.queue(syn);
    }

    /// Takes up to `max` of the bytes that wait to be sent.
    pub fn transmit(&mut self, max: usize) -> Vec<u8> {
        self.outbound.take(max)
    }

    /// Lets this end send and receive pushes.
    pub fn enable_push(&mut self, host: &mut Host) {
        if self.rounds == Rounds::Many && self.pusher.is_none() {
            self.pusher = Some(Pusher::new(&mut host.data));
        }
    }

    /// The state of the pushes, if they are enabled.
    pub const fn pusher(&self) -> Option<&Pusher> {
        self.pusher.as_ref()
    }

    /// Like `pusher`, for changing.
    pub const fn pusher_mut(&mut self) -> Option<&mut Pusher> {
        self.pusher.as_mut()
    }

    /// Queues a push with the host's own changes. The initiator also requests a round if a push
    /// has failed.
    pub fn push_own(&mut self, host: &mut Host) {
        let own = host.view().own_short();
        self.push(host, |source| source.host == own);
        if self.is_initiator() && self.pusher_mut().is_some_and(Pusher::take_need_for_round) {
            self.request_round(Weight::Full);
        }
    }

    /// Queues the host's objections, and a push with the changes from the sources that `wants`
    /// accepts, if the queue is empty.
    #[inline]
    pub fn push(&mut self, host: &mut Host, wants: impl Fn(Source) -> bool) {
        let data = &mut host.data;
        let terms = self.terms(None);
        let is_responder = !self.is_initiator();
        let Some(pusher) = &mut self.pusher else { return };
        if self.error.is_some() {
            return;
        }
        pusher.cursor.observe(data);
        if !self.outbound.is_empty() {
            return;
        }
        let objections = pusher.objections(data, terms);
        let changes = pusher.next(data, terms, is_responder, &wants);
        for push in [objections, changes].into_iter().flatten() {
            self.outbound.push(&push);
            self.has_pushed_last = true;
        }
    }

    /// Queues a message of a round.
    fn queue(&mut self, message: &[u8]) {
        self.has_pushed_last = false;
        if let Some(hello) = self.hello.take() {
            self.outbound.push(&[hello]);
        }
        self.outbound.push(message);
    }

    /// Lets `host` answer each complete message in `bytes`.
    pub(super) fn receive(&mut self, host: &mut Host, mut bytes: &[u8]) -> Result<(), Error> {
        while let Some((message, terms)) = self.next_message(&mut bytes)? {
            let answer = host.respond_on_stream(&message, terms).map_err(|it| self.fail(it))?;
            self.on_answer(answer)?;
        }
        Ok(())
    }

    /// Ends the stream, because of this error. Every later call returns it again.
    pub fn fail(&mut self, error: Error) -> Error {
        self.error = Some(error);
        self.outbound = Outbound::default();
        error
    }

    /// Consumes `bytes` until a message is complete. Returns it with the terms for its answer.
    ///
    /// # Errors
    ///
    /// Fails if the stream has failed before, or if the bytes are no message that may come now.
    pub fn next_message<'b>(
        &mut self,
        bytes: &mut &'b [u8],
    ) -> Result<Option<(Frame<'b>, StreamTerms)>, Error> {
        if let Some(error) = self.error {
            return Err(error);
        }
        let Some(message) = self.next_frame(bytes).map_err(|it| self.fail(it))? else {
            return Ok(None);
        };
        // Accept a message only after the previous answer was transmitted. Otherwise a peer that
        // never reads could make the outbound queue grow without bound.
        let expected = if self.has_answered() { self.expected } else { None };
        let terms = self.terms(expected);
        if expected.is_none() && terms.pushes != PushMode::Agreed {
            return Err(self.fail(UNEXPECTED));
        }
        self.is_message_sealed = message.first() == Some(&SEALED);
        Ok(Some((message, terms)))
    }

    /// Returns the next frame after the peer's hello.
    fn next_frame<'b>(&mut self, bytes: &mut &'b [u8]) -> Result<Option<Frame<'b>>, Error> {
        let max = self.message_bytes().1;
        if !self.has_peer_hello {
            match self.inbound.take(bytes, max)?.as_deref() {
                Some([hello]) => self.session.accepts_compressed = hello & HELLO_COMPRESSED > 0,
                None if !self.inbound.is_within_frame() => return Ok(None),
                // A hello has one byte. Do not wait for the end of a longer frame, because a client
                // such as a browser may wait for a response instead of completing it.
                _ => return Err(NO_HELLO),
            }
            self.has_peer_hello = true;
        }
        self.inbound.take(bytes, max)
    }

    /// Queues the host's answer to the last message. Returns the end of a round, if that has come.
    ///
    /// # Errors
    ///
    /// Fails if the peer has this host's id.
    pub fn on_answer(&mut self, answer: Answer) -> Result<Option<RoundEnd>, Error> {
        if answer.is_cut {
            if let Some(cut) = &answer.message {
                self.queue(cut);
            }
            self.outcome = RoundEnd::CUT;
            return Ok(Some(self.end_round()));
        }
        let is_syn = self.expected == Some(Kind::Syn);
        if let Some(pusher) = &mut self.pusher {
            if let Some(push) = answer.push {
                pusher.on_push(push);
                return Ok(None);
            }
            pusher.on_features(answer.features);
            if answer.is_first_ledger && answer.cx.weight == Weight::Full {
                pusher.ask_for_round();
            }
            pusher.is_peer_sealing = self.is_message_sealed;
            if is_syn {
                pusher.cursor.on_round_started();
            }
        }
        self.session.is_pull |= answer.features.is_read_only;
        self.session.weight = answer.cx.weight;
        self.session.asked = answer.cx.asked;
        self.session.progress = answer.cx.progress;
        self.session.peer = Some(answer.peer);
        self.outcome.has_got_all &= !answer.cx.declines;
        self.outcome.has_offered_all &= !answer.is_declined;
        match answer.message {
            Some(message) => self.queue(&message),
            // Every Syn is answered, unless its sender has the id of this host.
            None if is_syn => return Err(self.fail(SAME_ID)),
            None => {}
        }
        if answer.cx.asks {
            self.expected = Some(Kind::Ack);
            return Ok(None);
        }
        Ok(Some(self.end_round()))
    }

    fn end_round(&mut self) -> RoundEnd {
        let outcome = core::mem::replace(&mut self.outcome, RoundEnd::COMPLETE);
        if outcome.has_got_all {
            self.completed_rounds += 1;
        } else {
            self.cut_rounds += 1;
        }
        if outcome.has_offered_all
            && let Some(pusher) = &mut self.pusher
            && pusher.is_agreed()
        {
            pusher.cursor.on_round_completed();
        }
        self.session.weight = Weight::Full;
        self.expected = if self.rounds == Rounds::Many { self.first_kind } else { None };
        outcome
    }
}
