//! A table of a host's copies of other participants' maps, stored in copy-on-write chunks. It is
//! sorted by *short id*, a 64-bit hash of the participant's id.
//!
//! Cloning the table increments one reference count for each chunk. The first write to a row after
//! that clones its chunk, so rows must be small.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::slice;

use crate::maps::copy::Replica;
use crate::read_count;
use crate::wire::short::ShortId;

/// The maximum number of copies in a chunk. With smaller chunks, cloning the table takes longer.
/// With larger ones, the first write after a clone takes longer.
const MAX_CHUNK: usize = 128;

type Row = (ShortId, Arc<Replica>);

/// A run of consecutive rows of the table.
#[derive(Clone, Debug)]
struct CopyChunk {
    /// The short id of the first row, cached so that a search for a chunk need not dereference
    /// `rows`.
    first: ShortId,
    /// The copies, sorted by short id. There is at least one.
    rows: Arc<Vec<Row>>,
}

/// A sorted map from short id to copy that is cheap to clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct Table {
    chunks: Vec<CopyChunk>,
    len: usize,
}

impl Table {
    pub(crate) const fn len(&self) -> usize {
        self.len
    }

    pub(crate) fn get(&self, short: ShortId) -> Option<&Arc<Replica>> {
        read_count::add(1);
        let (chunk, row) = self.locate(short)?;
        Some(&self.chunks[chunk].rows[row].1)
    }

    pub(crate) fn get_mut(&mut self, short: ShortId) -> Option<&mut Replica> {
        let (chunk, row) = self.locate(short)?;
        let rows = Arc::make_mut(&mut self.chunks[chunk].rows);
        Some(Arc::make_mut(&mut rows[row].1))
    }

    /// Returns the indices of the chunk and the row of `short`.
    #[inline]
    fn locate(&self, short: ShortId) -> Option<(usize, usize)> {
        let (chunk, row) = self.search(short)?;
        (self.chunks[chunk].rows.get(row)?.0 == short).then_some((chunk, row))
    }

    /// Like [`locate`](Table::locate), but also returns where a new row belongs.
    ///
    /// Short ids are hashes, so a row is near the position that its short id suggests. Walking from
    /// there reads one or two cache lines of a large table, and a binary search five.
    #[inline]
    fn search(&self, short: ShortId) -> Option<(usize, usize)> {
        let chunk = self.chunk(short);
        let CopyChunk { first, rows } = self.chunks.get(chunk)?;
        // The guess needs the end of the chunk's range. For the last chunk, that is its last row
        // and not the greatest id, because a new host fills the table in ascending order.
        let end = self
            .chunks
            .get(chunk + 1)
            .map_or_else(|| short.max(rows[rows.len() - 1].0), |next| next.first);
        let offset = short.saturating_sub(*first) >> 32;
        let span = (end - first) >> 32;
        let guess = (offset * rows.len() as u64 / (span + 1)) as usize;
        let row = if rows[guess].0 <= short {
            guess + rows[guess..].iter().take_while(|row| row.0 < short).count()
        } else {
            guess - rows[..guess].iter().rev().take_while(|row| row.0 >= short).count()
        };
        Some((chunk, row))
    }

    /// Adds a copy. Its short id must be free.
    pub(crate) fn insert(&mut self, short: ShortId, copy: Replica) {
        let (mut at, mut row) = self.search(short).unwrap_or_else(|| {
            self.chunks.push(CopyChunk { first: short, rows: Arc::new(Vec::with_capacity(1)) });
            (0, 0)
        });
        if self.chunks[at].rows.len() == MAX_CHUNK {
            self.split(at);
            if row > MAX_CHUNK / 2 {
                at += 1;
                row -= MAX_CHUNK / 2;
            }
        }
        let CopyChunk { first, rows } = &mut self.chunks[at];
        let rows = Arc::make_mut(rows);
        if rows.len() == rows.capacity() {
            // Grow in small steps, because spare capacity adds up over very many copies.
            rows.reserve_exact(MAX_CHUNK / 8);
        }
        rows.insert(row, (short, Arc::new(copy)));
        *first = short.min(*first);
        self.len += 1;
    }

