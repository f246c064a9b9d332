//! The two ends of a byte stream, such as a TCP connection.
//!
//! On a stream, a round continues until the initiator has received everything that the responder
//! had when the round started. With [`Mode::PushPull`], this applies in both directions. The hosts
//! take turns: each message gets one answer, until a message requests nothing more.
//!
//! Neither end owns or borrows the host. The program passes the host to each call, so one host can
//! serve many connections.

use alloc::vec::Vec;
use core::convert::Infallible;

use crate::error::Error;
use crate::exchange::answer::Answer;
use crate::exchange::resume::Position;
use crate::exchange::terms::StreamTerms;
use crate::frame::{HELLO_COMPRESSED, Inbound, Outbound};
use crate::host::Host;
use crate::wire::message::Kind;
use crate::wire::short::ShortId;

const NO_HELLO: Error = Error::Malformed("the stream does not start with a hello");

/// The direction in which updates flow on a stream.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Mode {
    /// Only the initiator receives updates.
    #[default]
    Pull,
    /// Both hosts receive updates.
    PushPull,
}

/// The number of rounds on a stream.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Rounds {
    /// One round. Then the stream is finished.
    #[default]
    One,
    /// Any number of rounds, until the connection closes. [`Stream::gossip`] starts each one.
    Many,
}

impl Host {
    /// Creates the initiator's end of a connection.
    ///
    /// ```
    /// # use plasmid_core::{Config, Host, Mode, Process, Rounds};
    /// # fn main() -> Result<(), plasmid_core::Error> {
    /// let process = |nonce| Process { generation: 1, nonce, seed: nonce };
    /// let mut a = Host::new(b"a", process(1), Config::default())?;
    /// let mut b = Host::new(b"b", process(2), Config::default())?;
    /// b.set(b"shape", b"round")?;
    ///
    /// let mut stream = a.create_stream(Rounds::One, Mode::Pull);
    /// let mut exchange = b.exchange(Rounds::One);
    /// while !stream.is_finished() {
    ///     // In a program, these bytes cross a connection. They can be split anywhere.
    ///     exchange.receive(&mut b, &stream.transmit(&mut a, 100))?;
    ///     stream.receive(&mut a, &exchange.transmit(100))?;
    /// }
    /// assert_eq!(a.participant(b"b").and_then(|b| b.get(b"shape")), Some(&b"round"[..]));
    /// # Ok(())
    /// # }
    /// ```
    pub fn create_stream(&self, rounds: Rounds, mode: Mode) -> Stream {
        let end = Endpoint::new(self, rounds, mode == Mode::Pull, None);
        Stream { end, is_round_requested: rounds == Rounds::One }
    }

    /// Creates the responder's end of a connection.
    pub fn exchange(&self, rounds: Rounds) -> Exchange {
        Exchange { end: Endpoint::new(self, rounds, false, Some(Kind::Syn)) }
    }
}

/// The state machine for one end of a connection, used by both [`Stream`] and [`Exchange`].
#[derive(Debug)]
struct Endpoint {
    inbound: Inbound,
    outbound: Outbound,
    /// The hello byte to send before the first message, or `None` once it is queued.
    hello: Option<u8>,
    /// Whether the other end accepts compressed messages, or `None` before its hello arrives.
    accepts_compressed: Option<bool>,
    rounds: Rounds,
    /// Whether this end only receives updates.
    is_pull: bool,
    /// The host at the other end, or `None` before its first message.
    peer: Option<ShortId>,
    /// The kind of message that must arrive next, or `None` if no message is expected.
    expected: Option<Kind>,
    /// The value of `expected` between rounds: `Syn` for the responder, `None` for the initiator.
    first_kind: Option<Kind>,
    /// The position from which this end last requested the remaining updates.
    asked: Option<Position>,
    /// The participant at which the previous message of this end became full.
    truncated: Option<ShortId>,
    completed_rounds: u64,
    error: Option<Error>,
}

