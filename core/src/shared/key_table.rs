//! Finds the record of a shared key: a map sorted by short id, in copy-on-write chunks with gaps.
//!
//! Short ids are hashes, so a row is near the bucket that its short id suggests, and a gap is near
//! each row. A lookup or an insertion therefore touches about one cache line of a large table. Only
//! the speed relies on that. With clustered short ids, an operation takes one pass over a chunk.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::iter::repeat_with;
use core::ops::Range;

use crate::read_count;
use crate::shared::blocks::Address;
use crate::shared::key::TieCache;
use crate::wire::short::ShortId;

/// The maximum number of rows in a new chunk. With smaller chunks, cloning the table takes longer.
/// With larger ones, the first write after a clone takes longer.
const MAX_ROWS: usize = 192;

/// The percentage of a new chunk's buckets that have a row.
const NEW_LOAD: usize = 66;

/// A chunk is rebuilt when its percentage of used buckets leaves the range of these two bounds.
const MIN_LOAD: usize = 30;
const MAX_LOAD: usize = 88;

/// Marks a bucket without a row. No short id has this value, because their lowest bits are zero.
const GAP: ShortId = ShortId::MAX;

#[derive(Clone, Debug)]
pub(super) struct KeyRow {
    pub(super) short: ShortId,
    block: u32,
    offset: u16,
    pub(super) tie: TieCache,
}

impl KeyRow {
    pub(super) fn new(short: ShortId, (block, offset): Address) -> Self {
        KeyRow { short, block, offset, tie: TieCache::default() }
    }

    pub(super) const fn address(&self) -> Address {
        (self.block, self.offset)
    }

    const fn is_gap(&self) -> bool {
        self.short == GAP
    }
}

#[derive(Clone, Debug)]
struct KeyChunk {
    /// The rows in ascending order, with gaps anywhere.
    buckets: Arc<[KeyRow]>,
    /// The number of rows, which is not 0.
    len: usize,
    /// The number of buckets for a difference of 2⁶⁴ between two short ids.
    scale: u64,
}

impl KeyChunk {
    /// Spreads sorted rows over a new chunk.
    fn new(rows: &[KeyRow]) -> Self {
        let len = rows.len();
        let first = rows[0].short;
        let last = rows[len - 1].short;
        let size = len * 100 / NEW_LOAD + 2;
        let buckets = repeat_with(|| KeyRow::new(GAP, (0, 0))).take(size).collect();
        let scale = u64::MAX / ((last - first) / size as u64 + 1);
        let mut chunk = KeyChunk { buckets, len, scale };
        let mut free = 0;
        let buckets = Arc::make_mut(&mut chunk.buckets);
        for (row, latest) in rows.iter().zip(size - len..) {
            let at = guess(row.short - first, scale).max(free).min(latest);
            buckets[at] = row.clone();
            free = at + 1;
        }
        chunk
    }

    fn rows(&self) -> impl Iterator<Item = &KeyRow> {
        self.buckets.iter().filter(|row| !row.is_gap())
    }
}

/// The bucket of a short id that lies `distance` above the first one of its chunk.
#[inline]
fn guess(distance: u64, scale: u64) -> usize {
    usize::try_from((u128::from(distance) * u128::from(scale)) >> 64).unwrap_or(usize::MAX)
}

/// The place in the table where a short id is, or would be inserted.
#[derive(Clone, Copy)]
struct RowPlace {
    chunk: usize,
    /// The bucket that the short id suggests.
    guess: usize,
    /// The bucket of the first row that is not below the short id, or the number of buckets.
    bucket: usize,
}

/// The rows of all shared keys. A clone is cheap, and later changes do not affect it.
#[derive(Clone, Debug, Default)]
pub(super) struct KeyTable {
    /// The lowest short id that each chunk had when it was built. A short id below all of these
    /// belongs to the first chunk.
    firsts: Vec<ShortId>,
    chunks: Vec<KeyChunk>,
}

impl KeyTable {
    #[inline]
    pub(super) fn get(&self, short: ShortId) -> Option<&KeyRow> {
        read_count::add(1);
        self.row_at(self.search(short)?, short)
    }

    /// Stores the row of `short`. `write` gets the old row, and returns the new record's address.
    #[inline]
    pub(super) fn put(&mut self, short: ShortId, write: impl FnOnce(Option<&KeyRow>) -> Address) {
        let place = self.search(short);
        let old = place.and_then(|place| self.row_at(place, short));
        let is_new = old.is_none();
        let row = KeyRow::new(short, write(old));
        match place {
            Some(place) if is_new => self.insert(place, row),
            Some(place) => Arc::make_mut(&mut self.chunks[place.chunk].buckets)[place.bucket] = row,
            None => self.rebuild(0..0, Some(row)),
        }
    }

