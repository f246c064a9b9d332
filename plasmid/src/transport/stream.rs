//! The two ends of a byte stream, for the thread-safe host.

use plasmid_core::internal::{HostError, StreamTerms, Terms};
use plasmid_core::{Answer, Mode, Rounds};

use crate::error::Error;
use crate::host::Host;
use crate::receipts::Position;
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
        let delivery = Delivery::new(mode == Mode::PushPull);
        Ok(Stream { host: self.clone(), stream, delivery })
    }

    /// Creates the responder's end of a byte stream.
    ///
    /// # Errors
    ///
    /// Same as [`create_stream`](Host::create_stream).
    pub fn exchange(&self, rounds: Rounds) -> Result<Exchange, Error> {
        self.check_open()?;
        let exchange = self.read(|host| host.exchange(rounds))?;
        Ok(Exchange { host: self.clone(), exchange, delivery: Delivery::new(true) })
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
        Ok(Exchange { host: self.clone(), exchange, delivery: Delivery::new(false) })
    }

    /// Runs `work` under the write lock, without waiting for the disk. It must change no map.
    fn write_if_open(&self, work: impl FnOnce(&mut plasmid_core::Host)) -> Result<(), Error> {
        self.check_open()?;
        self.lock().write(work)
    }

    /// Returns the settings (`Terms`) for the next message, and how far the host's state has come.
    /// The position is read before the message is built, so it never overstates what the peer gets.
    fn terms_and_position(&self, terms: StreamTerms) -> Result<(Terms, Position), Error> {
        self.check_open()?;
        let ticket = self.waiters().ticket();
        self.read(|host| (host.view().stream_terms(terms), Position::of(host, ticket)))
    }

    /// Fails if the host is closed, inherited or poisoned. Each of these lasts, so a stream need
    /// not remember that it has failed for such a reason.
    fn check_usable(&self) -> Result<(), Error> {
        self.terms(|_| ())
    }

    /// Handles one message of a stream, and notes in `delivery` what it shows of the peer.
    fn respond_on_stream(
        &self,
        delivery: &mut Delivery,
        message: &[u8],
        terms: StreamTerms,
    ) -> Result<Answer, Error> {
        let (mut terms, position) = self.terms_and_position(terms)?;
        terms.set_skipped(delivery.has_skipped());
        let mut answer = self.respond(message, terms, |decoded| {
            delivery.set_peer(decoded);
            // Only a node uses this, and a browser should not have to download its code.
            if cfg!(feature = "node") {
                delivery.note_transfer(decoded, message.len());
            }
        })?;
        delivery.note_arrival(&answer);
        // Only rounds show what the peer holds. A push answers no message of this host.
        if answer.is_cut() {
            delivery.on_cut();
        } else if !answer.is_for_push() {
            delivery.start_round(position);
            delivery.on_message(self, &mut answer)?;
        }
        Ok(answer)
    }
}

impl HostError for Error {
    fn of_protocol(&self) -> Option<plasmid_core::Error> {
        match self {
            Error::Host(error) => Some(*error),
            _ => None,
        }
    }
}

/// The initiator's end of a connection, returned by [`Host::create_stream`].
#[derive(Debug)]
pub struct Stream {
    pub(crate) host: Host,
    pub(crate) stream: plasmid_core::Stream,
    pub(crate) delivery: Delivery,
}

impl Stream {
    /// Requests another round. It starts at the next [`transmit`](Stream::transmit), or after the
    /// current round. A stream created with [`Rounds::One`] starts its round automatically.
    pub fn gossip(&mut self) {
        self.stream.gossip();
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
        self.host.write_if_open(|host| self.stream.enable_push(host))
    }