impl Endpoint {
    fn new(host: &Host, rounds: Rounds, is_pull: bool, first_kind: Option<Kind>) -> Self {
        Endpoint {
            inbound: Inbound::default(),
            outbound: Outbound::default(),
            hello: Some(if host.config().compression.is_some() { HELLO_COMPRESSED } else { 0 }),
            accepts_compressed: None,
            rounds,
            is_pull,
            peer: None,
            expected: first_kind,
            first_kind,
            asked: None,
            truncated: None,
            completed_rounds: 0,
            error: None,
        }
    }

    fn terms(&self, expected: Kind) -> StreamTerms {
        StreamTerms {
            expected,
            asked: self.asked,
            truncated: self.truncated,
            is_pull: self.is_pull,
            peer: self.peer,
            accepts_compressed: self.accepts_compressed == Some(true),
        }
    }

    fn is_finished(&self) -> bool {
        let is_over = self.completed_rounds > 0 && self.outbound.is_empty() && self.error.is_none();
        self.rounds == Rounds::One && is_over
    }

    /// Queues a message.
    fn push(&mut self, message: Vec<u8>) {
        if let Some(hello) = self.hello.take() {
            self.outbound.push(Vec::from([hello]));
        }
        self.outbound.push(message);
    }

    /// Passes each complete message to `respond` and queues the answer. After an error, every later
    /// call returns the same error.
    fn receive(
        &mut self,
        mut bytes: &[u8],
        mut respond: impl FnMut(&[u8], StreamTerms) -> Result<Answer, Error>,
    ) -> Result<(), Error> {
        if let Some(error) = self.error {
            return Err(error);
        }
        let mut receive_all = || {
            while let Some(frame) = self.inbound.take(&mut bytes)? {
                self.receive_frame(&frame, &mut respond)?;
            }
            // A hello has one byte, so a longer first frame is invalid. Fail now, because a client
            // such as a browser may wait for a response instead of completing the frame.
            if self.accepts_compressed.is_none() && self.inbound.is_within_frame() {
                return Err(NO_HELLO);
            }
            Ok(())
        };
        let result = receive_all();
        if let Err(error) = result {
            self.error = Some(error);
            self.outbound = Outbound::default();
        }
        result
    }

    fn receive_frame(
        &mut self,
        frame: &[u8],
        respond: &mut impl FnMut(&[u8], StreamTerms) -> Result<Answer, Error>,
    ) -> Result<(), Error> {
        if self.accepts_compressed.is_none() {
            let [hello] = frame else {
                return Err(NO_HELLO);
            };
            self.accepts_compressed = Some(hello & HELLO_COMPRESSED > 0);
            return Ok(());
        }
        // Accept a message only after the previous answer was transmitted. Otherwise a peer that
        // never reads could make the outbound queue grow without bound.
        let Some(expected) = self.expected.filter(|_| self.outbound.is_empty()) else {
            return Err(Error::Malformed("a message arrived out of turn"));
        };
        let answer = respond(frame, self.terms(expected))?;
        self.asked = answer.asked;
        self.truncated = answer.truncated;
        self.peer = Some(answer.peer);
        match answer.message {
            Some(message) => self.push(message),
            // Every Syn is answered, unless its sender has the id of this host.
            None if expected == Kind::Syn => {
                return Err(Error::Malformed("the peer has the same id as this host"));
            }
            None => {}
        }
        if answer.asks {
            self.expected = Some(Kind::Ack);
        } else {
            self.completed_rounds += 1;
            self.expected = self.first_kind.filter(|_| self.rounds == Rounds::Many);
        }
        Ok(())
    }
}

/// The initiator's end of a connection, created by [`Host::create_stream`].
#[derive(Debug)]
pub struct Stream {
    end: Endpoint,
    /// Whether the program has requested a round that has not started yet.
    is_round_requested: bool,
}

impl Stream {
    /// Requests another round. It starts at the next [`transmit`](Stream::transmit) after the
    /// current round, if any, is complete. With [`Rounds::One`], this has no effect: the only round
    /// starts automatically.
    pub fn gossip(&mut self) {
        self.is_round_requested |= self.end.rounds == Rounds::Many;
    }

