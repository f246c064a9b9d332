//! The index of a large log: the offset of each entry, and the newest entry about each *subject*. A
//! subject is what an entry changes, usually a key. A *batch* is an entry with several keys.

mod position_set;

use alloc::vec::Vec;
use core::hash::BuildHasher;

use hashbrown::HashTable;

use crate::ground::memory::reserve_tight;
use crate::maps::log::batches::Batches;
use crate::maps::log::counts::LogCounts;
use crate::maps::log::index::position_set::PositionSet;
use crate::maps::log::scan::{Prefix, Quota, Scan, entry_at};
use crate::maps::log::subject::{Relation, Subject, survives_compaction};
use crate::wire::entry::{Body, Entry};
use crate::wire::reserved::is_reserved;

/// The hash function for keys. Each host has its own seed, so a peer cannot choose keys that
/// collide.
pub(crate) type KeyHasher = foldhash::fast::FixedState;

/// Marker in [`Locator::older`]: there is no older entry.
const NONE: u32 = u32::MAX;
/// Marker in [`Locator::older`]: this entry was removed. Its bytes remain as a *hole* until
/// [`LogIndex::close_holes`] runs.
const HOLE: u32 = u32::MAX - 1;
/// Marker in [`Locator::older`]: the next older entry about the subject was removed. An even older
/// batch may still contain the key.
const OLDER_REMOVED: u32 = u32::MAX - 2;

/// The entries of a large log, and their index.
#[derive(Debug, Default)]
pub(crate) struct LogIndex {
    /// The concatenated entries, including removed ones (holes).
    pub(super) bytes: Vec<u8>,
    /// One for each entry in `bytes`, in version order. An index into this is a *position*.
    locators: Vec<Locator>,
    /// The newest entry about each subject.
    newest: HashTable<IndexRow>,
    /// The size of all holes, in bytes.
    holes: usize,
    /// The positions of the dead entries (those that a compaction removes) found so far.
    dead: PositionSet,
    /// The position at which the next [`find_dead`](LogIndex::find_dead) resumes.
    searched: usize,
    /// The total size of fully replaced entries, in bytes. Always 0 in a log without history.
    superseded: usize,
    /// The number of holes.
    removed: usize,
}

#[derive(Clone, Copy, Debug)]
struct Locator {
    /// The offset of the entry. A log stays far below 2³² bytes.
    start: u32,
    /// The position of the next older entry about the same subject, or `NONE`, `HOLE` or
    /// `OLDER_REMOVED`. A batch has several subjects, so it always has `NONE` or `HOLE`.
    older: u32,
}

/// One row of the hash table, which points to the newest entry about a subject. It also stores the
/// subject's hash, because all keys of a batch point to the same entry.
#[derive(Clone, Copy, Debug)]
struct IndexRow {
    position: u32,
    hash: u32,
}

impl IndexRow {
    /// Spreads a 32-bit hash over 64 bits, because the table uses both the highest and the lowest
    /// bits.
    const fn spread(hash: u32) -> u64 {
        (hash as u64) << 32 | hash as u64
    }
}

#[inline(always)]
fn hash(subject: Subject<'_>, hasher: &KeyHasher) -> u32 {
    let hash = match subject {
        Subject::Key(key) => hasher.hash_one(key),
        Subject::Compaction => 0,
        Subject::Card => 1,
        Subject::Eviction(id) => !hasher.hash_one(id),
    };
    (hash ^ (hash >> 32)) as u32
}

impl LogIndex {
    /// Indexes a small log, with capacity for `entries` more entries with a total of `len` bytes.
    pub(crate) fn new(
        small: &[u8],
        entries: usize,
        len: usize,
        batches: &Batches,
        hasher: &KeyHasher,
    ) -> Self {
        let entries = Scan::new(small).count() + entries;
        let len = small.len() + len;
        let bytes = Vec::with_capacity(len);
        let locators = Vec::with_capacity(entries);
        // Reserve one row per entry, unless the entries are so small that the table would dominate
        // the memory use.
        let newest = HashTable::with_capacity(entries.min(len / 16));
        let mut index = LogIndex { bytes, locators, newest, ..LogIndex::default() };
        for (_, entry) in Scan::new(small) {
            let mut older = None;
            Subject::each(&entry, |subject, _| {
                older = index.set_newest(batches, subject, hasher).map(|(at, _)| at);
            });
            index.push(&entry, older);
        }
        for (at, is_newest) in index.newest_flags().into_iter().enumerate() {
            if !is_newest {
                index.superseded += index.start(at + 1) - index.start(at);
            }
        }
        index
    }

