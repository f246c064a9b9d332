//! The terms of a message and its answer. Step 1 of the protocol checks them.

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

/// The terms of a message and its answer: their sizes, whether they are sealed, and whether they
/// travel on a stream.
#[derive(Clone, Debug)]
pub struct Terms {
    /// The secrets and the compression of the host.
    pub(crate) config: Arc<Config>,
    cluster: u64,
    /// The bytes of the largest message that the host accepts.
    pub(crate) message_bytes: u64,
    /// The most bytes of the answer before it is sealed. 0: there is no answer.
    pub(crate) budget: usize,
    /// The most bytes of the answer to a long message. That to a short datagram has fewer.
    pub(crate) full_budget: usize,
    /// The answer is sealed, with the first secret.
    pub(crate) is_sealed: bool,
    /// On a stream: what this end waits for, and what it has asked for.
    pub(crate) stream: Option<StreamTerms>,
}

/// The terms of a message on a stream. The end of the stream gives them, and [`View::stream_terms`]
/// completes them.
#[derive(Clone, Copy, Debug)]
pub struct StreamTerms {
    /// The kind of message that must come next.
    pub(crate) expected: Kind,
    /// This end has asked for everything from this position on.
    pub(crate) asked: Option<Position>,
    /// This end receives updates, and sends none.
    pub(crate) is_pull: bool,
    /// The host at the other end, after its first message.
    pub(crate) peer: Option<ShortId>,
    /// The other end accepts compressed messages.
    pub(crate) accepts_compressed: bool,
}

impl View {
    /// The terms of a datagram and its answer, which has at most `budget` bytes.
    ///
    /// # Errors
    ///
    /// [`Error::BudgetTooSmall`] if `budget` is not 0, and below 512 bytes, or below 545 bytes if
    /// the host has secrets.
    pub fn datagram_terms(&self, budget: usize) -> Result<Terms, Error> {
        if budget > 0 {
            return self.syn_terms(budget);
        }
        Ok(self.terms(0, self.config.limits.message_bytes, None))
    }

    /// The terms of a Syn in a datagram, which has at most `budget` bytes.
    ///
    /// # Errors
    ///
    /// As [`datagram_terms`](View::datagram_terms), and also if `budget` is 0.
    pub fn syn_terms(&self, budget: usize) -> Result<Terms, Error> {
        let needed = MIN_BUDGET + self.config.seal_len();
        if budget < needed {
            return Err(Error::BudgetTooSmall { needed });
        }
        let message_bytes = self.config.limits.message_bytes;
        let budget = budget.min(usize::try_from(message_bytes).unwrap_or(usize::MAX));
        Ok(self.terms(budget, message_bytes, None))
    }

    /// The terms of a message on a stream and its answer.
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
    /// Step 1: decode the message, which was [unpacked](Terms::unpack), and check all of it. An
    /// error means that nothing has changed.
    ///
    /// # Errors
    ///
    /// [`Error::Malformed`] and [`Error::Foreign`].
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

    /// Whether a description shows enough to continue with. In a datagram, a few differences may
    /// stay hidden until the next round. On a stream, none may.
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
