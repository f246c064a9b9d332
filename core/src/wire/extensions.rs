//! The optional sections of a message. The decoder skips them, and so does a host that does not
//! know them.
//!
//! A new section needs a tag, a type for its body, and code here to read, measure and write it.

use alloc::vec::Vec;

use crate::error::Error;
use crate::wire::ages::{AgeLine, Ages};
use crate::wire::call::{CallSection, StartStage};
use crate::wire::deadlines::{self, Deadline};
use crate::wire::doubts;
use crate::wire::flow::FlowReport;
use crate::wire::ledger::{LedgerObjection, LedgerSection, MAX_HEAD_LEN, MAX_LINE_LEN, Span};
use crate::wire::message::{CRC_LEN, Kind, Message, Writer, tag};
use crate::wire::notice::{Invitation, Notice};
use crate::wire::push::{Features, Push};
use crate::wire::rates::Rates;
use crate::wire::reader::Reader;
use crate::wire::receipt::{Question, Receipt};
use crate::wire::scope::Scope;
use crate::wire::short::ShortId;
use crate::wire::sketch::Cell;
use crate::wire::swept::Swept;
use crate::wire::time::Time;
use crate::wire::unheard;
use crate::wire::varint;

/// The size of a section without a body.
const FLAG_LEN: usize = 2;

/// The optional sections of an outgoing message, in the order of their tags.
///
/// The functions that take a message read one section of it. They return `None` if it is absent or
/// invalid. So a section costs nothing unless some part asks for it.
#[derive(Debug, Default)]
pub(crate) struct Extensions<'a> {
    /// The length to which the message is padded before the other optional sections are appended.
    pub(crate) padded_len: usize,
    pub(crate) features: Features,
    pub(crate) push: Option<&'a Push>,
    pub(crate) time: Option<Time>,
    /// Asks whether the receiver has the sender's state. The `Cell` is a fingerprint of that state.
    pub(crate) question: Option<(&'a Question, Cell)>,
    pub(crate) receipt: Option<&'a Receipt>,
    /// The section `ledger`, which lists replaced shared values, and its maximum size in bytes.
    pub(crate) ledger: Option<(LedgerSection<Vec<Span>>, usize)>,
    /// The space that the section `ledger` must get.
    pub(crate) ledger_bytes: usize,
    /// Whether the receiver needs at least the start of that section, to compare the ledgers.
    pub(crate) wants_outline: bool,
    pub(crate) objections: Vec<LedgerObjection>,
    pub(crate) doubts: Option<&'a [doubts::Line]>,
    /// The sender's place in the tree of forwarding nodes, and any invitation to its shared memory.
    pub(crate) notice: Option<&'a Notice>,
    pub(crate) scope: Option<&'a Scope>,
    pub(crate) rates: Option<Rates>,
    /// Whether the sender, when it has too many shared keys, also keeps those that may be live.
    pub(crate) keeps_lasting: bool,
    pub(crate) unheard: Vec<ShortId>,
    /// Whether this first message of a round is part of a *sweep*, which compares two states range
    /// by range. It then has an empty section `swept`, which asks how far the answer gets.
    pub(crate) sweeps: bool,
    pub(crate) swept: Option<Swept>,
    pub(crate) call: Option<CallSection>,
    /// The ages of the messages that programs send each other. The lines about the enclosed updates
    /// come first, and space is reserved for them.
    pub(crate) ages: Option<Ages>,
    pub(crate) stage: StartStage,
    /// Like `unheard`, for the members that the sender has found to have failed.
    pub(crate) failed: Vec<ShortId>,
    /// Whether the sender is a gossiper that stays in the cluster, and accepts channels.
    pub(crate) accepts_channels: bool,
    /// Whether the sender has lately skipped a write of the receiver on this stream.
    pub(crate) has_skipped: bool,
    /// The time for which changes have been on their way to the sender.
    pub(crate) lag_ms: Option<u64>,
    /// How long the enclosed values with a TTL have left to live. Space is reserved for all lines.
    pub(crate) deadlines: Vec<Deadline>,
    pub(crate) flow: Option<FlowReport>,
    /// Whether the sender does not ask for the updates that the receiver has omitted in this round.
    pub(crate) declines: bool,
}