    /// Appends a new entry, and updates `counts`.
    pub(crate) fn append(
        &mut self,
        entry: &Entry<'_>,
        counts: &mut LogCounts,
        history: bool,
        hasher: &KeyHasher,
    ) {
        counts.add(entry);
        let mut older = None;
        let mut supersede = |subject| older = self.supersede(subject, counts, history, hasher);
        match entry.body {
            Body::One(op) => supersede(Subject::Key(op.key)),
            _ => Subject::each(entry, |subject, _| supersede(subject)),
        }
        self.push(entry, older);
        // Keep holes to at most half of the buffer.
        if self.holes > self.len() {
            self.close_holes();
        }
    }

    /// Replaces the newest entry about `subject` with the entry that is pushed next. Returns the
    /// position of the replaced entry.
    #[inline]
    fn supersede(
        &mut self,
        subject: Subject<'_>,
        counts: &mut LogCounts,
        history: bool,
        hasher: &KeyHasher,
    ) -> Option<usize> {
        let (at, relation) = self.set_newest(&counts.batches, subject, hasher)?;
        let held = self.start(at)..self.start(at + 1);
        let len = held.len();
        if let (Relation::SingleSet, Subject::Key(key)) = (relation, subject) {
            if counts.supersede_value(key, &self.bytes[held], history) {
                self.superseded += len;
            } else {
                self.remove(at);
            }
            return Some(at);
        }
        let older = self.entry(at);
        if !counts.supersede(subject, &older, history) {
            self.dead.remove(at);
            self.remove(at);
        } else if !counts.batches.is_needed(&older) {
            self.superseded += len;
        }
        Some(at)
    }

    /// Points the row of `subject` to the entry that is pushed next. Returns the position of the
    /// entry that the row pointed to before, and that entry's relation to the subject.
    fn set_newest(
        &mut self,
        batches: &Batches,
        subject: Subject<'_>,
        hasher: &KeyHasher,
    ) -> Option<(usize, Relation)> {
        let at = self.locators.len() as u32;
        let hash = hash(subject, hasher);
        let LogIndex { bytes, locators, newest, .. } = self;
        let mut relation = Relation::Unrelated;
        let is_same = |held: &IndexRow| {
            // A row that points past the end belongs to another key of the batch being added.
            if held.hash == hash
                && let Some(locator) = locators.get(held.position as usize)
            {
                relation = subject.relation_at(bytes, locator.start as usize, batches);
            }
            relation != Relation::Unrelated
        };
        if let Some(held) = newest.find_mut(IndexRow::spread(hash), is_same) {
            return Some((core::mem::replace(&mut held.position, at) as usize, relation));
        }
        let rehash = |held: &IndexRow| IndexRow::spread(held.hash);
        newest.insert_unique(IndexRow::spread(hash), IndexRow { position: at, hash }, rehash);
        None
    }

    /// Appends the bytes and the locator of an entry. `older` is the position of the entry that it
    /// replaces.
    #[inline(always)]
    fn push(&mut self, entry: &Entry<'_>, older: Option<usize>) {
        let older = match older {
            Some(older) if !matches!(entry.body, Body::Batch(_)) => older as u32,
            _ => NONE,
        };
        reserve_tight(&mut self.locators, 1);
        self.locators.push(Locator { start: self.bytes.len() as u32, older });
        reserve_tight(&mut self.bytes, entry.bytes.len());
        self.bytes.extend_from_slice(entry.bytes);
    }

    /// Reserves capacity for `entries` more entries with a total of `len` bytes.
    pub(crate) fn reserve(&mut self, entries: usize, len: usize) {
        reserve_tight(&mut self.locators, entries);
        reserve_tight(&mut self.bytes, len);
    }

    #[inline]
    pub(crate) fn find(
        &self,
        batches: &Batches,
        subject: Subject<'_>,
        hasher: &KeyHasher,
    ) -> Option<usize> {
        let hash = hash(subject, hasher);
        let is_same = |held: &IndexRow| {
            let start = self.locators[held.position as usize].start as usize;
            held.hash == hash
                && subject.relation_at(&self.bytes, start, batches) != Relation::Unrelated
        };
        let held = self.newest.find(IndexRow::spread(hash), is_same)?;
        Some(held.position as usize)
    }

