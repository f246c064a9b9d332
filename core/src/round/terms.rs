//! The parameters for handling one message, and step 1 of the protocol: decoding the message and
//! checking it against them.

use alloc::sync::Arc;

use crate::config::Config;
use crate::error::Error;
use crate::round::compare::{ComparisonSummary, Coverage};
use crate::round::policy::Policy;
use crate::round::resume::{ResumePoint, RoundProgress};
use crate::state::view::View;
use crate::wire::bounds::MIN_BUDGET;
use crate::wire::call::{CallSection, StartStage};
use crate::wire::extensions::Extensions;
use crate::wire::message::{Kind, Message};
use crate::wire::push::{Features, Push, Weight};
use crate::wire::short::ShortId;

/// The parameters for handling one message and its answer: the size limits, the sealing
/// (encryption), and the state of the stream, if any.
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
    /// The size of the received message, in bytes.
    pub(crate) received_len: usize,
    /// Whether to seal the answer. Sealing uses the first secret.
    pub(crate) is_sealed: bool,
    pub(crate) policy: Policy,
    /// The state of the stream. A datagram has [`StreamTerms::NONE`].
    pub(crate) stream: StreamTerms,
    /// The section `call` to send, if any. It lets a `Gossiper` match an answer with its request.
    pub(crate) call: Option<CallSection>,
    /// Whether to send the section `channels`.
    pub(crate) accepts_channels: bool,
    /// Whether to send the section `skipped`.
    pub(crate) has_skipped: bool,
    /// Whether the round is *brief*: it has no `heard` and no padding while the hosts are in sync.
    pub(crate) is_brief: bool,
    /// The section `stage` to send.
    pub(crate) stage: StartStage,
    /// The part of `budget` for the whole ledger, or 0 if the message has at most a page of it.
    pub(crate) ledger_bytes: usize,
}

/// The state of a stream that is needed to handle its next message. A [`Stream`](crate::Stream) or
/// [`Exchange`](crate::Exchange) provides it, and [`View::stream_terms`] turns it into [`Terms`].
#[derive(Clone, Copy, Debug)]
pub struct StreamTerms {
    /// The kind of message that must come next in a round, or `None` if only a push can come.
    pub(crate) expected: Option<Kind>,
    pub(crate) pushes: PushMode,
    /// The features that this end announces until the other end has agreed.
    pub(crate) offer: Features,
    /// The maximum sizes of a message that this end sends, and of one that it accepts.
    pub(crate) message_bytes: (usize, usize),
    /// The bytes for updates in a *part*: a message of a full round that cannot carry them all.
    pub(crate) part_bytes: usize,
    /// The bytes in a message for maps with perishable updates, which carry programs' broadcasts.
    pub(crate) perishable_bytes: usize,
    /// The least size of the sketch in a Syn.
    pub(crate) min_cells: usize,
    /// The position from which this end last requested the remaining updates.
    pub(crate) asked: Option<ResumePoint>,
    /// The state of the round, if the previous message of this end omitted updates.
    pub(crate) progress: Option<RoundProgress>,
    /// The weight of the round in progress.
    pub(crate) weight: Weight,
    /// Whether this end would [decline](crate::round::cut) updates that the peer omits.
    pub(crate) declines: bool,
    /// Whether this end only receives updates.
    pub(crate) is_pull: bool,
    /// Whether this end only sends updates, and learns nothing from the other end.
    pub(crate) is_read_only: bool,
    /// Whether this end starts its rounds unencrypted, even if the host has secrets.
    pub(crate) is_unsealed: bool,
    /// The host at the other end, or `None` before its first message.
    pub(crate) peer: Option<ShortId>,
    /// Whether the other end accepts compressed messages.
    pub(crate) accepts_compressed: bool,
}

impl StreamTerms {
    /// The terms without a stream: no peer, no earlier message, and all options off.
    pub(crate) const NONE: StreamTerms = StreamTerms {
        expected: None,
        pushes: PushMode::Off,
        offer: Features::NONE,
        message_bytes: (0, 0),
        part_bytes: usize::MAX,
        perishable_bytes: usize::MAX,
        min_cells: 0,
        asked: None,
        progress: None,
        weight: Weight::Full,
        declines: false,
        is_pull: false,
        is_read_only: false,
        is_unsealed: false,
        peer: None,
        accepts_compressed: false,
    };
}

/// Whether a stream carries *pushes*: messages that deliver new changes at once, outside of rounds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PushMode {
    Off,
    /// This end accepts pushes, but the other end has not announced that it does.
    Offered,
    Agreed,
}

pub(crate) const UNEXPECTED: Error = Error::Malformed("a message arrived out of turn");

