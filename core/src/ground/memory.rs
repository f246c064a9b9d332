//! The formula by which a host's limits count the memory of a log of updates, or of a shared key.
//!
//! The result depends only on the current entries, not on how they arrived or on spare capacity. So
//! hosts with the same limits agree on what fits.

use alloc::vec::Vec;
use core::ops::{Add, AddAssign, Sub, SubAssign};

use crate::wire::entry::{Body, Entry};

/// A log with more entries than this gets an index. Scanning this many entries takes about as long
/// as one hash table lookup, and most participants have fewer.
pub(crate) const MAX_SMALL_ENTRIES: usize = 16;

/// A log with more bytes than this gets an index, because cloning copies a small log but shares an
/// indexed one.
pub(crate) const MAX_SMALL_LEN: usize = 4096;

/// The approximate size of an empty index.
const INDEX_BYTES: usize = 128;

/// The approximate index overhead per entry.
const ENTRY_BYTES: usize = 9;

/// The approximate index overhead per key.
const ROW_BYTES: usize = 19;

/// The approximate size of a B-tree node in the bookkeeping for batches. A log with batches is
/// charged one node per [`BATCHES_PER_BLOCK`] batches, and at least one.
const BLOCK_BYTES: usize = 400;
const BATCHES_PER_BLOCK: usize = 6;

/// The approximate memory of a copy of a participant's map without its entries, in bytes: the
/// struct, and its records in the host's indexes. It counts towards the limit `state_bytes`, so a
/// peer cannot bypass that limit with many empty participants.
pub(crate) const COPY_COST: usize = 220;

/// The approximate size of a stored copy in bytes, without its id and its entries.
pub(crate) const COPY_LEN: usize = 24;

/// The size of one or more copies, in memory and on disk.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Cost {
    /// The bytes that count towards `state_bytes`.
    pub(crate) memory: usize,
    /// The approximate number of bytes in a snapshot on disk.
    pub(crate) stored: usize,
}

impl AddAssign for Cost {
    fn add_assign(&mut self, more: Cost) {
        self.memory += more.memory;
        self.stored += more.stored;
    }
}

impl SubAssign for Cost {
    fn sub_assign(&mut self, less: Cost) {
        self.memory -= less.memory;
        self.stored -= less.stored;
    }
}

/// The counts that determine the memory use of a log, or of some entries.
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
    /// Returns the size of one entry.
    pub(crate) fn of(entry: &Entry<'_>) -> Self {
        let (keys, batches) = match entry.body {
            Body::Batch(ops) => (ops.count(), 1),
            _ => (1, 0),
        };
        Size { len: entry.bytes.len(), entries: 1, keys, batches }
    }

    /// Returns the memory use of a log with these counts, in bytes.
    pub(crate) fn memory(self) -> usize {
        let Size { len, entries, keys, batches } = self;
        let has_index =
            entries > MAX_SMALL_ENTRIES || keys > MAX_SMALL_ENTRIES || len > MAX_SMALL_LEN;
        let index =
            if has_index { INDEX_BYTES + ENTRY_BYTES * entries + ROW_BYTES * keys } else { 0 };
        let blocks = (batches / BATCHES_PER_BLOCK).max(batches.min(1));
        len + index + BLOCK_BYTES * blocks
    }

    /// Returns an upper bound for the memory that these entries add to any log, in bytes. It
    /// includes the index that a small log may then need.
    pub(crate) const fn max_growth(self) -> usize {
        let Size { len, entries, keys, batches } = self;
        len + INDEX_BYTES
            + ENTRY_BYTES * (MAX_SMALL_ENTRIES + entries)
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

/// Reserves capacity for `more` elements. The capacity grows by a quarter instead of doubling,
/// because updates account for most of a host's memory.
#[inline]
pub(crate) fn reserve_tight<T>(vec: &mut Vec<T>, more: usize) {
    if vec.capacity() - vec.len() < more {
        vec.reserve_exact(more + vec.len() / 4);
    }
}
