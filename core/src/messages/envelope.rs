//! The keys and values in which a host's map carries its [messages](crate::Message).
//!
//! ```text
//! Stamp    := <generation (Varint)> <number (Varint)> <microseconds since 1970 (Varint)>
//! Envelope := <Stamp> <member (Bytes)> <topic (Bytes)> <value>
//! ```
//!
//! The [`MARKER`] has only the stamp of the last message, for a host that has missed that message.

use alloc::vec::Vec;

use crate::error::Error;
use crate::wire::entry::Entry;
use crate::wire::reader::Reader;
use crate::wire::reserved::{self, Key, MARKER, PREFIX};
use crate::wire::varint;

/// The key of a *slot*, which holds one message at a time.
pub(super) fn slot_key(slot: u32) -> Key {
    let mut key = MARKER;
    for (digit, shift) in key[PREFIX.len()..].iter_mut().zip([15, 10, 5, 0]) {
        *digit = b"0123456789abcdefghijklmnopqrstuv"[(slot >> shift & 31) as usize];
    }
    key
}

/// The place of a message among all with one sender's id. Each generation counts from 1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Stamp {
    pub(super) generation: u64,
    pub(super) number: u64,
    pub(super) sent_us: u64,
}

impl Stamp {
    pub(super) fn put(self, out: &mut Vec<u8>) {
        [self.generation, self.number, self.sent_us].iter().for_each(|it| varint::put(out, *it));
    }

    /// The number of the message that follows this one in `generation`.
    pub(super) const fn next_in(self, generation: u64) -> u64 {
        if self.generation == generation { self.number.saturating_add(1) } else { 1 }
    }
}

/// A message without its sender.
#[derive(Clone, Copy, Debug)]
pub(super) struct Content<'a> {
    /// The only member that delivers it. Empty for a broadcast.
    pub(super) member: &'a [u8],
    pub(super) topic: &'a [u8],
    pub(super) value: &'a [u8],
}

impl Content<'_> {
    /// An upper bound for the bytes of an envelope beside its topic and value.
    pub(super) const OVERHEAD: usize = 192;

    pub(super) fn put(self, out: &mut Vec<u8>) {
        varint::put_bytes(out, self.member);
        varint::put_bytes(out, self.topic);
        out.extend_from_slice(self.value);
    }
}

/// The value of a reserved key.
#[derive(Clone, Copy, Debug)]
pub(super) struct Envelope<'a> {
    pub(super) key: &'a [u8],
    pub(super) stamp: Stamp,
    /// `None` in the marker.
    pub(super) content: Option<Content<'a>>,
}

impl<'a> Envelope<'a> {
    /// Reads the envelope of an entry. Returns `None` if it has none, or a malformed one.
    pub(super) fn of(entry: &Entry<'a>) -> Option<Self> {
        let (key, value) = reserved::set_by(entry)?;
        Envelope::read(key, value).ok()
    }

    pub(super) fn read(key: &'a [u8], value: &'a [u8]) -> Result<Self, Error> {
        let mut it = Reader::new(value);
        let stamp = Stamp { generation: it.varint()?, number: it.varint()?, sent_us: it.varint()? };
        let content = match *key == MARKER {
            true => None,
            false => Some(Content { member: it.slice()?, topic: it.slice()?, value: it.rest() }),
        };
        Ok(Envelope { key, stamp, content })
    }
}
