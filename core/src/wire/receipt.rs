//! The two sections with which a push asks for a receipt, and gives one.
//!
//! ```text
//! question := <number (Varint)> <flags (Byte)> <Cell> <ShortId>*
//! receipt  := <number (Varint)> <flags (Byte)> <Witnessed>*
//! ```
//!
//! The core only carries them. A node decides when to ask and what to answer.

use alloc::vec::Vec;

use crate::error::Error;
use crate::state::view::View;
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

impl Question {
    /// Reads the section of a push whose updates `view` has applied.
    pub(crate) fn read(message: &Message<'_>, view: &View) -> Option<Self> {
        read_question(Reader::new(body(message, tag::QUESTION)?), view).ok()
    }

    /// Appends the section to a push. `view` must have its full sketch.
    pub(crate) fn put(&self, out: &mut Writer, view: &View) {
        let Some(cell) = cell_of(view) else { return };
        out.section(tag::QUESTION, usize::MAX, 32, |out, _| {
            varint::put(out, self.number);
            out.push(flag(self.wants_round, WANTS_ROUND) | flag(self.wants_store, WANTS_STORE));
            cell.put(out);
            out.extend(self.members.iter().take(MAX_MEMBERS).flat_map(|one| one.to_be_bytes()));
        });
    }
}

impl Receipt {
    pub(crate) fn read(message: &Message<'_>) -> Option<Self> {
        read_receipt(Reader::new(body(message, tag::RECEIPT)?)).ok()
    }

    pub(crate) fn put(&self, out: &mut Writer) {
        out.section(tag::RECEIPT, usize::MAX, 4, |out, _| {
            varint::put(out, self.number);
            out.push(flag(self.is_same, IS_SAME) | flag(self.cannot_store, CANNOT_STORE));
            self.members.iter().take(MAX_MEMBERS).for_each(|line| put_witnessed(out, *line));
        });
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

    /// Returns what `to` reads from a push of `from`.
    fn carry(from: &Host, to: &Host, write: impl FnOnce(&mut Writer)) -> Sections {
        let mut out = Writer::new(Kind::Ack, from.view().cluster, from.view().sender(), 1 << 16);
        write(&mut out);
        let bytes = out.finish();
        let message = Message::decode(&bytes).expect("a message");
        (Question::read(&message, to.view()), Receipt::read(&message))
    }

    type Sections = (Option<Question>, Option<Receipt>);

    #[test]
    fn a_question_arrives_with_the_result_of_the_comparison() {
        let (mut a, b) = (host(b"a"), host(b"b"));
        let objections = [None, Some(Objection::Refuses(48)), Some(Objection::CannotStore)];
        let members = [16, 32, 64].into_iter().zip(objections).collect();
        let receipt = Receipt { number: 300, is_same: false, cannot_store: true, members };
        let members = Vec::from([16, 32]);
        let question =
            Question { number: 7, wants_round: false, wants_store: true, members, is_same: true };
        let send = |a: &Host| {
            carry(a, &b, |out| {
                question.put(out, a.view());
                receipt.put(out);
            })
        };
        assert_eq!(send(&a), (Some(question.clone()), Some(receipt.clone())));
        a.set_shared(b"flag", b"on", None).expect("a small write");
        assert_eq!(send(&a).0.map(|question| question.is_same), Some(false));
    }

    #[test]
    fn a_truncated_section_is_skipped() {
        let a = host(b"a");
        for body in [&[7][..], &[7, 0, 1, 2, 3]] {
            let read = carry(&a, &a, |out| {
                for tag in [tag::QUESTION, tag::RECEIPT] {
                    out.section(tag, usize::MAX, 1, |out, _| out.extend(body));
                }
            });
            assert_eq!(read, (None, None));
        }
    }
}
