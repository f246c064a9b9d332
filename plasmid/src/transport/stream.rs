//! The two ends of a byte stream, for the thread-safe host.

use plasmid_core::internal::{Endpoint, Weight};
use plasmid_core::{Mode, Rounds};

use crate::error::Error;
use crate::host::Host;
use crate::transport::stream_end::StreamEnd;
use crate::wait::delivery::Delivery;

impl Host {
    /// Creates the initiator's end of a byte stream, such as a TCP connection.
    ///
    /// ```
    /// # use plasmid::{Config, Host, Mode, Rounds};
    /// # fn main() -> Result<(), plasmid::Error> {
    /// let a = Host::new("a", Config::default())?;
    /// let b = Host::new("b", Config::default())?;
    /// b.set("shape", "round")?;
    ///
    /// let mut stream = a.create_stream(Rounds::One, Mode::Pull)?;
    /// let mut exchange = b.exchange(Rounds::One)?;
    /// while !stream.is_finished() {
    ///     // In a program, these bytes cross a connection. They can be split anywhere.
    ///     exchange.receive(&stream.transmit(100)?)?;
    ///     stream.receive(&exchange.transmit(100)?)?;
    /// }
    /// assert_eq!(a.get_from("b", "shape")?, Some(b"round".to_vec()));
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// [`Error::Closed`], [`Error::Forked`] and [`Error::Panicked`].
    pub fn create_stream(&self, rounds: Rounds, mode: Mode) -> Result<Stream, Error> {
        self.check_open()?;
        let stream = self.read(|host| host.create_stream(rounds, mode))?;
        Ok(Stream { end: self.stream_end(stream.into_end(), mode == Mode::PushPull) })
    }

    /// Creates the responder's end of a byte stream.
    ///
    /// # Errors
    ///
    /// Same as [`create_stream`](Host::create_stream).
    pub fn exchange(&self, rounds: Rounds) -> Result<Exchange, Error> {
        self.check_open()?;
        let exchange = self.read(|host| host.exchange(rounds))?;
        Ok(Exchange { end: self.stream_end(exchange.into_end(), true) })
    }

    /// Creates the responder's end of a byte stream to a *follower*: a peer that may read the whole
    /// state, but is not trusted. No message of the follower changes the host's data, generation or
    /// members, and none counts for [`wait_seen`](Host::wait_seen). Its updates are dropped, and
    /// its stream changes to [`Mode::Pull`].
    ///
    /// A short request can fetch the whole state, so limit the rate of a follower's messages. A
    /// [`Publisher`](crate::Publisher) does that, and shows only some of the keys.
    ///
    /// # Errors
    ///
    /// Same as [`create_stream`](Host::create_stream).
    pub fn read_only_exchange(&self, rounds: Rounds) -> Result<Exchange, Error> {
        self.check_open()?;
        let exchange = self.read(|host| host.read_only_exchange(rounds))?;
        Ok(Exchange { end: self.stream_end(exchange.into_end(), false) })
    }

    /// `sends`: this end sends updates, as opposed to only pulling.
    fn stream_end(&self, endpoint: Endpoint, sends: bool) -> StreamEnd {
        StreamEnd { host: self.clone(), endpoint, delivery: Delivery::new(sends) }
    }
}

/// The initiator's end of a connection, returned by [`Host::create_stream`].
#[derive(Debug)]
pub struct Stream {
    pub(crate) end: StreamEnd,
}

impl Stream {
    /// Requests another round. It starts at the next [`transmit`](Stream::transmit), or after the
    /// current round. A stream created with [`Rounds::One`] starts its round automatically.
    pub fn gossip(&mut self) {
        self.end.endpoint.request_round(Weight::Full);
    }

