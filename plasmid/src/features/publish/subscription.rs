//! The publisher's end of a connection to a *follower* (an untrusted reader), and its limits.

use std::collections::VecDeque;
use std::time::Duration;

use plasmid_core::Error::Malformed;

use crate::error::Error;
use crate::transport::stream::Exchange;

/// The maximum size of a message to the follower. A WebSocket shows only whole messages, so even a
/// slow link must carry one within the [timeout](crate::Follower::TIMEOUT).
const MAX_CHUNK_BYTES: usize = 8 << 10;

/// The number of the follower's messages that may wait. A correct follower sends at most two
/// without an answer.
const MAX_WAITING: usize = 8;

/// The number of messages that a follower may send at once after a quiet time.
const BURST: u32 = 50;

/// The connection to one follower, returned by [`Publisher::accept`](crate::Publisher::accept).
///
/// The connection must keep the boundaries of messages, as a WebSocket does. Close it after any
/// error.
///
/// Call [`transmit`](Subscription::transmit) only while the connection can take more. Changes then
/// wait in the publisher, so a follower that does not read holds at most one message of 256 KiB.
#[derive(Debug)]
pub struct Subscription {
    exchange: Exchange,
    /// The first message, until it is transmitted.
    greeting: Option<Vec<u8>>,
    waiting: VecDeque<Vec<u8>>,
    /// Limits the rate. Each handled message advances this time by `MESSAGE_INTERVAL`, and it may
    /// be at most `BURST` intervals ahead of the clock.
    paid_at: Duration,
}

impl Subscription {
    /// The maximum size of a message from a follower, in bytes.
    pub const MAX_MESSAGE_BYTES: usize = 1024;

    /// After a burst of 50, one message of a follower is handled in this time. Others wait.
    pub const MESSAGE_INTERVAL: Duration = Duration::from_millis(20);

    /// Send the follower an empty message this often, so that it can tell a quiet connection from a
    /// dead one. See [`Follower::TIMEOUT`](crate::Follower::TIMEOUT).
    pub const HEARTBEAT: Duration = Duration::from_secs(5);

    pub(super) const fn new(exchange: Exchange, greeting: Vec<u8>) -> Self {
        let greeting = Some(greeting);
        Subscription { exchange, greeting, waiting: VecDeque::new(), paid_at: Duration::ZERO }
    }

    /// Accepts one message from the follower. The next [`transmit`](Subscription::transmit) handles
    /// it.
    ///
    /// # Errors
    ///
    /// [`Error::Host`] if the message is too large, or if eight others are waiting.
    pub fn receive(&mut self, message: &[u8]) -> Result<(), Error> {
        if message.len() > Self::MAX_MESSAGE_BYTES {
            return Err(Malformed("a follower's message has more than 1,024 bytes").into());
        }
        if self.waiting.len() == MAX_WAITING {
            return Err(Malformed("the follower sends without waiting for answers").into());
        }
        self.waiting.push_back(message.to_vec());
        Ok(())
    }

    /// Returns the next message for the follower, or nothing. `now` is the time since any fixed
    /// moment, from a clock that never goes back.
    ///
    /// Call this until it returns nothing: at the start, after each
    /// [`receive`](Subscription::receive), and after the publisher has changed.
    ///
    /// # Errors
    ///
    /// [`Error::Host`] if the follower violates the protocol.
    pub fn transmit(&mut self, now: Duration) -> Result<Vec<u8>, Error> {
        if let Some(greeting) = self.greeting.take() {
            return Ok(greeting);
        }
        loop {
            // Send queued bytes first (the inner `transmit`), then handle requests, and only then
            // send new changes (the outer one). Otherwise a busy publisher would starve requests.
            let queued = self.exchange.end.endpoint.transmit(MAX_CHUNK_BYTES);
            if !queued.is_empty() {
                return Ok(queued);
            }
            let Some(message) = self.take_due(now) else {
                return self.exchange.transmit(MAX_CHUNK_BYTES);
            };
            self.exchange.receive(&message)?;
        }
    }

    /// Whether a message of the follower waits. If [`transmit`](Subscription::transmit) has just
    /// returned nothing, call it again after [`MESSAGE_INTERVAL`](Subscription::MESSAGE_INTERVAL).
    pub fn is_throttled(&self) -> bool {
        !self.waiting.is_empty()
    }

    /// Removes the oldest waiting message, if the follower's rate allows it.
    fn take_due(&mut self, now: Duration) -> Option<Vec<u8>> {
        let paid_at = self.paid_at.max(now).saturating_add(Self::MESSAGE_INTERVAL);
        if paid_at - now > Self::MESSAGE_INTERVAL * BURST {
            return None;
        }
        let message = self.waiting.pop_front()?;
        self.paid_at = paid_at;
        Some(message)
    }
}
