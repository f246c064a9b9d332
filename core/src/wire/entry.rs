//! `Entry := <version (Varint)> <kind (Byte)> <body (Bytes)>`: the stored form of an update.
//!
//! The owner encodes an entry once. All hosts store and forward the same bytes.

use alloc::vec::Vec;

use super::reader::Reader;
use super::varint::{self, HeaderBytes};
use crate::error::Error;

const SET: u8 = 1;
const DELETE: u8 = 2;
const BATCH: u8 = 3;
const COMPACT: u8 = 4;
const LEAVE: u8 = 5;
const EVICT: u8 = 6;
const CARD: u8 = 7;

/// The maximum size of a card (a participant's metadata, such as its addresses), in bytes.
pub(crate) const MAX_CARD_BYTES: usize = 4_096;

/// One entry, borrowed from the bytes that contain it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entry<'a> {
    /// The version of the update, at least 1.
    pub version: u64,
    /// The update.
    pub body: Body<'a>,
    /// The whole encoded entry.
    pub bytes: &'a [u8],
}

/// The update that an entry stores.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Body<'a> {
    /// One key was set or deleted.
    One(Op<'a>),
    /// Several keys were set or deleted at once. No reader ever sees only some of these changes.
    Batch(Ops<'a>),
    /// The owner compacted its map: it removed tombstones and replaced values up to a version. All
    /// hosts do the same.
    Compact {
        /// The highest version that was compacted: at least 1, and below the version of this entry.
        up_to: u64,
    },
    /// The owner left. Its map is empty and does not change any more in this generation.
    Leave,
    /// The owner evicted another participant.
    Evict {
        /// The id of the evicted participant.
        participant: &'a [u8],
        /// The generation in which it was evicted. Newer generations are not affected.
        generation: u64,
    },
    /// The owner replaced its card: metadata, such as addresses, that it publishes separately from
    /// its map.
    Card(&'a [u8]),
}

/// A change to one key: a set or a delete.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Op<'a> {
    /// The key, at least one byte.
    pub key: &'a [u8],
    /// The new value, or `None` if the key was deleted.
    pub value: Option<&'a [u8]>,
}

impl<'a> Entry<'a> {
    #[inline]
    pub(crate) fn read(reader: &mut Reader<'a>) -> Result<Self, Error> {
        if let Some(entry) = Entry::short_set(reader.rest()) {
            reader.skip(entry.bytes.len());
            return Ok(entry);
        }
        Entry::read_long(reader, Ops::decode)
    }

    /// Decodes the entry at offset `at` of a log's bytes. Entries are validated before they are
    /// stored, so this skips the validation of batches.
    #[inline(always)]
    pub(crate) fn stored(bytes: &'a [u8], at: usize) -> Self {
        let bytes = &bytes[at..];
        match Entry::short_set(bytes) {
            Some(entry) => entry,
            None => Entry::stored_long(bytes),
        }
    }

    /// Returns the key of the entry at offset `at` of a log's bytes, or `None` if the fast path
    /// ([`short_set`](Entry::short_set)) cannot decode the entry.
    #[inline]
    pub(crate) fn key_at(bytes: &'a [u8], at: usize) -> Option<&'a [u8]> {
        match Entry::short_set(&bytes[at..])?.body {
            Body::One(op) => Some(op.key),
            _ => None,
        }
    }

    #[inline(never)]
    fn stored_long(bytes: &'a [u8]) -> Self {
        let trust = |body| Ok(Ops { first: None, rest: body });
        Entry::read_long(&mut Reader::new(bytes), trust).expect("a log holds whole entries")
    }

    /// Returns the entry that the caller has just encoded into `bytes` from `version` and `ops`. If
    /// there is a single op, this avoids decoding the bytes again.
    #[inline(always)]
    pub(crate) fn written(version: u64, ops: &[Op<'a>], bytes: &'a [u8]) -> Self {
        match ops {
            [op] => Entry { version, body: Body::One(*op), bytes },
            _ => Entry::stored(bytes, 0),
        }
    }

    /// Decodes a `Set` whose version is below 2²¹, whose body is under 16 KiB, and whose key is
    /// under 128 bytes. This fast path handles nearly all entries.
    ///
    /// Returns `None` for other or malformed entries, and if `rest` has fewer than 8 bytes.
    #[inline(always)]
    pub(super) fn short_set(rest: &'a [u8]) -> Option<Self> {
        let head = rest.first_chunk::<8>()?;
        let (version, at) = match *head {
            [first @ 1..0x80, ..] => (u64::from(first), 1),
            [first, last @ 1..0x80, ..] if first >= 0x80 => {
                (u64::from(first & 0x7f) | u64::from(last) << 7, 2)
            }
            [first, second, last @ 1..0x80, ..] if first >= 0x80 && second >= 0x80 => {
                let low = u64::from(first & 0x7f) | u64::from(second & 0x7f) << 7;
                (low | u64::from(last) << 14, 3)
            }
            _ => return None,
        };
        let (len, body) = match (head[at + 1], head[at + 2]) {
            (len @ 0..0x80, _) => (usize::from(len), at + 2),
            (low, high @ 1..0x80) => (usize::from(low & 0x7f) | usize::from(high) << 7, at + 3),
            _ => return None,
        };
        let key_len = usize::from(head[body]);
        if head[at] != SET || key_len.wrapping_sub(1) >= 0x7f {
            return None;
        }
        let bytes = rest.get(..body + len)?;
        let (key, value) = bytes.get(body + 1..)?.split_at_checked(key_len)?;
        Some(Entry { version, body: Body::One(Op { key, value: Some(value) }), bytes })
    }

    fn read_long(
        reader: &mut Reader<'a>,
        batch: impl FnOnce(Reader<'a>) -> Result<Ops<'a>, Error>,
    ) -> Result<Self, Error> {
        let start = reader.rest();
        let version = reader.version()?;
        if version == 0 {
            return Err(Error::Malformed("an entry has version 0"));
        }
        let kind = reader.byte()?;
        let body = reader.slice()?;
        let bytes = &start[..start.len() - reader.rest().len()];
        let body = if kind == SET {
            let mut body = Reader::new(body);
            let key = non_empty(body.slice()?)?;
            Body::One(Op { key, value: Some(body.rest()) })
        } else {
            read_other(kind, body, version, batch)?
        };
        Ok(Entry { version, body, bytes })
    }

    /// Returns the sets and deletes in this entry. Only [`Body::One`] and [`Body::Batch`] have any.
    #[inline]
    pub fn ops(&self) -> Ops<'a> {
        match self.body {
            Body::One(op) => Ops { first: Some(op), rest: Reader::new(&[]) },
            Body::Batch(ops) => ops,
            _ => Ops { first: None, rest: Reader::new(&[]) },
        }
    }
}

/// Returns the key and the start of the value, if these bytes are the start of a `Set`.
pub(super) fn start_of_set(start: &[u8]) -> Option<(&[u8], &[u8])> {
    let mut it = Reader::new(start);
    let _version = it.varint().ok()?;
    if it.byte().ok()? != SET {
        return None;
    }
    let _len = it.varint().ok()?;
    Some((it.slice().ok()?, it.rest()))
}

fn non_empty(key: &[u8]) -> Result<&[u8], Error> {
    if key.is_empty() { Err(Error::Malformed("a key is empty")) } else { Ok(key) }
}

/// Reads the body of an entry that is not a `Set`.
fn read_other<'a>(
    kind: u8,
    body: &'a [u8],
    version: u64,
    batch: impl FnOnce(Reader<'a>) -> Result<Ops<'a>, Error>,
) -> Result<Body<'a>, Error> {
    let mut reader = Reader::new(body);
    let decoded = match kind {
        DELETE => return Ok(Body::One(Op { key: non_empty(body)?, value: None })),
        BATCH => return batch(reader).map(Body::Batch),
        COMPACT => {
            let up_to = reader.version()?;
            if up_to == 0 || up_to >= version {
                return Err(Error::Malformed("a compaction's up_to is out of range"));
            }
            Body::Compact { up_to }
        }
        LEAVE => Body::Leave,
        EVICT => Body::Evict { participant: reader.id()?, generation: reader.generation()? },
        CARD if body.len() > MAX_CARD_BYTES => {
            return Err(Error::Malformed("a card has more than 4096 bytes"));
        }
        CARD => return Ok(Body::Card(body)),
        _ => return Err(Error::Malformed("an entry has an unknown kind")),
    };
    if reader.is_empty() { Ok(decoded) } else { Err(Error::Malformed("an entry has extra bytes")) }
}

/// Iterator over the sets and deletes in an entry.
#[derive(Clone, Copy, Debug)]
pub struct Ops<'a> {
    first: Option<Op<'a>>,
    rest: Reader<'a>,
}

impl PartialEq for Ops<'_> {
    fn eq(&self, other: &Self) -> bool {
        (*self).eq(*other)
    }
}