    fn split(&mut self, at: usize) {
        let rows = Arc::make_mut(&mut self.chunks[at].rows);
        let upper = rows.split_off(MAX_CHUNK / 2);
        rows.shrink_to_fit();
        self.chunks.insert(at + 1, CopyChunk { first: upper[0].0, rows: Arc::new(upper) });
    }

    pub(crate) fn remove(&mut self, short: ShortId) -> Option<Arc<Replica>> {
        let (at, position) = self.locate(short)?;
        let rows = Arc::make_mut(&mut self.chunks[at].rows);
        let (_, copy) = rows.remove(position);
        self.len -= 1;
        if rows.is_empty() {
            self.chunks.remove(at);
        } else {
            self.chunks[at].first = rows[0].0;
            self.merge(at);
            self.merge(at.saturating_sub(1));
        }
        Some(copy)
    }

    /// Merges the chunk `at` with the next one if together they fill at most half a chunk.
    fn merge(&mut self, at: usize) {
        let [chunk, next, ..] = &mut self.chunks[at..] else {
            return;
        };
        if chunk.rows.len() + next.rows.len() <= MAX_CHUNK / 2 {
            Arc::make_mut(&mut chunk.rows).extend(next.rows.iter().cloned());
            self.chunks.remove(at + 1);
        }
    }

    /// Returns the index of the chunk that contains `short`, or into which it would be inserted.
    fn chunk(&self, short: ShortId) -> usize {
        self.chunks.partition_point(|chunk| chunk.first <= short).saturating_sub(1)
    }

    /// Returns the number of copies whose short id is below `short`.
    pub(crate) fn rank(&self, short: ShortId) -> usize {
        let at = self.chunk(short);
        let below: usize = self.chunks[..at].iter().map(|chunk| chunk.rows.len()).sum();
        below + self.chunks.get(at).map_or(0, |chunk| position(&chunk.rows, short))
    }

    /// Returns the short id of the copy at position `nth`.
    pub(crate) fn nth(&self, mut nth: usize) -> Option<ShortId> {
        for CopyChunk { rows, .. } in &self.chunks {
            if let Some((short, _)) = rows.get(nth) {
                return Some(*short);
            }
            nth -= rows.len();
        }
        None
    }

    /// Returns the copies from `first` to `last`, both included. If `first` is above `last`, there
    /// are none.
    pub(crate) fn range(&self, first: ShortId, last: ShortId) -> Rows<'_> {
        let at = self.chunk(first);
        let mut chunks = self.chunks.get(at..).unwrap_or_default().iter();
        let rows =
            chunks.next().map_or(&[][..], |chunk| &chunk.rows[position(&chunk.rows, first)..]);
        Rows { rows: rows.iter(), chunks, last }
    }
}

/// Returns the index of `short` in `rows`, or the index at which it would be inserted.
fn position(rows: &[Row], short: ShortId) -> usize {
    rows.partition_point(|row| row.0 < short)
}

/// Iterator over the copies in a range.
#[derive(Clone, Debug)]
pub(crate) struct Rows<'a> {
    rows: slice::Iter<'a, Row>,
    chunks: slice::Iter<'a, CopyChunk>,
    last: ShortId,
}

impl<'a> Iterator for Rows<'a> {
    type Item = (ShortId, &'a Replica);

    fn next(&mut self) -> Option<Self::Item> {
        read_count::add(1);
        let (short, copy) = match self.rows.next() {
            Some(row) => row,
            None => {
                self.rows = self.chunks.next()?.rows.iter();
                self.rows.next()?
            }
        };
        (*short <= self.last).then_some((*short, copy))
    }
}

#[cfg(test)]
mod tests {
    use alloc::collections::BTreeMap;

    use fastrand::Rng;

    use super::*;
    use crate::random::first_seed;

    impl Table {
        fn set(&mut self, short: ShortId, new: Replica) {
            match self.get_mut(short) {
                Some(held) => *held = new,
                None => self.insert(short, new),
            }
        }
    }

    fn copy(generation: u64) -> Replica {
        Replica::new(b"x", generation)
    }

    /// Returns the contents of a table, as (short id, generation).
    fn contents(table: &Table) -> Vec<(ShortId, u64)> {
        table.range(0, ShortId::MAX).map(|(short, copy)| (short, copy.generation)).collect()
    }

