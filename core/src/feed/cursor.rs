//! Cursors: a reader's position in the change feed, encoded as bytes that the reader keeps.
//!
//! `Cursor := <version (Byte = 1)> <instance id (U64)> <from (U64, U64)> <to (U64)> <progress (U64,
//! U64, U64, U64)> <read ahead (U64, U64)> <crc>`. A cursor is valid only for the host that created
//! it. A restarted host cannot tell which participants it has forgotten since.

use alloc::vec::Vec;

use crate::feed::read_ahead::ListId;
use crate::wire::checksum::crc32c;
use crate::wire::reader::Reader;
use crate::wire::short::ShortId;

/// The maximum size of a cursor in bytes, in this and all future releases.
pub const MAX_CURSOR_BYTES: usize = 128;

const VERSION: u8 = 1;

/// The state that a reader had seen before its current pass.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PassStart {
    /// The reader is new.
    Nothing,
    /// The reader has seen all changes up to this position in the journal, the host's change log.
    Position(u64),
    /// Like `Position`, but the journal has overflowed and dropped records that the reader has not
    /// seen. So changed copies are reported in full.
    Stale(u64),
}

/// The point within a pass at which the next page resumes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct PassProgress {
    /// The short id (the hash that identifies a map or shared key) at which the page stopped. All
    /// lower short ids have been reported.
    pub(crate) short: ShortId,
    /// The generation of the partly reported copy at `short`.
    pub(crate) generation: u64,
    /// The version up to which the copy at `short` was reported. `u64::MAX` if it is finished.
    pub(crate) version: u64,
    /// Whether the whole map of the copy at `short` is being reported, instead of its changes.
    pub(crate) is_whole: bool,
}

impl PassProgress {
    /// Makes the next page start with `short`, which is not 0.
    pub(crate) fn before(short: ShortId) -> Self {
        PassProgress { short: short - 1, version: u64::MAX, ..PassProgress::default() }
    }
}

/// A reader's position in the change feed. The feed is read in *passes*. Each pass visits the
/// changed copies in short id order, and can span several pages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct FeedCursor {
    /// Identifies the `Host` instance that created the cursor.
    pub(crate) instance_id: u64,
    pub(crate) from: PassStart,
    /// The end of the journal when the pass started. The next pass starts there.
    pub(crate) to: u64,
    /// The progress of the pass. `None` if the pass is complete, or has not started.
    pub(crate) progress: Option<PassProgress>,
    /// Refers to two lists of changes that were reported early and need no repeat: changes after
    /// `from` that the previous pass has reported, and changes after `to` that this pass has.
    pub(crate) ahead: [ListId; 2],
}

impl FeedCursor {
    /// Returns a cursor at the start of a pass.
    pub(crate) const fn new(instance_id: u64, from: PassStart, to: u64) -> Self {
        FeedCursor { instance_id, from, to, progress: None, ahead: [0; 2] }
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = Vec::with_capacity(MAX_CURSOR_BYTES);
        out.push(VERSION);
        let mut put = |number: u64| out.extend_from_slice(&number.to_be_bytes());
        let (kind, position) = match self.from {
            PassStart::Nothing => (0, 0),
            PassStart::Position(position) => (1, position),
            PassStart::Stale(position) => (2, position),
        };
        let PassProgress { short, generation, version, is_whole } =
            self.progress.unwrap_or_default();
        let progress_tag = u64::from(self.progress.is_some()) + u64::from(is_whole);
        [self.instance_id, kind, position, self.to, progress_tag, short, generation, version]
            .into_iter()
            .chain(self.ahead)
            .for_each(&mut put);
        let crc = crc32c(&out);
        out.extend_from_slice(&crc.to_le_bytes());
        out
    }

    /// Decodes a cursor. Returns `None` if the bytes are corrupt or not a cursor.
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
            (0, 0) => PassStart::Nothing,
            (1, position) => PassStart::Position(position),
            (2, position) => PassStart::Stale(position),
            _ => return None,
        };
        let to = next()?;
        let progress_tag = next()?;
        let progress = PassProgress {
            short: next()?,
            generation: next()?,
            version: next()?,
            is_whole: progress_tag == 2,
        };
        let progress = match progress_tag {
            0 if progress == PassProgress::default() => None,
            1 | 2 => Some(progress),
            _ => return None,
        };
        let ahead = [next()?, next()?];
        reader.is_empty().then_some(FeedCursor { instance_id, from, to, progress, ahead })
    }
}