    pub(super) fn remove(&mut self, short: ShortId) -> Option<Address> {
        let place @ RowPlace { chunk: at, bucket, .. } = self.search(short)?;
        let address = self.row_at(place, short)?.address();
        let chunk = &mut self.chunks[at];
        Arc::make_mut(&mut chunk.buckets)[bucket].short = GAP;
        chunk.len -= 1;
        if chunk.len * 100 < chunk.buckets.len() * MIN_LOAD {
            // Small chunks merge with their neighbours.
            self.rebuild(at.saturating_sub(1)..self.chunks.len().min(at + 2), None);
        }
        Some(address)
    }

    /// Returns the short id of the row at position `nth`.
    pub(super) fn nth(&self, mut nth: usize) -> Option<ShortId> {
        for chunk in &self.chunks {
            if nth < chunk.len {
                return chunk.rows().nth(nth).map(|row| row.short);
            }
            nth -= chunk.len;
        }
        None
    }

    /// Returns the rows from `first` to `last`, both included.
    pub(super) fn range(
        &self,
        first: ShortId,
        last: ShortId,
    ) -> impl Iterator<Item = &KeyRow> + Clone {
        let (chunk, bucket) =
            self.search(first).map_or((0, 0), |place| (place.chunk, place.bucket));
        let buckets = self.chunks[chunk..].iter().flat_map(|chunk| &*chunk.buckets).skip(bucket);
        let rows = buckets.filter(|row| !row.is_gap()).inspect(|_| read_count::add(1));
        rows.take_while(move |row| row.short <= last)
    }

    /// Finds the place of a short id. Returns `None` if the table is empty.
    #[inline]
    fn search(&self, short: ShortId) -> Option<RowPlace> {
        let chunk = self.firsts.partition_point(|first| *first <= short).saturating_sub(1);
        let KeyChunk { buckets, scale, .. } = self.chunks.get(chunk)?;
        let guess = guess(short.saturating_sub(self.firsts[chunk]), *scale).min(buckets.len() - 1);
        let mut bucket = guess;
        while bucket > 0 && (buckets[bucket].short > short || buckets[bucket].is_gap()) {
            bucket -= 1;
        }
        while buckets.get(bucket).is_some_and(|row| row.short < short || row.is_gap()) {
            bucket += 1;
        }
        Some(RowPlace { chunk, guess, bucket })
    }

    #[inline]
    fn row_at(&self, place: RowPlace, short: ShortId) -> Option<&KeyRow> {
        self.chunks[place.chunk].buckets.get(place.bucket).filter(|row| row.short == short)
    }

    fn insert(&mut self, RowPlace { chunk: at, guess, bucket: next }: RowPlace, row: KeyRow) {
        let chunk = &mut self.chunks[at];
        if (chunk.len + 1) * 100 > chunk.buckets.len() * MAX_LOAD {
            return self.rebuild(at..at + 1, Some(row));
        }
        chunk.len += 1;
        let buckets = Arc::make_mut(&mut chunk.buckets);
        // The rows between `next` and the nearest gap move by one bucket.
        let up = buckets[next..].iter().position(KeyRow::is_gap);
        let mut below = buckets[..next].iter().rev().take(up.map_or(next, |up| up + 1));
        let bucket = match (below.position(KeyRow::is_gap), up) {
            (Some(0), _) => {
                let gaps = buckets[guess.min(next - 1)..next].iter().rev();
                next - gaps.take_while(|row| row.is_gap()).count()
            }
            (Some(moved), _) => {
                buckets[next - 1 - moved..next].rotate_left(1);
                next - 1
            }
            (None, moved) => {
                buckets[next..=next + moved.expect("a chunk has gaps")].rotate_right(1);
                next
            }
        };
        buckets[bucket] = row;
    }

    /// Replaces some chunks by new ones with the same rows, and `added`.
    fn rebuild(&mut self, range: Range<usize>, added: Option<KeyRow>) {
        let old = &self.chunks[range.clone()];
        let mut rows = Vec::with_capacity(1 + old.iter().map(|chunk| chunk.len).sum::<usize>());
        old.iter().for_each(|chunk| rows.extend(chunk.rows().cloned()));
        if let Some(added) = added {
            rows.insert(rows.partition_point(|row| row.short < added.short), added);
        }
        let count = rows.len().div_ceil(MAX_ROWS).max(1);
        let parts = rows.chunks(rows.len().div_ceil(count).max(1));
        self.firsts.splice(range.clone(), parts.clone().map(|part| part[0].short));
        self.chunks.splice(range, parts.map(KeyChunk::new));
    }
}

#[cfg(test)]
mod tests;
