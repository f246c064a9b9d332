//! The log of one participant: its entries in version order, stored in wire format.
//!
//! So updates are sent by copying the tail of a log, and received entries are stored and forwarded
//! without re-encoding. Generations and limits are handled outside of the log. A *card* is a small
//! text that the participant publishes beside its keys.

mod after;
pub(crate) mod batches;
pub(crate) mod checksum;
mod compaction;
mod counts;
pub(crate) mod index;
pub(crate) mod scan;
pub(crate) mod subject;

use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::ground::memory::{MAX_SMALL_ENTRIES, MAX_SMALL_LEN, Size};
pub(crate) use crate::maps::log::after::After;
use crate::maps::log::batches::Batches;
use crate::maps::log::checksum::Checksum;
use crate::maps::log::counts::LogCounts;
use crate::maps::log::index::{KeyHasher, LogIndex};
use crate::maps::log::scan::{Scan, entry_at};
use crate::maps::log::subject::{Subject, Update};
use crate::wire::entry::{Body, Entry, Op};
use crate::wire::reserved::is_reserved;

/// The stored entries of one participant. A large log is copy-on-write, so cloning it is cheap.
#[derive(Clone, Debug, Default)]
pub(crate) struct Log {
    store: EntryStore,
    counts: LogCounts,
}

/// The entries of a log.
#[derive(Clone, Debug)]
enum EntryStore {
    /// The concatenated entries in wire format. Lookups scan them linearly.
    Small(Vec<u8>),
    /// The entries with an index, copy-on-write.
    Large(Arc<LogIndex>),
}

impl Default for EntryStore {
    fn default() -> Self {
        EntryStore::Small(Vec::new())
    }
}

impl Log {
    /// The number of keys that have a value.
    pub(crate) fn keys(&self) -> usize {
        self.counts.keys as usize
    }

    /// The total size of the entries, in bytes.
    pub(crate) fn len(&self) -> usize {
        match &self.store {
            EntryStore::Small(small) => small.len(),
            EntryStore::Large(index) => index.len(),
        }
    }

    /// The memory use of the log as the limits count it, in bytes.
    pub(crate) fn memory(&self) -> usize {
        let len = self.len();
        let batches = self.counts.batches.count();
        match &self.store {
            // Each write needs this, and calling `size` would make it 3 % slower.
            EntryStore::Large(index) => {
                Size { len, entries: index.entries(), keys: index.subjects(), batches }.memory()
            }
            // A small log has no index, so its entries and keys need not be counted.
            EntryStore::Small(_) => Size { len, batches, ..Size::default() }.memory(),
        }
    }

    /// Returns the counts from which the log's memory use is computed.
    pub(crate) fn size(&self) -> Size {
        let batches = self.counts.batches.count();
        let (entries, keys) = match &self.store {
            EntryStore::Large(index) => (index.entries(), index.subjects()),
            EntryStore::Small(small) => {
                Scan::new(small).fold((0, 0), |(entries, keys), (_, held)| {
                    (entries + 1, keys + self.counts.batches.len_of(&held))
                })
            }
        };
        Size { len: self.len(), entries, keys, batches }
    }

    /// The checksum of the values. `None` unless [`track_checksum`](Log::track_checksum) has
    /// enabled it.
    pub(crate) fn checksum(&self) -> Option<Checksum> {
        self.counts.checksum
    }