    /// Lets this end send and receive *pushes*: messages that deliver a change at once, without a
    /// round. Pushes start after the next complete round, if the other end has enabled them too.
    /// With [`Rounds::One`], this has no effect.
    ///
    /// [`transmit`](Stream::transmit) then also returns the host's new own and shared writes. Call
    /// it until it returns nothing: after each write, and after each [`receive`](Stream::receive).
    /// To learn of the writes of other threads, read the [change feed](crate::News). Keep starting
    /// a round now and then, because only rounds carry the changes of other participants.
    ///
    /// ```
    /// # use plasmid::{Config, Host, Mode, Rounds};
    /// # fn main() -> Result<(), plasmid::Error> {
    /// let (a, b) = (Host::new("a", Config::default())?, Host::new("b", Config::default())?);
    /// let mut stream = a.create_stream(Rounds::Many, Mode::PushPull)?;
    /// let mut exchange = b.exchange(Rounds::Many)?;
    /// stream.enable_push()?;
    /// exchange.enable_push()?;
    /// stream.gossip();
    /// exchange.receive(&stream.transmit(1000)?)?;
    /// stream.receive(&exchange.transmit(1000)?)?;
    ///
    /// b.set("shape", "round")?;
    /// stream.receive(&exchange.transmit(1000)?)?;
    /// assert_eq!(a.get_from("b", "shape")?, Some(b"round".to_vec()));
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// [`Error::Closed`], [`Error::Forked`] and [`Error::Panicked`].
    pub fn enable_push(&mut self) -> Result<(), Error> {
        self.end.enable_push()
    }

    /// Handles bytes from the connection. They can be split anywhere.
    ///
    /// # Errors
    ///
    /// [`Error::Host`] if the peer violates the protocol. The invalid message has no effect, but
    /// the stream fails permanently: it transmits nothing more, and every further call returns the
    /// same error. Also [`Error::Closed`], [`Error::Forked`] and [`Error::Panicked`].
    pub fn receive(&mut self, bytes: &[u8]) -> Result<(), Error> {
        self.end.receive(bytes).1
    }

    /// Returns up to `max` bytes to write to the connection. The result is empty if none are
    /// pending.
    ///
    /// # Errors
    ///
    /// [`Error::Closed`], [`Error::Forked`] and [`Error::Panicked`].
    pub fn transmit(&mut self, max: usize) -> Result<Vec<u8>, Error> {
        self.end.push_own()?;
        self.end.transmit(max)
    }

    /// Whether the stream uses [`Rounds::One`], and its round is complete and transmitted.
    pub fn is_finished(&self) -> bool {
        self.end.endpoint.is_finished()
    }

    /// The number of complete rounds.
    pub const fn rounds(&self) -> u64 {
        self.end.endpoint.completed_rounds()
    }

    /// The peer's id, or `None` before its first message.
    pub fn peer(&self) -> Option<&[u8]> {
        self.end.delivery.peer()
    }
}

/// The responder's end of a connection, returned by [`Host::exchange`].
#[derive(Debug)]
pub struct Exchange {
    pub(crate) end: StreamEnd,
}

impl Exchange {
    /// Lets this end send and receive pushes, like [`Stream::enable_push`].
    ///
    /// # Errors
    ///
    /// Same as [`Stream::enable_push`].
    pub fn enable_push(&mut self) -> Result<(), Error> {
        self.end.enable_push()
    }

    /// Handles bytes from the connection. They can be split anywhere.
    ///
    /// # Errors
    ///
    /// Same as [`Stream::receive`]. A message from another process with this host's id is also an
    /// error, and is counted in [`conflicts`](plasmid_core::Host::conflicts).
    pub fn receive(&mut self, bytes: &[u8]) -> Result<(), Error> {
        self.end.receive(bytes).1
    }

    /// Returns up to `max` bytes to write to the connection. The result is empty if none are
    /// pending.
    ///
    /// # Errors
    ///
    /// Same as [`Stream::transmit`].
    pub fn transmit(&mut self, max: usize) -> Result<Vec<u8>, Error> {
        self.end.host.check_open()?;
        self.end.push_own()?;
        self.end.transmit(max)
    }

    /// Whether the exchange uses [`Rounds::One`], and its round is complete and transmitted.
    pub fn is_finished(&self) -> bool {
        self.end.endpoint.is_finished()
    }

    /// The number of complete rounds.
    pub const fn rounds(&self) -> u64 {
        self.end.endpoint.completed_rounds()
    }

    /// The peer's id, or `None` before its first message.
    pub fn peer(&self) -> Option<&[u8]> {
        self.end.delivery.peer()
    }
}
