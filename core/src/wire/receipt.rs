//! Two message sections: a *question* asks if a peer holds the sender's state. A *receipt* answers.
//!
//! ```text
//! question := <number (Varint)> <flags (Byte)> <Cell> <ShortId>*
//! receipt  := <number (Varint)> <flags (Byte)> <Result>*
//! ```
//!
//! This crate only encodes and decodes them. A node decides when to ask and what to answer.

use alloc::vec::Vec;

use crate::error::Error;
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

/// The maximum number of members in a question, and in a receipt. Both then fit in one message.
const MAX_MEMBERS: usize = 256;

/// A request for a [`Receipt`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Question {
    /// The number that the receipt repeats.
    pub number: u64,
    /// Whether the end that opened the stream should start a gossip round at once if states differ.
    pub wants_round: bool,
    /// Whether the receiver, and each of `members`, must first store what it holds.
    pub wants_store: bool,
    /// Members that the receiver should ask in turn, because the sender has no connection to them.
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
    /// The member does not accept the updates of this shared key or participant.
    Refuses(ShortId),
    /// The member holds the state, but has failed to store it.
    CannotStore,
}

impl Question {
    /// Reads the section, and compares the fingerprint of the sender's state with `own`.
    pub(super) fn read(mut body: Reader<'_>, own: Option<Cell>) -> Result<Self, Error> {
        let number = body.varint()?;
        let flags = body.byte()?;
        let cell = Cell::read(&mut body)?;
        let wants_round = flags & WANTS_ROUND > 0;
        let wants_store = flags & WANTS_STORE > 0;
        let members = read_members(body, Reader::u64)?;
        Ok(Question { number, wants_round, wants_store, members, is_same: own == Some(cell) })
    }

    pub(super) fn put(&self, out: &mut Vec<u8>, own: Cell) {
        varint::put(out, self.number);
        out.push(flag(self.wants_round, WANTS_ROUND) | flag(self.wants_store, WANTS_STORE));
        own.put(out);
        out.extend(self.members.iter().take(MAX_MEMBERS).flat_map(|one| one.to_be_bytes()));
    }
}

impl Receipt {
    pub(super) fn read(mut reader: Reader<'_>) -> Result<Receipt, Error> {
        let number = reader.varint()?;
        let flags = reader.byte()?;
        let members = read_members(reader, |reader| {
            let member = reader.u64()?;
            let verdict = reader.byte()?;
            let subject = reader.u64()?;
            match verdict {
                0 => Ok((member, None)),
                2 => Ok((member, Some(Objection::CannotStore))),
                _ => Ok((member, Some(Objection::Refuses(subject)))),
            }
        })?;
        let is_same = flags & IS_SAME > 0;
        let cannot_store = flags & CANNOT_STORE > 0;
        Ok(Receipt { number, is_same, cannot_store, members })
    }

    pub(super) fn put(&self, out: &mut Vec<u8>) {
        varint::put(out, self.number);
        out.push(flag(self.is_same, IS_SAME) | flag(self.cannot_store, CANNOT_STORE));
        self.members.iter().take(MAX_MEMBERS).for_each(|line| put_result(out, *line));
    }
}

pub(super) const fn flag(is_set: bool, flag: u8) -> u8 {
    if is_set { flag } else { 0 }
}

fn put_result(out: &mut Vec<u8>, (member, objection): (ShortId, Option<Objection>)) {
    let (verdict, subject) = match objection {
        None => (0, 0),
        Some(Objection::Refuses(subject)) => (1, subject),
        Some(Objection::CannotStore) => (2, 0),
    };
    out.extend(member.to_be_bytes().into_iter().chain([verdict]).chain(subject.to_be_bytes()));
}

/// Reads the lines up to the end of a section. Those beyond the limit are ignored.
fn read_members<'a, T>(
    mut reader: Reader<'a>,
    read: impl Fn(&mut Reader<'a>) -> Result<T, Error>,
) -> Result<Vec<T>, Error> {
    let mut lines = Vec::new();
    while lines.len() < MAX_MEMBERS && !reader.is_empty() {
        lines.push(read(&mut reader)?);
    }
    Ok(lines)
}