    /// Computes the checksum, and keeps it up to date from now on. This is opt-in because a
    /// checksum is needed only for messages exchanged directly with the log's owner, and a host
    /// never meets most owners.
    pub(crate) fn track_checksum(&mut self, hasher: &KeyHasher) {
        if self.counts.checksum.is_none() {
            let mut checksum = Checksum::default();
            for entry in self.after(0) {
                checksum.add(&entry, |op: Op<'_>| self.is_current(&entry, op.key, hasher));
            }
            self.counts.checksum = Some(checksum);
        }
    }

    /// The number of bytes that a full compaction would free.
    pub(crate) fn dead(&self) -> usize {
        self.counts.dead as usize
    }

    /// Whether the log contains batches: entries that change several keys.
    pub(crate) fn has_batches(&self) -> bool {
        !self.counts.batches.is_empty()
    }

    /// Appends an entry, whose version must be above all others. The key changes that it replaces
    /// are kept only with `history`. A replaced card, compaction or eviction is always removed.
    pub(crate) fn append(&mut self, entry: &Entry<'_>, history: bool, hasher: &KeyHasher) {
        let Log { store, counts } = self;
        let small = match store {
            EntryStore::Small(small) => small,
            EntryStore::Large(index) => {
                return Arc::make_mut(index).append(entry, counts, history, hasher);
            }
        };
        counts.add(entry);
        Subject::each(entry, |subject, _| {
            if let Some((at, older)) = find_in(small, subject, &counts.batches) {
                let end = at + older.bytes.len();
                if !counts.supersede(subject, &older, history) {
                    small.drain(at..end);
                }
            }
        });
        // No spare capacity, because there can be very many small logs.
        small.reserve_exact(entry.bytes.len());
        small.extend_from_slice(entry.bytes);
        let held = Scan::new(small).map(|(_, held)| counts.batches.len_of(&held));
        if small.len() > MAX_SMALL_LEN || held.sum::<usize>() > MAX_SMALL_ENTRIES {
            self.build_index(0, 0, hasher);
        }
    }

    /// Reserves capacity for `entries` more entries with a total of `len` bytes.
    pub(crate) fn reserve(&mut self, entries: usize, len: usize, hasher: &KeyHasher) {
        match &mut self.store {
            EntryStore::Large(index) => Arc::make_mut(index).reserve(entries, len),
            EntryStore::Small(small) if entries <= MAX_SMALL_ENTRIES && len <= MAX_SMALL_LEN => {
                small.reserve_exact(len);
            }
            EntryStore::Small(_) => self.build_index(entries, len, hasher),
        }
    }

    /// Shrinks the hash table if [`reserve`](Log::reserve) made it much larger than needed.
    pub(crate) fn release_unused(&mut self) {
        if let EntryStore::Large(index) = &mut self.store
            && index.is_table_oversized()
        {
            Arc::make_mut(index).shrink_keys_to_fit();
        }
    }

    /// Converts a small log to an indexed one, with capacity for `entries` more entries with a
    /// total of `len` bytes.
    fn build_index(&mut self, entries: usize, len: usize, hasher: &KeyHasher) {
        let EntryStore::Small(small) = &self.store else {
            return;
        };
        let index = LogIndex::new(small, entries, len, &self.counts.batches, hasher);
        self.store = EntryStore::Large(Arc::new(index));
    }

    /// Returns the newest entry about `subject`.
    pub(crate) fn find(&self, subject: Subject<'_>, hasher: &KeyHasher) -> Option<Entry<'_>> {
        let batches = &self.counts.batches;
        match &self.store {
            EntryStore::Small(small) => find_in(small, subject, batches).map(|(_, entry)| entry),
            EntryStore::Large(index) => Some(index.entry(index.find(batches, subject, hasher)?)),
        }
    }

    /// Keeps only the entries for which `keep` returns `true`.
    pub(crate) fn retain(&mut self, hasher: &KeyHasher, mut keep: impl FnMut(&Entry<'_>) -> bool) {
        let mut kept = Log::default();
        for entry in self.after(0).filter(|entry| keep(entry)) {
            // Pass `history = true`, so that only `keep` decides which entries are dropped.
            kept.append(&entry, true, hasher);
        }
        if let EntryStore::Large(index) = &mut kept.store {
            Arc::make_mut(index).shrink_to_fit();
        }
        *self = kept;
    }

    /// Returns the size that a new entry about `subject` would free in a log without history.
    pub(crate) fn freed_by(&self, subject: Subject<'_>, hasher: &KeyHasher) -> Size {
        self.find(subject, hasher).map_or(Size::default(), |older| {
            let is_last = self.counts.batches.get(older.version).is_none_or(|batch| batch.ops == 1);
            // Count one key only: the other keys of a batch may no longer be in the index.
            if is_last { Size { keys: 1, ..Size::of(&older) } } else { Size::default() }
        })
    }

    /// Returns whether the entry with `version` is the newest about `subject`.
    pub(crate) fn is_newest(&self, subject: Subject<'_>, version: u64, hasher: &KeyHasher) -> bool {
        self.find(subject, hasher).is_some_and(|newest| newest.version == version)
    }

    /// Returns whether `entry`, which is in this log, is the newest one about `key`.
    #[inline]
    pub(crate) fn is_current(&self, entry: &Entry<'_>, key: &[u8], hasher: &KeyHasher) -> bool {
        // Most logs keep no replaced entries, which saves the lookup.
        let is_certain = match (&self.store, entry.body) {
            (EntryStore::Large(index), Body::One(_)) => index.superseded() == 0,
            _ => false,
        };
        is_certain || self.is_newest(Subject::Key(key), entry.version, hasher)
    }

    /// Returns the newest change of `key`, which can be a deletion.
    pub(crate) fn get<'a>(&'a self, key: &[u8], hasher: &KeyHasher) -> Option<Update<'a>> {
        let entry = self.find(Subject::Key(key), hasher)?;
        Some(Update::new(entry.version, self.counts.batches.op(&entry, key)?))
    }

    /// Returns all stored changes of `key`, newest first.
    pub(crate) fn history<'a>(&'a self, key: &[u8], hasher: &KeyHasher) -> Vec<Update<'a>> {
        let mut found = Vec::new();
        let mut add = |held: Entry<'a>| {
            if let Some(op) = self.counts.batches.op(&held, key) {
                found.push(Update::new(held.version, op));
            }
        };
        match &self.store {
            EntryStore::Large(index) => {
                let mut next = index.find(&self.counts.batches, Subject::Key(key), hasher);
                while let Some(at) = next {
                    add(index.entry(at));
                    next = index.older(at, key, &self.counts.batches);
                }
            }
            EntryStore::Small(small) => {
                Scan::new(small).for_each(|(_, held)| add(held));
                found.reverse();
            }
        }
        found
    }

    /// All stored changes of keys in version order, except for the library's reserved keys.
    pub(crate) fn updates(&self) -> impl Iterator<Item = Update<'_>> {
        self.after(0).flat_map(Update::all).filter(|update| !is_reserved(update.key))
    }

    /// The newest value of every key that has one, sorted by key.
    pub(crate) fn newest(&self) -> Vec<Update<'_>> {
        let mut found: Vec<Update<'_>> = self.updates().collect();
        // The newest change of each key comes first, and `dedup_by` removes the others.
        found.sort_unstable_by(|a, b| a.key.cmp(b.key).then(b.version.cmp(&a.version)));
        found.dedup_by(|next, kept| next.key == kept.key);
        found.retain(|update| update.value.is_some());
        found
    }

    /// Returns the card of the owner. `None` if the owner has never written one.
    pub(crate) fn card(&self, hasher: &KeyHasher) -> Option<&[u8]> {
        match self.find(Subject::Card, hasher)?.body {
            Body::Card(card) => Some(card),
            _ => None,
        }
    }

    /// Returns the entry with this version.
    pub(crate) fn at(&self, version: u64) -> Option<Entry<'_>> {
        self.after(version.checked_sub(1)?).next().filter(|entry| entry.version == version)
    }

    /// Returns the entries above `version`, in version order.
    pub(crate) fn after(&self, version: u64) -> After<'_> {
        let mut after = match &self.store {
            EntryStore::Small(small) => After::of(small),
            EntryStore::Large(index) => After::indexed(index),
        };
        if version > 0 {
            after.skip_to(version);
        }
        after
    }
}

/// Returns the newest entry about `subject` in the bytes of a small log, and its offset.
fn find_in<'a>(
    small: &'a [u8],
    subject: Subject<'_>,
    batches: &Batches,
) -> Option<(usize, Entry<'a>)> {
    let mut newest = None;
    for (at, held) in Scan::new(small) {
        newest = if subject.is_in(&held, batches) { Some(at) } else { newest };
    }
    newest.map(|at| (at, entry_at(small, at)))
}

#[cfg(test)]
mod tests;
