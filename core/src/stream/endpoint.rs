//! The state machine that both ends of a stream share: whose turn it is, and what to transmit. The
//! ends take turns in a *round* of gossip. A *push* delivers changes at once, and takes no turn.

use alloc::vec::Vec;

use crate::data::Data;
use crate::data::outbox::Source;
use crate::error::{Error, HostError};
use crate::host::steps::Answer;
use crate::round::terms::{OUT_OF_TURN, PushMode, StreamTerms};
use crate::seal::SEALED;
use crate::stream::frame::{HELLO_COMPRESSED, Inbound, Outbound};
use crate::stream::pusher::Pusher;
use crate::wire::bounds::MAX_STREAM_MESSAGE;
use crate::wire::message::Kind;
use crate::wire::push::Weight;

const NO_HELLO: Error = Error::Malformed("the stream does not start with a hello");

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

/// The state machine for one end of a connection, of the initiator or of the responder.
#[derive(Debug)]
pub(crate) struct Endpoint {
    inbound: Inbound,
    pub(super) outbound: Outbound,
    /// The hello byte to send before the first message, or `None` once it is queued.
    hello: Option<u8>,
    has_peer_hello: bool,
    pub(super) rounds: Rounds,
    /// The terms that last from one message to the next. [`terms`](Endpoint::terms) adds the rest.
    pub(crate) session: StreamTerms,
    /// The kind of message that must arrive next, or `None` if no message is expected.
    expected: Option<Kind>,
    /// The value of `expected` between rounds: `Syn` for the responder, `None` for the initiator.
    first_kind: Option<Kind>,
    pub(super) completed_rounds: u64,
    /// The number of rounds that were [cut](crate::round::cut) short.
    pub(crate) cut_rounds: u64,
    /// `None` unless pushes are enabled.
    pub(crate) pusher: Option<Pusher>,
    /// Whether the last queued message is a push.
    has_pushed_last: bool,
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
            completed_rounds: 0,
            cut_rounds: 0,
            pusher: None,
            has_pushed_last: false,
            error: None,
        }
    }

    fn message_bytes(&self) -> (usize, usize) {
        self.pusher.as_ref().map_or((MAX_STREAM_MESSAGE, MAX_STREAM_MESSAGE), Pusher::message_bytes)
    }

    pub(super) fn terms(&self, expected: Option<Kind>) -> StreamTerms {
        let mut terms =
            StreamTerms { expected, message_bytes: self.message_bytes(), ..self.session };
        if let Some(pusher) = &self.pusher {
            terms.pushes = if pusher.is_agreed() { PushMode::Agreed } else { PushMode::Offered };
            terms.offer = pusher.offer;
            terms.part_bytes = pusher.part_bytes;
            terms.perishable_bytes = pusher.backlog_bytes;
        }
        terms.offer.is_read_only = terms.is_read_only;
        terms
    }

    pub(crate) const fn is_within_message(&self) -> bool {
        self.inbound.is_within_frame()
    }

    pub(super) fn is_finished(&self) -> bool {
        let is_over = self.completed_rounds > 0 && self.outbound.is_empty() && self.error.is_none();
        self.rounds == Rounds::One && is_over
    }

    /// Whether all messages of rounds have been transmitted.
    fn has_answered(&self) -> bool {
        self.outbound.is_empty() || self.has_pushed_last
    }

    /// Whether a round has started, and this end has yet to receive or to transmit a part of it.
    pub(crate) fn is_in_round(&self) -> bool {
        self.expected != self.first_kind || !self.has_answered()
    }

    pub(super) fn can_start_round(&self) -> bool {
        self.expected.is_none() && self.has_answered() && self.error.is_none()
    }

    pub(super) fn start_round(&mut self, syn: Vec<u8>) {
        self.session.asked = None;
        self.expected = Some(Kind::SynAck);
        if let Some(pusher) = &mut self.pusher {
            pusher.cursor.on_round_started();
        }
        self.queue(&syn);
    }

    pub(super) fn enable_push(&mut self, data: &mut Data) {
        if self.rounds == Rounds::Many && self.pusher.is_none() {
            self.pusher = Some(Pusher::new(data));
        }
    }

    /// Queues the host's objections, and a push with the changes from the sources that `wants`
    /// accepts, if the queue is empty.
    #[inline]
    pub(crate) fn push(&mut self, data: &mut Data, wants: impl Fn(Source) -> bool) {
        let terms = self.terms(None);
        let is_responder = self.first_kind.is_some();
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

    /// Passes each complete message to `respond` and queues the answer. After an error, every later
    /// call returns the same error.
    pub(crate) fn receive<E: HostError>(
        &mut self,
        bytes: &[u8],
        respond: impl FnMut(&[u8], StreamTerms) -> Result<Answer, E>,
    ) -> Result<(), E> {
        if let Some(error) = self.error {
            return Err(error.into());
        }
        let result = self.receive_frames(bytes, respond);
        if let Err(error) = &result {
            self.error = error.of_protocol();
            self.outbound = Outbound::default();
        }
        result
    }

    fn receive_frames<E: HostError>(
        &mut self,
        mut bytes: &[u8],
        mut respond: impl FnMut(&[u8], StreamTerms) -> Result<Answer, E>,
    ) -> Result<(), E> {
        while let Some(frame) = self.inbound.take(&mut bytes, self.message_bytes().1)? {
            self.receive_frame(&frame, &mut respond)?;
        }
        // A hello has one byte, so a longer first frame is invalid. Fail now, because a client
        // such as a browser may wait for a response instead of completing the frame.
        if !self.has_peer_hello && self.inbound.is_within_frame() {
            return Err(NO_HELLO.into());
        }
        Ok(())
    }

    fn receive_frame<E: HostError>(
        &mut self,
        frame: &[u8],
        respond: &mut impl FnMut(&[u8], StreamTerms) -> Result<Answer, E>,
    ) -> Result<(), E> {
        if !self.has_peer_hello {
            let [hello] = frame else {
                return Err(NO_HELLO.into());
            };
            self.has_peer_hello = true;
            self.session.accepts_compressed = hello & HELLO_COMPRESSED > 0;
            return Ok(());
        }
        // Accept a message only after the previous answer was transmitted. Otherwise a peer that
        // never reads could make the outbound queue grow without bound.
        let expected = if self.has_answered() { self.expected } else { None };
        let terms = self.terms(expected);
        if expected.is_none() && terms.pushes != PushMode::Agreed {
            return Err(OUT_OF_TURN.into());
        }
        let answer = respond(frame, terms)?;
        if answer.is_cut {
            if let Some(cut) = &answer.message {
                self.queue(cut);
            }
            self.cut_rounds += 1;
            self.end_round();
            return Ok(());
        }
        if let Some(pusher) = &mut self.pusher {
            if let Some(push) = answer.push {
                pusher.on_push(push);
                return Ok(());
            }
            pusher.on_features(answer.features);
            if answer.is_first_ledger && answer.cx.weight == Weight::Full {
                pusher.ask_for_round();
            }
            pusher.is_peer_sealing = frame.first() == Some(&SEALED);
            if expected == Some(Kind::Syn) {
                pusher.cursor.on_round_started();
            }
        }
        self.session.is_pull |= answer.features.is_read_only;
        self.session.weight = answer.cx.weight;
        self.session.asked = answer.cx.asked;
        self.session.progress = answer.cx.progress;
        self.session.peer = Some(answer.peer);
        match answer.message {
            Some(message) => self.queue(&message),
            // Every Syn is answered, unless its sender has the id of this host.
            None if expected == Some(Kind::Syn) => {
                return Err(Error::Malformed("the peer has the same id as this host").into());
            }
            None => {}
        }
        if answer.cx.asks {
            self.expected = Some(Kind::Ack);
        } else {
            self.completed_rounds += 1;
            if let Some(pusher) = &mut self.pusher
                && pusher.is_agreed()
            {
                pusher.cursor.on_round_completed();
            }
            self.end_round();
        }
        Ok(())
    }

    fn end_round(&mut self) {
        self.session.weight = Weight::Full;
        self.expected = if self.rounds == Rounds::Many { self.first_kind } else { None };
    }
}