#[doc(hidden)]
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
        Ok(self.terms(0, self.env.config.limits.message_bytes, Policy::DATAGRAM, StreamTerms::NONE))
    }

    /// Returns the terms for sending a Syn in a datagram of at most `budget` bytes.
    ///
    /// # Errors
    ///
    /// [`Error::BudgetTooSmall`] if `budget` is below 512 bytes (545 if the host has secrets).
    pub fn syn_terms(&self, budget: usize) -> Result<Terms, Error> {
        let needed = MIN_BUDGET + self.env.config.seal_len();
        if budget < needed {
            return Err(Error::BudgetTooSmall { needed });
        }
        let message_bytes = self.env.config.limits.message_bytes;
        let budget = budget.min(usize::try_from(message_bytes).unwrap_or(usize::MAX));
        Ok(self.terms(budget, message_bytes, Policy::DATAGRAM, StreamTerms::NONE))
    }

    /// Returns the terms for a message on a stream and its answer.
    #[inline]
    pub fn stream_terms(&self, terms: StreamTerms) -> Terms {
        self.terms(terms.message_bytes.0, terms.message_bytes.1 as u64, Policy::STREAM, terms)
    }

    /// Returns the terms for a message on the stream of a gossiper's channel.
    pub(crate) fn channel_terms(&self, terms: StreamTerms) -> Terms {
        Terms { policy: Policy::CHANNEL, is_sealed: false, ..self.stream_terms(terms) }
    }

    fn terms(
        &self,
        budget: usize,
        message_bytes: u64,
        policy: Policy,
        stream: StreamTerms,
    ) -> Terms {
        let budget = budget.saturating_sub(self.env.config.seal_len());
        Terms {
            config: Arc::clone(&self.env.config),
            cluster: self.env.cluster,
            message_bytes,
            budget,
            full_budget: budget,
            received_len: 0,
            is_sealed: !self.env.config.secrets.is_empty() && !stream.is_unsealed,
            policy,
            stream,
            call: None,
            accepts_channels: false,
            has_skipped: false,
            is_brief: false,
            stage: StartStage::Ready,
            ledger_bytes: 0,
        }
    }
}

impl Terms {
    /// Decodes and validates an [unpacked](Terms::unpack) message (step 1 of 4). This does not
    /// change the host, so an invalid message has no effect. On a read-only exchange, the result
    /// has no updates.
    ///
    /// # Errors
    ///
    /// [`Error::Malformed`] if the message is invalid or of an unexpected kind, and
    /// [`Error::Foreign`] if it comes from another cluster.
    pub fn decode<'m>(&self, bytes: &'m [u8]) -> Result<Message<'m>, Error> {
        let mut message = Message::decode(bytes)?;
        if message.cluster != self.cluster {
            return Err(Error::Foreign);
        }
        if self.policy.alternates
            && self.push_in(&message)?.is_none()
            && self.stream.expected.ok_or(UNEXPECTED)? != message.kind
        {
            return Err(Error::Malformed("another kind of message was expected"));
        }
        if self.is_read_only() {
            message.delta = None;
            message.pull = message.kind == Kind::Syn;
            Extensions::remove_changes(&mut message);
        }
        Ok(message)
    }

    /// Makes room in a message on a stream for a ledger of `len` bytes, or for most of a full one.
    pub(crate) fn add_room_for_ledger(&mut self, len: usize) {
        const MIN_REST: usize = 8 << 10;
        self.ledger_bytes = len.min(self.full_budget.saturating_sub(MIN_REST));
        self.budget = self.full_budget.min(self.budget + self.ledger_bytes);
    }

    /// Whether the message arrives on a [read-only exchange](crate::Host::read_only_exchange).
    pub fn is_read_only(&self) -> bool {
        self.stream.is_read_only
    }

    /// Returns the section `push` of a message, if the stream carries pushes and this is one.
    pub(crate) fn push_in(&self, message: &Message<'_>) -> Result<Option<Push>, Error> {
        if self.stream.pushes == PushMode::Agreed { Extensions::push(message) } else { Ok(None) }
    }

    /// Whether the comparison found enough of the differences to continue the round. Up to a tenth
    /// may be left for the next round, unless this one must deliver everything.
    pub(crate) const fn is_sufficient(&self, summary: &ComparisonSummary) -> bool {
        match summary.coverage {
            Coverage::Nothing => false,
            Coverage::PartialSketch { undecoded } => {
                undecoded * 9 <= summary.differences && !self.policy.resumes
            }
            Coverage::PartialDigest | Coverage::Complete => true,
        }
    }
}
