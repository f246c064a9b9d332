//! A datagram with a message, and what it shows about the state of its sender.

use crate::gossiper::call::{Call, Purpose};
use crate::gossiper::channels::Answerer;
use crate::gossiper::connections::Path;
use crate::gossiper::readiness::has_compared_all;
use crate::host::steps::Answer;
use crate::round::packing::MAX_AMPLIFICATION;
use crate::shared::sections;
use crate::state::view::View;
use crate::wire::call::{CallSection, StartStage};
use crate::wire::extensions::Extensions;
use crate::wire::message::{Kind, Message};
use crate::wire::short::ShortId;

pub(super) struct ReceivedMessage<'a> {
    pub(super) message: Message<'a>,
    pub(super) source: &'a [u8],
    pub(super) len: usize,
    pub(super) is_sealed: bool,
    /// The call of this host that the message answers.
    pub(super) call: Option<Call>,
}

// Each `answer` is the result of applying the message.
impl ReceivedMessage<'_> {
    /// How long the call would have taken if its answer had `budget` bytes, and this host's own
    /// link were the slow one. 0 without a call.
    pub(super) fn full_trip_ms(&self, budget: usize) -> u64 {
        let trip_ms = self.call.as_ref().map_or(0, |call| call.callee.trip_ms);
        trip_ms * budget.max(self.len) as u64 / self.len as u64
    }

    /// Whether the message answers a call to its source. Any other source can be forged.
    pub(super) fn has_proven_source(&self) -> bool {
        self.call.as_ref().is_some_and(|call| call.callee.address == self.source)
    }

    /// Whether the sender is a ready gossiper that has started before this host, and is unknown.
    /// Call this before the message is applied.
    pub(super) fn is_from_unknown_elder(&self, view: &View) -> bool {
        let message = &self.message;
        message.kind != Kind::Ack
            && Extensions::call(message).is_some()
            && Extensions::stage(message) == StartStage::Ready
            && message.sender.generation < view.generation()
            && view.copies.at(message.sender.short).is_none()
    }

    /// Whether a ready gossiper starts a round with the message.
    pub(super) fn is_ready_members_round(&self) -> bool {
        self.message.kind == Kind::Syn
            && Extensions::call(&self.message).is_some()
            && Extensions::stage(&self.message) == StartStage::Ready
    }

    /// Whether the rest of a message is probably new. That of a regular round is often just what
    /// a running pull is bringing.
    pub(super) fn tells_of_news(&self) -> bool {
        self.is_push() || self.call.as_ref().is_some_and(|call| call.purpose == Purpose::Pull)
    }

    fn is_push(&self) -> bool {
        self.message.kind == Kind::Ack && self.message.heard.is_none()
    }

    /// Whether the sender has more updates. A host that `is_loading` assumes so after any news.
    pub(super) fn has_more(&self, answer: &Answer, is_loading: bool) -> bool {
        answer.again
            || is_loading && answer.cx.is_news
            || self.is_push() && (self.message.more.is_some() || answer.cx.has_skipped)
    }

    /// Whether the SynAck to a call has brought all that its sender had.
    pub(super) fn is_complete(&self, answer: &Answer) -> bool {
        self.message.more.is_none() && has_compared_all(&self.message) && !answer.cx.has_skipped
    }

    /// The host whose changes have long been waiting for the link to the sender of an answer.
    pub(super) fn slow_source(&self) -> Option<ShortId> {
        match Extensions::call(&self.message)? {
            CallSection::Answer { slow_source, .. } => slow_source,
            _ => None,
        }
    }

    /// Whether the answer to a call has left something, and its sender accepts channels. This host
    /// is at `stage`.
    pub(super) fn needs_channel(&self, view: &View, answer: &Answer, stage: StartStage) -> bool {
        let message = &self.message;
        let is_answer = self.call.is_some() && message.kind == Kind::SynAck;
        // An update that the host refuses would come again on the channel, and in full.
        if !is_answer || !Extensions::accepts_channels(message) || answer.cx.has_skipped {
            return false;
        }
        // A peer that is still loading differs in much, and rarely has anything new.
        let may_be_ahead = Extensions::stage(message) >= stage;
        message.more.is_some()
            || self.is_partial(answer) && may_be_ahead
            || stage != StartStage::Ready && self.offers_ledger(view)
    }

    /// Whether a ready gossiper has a ledger that differs from this host's. A channel brings it.
    pub(super) fn offers_ledger(&self, view: &View) -> bool {
        Extensions::stage(&self.message) == StartStage::Ready
            && Extensions::accepts_channels(&self.message)
            && sections::may_lack_spans(view.shared(), &self.message)
    }

    /// Returns the other end for a channel, if the message answers a call. The source has got
    /// `reply_len` bytes in return.
    pub(super) fn answerer(&self, answer: &Answer, reply_len: usize) -> Option<Answerer<'_>> {
        let callee = &self.call.as_ref()?.callee;
        let mut credit = usize::MAX;
        if !self.has_proven_source() {
            credit = (MAX_AMPLIFICATION * self.len).saturating_sub(reply_len);
        }
        Some(Answerer {
            sender: self.message.sender,
            path: Path { address: self.source.into(), is_sealed: self.is_sealed },
            trip_ms: callee.trip_ms,
            credit,
            differs_much: self.is_partial(answer),
        })
    }

    /// Whether the round has not found all differences.
    fn is_partial(&self, answer: &Answer) -> bool {
        answer.cx.is_partial || Extensions::swept(&self.message).is_some()
    }
}
