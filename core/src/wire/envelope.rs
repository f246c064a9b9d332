//! The keys and values in which a host's map carries its [messages](crate::Message).
//!
//! ```text
//! Stamp    := <generation (Varint)> <number (Varint)> <microseconds since 1970 (Varint)>
//! Envelope := <Stamp> <member (Bytes)> <topic (Bytes)> <value>
//! ```

use alloc::vec::Vec;

use crate::error::Error;
use crate::wire::entry::{Body, Entry, Op};
use crate::wire::reader::Reader;
use crate::wire::varint;

/// A reserved key. It is text, because earlier releases show it to their programs.
pub(crate) type Key = [u8; 12];

const PREFIX: [u8; 8] = *b"\0plasmid";

/// The key with the stamp of the last message, for a host that has missed that message.
pub(crate) const MARKER: Key = *b"\0plasmidlast";

/// The key of a *slot*, which holds one message at a time.
pub(crate) fn slot_key(slot: u32) -> Key {
    let mut key = MARKER;
    for (digit, shift) in key[PREFIX.len()..].iter_mut().zip([15, 10, 5, 0]) {
        *digit = b"0123456789abcdefghijklmnopqrstuv"[(slot >> shift & 31) as usize];
    }
    key
}

#[inline(always)]
pub(crate) fn is_reserved(key: &[u8]) -> bool {
    key.len() == size_of::<Key>() && key.starts_with(&PREFIX)
}

/// The place of a message among all with one sender's id. Each generation counts from 1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Stamp {
    pub(crate) generation: u64,
    pub(crate) number: u64,
    pub(crate) sent_us: u64,
}

impl Stamp {
    pub(crate) fn put(self, out: &mut Vec<u8>) {
        [self.generation, self.number, self.sent_us].iter().for_each(|it| varint::put(out, *it));
    }

    /// The number of the message that follows this one in `generation`.
    pub(crate) const fn next_in(self, generation: u64) -> u64 {
        if self.generation == generation { self.number.saturating_add(1) } else { 1 }
    }
}

/// A message without its sender.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Content<'a> {
    /// The only member that delivers it. Empty for a broadcast.
    pub(crate) member: &'a [u8],
    pub(crate) topic: &'a [u8],
    pub(crate) value: &'a [u8],
}

impl Content<'_> {
    /// An upper bound for the bytes of an envelope beside its topic and value.
    pub(crate) const OVERHEAD: usize = 192;

    pub(crate) fn put(self, out: &mut Vec<u8>) {
        varint::put_bytes(out, self.member);
        varint::put_bytes(out, self.topic);
        out.extend_from_slice(self.value);
    }
}

/// The value of a reserved key.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Envelope<'a> {
    pub(crate) key: &'a [u8],
    pub(crate) stamp: Stamp,
    /// `None` in the marker.
    pub(crate) content: Option<Content<'a>>,
}

impl<'a> Envelope<'a> {
    /// Reads the envelope of an entry. Returns `None` if it has none, or a malformed one.
    pub(crate) fn of(entry: &Entry<'a>) -> Option<Self> {
        match entry.body {
            Body::One(Op { key, value }) if is_reserved(key) => Envelope::read(key, value?).ok(),
            _ => None,
        }
    }

    fn read(key: &'a [u8], value: &'a [u8]) -> Result<Self, Error> {
        let mut it = Reader::new(value);
        let stamp = Stamp { generation: it.varint()?, number: it.varint()?, sent_us: it.varint()? };
        let content = match *key == MARKER {
            true => None,
            false => Some(Content { member: it.slice()?, topic: it.slice()?, value: it.rest() }),
        };
        Ok(Envelope { key, stamp, content })
    }
}
