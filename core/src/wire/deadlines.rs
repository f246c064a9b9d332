//! The section that tells how long the values in a message's delta have left to live.
//!
//! ```text
//! deadlines := <Deadline>+
//! Deadline  := <ShortId> <version (Varint)> <milliseconds (Varint)>
//! ```

use alloc::vec::Vec;

use crate::error::Error;
use crate::wire::reader::Reader;
use crate::wire::short::ShortId;
use crate::wire::varint;

/// The size of the section without its lines, at most.
pub(crate) const HEAD_LEN: usize = 5;

/// The end of the value that a participant has written with `version`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Deadline {
    pub(crate) short: ShortId,
    pub(crate) version: u64,
    /// The time that is left. In a store, it counts from the zero of the host's clock.
    pub(crate) left_ms: u64,
}

impl Deadline {
    pub(crate) const MAX_LEN: usize = 8 + 9 + 9;

    pub(crate) const fn len(&self) -> usize {
        8 + varint::len(self.version) + varint::len(self.left_ms)
    }

    fn read(it: &mut Reader<'_>) -> Result<Self, Error> {
        Ok(Deadline { short: it.u64()?, version: it.version()?, left_ms: it.varint()? })
    }
}

/// The size of the section with these lines, at most.
pub(crate) fn len(lines: &[Deadline]) -> usize {
    if lines.is_empty() { 0 } else { HEAD_LEN + lines.iter().map(Deadline::len).sum::<usize>() }
}

/// Reads all lines, and sorts them.
pub(crate) fn read(mut it: Reader<'_>) -> Result<Vec<Deadline>, Error> {
    let mut lines = Vec::new();
    while !it.is_empty() {
        lines.push(Deadline::read(&mut it)?);
    }
    lines.sort_unstable();
    Ok(lines)
}

pub(crate) fn put(lines: &[Deadline], out: &mut Vec<u8>) {
    for line in lines {
        out.extend(line.short.to_be_bytes());
        varint::put(out, line.version);
        varint::put(out, line.left_ms);
    }
}