    fn check(table: &Table, oracle: &BTreeMap<ShortId, u64>, rng: &mut Rng, max: ShortId) {
        assert_eq!(table.len(), oracle.len());
        let first = rng.u64(..=max);
        let last = rng.u64(..=max);
        let range: Vec<ShortId> = table.range(first, last).map(|(short, _)| short).collect();
        let in_oracle = oracle.keys().copied().filter(|short| (first..=last).contains(short));
        assert_eq!(range, in_oracle.collect::<Vec<_>>());
        assert_eq!(table.rank(first), oracle.range(..first).count());
        let nth = rng.usize(..=oracle.len());
        assert_eq!(table.nth(nth), oracle.keys().nth(nth).copied());
        assert_eq!(table.get(first).map(|copy| copy.generation), oracle.get(&first).copied());
        for (short, generation) in oracle.range(first..).take(200) {
            assert_eq!(table.get(*short).map(|copy| copy.generation), Some(*generation));
        }
        let chunks = &table.chunks;
        assert!(chunks.iter().all(|chunk| chunk.first == chunk.rows[0].0));
        assert!(chunks.iter().all(|chunk| chunk.rows.len() <= MAX_CHUNK));
        // Adjacent small chunks must have been merged.
        let is_large_enough =
            |pair: &[CopyChunk]| pair[0].rows.len() + pair[1].rows.len() > MAX_CHUNK / 2;
        assert!(chunks.windows(2).all(is_large_enough), "{}", chunks.len());
    }

    #[test]
    fn a_table_is_a_sorted_map() {
        for (seed, max) in (first_seed()..).zip([100, 1_000, 10_000, ShortId::MAX]) {
            let mut rng = Rng::with_seed(seed);
            let mut table = Table::default();
            let mut oracle = BTreeMap::new();
            for step in 0..20_000 {
                let short = rng.u64(..=max);
                // Alternate between phases in which the table grows and shrinks.
                let grows = step / 4_000 % 2 == 0;
                if rng.u32(..10) < if grows { 8 } else { 2 } {
                    table.set(short, copy(step));
                    oracle.insert(short, step);
                } else {
                    let next = oracle.range(short..).next().map_or(short, |(next, _)| *next);
                    let removed = table.remove(next).map(|copy| copy.generation);
                    assert_eq!(removed, oracle.remove(&next));
                }
                if step % 50 == 0 {
                    check(&table, &oracle, &mut rng, max);
                }
            }
            for (short, generation) in &mut oracle {
                *generation += 1;
                table.get_mut(*short).expect("the copy was inserted").generation += 1;
            }
            assert_eq!(contents(&table), Vec::from_iter(oracle.clone()));
            for short in oracle.into_keys() {
                assert!(table.remove(short).is_some() && table.remove(short).is_none());
            }
            assert!(table.chunks.is_empty() && table.nth(0).is_none());
        }
    }

    #[test]
    fn a_clone_stays_as_it_was() {
        let mut rng = Rng::with_seed(first_seed());
        let mut table = Table::default();
        let mut clones: Vec<(Table, Vec<(ShortId, u64)>)> = Vec::new();
        for step in 0..10_000 {
            let short = rng.u64(..1_000);
            match rng.u32(..4) {
                0 => drop(table.remove(short)),
                1 => table.get_mut(short).into_iter().for_each(|copy| copy.generation = step),
                _ => table.set(short, copy(step)),
            }
            if step % 500 == 0 {
                clones.push((table.clone(), contents(&table)));
            }
        }
        assert!(clones.iter().all(|(clone, was)| contents(clone) == *was));
    }

    #[test]
    fn a_write_after_a_clone_duplicates_one_row_and_its_chunk() {
        let mut table = Table::default();
        (0..1_000).for_each(|short| table.insert(short, copy(1)));
        let clone = table.clone();
        table.get_mut(500).expect("the copy was inserted").generation = 2;
        let shared = table.chunks.iter().zip(&clone.chunks);
        let others = shared.filter(|(ours, theirs)| !Arc::ptr_eq(&ours.rows, &theirs.rows));
        assert_eq!(others.count(), 1);
        let pairs = table.range(0, ShortId::MAX).zip(clone.range(0, ShortId::MAX));
        let copied = pairs.filter(|((_, ours), (_, theirs))| !core::ptr::eq(*ours, *theirs));
        assert_eq!(copied.map(|((short, _), _)| short).collect::<Vec<_>>(), [500]);
    }
}