    #[inline]
    pub(crate) fn entry(&self, at: usize) -> Entry<'_> {
        entry_at(&self.bytes, self.locators[at].start as usize)
    }

    /// The size of the entries in bytes, without the holes.
    pub(crate) fn len(&self) -> usize {
        self.bytes.len() - self.holes
    }

    /// The number of entries.
    pub(crate) fn entries(&self) -> usize {
        self.locators.len() - self.removed
    }

    /// The number of subjects.
    pub(crate) fn subjects(&self) -> usize {
        self.newest.len()
    }

    /// Returns the number of entries from position `at` on.
    pub(crate) fn count(&self, at: usize) -> usize {
        let rest = &self.locators[at..];
        if self.holes == 0 {
            return rest.len();
        }
        rest.iter().filter(|it| it.older != HOLE).count()
    }

    /// Returns an upper bound for [`count`](LogIndex::count) in constant time. It is exact at the
    /// start of the log, and in a log without holes.
    pub(crate) fn max_count(&self, at: usize) -> usize {
        (self.locators.len() - at).min(self.entries())
    }

    /// Returns the size in bytes of the entries from position `at` on, with the holes between them.
    pub(crate) fn len_from(&self, at: usize) -> usize {
        self.bytes.len() - self.start(at)
    }

    /// Returns the position of the first entry above `version`.
    pub(crate) fn position(&self, version: u64) -> usize {
        let is_below = |it: &Locator| entry_at(&self.bytes, it.start as usize).version <= version;
        // Most searches are for version 0 or for a recent version. So handle 0 directly, and
        // otherwise use an exponential search from the end.
        let mut end = if version == 0 { 0 } else { self.locators.len() };
        let mut part = 1;
        while end > 0 {
            let start = end.saturating_sub(part);
            if is_below(&self.locators[start]) {
                return start + self.locators[start..end].partition_point(is_below);
            }
            end = start;
            part *= 2;
        }
        0
    }

    /// Returns the first position from `at` on whose entry is not a hole.
    pub(crate) fn skip_holes(&self, at: usize) -> Option<usize> {
        let skip = self.locators.get(at..)?.iter().position(|it| it.older != HOLE)?;
        Some(at + skip)
    }

    /// Returns the position of the previous entry about `key`, given the position `at` of an entry
    /// about that key. Falls back to a linear search if batches interrupt the chain of `older`
    /// links.
    pub(crate) fn older(&self, at: usize, key: &[u8], batches: &Batches) -> Option<usize> {
        let older = self.locators[at].older;
        let is_batch = !batches.is_empty() && matches!(self.entry(at).body, Body::Batch(_));
        let is_kept = |at: usize| self.locators[at].older != HOLE;
        if older < OLDER_REMOVED && !is_batch && is_kept(older as usize) {
            return Some(older as usize);
        }
        if batches.is_empty() || (older == NONE && !is_batch) {
            return None;
        }
        (0..at).rev().find(|at| is_kept(*at) && batches.op(&self.entry(*at), key).is_some())
    }

    /// Returns the offset of the entry at position `at`, or the buffer length if `at` is past the
    /// last entry.
    fn start(&self, at: usize) -> usize {
        self.locators.get(at).map_or(self.bytes.len(), |it| it.start as usize)
    }

    /// Measures the longest run of entries from position `from` that fits into `quota`. The log
    /// must have no holes, because this searches the offsets instead of decoding the entries.
    pub(crate) fn prefix(&self, from: usize, quota: Quota) -> Prefix {
        let start = self.start(from);
        let starts = &self.locators[from..];
        // The last entry that starts within the quota ends beyond it, unless all entries fit.
        let fits_all = self.bytes.len() - start <= quota.bytes;
        let within = starts.partition_point(|it| it.start as usize - start <= quota.bytes);
        let count = if fits_all { starts.len() } else { within - 1 }.min(quota.entries);
        let end = self.start(from + count);
        let last = if count > 0 { self.entry(from + count - 1).version } else { 0 };
        let next_len = (count < starts.len()).then(|| self.start(from + count + 1) - end);
        Prefix { len: end - start, count, last, next_len }
    }

    /// Appends `len` bytes of entries to `out`, starting with the entry at position `at`.
    pub(crate) fn copy(&self, mut at: usize, mut len: usize, out: &mut Vec<u8>) {
        if self.holes == 0 {
            let run = self.start(at);
            return out.extend_from_slice(&self.bytes[run..run + len]);
        }
        // Each run of entries between two holes is copied at once.
        while len > 0
            && let Some(first) = self.skip_holes(at)
        {
            let run = self.start(first);
            let is_in = |it: &&Locator| it.older != HOLE && (it.start as usize) < run + len;
            at = first + self.locators[first..].iter().take_while(is_in).count();
            let end = self.start(at);
            out.extend_from_slice(&self.bytes[run..end]);
            len = len.saturating_sub(end - run);
        }
    }
}

