//! The two ends of a byte stream, such as a TCP connection.
//!
//! On a stream, a round continues until the initiator has received everything that the responder
//! had when the round started. With [`Mode::PushPull`], this applies in both directions. The hosts
//! alternate: each message gets one answer, until a message requests nothing more.
//!
//! Neither end owns or borrows the host. The program passes the host to each call, so one host can
//! serve many connections.
//!
//! A stream can also carry *pushes*: messages that deliver changes at once, outside of any round. A
//! push is only a shortcut. If one is lost or cannot be applied, a round delivers its updates.
//!
//! 1. [`outbox`](crate::data::outbox) records which shared keys and copies have changed.
//! 2. [`cursor`] tracks how far one stream has got, and [`pusher`] builds its next push.
//! 3. [`control`](crate::control) lists what else nodes tell each other in a push.
//! 4. [`fanout`] builds and applies the pushes that many hosts read.

pub(crate) mod changes;
pub(crate) mod cursor;
pub(crate) mod endpoint;
pub(crate) mod fanout;
pub(crate) mod frame;
pub(crate) mod pusher;

use alloc::vec::Vec;

use crate::error::Error;
use crate::host::Host;
use crate::stream::endpoint::Endpoint;
use crate::wire::message::Kind;
use crate::wire::push::Weight;

pub use crate::stream::endpoint::Rounds;

/// The direction in which updates flow on a stream.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Mode {
    /// Only the initiator receives updates.
    #[default]
    Pull,
    /// Both hosts receive updates.
    PushPull,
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
        Stream { end: Endpoint::new(&self.data, rounds, mode == Mode::Pull, None) }
    }

    /// Creates the responder's end of a connection.
    pub fn exchange(&self, rounds: Rounds) -> Exchange {
        Exchange { end: Endpoint::new(&self.data, rounds, false, Some(Kind::Syn)) }
    }

    /// Creates the responder's end of a connection to a *follower*: a peer that may read the whole
    /// state, but is not trusted. No message of the follower changes the host's data, generation,
    /// members or acknowledgements. Its updates are dropped, and its stream changes to
    /// [`Mode::Pull`].
    ///
    /// A short request can fetch the whole state, so limit the rate of a follower's messages.
    pub fn read_only_exchange(&self, rounds: Rounds) -> Exchange {
        let mut exchange = self.exchange(rounds);
        exchange.end.session.is_read_only = true;
        exchange
    }
}

/// The initiator's end of a connection, created by [`Host::create_stream`].
#[derive(Debug)]
pub struct Stream {
    pub(crate) end: Endpoint,
}

impl Stream {
    /// Requests another round. It starts at the next [`transmit`](Stream::transmit) after the
    /// current round, if any, is complete. With [`Rounds::One`], this has no effect: the only round
    /// starts automatically.
    pub fn gossip(&mut self) {
        self.end.request_round(Weight::Full);
    }

    /// Lets this end send and receive *pushes*: messages that deliver a change at once, without a
    /// round. Pushes start after the next complete round, if the other end has enabled them too.
    /// With [`Rounds::One`], this has no effect.
    ///
    /// Call [`push`](Stream::push) before each [`transmit`](Stream::transmit), and call both after
    /// each write, until `transmit` returns nothing. Keep starting a round now and then, because
    /// only rounds carry the changes of other participants.
    ///
    /// ```
    /// # use plasmid_core::{Config, Host, Mode, Process, Rounds};
    /// # fn main() -> Result<(), plasmid_core::Error> {
    /// let process = |nonce| Process { generation: 1, nonce, seed: nonce };
    /// let mut a = Host::new(b"a", process(1), Config::default())?;
    /// let mut b = Host::new(b"b", process(2), Config::default())?;
    /// let mut stream = a.create_stream(Rounds::Many, Mode::PushPull);
    /// let mut exchange = b.exchange(Rounds::Many);
    /// stream.enable_push(&mut a);
    /// exchange.enable_push(&mut b);
    /// stream.gossip();
    /// exchange.receive(&mut b, &stream.transmit(&mut a, 1000))?;
    /// stream.receive(&mut a, &exchange.transmit(1000))?;
    ///
    /// b.set(b"shape", b"round")?;
    /// exchange.push(&mut b);
    /// stream.receive(&mut a, &exchange.transmit(1000))?;
    /// assert_eq!(a.participant(b"b").and_then(|b| b.get(b"shape")), Some(&b"round"[..]));
    /// # Ok(())
    /// # }
    /// ```
    pub fn enable_push(&mut self, host: &mut Host) {
        self.end.enable_push(host);
    }

    /// Queues one push with the host's new own and shared writes, unless earlier bytes still wait
    /// to be transmitted. So a slow connection gets fewer and larger pushes, and needs no more
    /// memory. With [`Mode::Pull`], the initiator pushes nothing.
    ///
    /// If a push has failed in either direction, this requests a round that repairs it.
    pub fn push(&mut self, host: &mut Host) {
        self.end.push_own(host);
    }

    /// Processes bytes read from the connection. They need not end at a message boundary.
    ///
    /// # Errors
    ///
    /// The errors of [`Host::receive`], and [`Error::Malformed`] if a message arrives out of turn.
    /// The invalid message changes nothing. After an error, the stream transmits nothing more, and
    /// every later call returns the same error.
    pub fn receive(&mut self, host: &mut Host, bytes: &[u8]) -> Result<(), Error> {
        self.end.receive(host, bytes)
    }

    /// Returns up to `max` bytes to write to the connection. The result is empty if there is
    /// nothing to send now.
    pub fn transmit(&mut self, host: &mut Host, max: usize) -> Vec<u8> {
        if max > 0
            && let Some(terms) = self.end.due_round()
        {
            let terms = host.view().stream_terms(terms);
            self.end.start_round(&host.build_syn(&terms));
        }
        self.end.transmit(max)
    }

    /// Whether the round is complete and fully transmitted. Always `false` with [`Rounds::Many`].
    pub fn is_finished(&self) -> bool {
        self.end.is_finished()
    }

    /// The number of completed rounds.
    pub const fn rounds(&self) -> u64 {
        self.end.completed_rounds()
    }
}

/// The responder's end of a connection, created by [`Host::exchange`].
#[derive(Debug)]
pub struct Exchange {
    pub(crate) end: Endpoint,
}

impl Exchange {
    /// Lets this end send and receive pushes, like [`Stream::enable_push`].
    pub fn enable_push(&mut self, host: &mut Host) {
        self.end.enable_push(host);
    }

    /// Queues one push with the host's new own and shared writes, like [`Stream::push`].
    pub fn push(&mut self, host: &mut Host) {
        self.end.push_own(host);
    }

    /// Processes bytes read from the connection. They need not end at a message boundary.
    ///
    /// # Errors
    ///
    /// The same as for [`Stream::receive`]. A peer that uses this host's id is also refused, and
    /// the host records the conflict ([`Host::conflicts`]).
    pub fn receive(&mut self, host: &mut Host, bytes: &[u8]) -> Result<(), Error> {
        self.end.receive(host, bytes)
    }

    /// Returns up to `max` bytes to write to the connection. The result is empty if there is
    /// nothing to send now.
    pub fn transmit(&mut self, max: usize) -> Vec<u8> {
        self.end.transmit(max)
    }

    /// Whether the round is complete and fully transmitted. Always `false` with [`Rounds::Many`].
    pub fn is_finished(&self) -> bool {
        self.end.is_finished()
    }

    /// The number of completed rounds.
    pub const fn rounds(&self) -> u64 {
        self.end.completed_rounds()
    }
}