impl Eq for Ops<'_> {}

impl<'a> Ops<'a> {
    /// Checks that there are at least two changes, with keys in strictly ascending order.
    fn decode(body: Reader<'a>) -> Result<Self, Error> {
        let mut reader = body;
        let mut count: usize = 0;
        let mut previous: &[u8] = &[];
        while !reader.is_empty() {
            let op = Op::read(&mut reader)?;
            // This also refuses an empty first key, because `previous` starts out empty.
            if op.key <= previous {
                return Err(Error::Malformed("a batch is not sorted, or has an empty key"));
            }
            previous = op.key;
            count += 1;
        }
        if count < 2 {
            return Err(Error::Malformed("a batch has fewer than two changes"));
        }
        Ok(Ops { first: None, rest: body })
    }

    /// Returns the byte offset of each op within `entry`, the encoded batch that contains them.
    pub(crate) fn offsets_in(self, entry: &[u8]) -> impl Iterator<Item = u32> + use<'a> {
        let mut ops = self;
        let len = entry.len();
        core::iter::from_fn(move || {
            let offset = len - ops.rest.rest().len();
            ops.next().map(|_| offset as u32)
        })
    }
}

impl<'a> Iterator for Ops<'a> {
    type Item = Op<'a>;

    #[inline]
    fn next(&mut self) -> Option<Op<'a>> {
        match self.first.take() {
            Some(first) => Some(first),
            None if self.rest.is_empty() => None,
            None => Op::read(&mut self.rest).ok(),
        }
    }
}

