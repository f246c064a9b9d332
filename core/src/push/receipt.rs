//! The two sections with which a push asks for a receipt, and gives one.
//!
//! ```text
//! question := <number (Varint)> <flags (Byte)> <Cell> <ShortId>*
//! receipt  := <number (Varint)> <flags (Byte)> <Witnessed>*
//! ```
//!
//! The core only carries them. A node decides when to ask and what to answer.

use alloc::boxed::Box;
use alloc::vec::Vec;

use crate::error::Error;
use crate::push::doubts;
use crate::push::notice::Notice;
use crate::replica::view::View;
use crate::wire::message::{Message, Writer, tag};
use crate::wire::reader::Reader;
use crate::wire::short::ShortId;
use crate::wire::sketch::Cell;
use crate::wire::varint;

/// The flags of a question.
const WANTS_ROUND: u8 = 1;
const WANTS_STORE: u8 = 2;

/// The flags of a receipt.
const IS_SAME: u8 = 1;
const CANNOT_STORE: u8 = 2;

/// The maximum number of members in a question, and in a receipt. Both fit into the longest push.
const MAX_MEMBERS: usize = 256;

/// A request for a [`Receipt`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Question {
    /// The number that the receipt repeats.
    pub number: u64,
    /// Whether the initiator should start a round at once if the two states differ.
    pub wants_round: bool,
    /// Whether the receiver, and each of `members`, must first store what it holds.
    pub wants_store: bool,
    /// The members from which the receiver should get receipts for its own state.
    pub members: Vec<ShortId>,
    /// In a received question: whether this host had exactly the sender's state when it arrived.
    pub is_same: bool,
}

/// The answer to a [`Question`]. A later one with the same number replaces it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Receipt {
    /// The number of the question.
    pub number: u64,
    /// Whether the two hosts had the same state.
    pub is_same: bool,
    /// Whether the sender has failed to store its state.
    pub cannot_store: bool,
    /// The members that have answered so far, each with its objection, if it has one.
    pub members: Vec<(ShortId, Option<Objection>)>,
}

/// The reason why a member does not confirm a state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Objection {
    /// It does not accept the updates of this shared key or participant.
    Refuses(ShortId),
    /// It holds the state, but has failed to store it.
    CannotStore,
}

/// The latest question, receipt, doubts and notice in one direction of a stream.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Slip {
    /// The question, if there is one.
    pub question: Option<Question>,
    /// The receipt, if there is one.
    pub receipt: Option<Receipt>,
    /// The lives of members that have failed or are in doubt, with their remaining milliseconds.
    pub doubts: Vec<(u64, u64)>,
    /// The notice, if there is one.
    pub notice: Option<Notice>,
}

impl Slip {
    /// Whether `message` has a question, which [`of`](Slip::of) compares with the full sketch.
    pub(crate) fn is_asked_by(message: &Message<'_>) -> bool {
        body(message, tag::QUESTION).is_some()
    }

    /// Reads the sections of a push whose updates `view` has applied. Skips an invalid section.
    pub(crate) fn of(message: &Message<'_>, view: &View) -> Self {
        let reader = |tag| body(message, tag).map(Reader::new);
        Slip {
            question: reader(tag::QUESTION).and_then(|body| read_question(body, view).ok()),
            receipt: reader(tag::RECEIPT).and_then(|body| read_receipt(body).ok()),
            doubts: doubts::read(message),
            notice: Notice::read(message),
        }
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.question.is_none()
            && self.receipt.is_none()
            && self.doubts.is_empty()
            && self.notice.is_none()
    }

    /// Most pushes have neither section, and should stay small.
    pub(crate) fn boxed(self) -> Option<Box<Self>> {
        (!self.is_empty()).then(|| Box::new(self))
    }

    /// Keeps the question and the receipt that `later` lacks, and takes the others from it.
    pub(crate) fn update(&mut self, later: Slip) {
        self.question = later.question.or(self.question.take());
        self.receipt = later.receipt.or(self.receipt.take());
        self.notice = later.notice.or(self.notice.take());
        if !later.doubts.is_empty() {
            self.doubts = later.doubts;
        }
    }

    /// Appends the sections to a push. `view` must have its full sketch.
    pub(crate) fn put(&self, out: &mut Writer, view: &View) {
        if let Some((question, cell)) = self.question.as_ref().zip(cell_of(view)) {
            let Question { number, wants_round, wants_store, members, .. } = question;
            out.section(tag::QUESTION, usize::MAX, 32, |out, _| {
                varint::put(out, *number);
                out.push(flag(*wants_round, WANTS_ROUND) | flag(*wants_store, WANTS_STORE));
                cell.put(out);
                out.extend(members.iter().take(MAX_MEMBERS).flat_map(|one| one.to_be_bytes()));
            });
        }
        if let Some(Receipt { number, is_same, cannot_store, members }) = &self.receipt {
            out.section(tag::RECEIPT, usize::MAX, 4, |out, _| {
                varint::put(out, *number);
                out.push(flag(*is_same, IS_SAME) | flag(*cannot_store, CANNOT_STORE));
                members.iter().take(MAX_MEMBERS).for_each(|line| put_witnessed(out, *line));
            });
        }
    }
}

