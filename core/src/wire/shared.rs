//! `SharedValue := <has value (Byte)> <end (Varint)> <writer (Id)> <value>`: one write of a shared
//! key. It is sent as the value of a `Set` entry.

use alloc::vec::Vec;

use super::entry::{Body, Entry, Op, put_set_head};
use super::reader::Reader;
use super::short::keyed_hash;
use super::varint;

/// The placeholder key of the `Set` entry that carries a shared value. The real key is in the `id`
/// field of the participant delta.
const ENTRY_KEY: &[u8] = b"=";

/// The writer of a *default*: a value whose version is too low to replace any unseen write. Its
/// real writer's spans in the ledger could cover such a version.
pub(crate) const DEFAULT_WRITER: &[u8] = b"plasmid-default";

/// The number of low bits in a shared key's version that can hold a hash of the write. The higher
/// bits hold the time in milliseconds.
pub(crate) const HASH_BITS: u32 = 18;

/// The number of additional hash bits that break ties between writes with equal versions.
pub(crate) const TIE_BITS: u32 = 14;

/// The bit of `end` that marks a *stub*: a write whose expired value was freed. The next lower bits
/// have that write's tie-breaker, and the low [`END_BITS`] have the expiry time.
const STUB: u64 = 1 << 62;
const END_BITS: u32 = 48;

/// The capacity that is reserved for an entry's header, and for encoding its final version.
const MAX_HEAD_LEN: usize = 32;

/// The versions that a write can get. The hash of the write picks one, so that concurrent writes
/// seldom have equal versions.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Stamp {
    pub(crate) lowest: u64,
    /// The number of hash bits that are added to `lowest`.
    pub(crate) bits: u32,
}

/// One write of a shared key: a new value or a delete.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SharedValue<'a> {
    /// The id of the participant that wrote the key.
    pub writer: &'a [u8],
    /// The expiry time in milliseconds since 1970, or 0 if the value never expires. If a host has
    /// freed the expired value, this field is at least 2⁶², and its low 48 bits are the time.
    pub end_ms: u64,
    /// The value, or `None` if the key was deleted.
    pub value: Option<&'a [u8]>,
}

impl<'a> SharedValue<'a> {
    /// Decodes the shared value in `entry`. Returns `None` if the entry does not contain one.
    pub fn of(entry: &Entry<'a>) -> Option<Self> {
        SharedValue::read(stored(entry)?)
    }

    /// Like [`of`](SharedValue::of), for the bytes of an entry that is known to be valid.
    #[inline]
    pub(crate) fn in_valid(entry: &'a [u8], version: u64) -> Option<Self> {
        let body = Reader::new(entry.get(varint::len(version) + 1..)?).slice().ok()?;
        SharedValue::read(body.get(varint::prefixed_len(ENTRY_KEY.len())..)?)
    }

    /// Whether the write sets a value without a TTL.
    pub(crate) const fn is_permanent(&self) -> bool {
        self.value.is_some() && self.end_ms == 0
    }

    /// Whether the ledger can prove that this write was replaced. It never judges a pack of totals,
    /// because hosts still merge the records of an old one.
    pub(crate) fn can_be_dead(&self, is_pack: impl FnOnce() -> bool) -> bool {
        self.is_permanent() || self.value.is_some() && !is_pack()
    }

    /// The writer whose spans in the ledger cover this value. They cover no default, and no value
    /// with a TTL.
    pub(crate) fn covered_writer(&self) -> Option<&'a [u8]> {
        (self.is_permanent() && self.writer != DEFAULT_WRITER).then_some(self.writer)
    }

    /// Whether this stands for a write whose value has expired, and was freed.
    pub(crate) const fn is_stub(&self) -> bool {
        self.value.is_none() && self.end_ms >= STUB
    }

    /// The expiry time, also of a stub, or 0 if the value never expires.
    #[inline]
    pub(crate) fn expiry_ms(&self) -> u64 {
        if self.is_stub() { (self.end_ms % (1 << END_BITS)).max(1) } else { self.end_ms }
    }

    /// Returns the stub that replaces this expired write. `tie` is the write's tie-breaker.
    pub(crate) const fn stub(&self, tie: u64) -> Self {
        SharedValue { end_ms: STUB | tie << END_BITS | self.end_ms, value: None, ..*self }
    }

    /// Decodes the value of a `Set` entry. If `bytes` is only its start, `value` is cut short too.
    #[inline(always)]
    pub(crate) fn read(bytes: &'a [u8]) -> Option<Self> {
        let mut reader = Reader::new(bytes);
        let has_value = reader.byte().ok()?;
        let end_ms = reader.varint().ok()?;
        let writer = reader.id().ok()?;
        let value = match (has_value, reader.rest()) {
            (0, []) => None,
            (1, value) => Some(value),
            _ => return None,
        };
        Some(SharedValue { writer, end_ms, value })
    }

    /// Appends the entry that writes this value to `key`, and returns its version.
    pub(crate) fn put(&self, out: &mut Vec<u8>, key: &[u8], stamp: Stamp) -> u64 {
        let writer = self.writer;
        let value = self.value.unwrap_or_default();
        let len = 1 + varint::len(self.end_ms) + varint::prefixed_len(writer.len()) + value.len();
        let start = out.len();
        out.reserve(MAX_HEAD_LEN + len);
        put_set_head(out, stamp.lowest, ENTRY_KEY, len);
        out.push(u8::from(self.value.is_some()));
        varint::put(out, self.end_ms);
        varint::put_bytes(out, writer);
        out.extend_from_slice(value);
        let version = stamp.lowest + (hash(key, &out[out.len() - len..]) & ((1 << stamp.bits) - 1));
        varint::replace(out, start..start + varint::len(stamp.lowest), version);
        version
    }
}

fn stored<'a>(entry: &Entry<'a>) -> Option<&'a [u8]> {
    match entry.body {
        Body::One(Op { key: ENTRY_KEY, value }) => value,
        _ => None,
    }
}

/// Returns the timestamp in a shared key's version, in milliseconds since 1970.
pub(crate) const fn time_of(version: u64) -> u64 {
    version >> HASH_BITS
}

/// Returns the tie-breaker of a write. If two writes of a key have equal versions, the one with the
/// greater tie-breaker wins.
///
/// It is a hash, and not the writer's id, because two processes can have the same id by mistake.
pub(crate) fn tie(key: &[u8], entry: &Entry<'_>) -> u64 {
    let stored = stored(entry).unwrap_or_default();
    let stub = SharedValue::read(stored).filter(SharedValue::is_stub);
    let bits = stub.map_or_else(|| hash(key, stored) >> HASH_BITS, |stub| stub.end_ms >> END_BITS);
    bits % (1 << TIE_BITS)
}

fn hash(key: &[u8], stored: &[u8]) -> u64 {
    keyed_hash(keyed_hash(0, u64::MAX, key), u64::MAX, stored)
}
