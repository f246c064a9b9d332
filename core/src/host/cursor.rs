//! Cursors: the place where a reader of changes stopped, as bytes that the reader keeps.
//!
//! `Cursor := <version (Byte = 1)> <life (U64)> <start (U64, U64)> <to (U64)> <done (U64, U64, U64,
//! U64)> <crc>`. Only the host that made a cursor can read it.

use alloc::vec::Vec;

use crate::wire::checksum::crc32c;
use crate::wire::reader::Reader;
use crate::wire::short::ShortId;

/// The largest size of a cursor in bytes, in this and all later versions.
pub const MAX_CURSOR_BYTES: usize = 128;

const VERSION: u8 = 1;

/// The start of a pass over the changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Start {
    /// The reader knows nothing yet.
    Nothing,
    /// The reader knows what the host held at that place of the journal.
    Position(u64),
    /// The same, but the journal has lost some records since then.
    Stale(u64),
}

/// The progress of a pass over the changes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Progress {
    /// The last participant that the reader was told about, or the place before the next one.
    pub(crate) short: ShortId,
    /// The generation that the reader was told about.
    pub(crate) generation: u64,
    /// The version up to which the reader was told. `u64::MAX`: it was told everything.
    pub(crate) version: u64,
    /// The reader is told every key of the participant, not only the changes.
    pub(crate) is_whole: bool,
}

/// A pass over the changes, page by page.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Cursor {
    /// The host object that made the cursor.
    pub(crate) instance_id: u64,
    pub(crate) from: Start,
    /// The end of the journal when the pass began. The next pass starts there.
    pub(crate) to: u64,
    /// The progress of the pass. `None`: the pass is complete, or has not begun.
    pub(crate) progress: Option<Progress>,
}

impl Cursor {
    /// Whether the cursor names a place after the end of the journal.
    pub(crate) const fn is_beyond(&self, end: u64) -> bool {
        let from = match self.from {
            Start::Position(position) | Start::Stale(position) => position,
            Start::Nothing => 0,
        };
        from > end || self.to > end
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = Vec::from([VERSION]);
        let mut put = |number: u64| out.extend_from_slice(&number.to_be_bytes());
        let (kind, position) = match self.from {
            Start::Nothing => (0, 0),
            Start::Position(position) => (1, position),
            Start::Stale(position) => (2, position),
        };
        let Progress { short, generation, version, is_whole } = self.progress.unwrap_or_default();
        let progress_tag = u64::from(self.progress.is_some()) + u64::from(is_whole);
        [self.instance_id, kind, position, self.to, progress_tag, short, generation, version]
            .into_iter()
            .for_each(&mut put);
        let crc = crc32c(&out);
        out.extend_from_slice(&crc.to_le_bytes());
        out
    }

    /// `None`: no host has made these bytes.
    pub(crate) fn decode(bytes: &[u8]) -> Option<Self> {
        let (body, crc) = bytes.split_last_chunk::<4>()?;
        if crc32c(body) != u32::from_le_bytes(*crc) {
            return None;
        }
        let mut reader = Reader::new(body);
        if reader.byte().ok()? != VERSION {
            return None;
        }
        let mut next = || reader.u64().ok();
        let instance_id = next()?;
        let from = match (next()?, next()?) {
            (0, 0) => Start::Nothing,
            (1, position) => Start::Position(position),
            (2, position) => Start::Stale(position),
            _ => return None,
        };
        let to = next()?;
        let progress_tag = next()?;
        let progress = Progress {
            short: next()?,
            generation: next()?,
            version: next()?,
            is_whole: progress_tag == 2,
        };
        let progress = match progress_tag {
            0 if progress == Progress::default() => None,
            1 | 2 => Some(progress),
            _ => return None,
        };
        reader.is_empty().then_some(Cursor { instance_id, from, to, progress })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_intact_cursor_decodes() {
        for from in [Start::Nothing, Start::Position(7), Start::Stale(7)] {
            for progress in
                [None, Some(Progress { short: 3, generation: 4, version: 9, is_whole: true })]
            {
                let cursor = Cursor { instance_id: 5, from, to: 8, progress };
                let bytes = cursor.encode();
                assert!(bytes.len() <= MAX_CURSOR_BYTES);
                assert_eq!(Cursor::decode(&bytes), Some(cursor));
                for len in 0..bytes.len() {
                    assert_eq!(Cursor::decode(&bytes[..len]), None);
                }
                let mut longer = bytes.clone();
                longer.push(0);
                assert_eq!(Cursor::decode(&longer), None);
            }
        }
    }
}
