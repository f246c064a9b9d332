//! The memory that a log takes, as the limits of a host count it.
//!
//! The count depends only on the entries, and not on the history of the log. So hosts with the same
//! limits agree on what fits.

use alloc::vec::Vec;
use core::ops::{Add, Sub};

use crate::wire::entry::{Body, Entry};

/// A log with more entries than this gets an index. Scanning so few entries takes about as long as
/// one look into a hash table, and most participants have fewer.
pub(super) const MAX_SMALL_ENTRIES: usize = 16;

/// A log with more bytes than this gets an index too. Each clone copies a small log, but shares an
/// index.
pub(super) const MAX_SMALL_LEN: usize = 4096;

/// An index without entries takes about this many bytes.
const INDEX_BYTES: usize = 128;

/// The index takes about this many bytes for each entry.
const SLOT_BYTES: usize = 9;

/// The index takes about this many bytes for each key.
const ROW_BYTES: usize = 19;

/// The records of batches are in blocks of about this size. There is one block for each
/// [`BLOCK_BATCHES`] records, and at least one.
const BLOCK_BYTES: usize = 400;
const BATCHES_PER_BLOCK: usize = 6;

/// The contents of a log, or of some entries.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Size {
    /// The size of the entries in bytes.
    pub(crate) len: usize,
    pub(crate) entries: usize,
    /// The number of keys.
    pub(crate) keys: usize,
    pub(crate) batches: usize,
}

impl Size {
    /// The size of one entry.
    pub(crate) fn of(entry: &Entry<'_>) -> Self {
        let (keys, batches) = match entry.body {
            Body::Batch(ops) => (ops.count(), 1),
            _ => (1, 0),
        };
        Size { len: entry.bytes.len(), entries: 1, keys, batches }
    }

    /// The memory that a log with these contents takes, in bytes.
    pub(crate) fn memory(self) -> usize {
        let Size { len, entries, keys, batches } = self;
        let has_index =
            entries > MAX_SMALL_ENTRIES || keys > MAX_SMALL_ENTRIES || len > MAX_SMALL_LEN;
        let index =
            if has_index { INDEX_BYTES + SLOT_BYTES * entries + ROW_BYTES * keys } else { 0 };
        let blocks = (batches / BATCHES_PER_BLOCK).max(batches.min(1));
        len + index + BLOCK_BYTES * blocks
    }

    /// The most memory by which these entries can make any log grow, in bytes.
    pub(crate) const fn max_growth(self) -> usize {
        let Size { len, entries, keys, batches } = self;
        len + INDEX_BYTES
            + SLOT_BYTES * (MAX_SMALL_ENTRIES + entries)
            + ROW_BYTES * (MAX_SMALL_ENTRIES + keys)
            + BLOCK_BYTES * batches
    }
}

impl Add for Size {
    type Output = Size;

    fn add(self, more: Size) -> Size {
        Size {
            len: self.len + more.len,
            entries: self.entries + more.entries,
            keys: self.keys + more.keys,
            batches: self.batches + more.batches,
        }
    }
}

impl Sub for Size {
    type Output = Size;

    fn sub(self, less: Size) -> Size {
        Size {
            len: self.len - less.len,
            entries: self.entries - less.entries,
            keys: self.keys - less.keys,
            batches: self.batches - less.batches,
        }
    }
}

/// Make room for `more` elements. The capacity grows by a quarter instead of doubling, because
/// updates take most of the memory of a host.
#[inline]
pub(crate) fn reserve_tight<T>(vec: &mut Vec<T>, more: usize) {
    if vec.capacity() - vec.len() < more {
        vec.reserve_exact(more + vec.len() / 4);
    }
}