pub(crate) fn body<'m>(message: &Message<'m>, tag: u64) -> Option<&'m [u8]> {
    message.skipped.iter().find(|section| section.0 == tag).map(|section| section.1)
}

pub(super) const fn flag(is_set: bool, flag: u8) -> u8 {
    if is_set { flag } else { 0 }
}

fn cell_of(view: &View) -> Option<Cell> {
    view.sketch(1)?.1.first().copied()
}

fn put_witnessed(out: &mut Vec<u8>, (member, objection): (ShortId, Option<Objection>)) {
    let (verdict, subject) = match objection {
        None => (0, 0),
        Some(Objection::Refuses(subject)) => (1, subject),
        Some(Objection::CannotStore) => (2, 0),
    };
    out.extend(member.to_be_bytes().into_iter().chain([verdict]).chain(subject.to_be_bytes()));
}

fn read_question(mut reader: Reader<'_>, view: &View) -> Result<Question, Error> {
    let (number, flags, cell) = (reader.varint()?, reader.byte()?, Cell::read(&mut reader)?);
    let (wants_round, wants_store) = (flags & WANTS_ROUND > 0, flags & WANTS_STORE > 0);
    let members = read_members(reader, Reader::u64)?;
    Ok(Question { number, wants_round, wants_store, members, is_same: cell_of(view) == Some(cell) })
}

fn read_receipt(mut reader: Reader<'_>) -> Result<Receipt, Error> {
    let (number, flags) = (reader.varint()?, reader.byte()?);
    let members = read_members(reader, |reader| {
        let (member, verdict, subject) = (reader.u64()?, reader.byte()?, reader.u64()?);
        match verdict {
            0 => Ok((member, None)),
            2 => Ok((member, Some(Objection::CannotStore))),
            _ => Ok((member, Some(Objection::Refuses(subject)))),
        }
    })?;
    let (is_same, cannot_store) = (flags & IS_SAME > 0, flags & CANNOT_STORE > 0);
    Ok(Receipt { number, is_same, cannot_store, members })
}

/// Reads the lines up to the end of a section. Those beyond the limit are ignored.
fn read_members<'a, T>(
    mut reader: Reader<'a>,
    read: impl Fn(&mut Reader<'a>) -> Result<T, Error>,
) -> Result<Vec<T>, Error> {
    let lines = core::iter::from_fn(|| (!reader.is_empty()).then(|| read(&mut reader)));
    lines.take(MAX_MEMBERS).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{Config, Process};
    use crate::host::Host;
    use crate::wire::message::Kind;

    fn host(id: &[u8]) -> Host {
        let process = Process { generation: 1, nonce: 1, seed: 1 };
        let mut host = Host::new(id, process, Config::default()).expect("an id");
        host.state.track_full_sketch();
        host
    }

    fn encode(slip: &Slip, view: &View) -> Vec<u8> {
        let mut out = Writer::new(Kind::Ack, view.cluster, view.sender(), 1 << 16);
        slip.put(&mut out, view);
        out.finish()
    }

    fn carry(slip: &Slip, from: &Host, to: &Host) -> Slip {
        Slip::of(&Message::decode(&encode(slip, from.view())).expect("a message"), to.view())
    }

    #[test]
    fn a_slip_arrives_with_the_result_of_the_comparison() {
        let (mut a, b) = (host(b"a"), host(b"b"));
        let objections = [None, Some(Objection::Refuses(48)), Some(Objection::CannotStore)];
        let members = [16, 32, 64].into_iter().zip(objections).collect();
        let receipt = Receipt { number: 300, is_same: false, cannot_store: true, members };
        let members = Vec::from([16, 32]);
        let question =
            Question { number: 7, wants_round: false, wants_store: true, members, is_same: true };
        let slip = Slip { question: Some(question), receipt: Some(receipt), ..Slip::default() };
        assert_eq!(carry(&slip, &a, &b), slip);
        a.set_shared(b"flag", b"on", None).expect("a small write");
        assert_eq!(carry(&slip, &a, &b).question.map(|question| question.is_same), Some(false));
    }

    #[test]
    fn a_truncated_section_is_skipped() {
        let a = host(b"a");
        for body in [&[7][..], &[7, 0, 1, 2, 3]] {
            let mut out = Writer::new(Kind::Ack, a.view().cluster, a.view().sender(), 1 << 16);
            for tag in [tag::QUESTION, tag::RECEIPT] {
                out.section(tag, usize::MAX, 1, |out, _| out.extend(body));
            }
            assert!(Slip::of(&Message::decode(&out.finish()).expect("valid"), a.view()).is_empty());
        }
    }
}