// The removal of entries. An entry is *dead* if a compaction can remove it.
impl LogIndex {
    /// The total size of fully replaced entries, in bytes.
    pub(crate) fn superseded(&self) -> usize {
        self.superseded
    }

    /// Compacts a log that has no batches. Returns the highest version of a removed tombstone, or
    /// 0. If there is little to remove, this reads only the removed entries and those added since
    /// the last compaction. So a peer cannot trigger a full scan with each small message.
    ///
    /// This does not work with batches: after a tombstone is removed, a remaining batch may hold an
    /// older change of the same key, which the index would have to find.
    pub(crate) fn compact(
        &mut self,
        counts: &mut LogCounts,
        up_to: u64,
        hasher: &KeyHasher,
    ) -> u64 {
        let before = self.len();
        let deleted = if counts.dead as usize > before / 8 {
            // The index has one subject for each key and eviction, and for the two `others`. If
            // live keys and `others` account for all subjects, it has no tombstone or eviction.
            let others = [Subject::Compaction, Subject::Card];
            let others = others.into_iter().filter_map(|of| self.find(&counts.batches, of, hasher));
            let is_all_values = self.subjects() <= counts.keys as usize + others.count();
            self.remove_all_dead(up_to, is_all_values, hasher)
        } else {
            self.find_dead();
            let dead = self.dead.positions().take_while(|at| self.entry(*at).version <= up_to);
            let dead: Vec<usize> = dead.collect();
            dead.into_iter().filter_map(|at| self.remove_dead(at, hasher)).max()
        };
        counts.dead -= (before - self.len()) as u32;
        // Removed entries leave holes. Closing them costs a full pass, so wait until they add up.
        if self.holes > self.len() / 8 {
            self.close_holes();
        }
        deleted.unwrap_or(0)
    }

    /// For each position, whether its entry is the newest one about a subject.
    fn newest_flags(&self) -> Vec<bool> {
        let mut flags = alloc::vec![false; self.locators.len()];
        self.newest.iter().for_each(|held| flags[held.position as usize] = true);
        flags
    }

    /// Whether the entry at position `at` is a tombstone or an eviction.
    fn is_removal(&self, at: usize) -> bool {
        let entry = self.entry(at);
        Subject::of(&entry).is_some_and(|subject| !survives_compaction(subject, entry.ops().next()))
    }

    /// Adds replaced entries, tombstones and evictions to `dead`. The log must have no batches.
    /// Only entries added since the last call are read, because each links to the entry that it
    /// replaced.
    fn find_dead(&mut self) {
        for at in self.searched..self.locators.len() {
            let older = self.locators[at].older;
            if older == HOLE {
                continue;
            }
            if older < OLDER_REMOVED && !self.is_hole(older as usize) {
                self.dead.add(older as usize);
            }
            if self.is_removal(at) {
                self.dead.add(at);
            }
        }
        self.searched = self.locators.len();
    }

    fn is_hole(&self, at: usize) -> bool {
        self.locators[at].older == HOLE
    }

    /// Removes the dead entry at position `at`. The log must have no batches. Returns the entry's
    /// version if it was the current tombstone of a key that readers see.
    fn remove_dead(&mut self, at: usize, hasher: &KeyHasher) -> Option<u64> {
        let LogIndex { bytes, locators, newest, .. } = self;
        let entry = entry_at(bytes, locators[at].start as usize);
        let version = entry.version;
        let len = entry.bytes.len();
        let is_visible = entry.ops().any(|op| !is_reserved(op.key));
        let is_its_row = |held: &IndexRow| held.position as usize == at;
        let mut is_tombstone = false;
        if let Some(subject) = Subject::of(&entry)
            && let Ok(row) = newest.find_entry(IndexRow::spread(hash(subject, hasher)), is_its_row)
        {
            row.remove();
            is_tombstone = is_visible;
        } else {
            self.superseded -= len;
        }
        self.remove(at);
        self.dead.remove(at);
        is_tombstone.then_some(version)
    }