    /// Processes bytes read from the connection. They need not end at a message boundary.
    ///
    /// # Errors
    ///
    /// The errors of [`Host::receive`], and [`Error::Malformed`] if a message arrives out of turn.
    /// The invalid message changes nothing. After an error, the stream transmits nothing more, and
    /// every later call returns the same error.
    pub fn receive(&mut self, host: &mut Host, bytes: &[u8]) -> Result<(), Error> {
        self.receive_with(bytes, |message, terms| host.respond_on_stream(message, terms))
    }

    /// Like [`receive`](Stream::receive), but calls `respond` to handle each message. Use this if
    /// threads share the host.
    ///
    /// # Errors
    ///
    /// The same as for [`receive`](Stream::receive).
    pub fn receive_with(
        &mut self,
        bytes: &[u8],
        respond: impl FnMut(&[u8], StreamTerms) -> Result<Answer, Error>,
    ) -> Result<(), Error> {
        self.end.receive(bytes, respond)
    }

    /// Returns up to `max` bytes to write to the connection. The result is empty if there is
    /// nothing to send now.
    pub fn transmit(&mut self, host: &mut Host, max: usize) -> Vec<u8> {
        let transmitted = self.transmit_with(max, |terms| {
            let terms = host.view().stream_terms(terms);
            let opening = host.begin(&terms);
            Ok::<_, Infallible>(host.view().syn(&opening, &terms))
        });
        match transmitted {
            Ok(bytes) => bytes,
        }
    }

    /// Like [`transmit`](Stream::transmit), but calls `begin` to build the Syn when a round starts.
    /// Use this if threads share the host.
    ///
    /// # Errors
    ///
    /// The error of `begin`. The next call tries again.
    pub fn transmit_with<E>(
        &mut self,
        max: usize,
        begin: impl FnOnce(StreamTerms) -> Result<Vec<u8>, E>,
    ) -> Result<Vec<u8>, E> {
        let end = &mut self.end;
        let is_idle = end.expected.is_none() && end.outbound.is_empty() && end.error.is_none();
        if self.is_round_requested && is_idle && max > 0 {
            end.asked = None;
            let syn = begin(end.terms(Kind::SynAck))?;
            self.is_round_requested = false;
            end.expected = Some(Kind::SynAck);
            end.push(syn);
        }
        Ok(end.outbound.take(max))
    }

    /// Whether the round is complete and fully transmitted. Always `false` with [`Rounds::Many`].
    pub fn is_finished(&self) -> bool {
        self.end.is_finished()
    }

    /// The number of completed rounds.
    pub const fn rounds(&self) -> u64 {
        self.end.completed_rounds
    }
}

/// The responder's end of a connection, created by [`Host::exchange`].
#[derive(Debug)]
pub struct Exchange {
    end: Endpoint,
}

impl Exchange {
    /// Processes bytes read from the connection. They need not end at a message boundary.
    ///
    /// # Errors
    ///
    /// The same as for [`Stream::receive`]. A peer that uses this host's id is also refused, and
    /// the host records the conflict ([`Host::conflicts`]).
    pub fn receive(&mut self, host: &mut Host, bytes: &[u8]) -> Result<(), Error> {
        self.receive_with(bytes, |message, terms| host.respond_on_stream(message, terms))
    }

    /// Like [`receive`](Exchange::receive), but calls `respond` to handle each message. Use this if
    /// threads share the host.
    ///
    /// # Errors
    ///
    /// The same as for [`Stream::receive`].
    pub fn receive_with(
        &mut self,
        bytes: &[u8],
        respond: impl FnMut(&[u8], StreamTerms) -> Result<Answer, Error>,
    ) -> Result<(), Error> {
        self.end.receive(bytes, respond)
    }

    /// Returns up to `max` bytes to write to the connection. The result is empty if there is
    /// nothing to send now.
    pub fn transmit(&mut self, max: usize) -> Vec<u8> {
        self.end.outbound.take(max)
    }

    /// Whether the round is complete and fully transmitted. Always `false` with [`Rounds::Many`].
    pub fn is_finished(&self) -> bool {
        self.end.is_finished()
    }

    /// The number of completed rounds.
    pub const fn rounds(&self) -> u64 {
        self.end.completed_rounds
    }
}