impl<'a> Op<'a> {
    /// Decodes the op at `offset` in the encoded batch `entry`.
    pub(crate) fn at(entry: &'a [u8], offset: usize) -> Option<Self> {
        Op::read(&mut Reader::new(entry.get(offset..)?)).ok()
    }

    /// Reads a change in a batch: `<1> <key (Bytes)> <value (Bytes)>` or `<2> <key (Bytes)>`.
    fn read(reader: &mut Reader<'a>) -> Result<Self, Error> {
        let kind = reader.byte()?;
        let key = reader.slice()?;
        let value = match kind {
            SET => Some(reader.slice()?),
            DELETE => None,
            _ => return Err(Error::Malformed("a change in a batch has an unknown kind")),
        };
        Ok(Op { key, value })
    }

    fn put_in_batch(&self, out: &mut Vec<u8>) {
        out.push(if self.value.is_some() { SET } else { DELETE });
        varint::put_bytes(out, self.key);
        if let Some(value) = self.value {
            varint::put_bytes(out, value);
        }
    }
}

fn put_head(out: &mut Vec<u8>, version: u64, kind: u8, body_len: usize) {
    varint::put(out, version);
    out.push(kind);
    varint::put(out, body_len as u64);
}

/// Appends a `Set` entry.
pub(crate) fn put_set(out: &mut Vec<u8>, version: u64, key: &[u8], value: &[u8]) {
    put_set_head(out, version, key, value.len());
    out.extend_from_slice(value);
}

/// Appends the header and the key of a `Set` entry. The caller appends the value.
#[inline(always)]
pub(super) fn put_set_head(out: &mut Vec<u8>, version: u64, key: &[u8], value_len: usize) {
    let len = varint::prefixed_len(key.len()) + value_len;
    if version < 1 << 21 && len < 1 << 14 && key.len() < 1 << 7 {
        // Fast path for nearly all entries: the fields before the key fit into seven bytes.
        let head = HeaderBytes::default().varint(version).byte(SET).varint(len as u64);
        head.byte(key.len() as u8).put(out);
    } else {
        put_head(out, version, SET, len);
        varint::put(out, key.len() as u64);
    }
    out.extend_from_slice(key);
}

/// Appends a `Delete` entry.
pub(crate) fn put_delete(out: &mut Vec<u8>, version: u64, key: &[u8]) {
    put_head(out, version, DELETE, key.len());
    out.extend_from_slice(key);
}

/// Appends one entry for `ops`, which must be sorted by key: a `Set` or `Delete` for a single op,
/// and a `Batch` for several.
pub(crate) fn put_ops(out: &mut Vec<u8>, version: u64, ops: &[Op<'_>]) {
    match ops {
        [Op { key, value: Some(value) }] => put_set(out, version, key, value),
        [Op { key, value: None }] => put_delete(out, version, key),
        _ => {
            varint::put(out, version);
            out.push(BATCH);
            varint::put_prefixed(out, 127, |out| ops.iter().for_each(|op| op.put_in_batch(out)));
        }
    }
}

/// Appends a `Compact` entry.
pub(crate) fn put_compact(out: &mut Vec<u8>, version: u64, up_to: u64) {
    put_head(out, version, COMPACT, varint::len(up_to));
    varint::put(out, up_to);
}

/// Appends a `Leave` entry.
pub(crate) fn put_leave(out: &mut Vec<u8>, version: u64) {
    put_head(out, version, LEAVE, 0);
}

/// Appends an `Evict` entry.
pub(crate) fn put_evict(out: &mut Vec<u8>, version: u64, participant: &[u8], generation: u64) {
    let len = varint::prefixed_len(participant.len()) + varint::len(generation);
    put_head(out, version, EVICT, len);
    varint::put_bytes(out, participant);
    varint::put(out, generation);
}

/// Appends a `Card` entry.
pub(crate) fn put_card(out: &mut Vec<u8>, version: u64, card: &[u8]) {
    put_head(out, version, CARD, card.len());
    out.extend_from_slice(card);
}

#[cfg(test)]
mod tests;
