//! The small sections of a message. `catch-up`, `fragments` and `heard` are lists of lines, each
//! with a short id and a few numbers. `acked` and `refused` are single records.

use alloc::vec::Vec;
use core::marker::PhantomData;

use super::digest::Range;
use super::keep::CatchUp;
use super::reader::Reader;
use super::short::ShortId;
use super::varint;
use crate::error::Error;

/// One record of a `catch-up`, `fragments` or `heard` section. Its bytes start with a short id.
pub(crate) trait Line: Sized {
    fn read(reader: &mut Reader<'_>) -> Result<Self, Error>;
    fn put(&self, out: &mut Vec<u8>);
}

/// Reports that one of the sender's copies missed a compaction and has not caught up yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CatchUpLine {
    /// The participant.
    pub short: ShortId,
    /// The progress of the copy.
    pub catch_up: CatchUp,
}

/// Reports how much of a fragmented update the sender has received so far.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FragmentLine {
    /// The participant that wrote the update.
    pub short: ShortId,
    /// The version of the update.
    pub version: u64,
    /// The length of the prefix that the sender has received, in bytes. At least 1.
    pub len: u64,
}

/// The last time at which a participant was known to be alive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HeardLine {
    /// The participant.
    pub short: ShortId,
    /// The low 16 bits of the participant's generation, which are enough to distinguish it from the
    /// previous generation.
    pub generation: u16,
    /// The time since the participant was known to be alive, in milliseconds.
    pub age_ms: u64,
    /// The participant's version at that time, or 0 if unknown. It is unknown for participants
    /// without a clock, because they send no `heard` lines about themselves.
    pub version: u64,
}

impl Line for CatchUpLine {
    fn read(reader: &mut Reader<'_>) -> Result<Self, Error> {
        Ok(CatchUpLine { short: reader.u64()?, catch_up: CatchUp::read(reader)? })
    }

    fn put(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(&self.short.to_be_bytes());
        self.catch_up.put(out);
    }
}

impl Line for FragmentLine {
    fn read(reader: &mut Reader<'_>) -> Result<Self, Error> {
        let short = reader.u64()?;
        let version = reader.version()?;
        let len = reader.varint()?;
        if version == 0 || len == 0 {
            return Err(Error::Malformed("a fragment line has version 0 or length 0"));
        }
        Ok(FragmentLine { short, version, len })
    }

    fn put(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(&self.short.to_be_bytes());
        varint::put(out, self.version);
        varint::put(out, self.len);
    }
}

impl Line for HeardLine {
    fn read(reader: &mut Reader<'_>) -> Result<Self, Error> {
        Ok(HeardLine {
            short: reader.u64()?,
            generation: u16::from_be_bytes([reader.byte()?, reader.byte()?]),
            age_ms: reader.varint()?,
            version: reader.version()?,
        })
    }

    fn put(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(&self.short.to_be_bytes());
        out.extend_from_slice(&self.generation.to_be_bytes());
        varint::put(out, self.age_ms);
        varint::put(out, self.version);
    }
}

/// A decoded section of lines, borrowed from its message.
#[derive(Clone, Copy, Debug)]
pub struct Lines<'a, T> {
    reader: Reader<'a>,
    kind: PhantomData<T>,
}

/// Decodes a section of lines. There must be at least one line, and the short ids must lie within
/// `range` and ascend strictly from its start.
pub(crate) fn decode<T: Line>(body: &[u8], range: Range) -> Result<Lines<'_, T>, Error> {
    let lines = Lines { reader: Reader::new(body), kind: PhantomData };
    let mut reader = lines.reader;
    let mut previous = None;
    loop {
        let short = Reader::new(reader.rest()).u64()?;
        T::read(&mut reader)?;
        let distance = range.distance(short);
        if previous.is_some_and(|previous| distance <= previous) || !range.contains(short) {
            return Err(Error::Malformed("lines are not sorted, or out of range"));
        }
        previous = Some(distance);
        if reader.is_empty() {
            return Ok(lines);
        }
    }
}

// The lines were checked when the section was decoded, so a read fails only at the end.
impl<T: Line> Iterator for Lines<'_, T> {
    type Item = T;

    fn next(&mut self) -> Option<T> {
        T::read(&mut self.reader).ok()
    }
}

/// `<generation> <version> <checksum (U32)> <horizon>?`: the generation and version that the
/// sender's copy of the receiver's map has reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Acked {
    /// The generation of the copy.
    pub generation: u64,
    /// The version that the copy has reached.
    pub version: u64,
    /// The checksum of the copy, or 0 if unknown.
    pub checksum: u32,
    /// The highest version that the sender knows to exist. It is not encoded if it equals
    /// `version`.
    pub horizon: u64,
}

impl Acked {
    /// Whether the copy is that of a participant that has not left.
    pub const fn is_present(&self) -> bool {
        self.horizon != super::bounds::MAX_VERSION
    }

    /// Whether the copy has all versions that its host knows to exist.
    pub(crate) const fn is_complete(&self) -> bool {
        self.horizon == self.version || !self.is_present()
    }

    pub(crate) fn decode(body: &[u8]) -> Result<Self, Error> {
        let mut reader = Reader::new(body);
        let generation = reader.generation()?;
        let version = reader.version()?;
        let mut acked = Acked { generation, version, checksum: reader.u32()?, horizon: version };
        if !reader.is_empty() {
            acked.horizon = reader.version()?;
            if acked.horizon <= version {
                return Err(Error::Malformed("an explicit horizon is redundant"));
            }
        }
        if reader.is_empty() { Ok(acked) } else { Err(Error::Malformed("acked has extra bytes")) }
    }

    pub(crate) fn put(&self, out: &mut Vec<u8>) {
        varint::put(out, self.generation);
        varint::put(out, self.version);
        out.extend_from_slice(&self.checksum.to_be_bytes());
        if self.horizon > self.version {
            varint::put(out, self.horizon);
        }
    }
}

/// `<writer (Id)> <ahead (Varint)>`: reports that the sender refused a write of a shared key,
/// because the write's timestamp was too far ahead of the sender's clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Refused<'a> {
    /// The participant that wrote the key.
    pub writer: &'a [u8],
    /// How far the write's timestamp was ahead of the sender's clock, in milliseconds.
    pub ahead_ms: u64,
}

impl<'a> Refused<'a> {
    /// The maximum size of the section's body, in bytes.
    pub(super) const MAX_LEN: usize = 2 + super::bounds::MAX_ID_BYTES + 9;

    pub(crate) fn decode(body: &'a [u8]) -> Result<Self, Error> {
        let mut reader = Reader::new(body);
        let refused = Refused { writer: reader.id()?, ahead_ms: reader.varint()? };
        if reader.is_empty() {
            Ok(refused)
        } else {
            Err(Error::Malformed("refused has extra bytes"))
        }
    }

    pub(crate) fn put(&self, out: &mut Vec<u8>) {
        varint::put_bytes(out, self.writer);
        varint::put(out, self.ahead_ms);
    }
}
