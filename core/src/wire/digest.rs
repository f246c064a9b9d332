//! `Digest := <scope> <DigestLine>*`: the generation and version of each map that the sender holds.
//!
//! If the full digest does not fit into a message, the digest covers only a range of short ids.
//! These are hashes of participant ids. A range can start anywhere, and wrap around to 0.

use alloc::vec::Vec;

use super::reader::Reader;
use super::short::{STEP, STEP_BITS, ShortId};
use super::varint;
use crate::error::Error;

const COMPLETE: u8 = 0;
const RANGE: u8 = 1;

/// The inclusive range of short ids that a digest covers. It wraps around if `last < first`. If a
/// participant is in the range but not in the digest, the sender has no copy of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Range {
    pub(crate) first: ShortId,
    pub(crate) last: ShortId,
}

impl Range {
    pub(crate) const COMPLETE: Range = Range { first: 0, last: ShortId::MAX };

    /// Returns the distance from `first` up to `short`, wrapping around.
    #[inline]
    pub(crate) const fn distance(&self, short: ShortId) -> u64 {
        short.wrapping_sub(self.first)
    }

    #[inline]
    pub(crate) const fn contains(&self, short: ShortId) -> bool {
        self.distance(short) <= self.distance(self.last)
    }

    /// Returns the exclusive end of the range, or `None` if the range ends at the highest short id.
    pub(crate) const fn end(&self) -> Option<ShortId> {
        if self.last >= ShortId::MAX - (STEP - 1) { None } else { Some(self.last.wrapping_add(1)) }
    }

    pub(crate) const fn is_complete(&self) -> bool {
        self.distance(self.last) == u64::MAX
    }

    /// Appends the range, encoded as the header (`scope`) of a digest.
    pub(crate) fn put(&self, out: &mut Vec<u8>) {
        if self.is_complete() {
            out.push(COMPLETE);
        } else {
            out.push(RANGE);
            out.extend_from_slice(&self.first.to_be_bytes());
            out.extend_from_slice(&self.last.to_be_bytes());
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Error> {
        match reader.byte()? {
            COMPLETE => Ok(Range::COMPLETE),
            RANGE => {
                let range = Range { first: reader.u64()?, last: reader.u64()? };
                if range.is_complete() {
                    return Err(Error::Malformed("a complete digest is written as a range"));
                }
                Ok(range)
            }
            _ => Err(Error::Malformed("a digest has an unknown scope")),
        }
    }
}

/// The generation and version that the sender's copy of one participant has reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DigestLine {
    /// The participant.
    pub short: ShortId,
    /// The generation of the copy.
    pub generation: u64,
    /// The highest version of the copy. It is 0 if the participant wrote nothing in this
    /// generation, and 2⁶⁰ if the participant was evicted in this generation.
    pub max_version: u64,
}

/// Encodes and decodes digest lines. Each line is encoded relative to the previous one, whose
/// values this type stores.
#[derive(Clone, Copy, Debug)]
pub(crate) struct DigestCodec {
    first: ShortId,
    /// The distance from `first` to the previous line's short id, in units of `STEP`.
    steps: u64,
    generation: u64,
}

impl DigestCodec {
    /// Creates the codec for a digest that covers `range`.
    pub(crate) const fn start(range: Range) -> Self {
        DigestCodec { first: range.first, steps: 0, generation: 0 }
    }

    /// Appends a line: the gap from the previous short id, the XOR with the previous generation,
    /// and the version.
    pub(crate) fn put(&mut self, out: &mut Vec<u8>, line: &DigestLine) {
        let steps = line.short.wrapping_sub(self.first) >> STEP_BITS;
        varint::put(out, steps - self.steps);
        varint::put(out, line.generation ^ self.generation);
        varint::put(out, line.max_version);
        self.steps = steps;
        self.generation = line.generation;
    }

    fn read(&mut self, reader: &mut Reader<'_>) -> Result<DigestLine, Error> {
        let gap = reader.varint()?;
        let generation = reader.generation()?;
        // Saturating is safe: `Digest::decode` refuses the result as out of range.
        self.steps = self.steps.saturating_add(gap);
        self.generation ^= generation;
        Ok(DigestLine {
            short: self.first.wrapping_add(self.steps << STEP_BITS),
            generation: self.generation,
            max_version: reader.reached()?,
        })
    }
}

/// A decoded digest, borrowed from its message.
#[derive(Clone, Copy, Debug)]
pub struct Digest<'a> {
    pub(crate) range: Range,
    lines: Reader<'a>,
}

impl<'a> Digest<'a> {
    pub(crate) fn decode(body: &'a [u8]) -> Result<Self, Error> {
        let mut reader = Reader::new(body);
        let range = Range::read(&mut reader)?;
        let digest = Digest { range, lines: reader };
        let mut codec = DigestCodec::start(range);
        let mut is_first = true;
        while !reader.is_empty() {
            let last = codec.steps;
            codec.read(&mut reader)?;
            if codec.steps == last && !is_first {
                return Err(Error::Malformed("a digest lists a participant twice"));
            }
            if codec.steps > range.distance(range.last) >> STEP_BITS {
                return Err(Error::Malformed("a digest line is out of range"));
            }
            is_first = false;
        }
        Ok(digest)
    }

    /// The first and last short id that the digest covers, or `None` if it covers all short ids.
    pub fn range(&self) -> Option<(ShortId, ShortId)> {
        (!self.range.is_complete()).then_some((self.range.first, self.range.last))
    }

    /// The size of the lines, in bytes.
    pub(crate) fn len(&self) -> usize {
        self.lines.rest().len()
    }

    /// Returns the lines in ascending order from the start of the range, wrapping around after the
    /// highest short id.
    pub fn lines(&self) -> DigestLines<'a> {
        DigestLines { codec: DigestCodec::start(self.range), reader: self.lines }
    }

    /// Appends the encoded digest to `out`.
    pub(crate) fn put(&self, out: &mut Vec<u8>) {
        self.range.put(out);
        let mut codec = DigestCodec::start(self.range);
        self.lines().for_each(|line| codec.put(out, &line));
    }
}

/// Iterator over the lines of a [`Digest`].
#[derive(Clone, Debug)]
pub struct DigestLines<'a> {
    codec: DigestCodec,
    reader: Reader<'a>,
}

impl Iterator for DigestLines<'_> {
    type Item = DigestLine;

    fn next(&mut self) -> Option<DigestLine> {
        self.codec.read(&mut self.reader).ok()
    }
}
