//! The parameters for handling one message, and step 1 of the protocol: decoding the message and
//! checking it against them.

use alloc::sync::Arc;

use crate::config::Config;
use crate::error::Error;
use crate::exchange::compare::{Coverage, Summary};
use crate::exchange::resume::Position;
use crate::frame::MAX_STREAM_MESSAGE;
use crate::replica::view::View;
use crate::wire::bounds::MIN_BUDGET;
use crate::wire::message::{Kind, Message};
use crate::wire::short::ShortId;

/// The parameters for handling one message and its answer: the size limits, the sealing, and the
/// state of the stream, if any.
#[derive(Clone, Debug)]
pub struct Terms {
    /// The host's configuration, for its secrets, compression and padding.
    pub(crate) config: Arc<Config>,
    cluster: u64,
    /// The maximum size of a received message, in bytes.
    pub(crate) message_bytes: u64,
    /// The maximum size of the answer before sealing, in bytes. If it is 0, no answer is sent.
    pub(crate) budget: usize,
    /// The value of `budget` before the amplification limit reduced it for a short datagram.
    pub(crate) full_budget: usize,
    /// Whether to seal the answer. Sealing uses the first secret.
    pub(crate) is_sealed: bool,
    /// The state of the stream, or `None` for a datagram.
    pub(crate) stream: Option<StreamTerms>,
}

/// The state of a stream that is needed to handle its next message. A [`Stream`](crate::Stream) or
/// [`Exchange`](crate::Exchange) provides it, and [`View::stream_terms`] turns it into [`Terms`].
#[derive(Clone, Copy, Debug)]
pub struct StreamTerms {
    /// The kind of message that must come next.
    pub(crate) expected: Kind,
    /// The position from which this end last requested the remaining updates.
    pub(crate) asked: Option<Position>,
    /// The participant at which the previous message of this end became full.
    pub(crate) truncated: Option<ShortId>,
    /// Whether this end only receives updates.
    pub(crate) is_pull: bool,
    /// The host at the other end, or `None` before its first message.
    pub(crate) peer: Option<ShortId>,
    /// Whether the other end accepts compressed messages.
    pub(crate) accepts_compressed: bool,
}

impl View {
    /// Returns the terms for receiving a datagram and answering it in at most `budget` bytes. A
    /// budget of 0 means no answer.
    ///
    /// # Errors
    ///
    /// [`Error::BudgetTooSmall`] if `budget` is nonzero and below 512 bytes (545 if the host has
    /// secrets).
    pub fn datagram_terms(&self, budget: usize) -> Result<Terms, Error> {
        if budget > 0 {
            return self.syn_terms(budget);
        }
        Ok(self.terms(0, self.config.limits.message_bytes, None))
    }

    /// Returns the terms for sending a Syn in a datagram of at most `budget` bytes.
    ///
    /// # Errors
    ///
    /// [`Error::BudgetTooSmall`] if `budget` is below 512 bytes (545 if the host has secrets).
    pub fn syn_terms(&self, budget: usize) -> Result<Terms, Error> {
        let needed = MIN_BUDGET + self.config.seal_len();
        if budget < needed {
            return Err(Error::BudgetTooSmall { needed });
        }
        let message_bytes = self.config.limits.message_bytes;
        let budget = budget.min(usize::try_from(message_bytes).unwrap_or(usize::MAX));
        Ok(self.terms(budget, message_bytes, None))
    }

    /// Returns the terms for a message on a stream and its answer.
    pub fn stream_terms(&self, terms: StreamTerms) -> Terms {
        self.terms(MAX_STREAM_MESSAGE, MAX_STREAM_MESSAGE as u64, Some(terms))
    }

    fn terms(&self, budget: usize, message_bytes: u64, stream: Option<StreamTerms>) -> Terms {
        let budget = budget.saturating_sub(self.config.seal_len());
        Terms {
            config: Arc::clone(&self.config),
            cluster: self.cluster,
            message_bytes,
            budget,
            full_budget: budget,
            is_sealed: !self.config.secrets.is_empty(),
            stream,
        }
    }
}

impl Terms {
    /// Decodes and validates an [unpacked](Terms::unpack) message (step 1 of 4). This does not
    /// change the host, so an invalid message has no effect.
    ///
    /// # Errors
    ///
    /// [`Error::Malformed`] if the message is invalid or of an unexpected kind, and
    /// [`Error::Foreign`] if it comes from another cluster.
    pub fn decode<'m>(&self, bytes: &'m [u8]) -> Result<Message<'m>, Error> {
        let message = Message::decode(bytes)?;
        if message.cluster != self.cluster {
            return Err(Error::Foreign);
        }
        if self.stream.is_some_and(|stream| stream.expected != message.kind) {
            return Err(Error::Malformed("another kind of message was expected"));
        }
        Ok(message)
    }

    /// Whether the comparison found enough of the differences to continue the round. In a datagram,
    /// up to a tenth may be left for the next round. On a stream, a sketch must decode completely.
    pub(crate) const fn is_sufficient(&self, summary: &Summary) -> bool {
        match summary.coverage {
            Coverage::Nothing => false,
            Coverage::PartialSketch { undecoded } => {
                undecoded * 9 <= summary.differences && !self.is_stream()
            }
            Coverage::PartialDigest | Coverage::Complete => true,
        }
    }

    pub(crate) const fn is_stream(&self) -> bool {
        self.stream.is_some()
    }
}