    /// Removes all dead entries up to version `up_to` in one full pass, and returns the highest
    /// version of a removed tombstone. The log must have no batches. With `is_all_values`, the
    /// caller guarantees that no current entry is a tombstone or an eviction.
    fn remove_all_dead(
        &mut self,
        up_to: u64,
        is_all_values: bool,
        hasher: &KeyHasher,
    ) -> Option<u64> {
        let newest = self.newest_flags();
        let mut deleted = None;
        for (at, is_newest) in newest.into_iter().enumerate().take(self.position(up_to)) {
            if self.is_hole(at) || (is_newest && is_all_values) {
                continue;
            }
            if !is_newest {
                self.superseded -= self.start(at + 1) - self.start(at);
                self.remove(at);
            } else if self.is_removal(at) {
                deleted = self.remove_dead(at, hasher).or(deleted);
            }
        }
        // `dead` is outdated now, so the next `find_dead` starts from the beginning.
        self.dead = PositionSet::default();
        self.searched = 0;
        deleted
    }

    /// Turns the entry at position `at` into a hole.
    fn remove(&mut self, at: usize) {
        self.holes += self.start(at + 1) - self.start(at);
        self.removed += 1;
        self.locators[at].older = HOLE;
    }

    /// The size of all holes, in bytes.
    pub(crate) fn holes(&self) -> usize {
        self.holes
    }

    /// Moves the entries together, so that there are no more holes.
    fn close_holes(&mut self) {
        let LogIndex { bytes, locators, newest, holes, removed, dead, searched, .. } = self;
        *searched -= locators[..*searched].iter().filter(|locator| locator.older == HOLE).count();
        let mut moved = Vec::with_capacity(locators.len());
        let mut kept = 0;
        // Each run of entries between two holes is moved down at once.
        let mut gap = 0;
        let mut run = 0;
        for at in 0..locators.len() {
            let Locator { start, older } = locators[at];
            if older == HOLE {
                let start = start as usize;
                let end = locators.get(at + 1).map_or(bytes.len(), |next| next.start as usize);
                if run < start {
                    bytes.copy_within(run..start, run - gap);
                }
                gap += end - start;
                run = end;
                moved.push(OLDER_REMOVED);
                continue;
            }
            let older = if older < OLDER_REMOVED { moved[older as usize] } else { older };
            locators[kept] = Locator { start: start - gap as u32, older };
            moved.push(kept as u32);
            kept += 1;
        }
        bytes.copy_within(run.., run - gap);
        bytes.truncate(bytes.len() - gap);
        locators.truncate(kept);
        newest.iter_mut().for_each(|held| held.position = moved[held.position as usize]);
        *holes = 0;
        *removed = 0;
        for at in core::mem::take(dead).positions() {
            dead.add(moved[at] as usize);
        }
        // Release memory if the buffer is mostly empty, as it is unlikely to fill up soon.
        if bytes.len() < bytes.capacity() / 4 {
            self.shrink_to_fit();
        }
    }

    /// Whether less than a quarter of the hash table's capacity is used.
    pub(crate) fn is_table_oversized(&self) -> bool {
        self.newest.len() < self.newest.capacity() / 4
    }

    /// Releases all spare capacity.
    pub(crate) fn shrink_to_fit(&mut self) {
        self.bytes.shrink_to_fit();
        self.locators.shrink_to_fit();
        self.shrink_keys_to_fit();
    }

    /// Releases the spare capacity of the hash table.
    pub(crate) fn shrink_keys_to_fit(&mut self) {
        self.newest.shrink_to_fit(|held| IndexRow::spread(held.hash));
    }
}

/// An index is cloned only just before a write (copy-on-write), so the clone gets spare capacity.
impl Clone for LogIndex {
    fn clone(&self) -> Self {
        let LogIndex { bytes, locators, newest, dead, .. } = self;
        let bytes = with_slack(bytes);
        let locators = with_slack(locators);
        LogIndex { bytes, locators, newest: newest.clone(), dead: dead.clone(), ..*self }
    }
}

fn with_slack<T: Copy>(held: &[T]) -> Vec<T> {
    let mut vec = Vec::with_capacity(held.len() + held.len() / 4);
    vec.extend_from_slice(held);
    vec
}
