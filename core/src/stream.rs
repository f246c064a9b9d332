//! The two ends of a byte stream, such as a TCP connection.
//!
//! On a stream, a round is complete: it ends when the initiator has received everything that the
//! responder held when the round began. With [`Mode::PushPull`], this applies in both directions.
//! The hosts take turns: each message is answered by one message, until a message asks for nothing
//! more.
//!
//! Neither end holds the host. A program passes the host to each call, so one host can serve many
//! connections.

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

/// Which host receives updates in a round on a stream.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Mode {
    /// The initiator receives what the responder holds.
    #[default]
    Pull,
    /// Both hosts receive what the other one holds.
    PushPull,
}

/// The number of rounds on a stream.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Rounds {
    /// One round. Then the stream is finished.
    #[default]
    One,
    /// Any number of rounds, until the connection ends. Each call of [`Stream::gossip`] begins one.
    Many,
}

impl Host {
    /// The initiator's end of a connection.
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

    /// The responder's end of a connection.
    pub fn exchange(&self, rounds: Rounds) -> Exchange {
        Exchange { end: Endpoint::new(self, rounds, false, Some(Kind::Syn)) }
    }
}

/// One end of a connection: the part that both ends have in common.
#[derive(Debug)]
struct Endpoint {
    inbound: Inbound,
    outbound: Outbound,
    /// The hello that this end still has to send.
    hello: Option<u8>,
    /// Whether the other end accepts compressed messages. `None`: it has not said hello yet.
    accepts_compressed: Option<bool>,
    rounds: Rounds,
    /// This end receives updates, and sends none.
    is_pull: bool,
    /// The host at the other end. `None`: no message has come from it yet.
    peer: Option<ShortId>,
    /// The kind of message that must come next. `None`: this end waits for nothing.
    expected: Option<Kind>,
    /// The kind of message that begins a round at this end. The initiator waits for none.
    first_kind: Option<Kind>,
    /// This end has asked for everything from this position on.
    asked: Option<Position>,
    /// The number of complete rounds.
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
            completed_rounds: 0,
            error: None,
        }
    }

    fn terms(&self, expected: Kind) -> StreamTerms {
        StreamTerms {
            expected,
            asked: self.asked,
            is_pull: self.is_pull,
            peer: self.peer,
            accepts_compressed: self.accepts_compressed == Some(true),
        }
    }

    fn is_finished(&self) -> bool {
        let is_over = self.completed_rounds > 0 && self.outbound.is_empty() && self.error.is_none();
        self.rounds == Rounds::One && is_over
    }

    /// Queue a message.
    fn push(&mut self, message: Vec<u8>) {
        if let Some(hello) = self.hello.take() {
            self.outbound.push(Vec::from([hello]));
        }
        self.outbound.push(message);
    }

    /// Pass every whole message to `respond`, and queue its answer. The first error is final.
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
            // A stranger, such as a browser, can wait for an answer before it sends more.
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
        // The hosts take turns. Otherwise a peer that never reads could make this host pile up
        // answers.
        let Some(expected) = self.expected.filter(|_| self.outbound.is_empty()) else {
            return Err(Error::Malformed("a message arrived out of turn"));
        };
        let answer = respond(frame, self.terms(expected))?;
        self.asked = answer.asked;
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

/// The initiator's end of a connection, made by [`Host::create_stream`].
#[derive(Debug)]
pub struct Stream {
    end: Endpoint,
    /// The program has asked for a round that has not begun.
    is_round_requested: bool,
}

impl Stream {
    /// Ask for another round. It begins at the next [`transmit`](Stream::transmit), or when the
    /// present round is complete. A stream made with [`Rounds::One`] begins its only round by
    /// itself.
    pub fn gossip(&mut self) {
        self.is_round_requested |= self.end.rounds == Rounds::Many;
    }

    /// Receive bytes from the connection. They can be split anywhere.
    ///
    /// # Errors
    ///
    /// As [`Host::receive`], and [`Error::Malformed`] if the other end does not keep to the order
    /// of the messages. The faulty message has changed nothing. The stream is over: it transmits
    /// nothing more, and every further call returns the same error.
    pub fn receive(&mut self, host: &mut Host, bytes: &[u8]) -> Result<(), Error> {
        self.receive_with(bytes, |message, terms| host.respond_on_stream(message, terms))
    }

    /// As [`receive`](Stream::receive), for a host that threads share. `respond` handles one
    /// message.
    ///
    /// # Errors
    ///
    /// As [`receive`](Stream::receive).
    pub fn receive_with(
        &mut self,
        bytes: &[u8],
        respond: impl FnMut(&[u8], StreamTerms) -> Result<Answer, Error>,
    ) -> Result<(), Error> {
        self.end.receive(bytes, respond)
    }

    /// The next bytes to write to the connection, `max` at most. They are empty if there are none
    /// now.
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

    /// As [`transmit`](Stream::transmit), for a host that threads share. `begin` returns a Syn.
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

    /// Whether the only round of a stream made with [`Rounds::One`] is complete and transmitted.
    pub fn is_finished(&self) -> bool {
        self.end.is_finished()
    }

    /// The number of complete rounds.
    pub const fn rounds(&self) -> u64 {
        self.end.completed_rounds
    }
}

/// The responder's end of a connection, made by [`Host::exchange`].
#[derive(Debug)]
pub struct Exchange {
    end: Endpoint,
}

impl Exchange {
    /// Receive bytes from the connection. They can be split anywhere.
    ///
    /// # Errors
    ///
    /// As [`Stream::receive`]. If the other end is another process with the id of this host, it is
    /// refused too, but the host notes the conflict ([`Host::conflicts`]).
    pub fn receive(&mut self, host: &mut Host, bytes: &[u8]) -> Result<(), Error> {
        self.receive_with(bytes, |message, terms| host.respond_on_stream(message, terms))
    }

    /// As [`receive`](Exchange::receive), for a host that threads share. `respond` handles one
    /// message.
    ///
    /// # Errors
    ///
    /// As [`Stream::receive`].
    pub fn receive_with(
        &mut self,
        bytes: &[u8],
        respond: impl FnMut(&[u8], StreamTerms) -> Result<Answer, Error>,
    ) -> Result<(), Error> {
        self.end.receive(bytes, respond)
    }

    /// The next bytes to write to the connection, `max` at most. They are empty if there are none
    /// now.
    pub fn transmit(&mut self, max: usize) -> Vec<u8> {
        self.end.outbound.take(max)
    }

    /// Whether the only round of an exchange made with [`Rounds::One`] is complete and transmitted.
    pub fn is_finished(&self) -> bool {
        self.end.is_finished()
    }

    /// The number of complete rounds.
    pub const fn rounds(&self) -> u64 {
        self.end.completed_rounds
    }
}