// Reading.
impl Extensions<'_> {
    pub(crate) fn features(message: &Message<'_>) -> Option<Features> {
        Some(Features::read(body(message, tag::FEATURES)?, message.kind))
    }

    pub(crate) fn has_push(message: &Message<'_>) -> bool {
        body(message, tag::PUSH).is_some()
    }

    /// Reads the section `push`. Unlike the other sections, an invalid one is an error.
    pub(crate) fn push(message: &Message<'_>) -> Result<Option<Push>, Error> {
        body(message, tag::PUSH).map(|body| Push::read(body, message)).transpose()
    }

    pub(crate) fn time(message: &Message<'_>) -> Option<Time> {
        Time::read(body(message, tag::TIME)?)
    }

    /// Whether the receiver needs its *sketch*, the summary of its state, to read the sections.
    pub(crate) fn need_sketch(message: &Message<'_>) -> bool {
        body(message, tag::QUESTION).is_some()
    }

    /// Reads the section `question`. `own` returns the fingerprint of the receiver's state.
    pub(crate) fn question(
        message: &Message<'_>,
        own: impl FnOnce() -> Option<Cell>,
    ) -> Option<Question> {
        Question::read(body(message, tag::QUESTION)?, own()).ok()
    }

    pub(crate) fn receipt(message: &Message<'_>) -> Option<Receipt> {
        Receipt::read(body(message, tag::RECEIPT)?).ok()
    }

    pub(crate) fn ledger<'m>(message: &Message<'m>) -> Option<LedgerSection<Reader<'m>>> {
        LedgerSection::read(body(message, tag::LEDGER)?)
    }

    pub(crate) fn objections(
        message: &Message<'_>,
    ) -> Option<impl Iterator<Item = LedgerObjection>> {
        body(message, tag::OBJECTIONS).map(LedgerObjection::all)
    }

    pub(crate) fn doubts(message: &Message<'_>) -> Option<Vec<doubts::Line>> {
        doubts::read(body(message, tag::DOUBTS)?)
    }

    pub(crate) fn notice(message: &Message<'_>) -> Option<Notice> {
        let notice = body(message, tag::NOTICE)?;
        Notice::read(notice, body(message, tag::INVITATION).and_then(Invitation::read))
    }

    pub(crate) fn scope(message: &Message<'_>) -> Option<Scope> {
        Scope::read(body(message, tag::SCOPE)?)
    }

    pub(crate) fn rates(message: &Message<'_>) -> Option<Rates> {
        Rates::read(body(message, tag::RATES)?)
    }

    pub(crate) fn unheard(message: &Message<'_>) -> Option<Vec<ShortId>> {
        body(message, tag::UNHEARD).map(unheard::read)
    }

    pub(crate) fn sweeps(message: &Message<'_>) -> bool {
        message.kind == Kind::Syn && body(message, tag::SWEPT).is_some()
    }

    pub(crate) fn swept(message: &Message<'_>) -> Option<Swept> {
        Swept::read(body(message, tag::SWEPT)?)
    }

    pub(crate) fn call(message: &Message<'_>) -> Option<CallSection> {
        CallSection::read(body(message, tag::CALL)?)
    }

    pub(crate) fn ages(message: &Message<'_>) -> Option<Ages> {
        Ages::read(body(message, tag::AGES)?).ok()
    }

    pub(crate) fn stage(message: &Message<'_>) -> StartStage {
        body(message, tag::STAGE).map_or(StartStage::Ready, StartStage::read)
    }

    pub(crate) fn failed(message: &Message<'_>) -> Option<Vec<ShortId>> {
        body(message, tag::FAILED).map(unheard::read)
    }

    pub(crate) fn accepts_channels(message: &Message<'_>) -> bool {
        body(message, tag::CHANNELS).is_some()
    }

    pub(crate) fn has_skipped(message: &Message<'_>) -> bool {
        body(message, tag::SKIPPED).is_some()
    }

    pub(crate) fn lag_ms(message: &Message<'_>) -> Option<u64> {
        body(message, tag::BEHIND)?.varint().ok()
    }

    pub(crate) fn deadlines(message: &Message<'_>) -> Option<Vec<Deadline>> {
        deadlines::read(body(message, tag::DEADLINES)?).ok()
    }

    pub(crate) fn flow(message: &Message<'_>) -> Option<FlowReport> {
        FlowReport::read(body(message, tag::FLOW)?).ok()
    }

    pub(crate) fn declines(message: &Message<'_>) -> bool {
        body(message, tag::DECLINED).is_some()
    }

    /// Removes the sections that would change the receiver's data.
    pub(crate) fn remove_changes(message: &mut Message<'_>) {
        message.skipped.retain(|section| ![tag::OBJECTIONS, tag::AGES].contains(&section.0));
    }
}