    /// Handles bytes from the connection. They can be split anywhere.
    ///
    /// # Errors
    ///
    /// [`Error::Host`] if the peer violates the protocol. The invalid message has no effect, but
    /// the stream fails permanently: it transmits nothing more, and every further call returns the
    /// same error. Also [`Error::Closed`], [`Error::Forked`] and [`Error::Panicked`].
    pub fn receive(&mut self, bytes: &[u8]) -> Result<(), Error> {
        let Stream { host, stream, delivery } = self;
        host.check_usable()?;
        stream
            .receive_with(bytes, |message, terms| host.respond_on_stream(delivery, message, terms))
    }

    /// Returns up to `max` bytes to write to the connection. The result is empty if none are
    /// pending.
    ///
    /// # Errors
    ///
    /// [`Error::Closed`], [`Error::Forked`] and [`Error::Panicked`].
    pub fn transmit(&mut self, max: usize) -> Result<Vec<u8>, Error> {
        if self.stream.pusher().is_some() {
            self.host.write_if_open(|host| self.stream.push(host))?;
        }
        self.transmit_queued(max)
    }

    /// Like [`transmit`](Stream::transmit), but builds no push.
    pub(crate) fn transmit_queued(&mut self, max: usize) -> Result<Vec<u8>, Error> {
        let Stream { host, stream, delivery } = self;
        let host = &*host;
        stream.transmit_with(max, |terms| {
            let (mut terms, position) = host.terms_and_position(terms)?;
            terms.set_skipped(delivery.has_skipped());
            delivery.start_round(position);
            host.build_syn(&terms)
        })
    }

    /// Whether the stream uses [`Rounds::One`], and its round is complete and transmitted.
    pub fn is_finished(&self) -> bool {
        self.stream.is_finished()
    }

    /// The number of complete rounds.
    pub const fn rounds(&self) -> u64 {
        self.stream.rounds()
    }

    /// The peer's id, or `None` before its first message.
    pub fn peer(&self) -> Option<&[u8]> {
        self.delivery.peer()
    }
}

/// The responder's end of a connection, returned by [`Host::exchange`].
#[derive(Debug)]
pub struct Exchange {
    pub(crate) host: Host,
    pub(crate) exchange: plasmid_core::Exchange,
    pub(crate) delivery: Delivery,
}

impl Exchange {
    /// Lets this end send and receive pushes, like [`Stream::enable_push`].
    ///
    /// # Errors
    ///
    /// Same as [`Stream::enable_push`].
    pub fn enable_push(&mut self) -> Result<(), Error> {
        self.host.write_if_open(|host| self.exchange.enable_push(host))
    }

    /// Handles bytes from the connection. They can be split anywhere.
    ///
    /// # Errors
    ///
    /// Same as [`Stream::receive`]. A message from another process with this host's id is also an
    /// error, and is counted in [`conflicts`](plasmid_core::Host::conflicts).
    pub fn receive(&mut self, bytes: &[u8]) -> Result<(), Error> {
        let Exchange { host, exchange, delivery } = self;
        host.check_usable()?;
        exchange
            .receive_with(bytes, |message, terms| host.respond_on_stream(delivery, message, terms))
    }

    /// Returns up to `max` bytes to write to the connection. The result is empty if none are
    /// pending.
    ///
    /// # Errors
    ///
    /// Same as [`Stream::transmit`].
    pub fn transmit(&mut self, max: usize) -> Result<Vec<u8>, Error> {
        self.host.check_open()?;
        if self.exchange.pusher().is_some() {
            self.host.write_if_open(|host| self.exchange.push(host))?;
        }
        Ok(self.exchange.transmit(max))
    }

    /// Whether the exchange uses [`Rounds::One`], and its round is complete and transmitted.
    pub fn is_finished(&self) -> bool {
        self.exchange.is_finished()
    }

    /// The number of complete rounds.
    pub const fn rounds(&self) -> u64 {
        self.exchange.rounds()
    }

    /// The peer's id, or `None` before its first message.
    pub fn peer(&self) -> Option<&[u8]> {
        self.delivery.peer()
    }
}
