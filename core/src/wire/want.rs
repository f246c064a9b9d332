//! `Want := <WantLine>+`: the participants whose updates the sender requests.

use alloc::vec::Vec;

use super::reader::Reader;
use super::short::{STEP_BITS, ShortId};
use super::varint;
use crate::error::Error;

/// A request for the updates of one participant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WantLine {
    /// The participant.
    pub short: ShortId,
    /// The version after which updates are requested. It is 0 if the sender's copy is missing, or
    /// has a different generation than the receiver's copy.
    pub from: u64,
}

/// A decoded want section, borrowed from its message.
#[derive(Clone, Copy, Debug)]
pub struct Want<'a> {
    lines: Reader<'a>,
}

/// Encodes and decodes want lines. Each short id is encoded relative to the previous one, which
/// this type stores without its low zero bits.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct WantCodec(u64);

impl WantCodec {
    fn read(&mut self, reader: &mut Reader<'_>) -> Result<WantLine, Error> {
        let gap = reader.varint()?;
        self.0 = self.0.saturating_add(gap);
        Ok(WantLine { short: self.0 << STEP_BITS, from: reader.version()? })
    }

    /// Appends the next line.
    pub(crate) fn put(&mut self, out: &mut Vec<u8>, line: &WantLine) {
        let steps = line.short >> STEP_BITS;
        varint::put(out, steps - self.0);
        varint::put(out, line.from);
        self.0 = steps;
    }
}

impl<'a> Want<'a> {
    pub(crate) fn decode(body: &'a [u8]) -> Result<Self, Error> {
        let mut reader = Reader::new(body);
        let want = Want { lines: reader };
        let mut codec = WantCodec::default();
        let mut is_first = true;
        while is_first || !reader.is_empty() {
            let last = codec.0;
            codec.read(&mut reader)?;
            if (codec.0 == last && !is_first) || codec.0 > u64::MAX >> STEP_BITS {
                return Err(Error::Malformed("a want has a repeated or out-of-range short id"));
            }
            is_first = false;
        }
        Ok(want)
    }

    /// The lines, in ascending order of their short ids.
    pub fn lines(&self) -> impl Iterator<Item = WantLine> + use<'a> {
        let mut reader = self.lines;
        let mut codec = WantCodec::default();
        // The lines were checked when the section was decoded.
        core::iter::from_fn(move || codec.read(&mut reader).ok())
    }
}