// Measuring, for messages of gossip rounds. Pushes of changes always leave room for all sections.
impl Extensions<'_> {
    /// The space for the sections that must be in the message.
    pub(crate) fn required_len(&self) -> usize {
        self.features.len()
            + self.time.map_or(0, |_| Time::LEN)
            + self.ledger_bytes
            + self.last_len()
    }

    /// Whether the sections must be sent even if the round needs no further message.
    pub(crate) const fn are_worth_a_message(&self) -> bool {
        !self.objections.is_empty()
    }

    /// The space that the section `objections` and the start of `ledger` need to avoid truncation.
    /// It is doubled, because `put` gives up to half of the free space to the section `ledger`.
    pub(crate) const fn wanted_len(&self) -> usize {
        let outline = if self.wants_outline && self.ledger.is_some() { MAX_HEAD_LEN } else { 0 };
        2 * (self.objections.len() * MAX_LINE_LEN + outline)
    }

    /// The space for the required sections that are written after `ledger` and `objections`.
    fn last_len(&self) -> usize {
        self.scope.map_or(0, |_| Scope::LEN)
            + self.rates.map_or(0, |_| Rates::LEN)
            + usize::from(self.keeps_lasting) * FLAG_LEN
            + unheard::len(&self.unheard)
            + usize::from(self.sweeps) * FLAG_LEN
            + self.swept.map_or(0, |_| Swept::LEN)
            + self.call.map_or(0, CallSection::max_len)
            + self.ages.as_ref().map_or(0, |ages| {
                let of_delta = ages.lines.iter().filter(|line| line.gone.is_empty());
                ages.head_len() + of_delta.map(AgeLine::len).sum::<usize>()
            })
            + self.len_after_ages()
    }

    fn len_after_ages(&self) -> usize {
        self.stage.len()
            + unheard::len(&self.failed)
            + usize::from(self.accepts_channels) * FLAG_LEN
            + usize::from(self.has_skipped) * FLAG_LEN
            + deadlines::len(&self.deadlines)
            + usize::from(self.declines) * FLAG_LEN
    }
}

// Writing.
impl Extensions<'_> {
    /// Appends all sections. The padding, the ledger and the objections are cut to fit.
    pub(crate) fn put(&self, out: &mut Writer) {
        let free = |out: &Writer| out.remaining().saturating_sub(self.last_len());
        if let missing @ 1.. = self.padded_len.saturating_sub(out.len() + CRC_LEN) {
            out.section(tag::PADDING, free(out), missing, |out, space| {
                out.resize(out.len() + missing.min(space), 0);
            });
        }
        if self.features.len() > 0 {
            put(out, tag::FEATURES, Some(&self.features), Features::put);
        }
        put(out, tag::PUSH, self.push, Push::put);
        put(out, tag::TIME, self.time.as_ref(), Time::put);
        put(out, tag::QUESTION, self.question, |(question, own), out| question.put(out, own));
        put(out, tag::RECEIPT, self.receipt, Receipt::put);
        if let Some((ledger, max_len)) = &self.ledger {
            let room = free(out) / if self.objections.is_empty() { 1 } else { 2 };
            let room = room.max(self.ledger_bytes);
            out.section(tag::LEDGER, room.min(*max_len), 1, |out, space| ledger.put(out, space));
        }
        if !self.objections.is_empty() {
            out.section(tag::OBJECTIONS, free(out), 1, |out, space| {
                LedgerObjection::put_all(&self.objections, out, space);
            });
        }
        put(out, tag::DOUBTS, self.doubts, doubts::put);
        put(out, tag::NOTICE, self.notice, Notice::put);
        let invitation = self.notice.and_then(|notice| notice.invitation.as_ref());
        put(out, tag::INVITATION, invitation, Invitation::put);
        put(out, tag::SCOPE, self.scope, Scope::put);
        put(out, tag::RATES, self.rates.as_ref(), Rates::put);
        if self.keeps_lasting {
            out.flag(tag::LASTING);
        }
        if !self.unheard.is_empty() {
            put(out, tag::UNHEARD, Some(&*self.unheard), unheard::put);
        }
        if self.sweeps {
            out.flag(tag::SWEPT);
        }
        put(out, tag::SWEPT, self.swept.as_ref(), Swept::put);
        put(out, tag::CALL, self.call.as_ref(), CallSection::put);
        if let Some(ages) = &self.ages {
            let room = out.remaining().saturating_sub(self.len_after_ages());
            out.section(tag::AGES, room, 1, |out, space| ages.put(out, space));
        }
        put(out, tag::STAGE, self.stage.byte(), put_byte);
        if !self.failed.is_empty() {
            put(out, tag::FAILED, Some(&*self.failed), unheard::put);
        }
        if self.accepts_channels {
            out.flag(tag::CHANNELS);
        }
        if self.has_skipped {
            out.flag(tag::SKIPPED);
        }
        put(out, tag::BEHIND, self.lag_ms, |ms, out| varint::put(out, ms));
        if !self.deadlines.is_empty() {
            put(out, tag::DEADLINES, Some(&*self.deadlines), deadlines::put);
        }
        put(out, tag::FLOW, self.flow, FlowReport::put);
        if self.declines {
            out.flag(tag::DECLINED);
        }
    }
}

fn body<'m>(message: &Message<'m>, tag: u64) -> Option<Reader<'m>> {
    message.skipped.iter().find(|section| section.0 == tag).map(|(_, body)| Reader::new(body))
}

/// Appends a whole section, if there is one.
#[inline]
fn put<T>(out: &mut Writer, tag: u64, section: Option<T>, body: impl FnOnce(T, &mut Vec<u8>)) {
    if let Some(section) = section {
        out.section(tag, usize::MAX, 1, |out, _| body(section, out));
    }
}

fn put_byte(byte: u8, out: &mut Vec<u8>) {
    out.push(byte);
}

#[cfg(test)]
mod tests;
