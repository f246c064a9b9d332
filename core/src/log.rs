//! The log of one participant: its entries in the order of their versions, as the bytes in which
//! they are sent.
//!
//! A delta is therefore a copy of the end of a log, and received entries are stored and forwarded
//! as they are. A log knows nothing about generations, limits or its owner.

mod after;
pub(crate) mod batches;
mod blocking;
pub(crate) mod checksum;
mod compaction;
pub(crate) mod index;
pub(crate) mod memory;
pub(crate) mod scan;
mod store;
pub(crate) mod subject;
mod tally;

use alloc::sync::Arc;
use alloc::vec::Vec;

pub(crate) use crate::log::after::After;
use crate::log::checksum::Checksum;
use crate::log::index::{Index, KeyHasher};
use crate::log::memory::{MAX_SMALL_ENTRIES, MAX_SMALL_LEN, Size};
use crate::log::scan::Scan;
use crate::log::store::{Store, find_in};
use crate::log::subject::{Subject, Update};
use crate::log::tally::Tally;
use crate::wire::entry::{Body, Entry, Op};

/// The entries that a host keeps of one participant. A clone shares a large log, and the first
/// write after that copies it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Log {
    store: Store,
    tally: Tally,
}

impl Log {
    /// The number of keys that have a value.
    pub(crate) fn keys(&self) -> usize {
        self.tally.keys as usize
    }

    /// The bytes of the entries.
    pub(crate) fn len(&self) -> usize {
        match &self.store {
            Store::Small(small) => small.len(),
            Store::Large(index) => index.len(),
        }
    }

    /// The memory that the log takes, in bytes.
    pub(crate) fn memory(&self) -> usize {
        match &self.store {
            Store::Large(_) => self.size().memory(),
            // Without an index, only the batches matter.
            Store::Small(_) => {
                let batches = self.tally.batches.count();
                Size { len: self.len(), batches, ..Size::default() }.memory()
            }
        }
    }

    /// The size of the entries and of their index.
    pub(crate) fn size(&self) -> Size {
        let batches = self.tally.batches.count();
        let (entries, keys) = match &self.store {
            Store::Large(index) => (index.entries(), index.subjects()),
            Store::Small(small) => Scan::new(small).fold((0, 0), |(entries, keys), (_, held)| {
                (entries + 1, keys + self.tally.batches.len_of(&held))
            }),
        };
        Size { len: self.len(), entries, keys, batches }
    }

    /// The checksum of the values, if it is kept.
    pub(crate) fn checksum(&self) -> Option<Checksum> {
        self.tally.checksum
    }

    /// Keep the checksum up to date from now on. Most hosts never exchange messages with the owners
    /// of most copies, so they never need the checksums of these.
    pub(crate) fn track_checksum(&mut self, hasher: &KeyHasher) {
        if self.tally.checksum.is_none() {
            let mut checksum = Checksum::default();
            for entry in self.after(0) {
                let is_newest =
                    |op: Op<'_>| self.is_newest(Subject::Key(op.key), entry.version, hasher);
                checksum.add(&entry, is_newest);
            }
            self.tally.checksum = Some(checksum);
        }
    }

    /// The bytes that a full compaction would free.
    pub(crate) fn dead(&self) -> usize {
        self.tally.dead as usize
    }

    /// Whether the log contains batches.
    pub(crate) fn has_batches(&self) -> bool {
        !self.tally.batches.is_empty()
    }

    /// Append an entry. Its version is above all others. Without `history`, the log does not keep
    /// the entries that it replaces. Of entries that change no key, it never keeps replaced ones.
    pub(crate) fn append(&mut self, entry: &Entry<'_>, history: bool, hasher: &KeyHasher) {
        let Log { store, tally } = self;
        let small = match store {
            Store::Small(small) => small,
            Store::Large(index) => {
                return Arc::make_mut(index).append(entry, tally, history, hasher);
            }
        };
        tally.add(entry);
        Subject::each(entry, |subject, _| {
            if let Some((at, older)) = find_in(small, subject, &tally.batches) {
                let end = at + older.bytes.len();
                if !tally.supersede(subject, &older, history) {
                    small.drain(at..end);
                }
            }
        });
        // No spare capacity, because there can be very many small logs.
        small.reserve_exact(entry.bytes.len());
        small.extend_from_slice(entry.bytes);
        let held = Scan::new(small).map(|(_, held)| tally.batches.len_of(&held));
        if small.len() > MAX_SMALL_LEN || held.sum::<usize>() > MAX_SMALL_ENTRIES {
            self.build_index(0, 0, hasher);
        }
    }

    /// Make room for `entries` more entries of `len` bytes together.
    pub(crate) fn reserve(&mut self, entries: usize, len: usize, hasher: &KeyHasher) {
        match &mut self.store {
            Store::Large(index) => Arc::make_mut(index).reserve(entries, len),
            Store::Small(small) if entries <= MAX_SMALL_ENTRIES && len <= MAX_SMALL_LEN => {
                small.reserve_exact(len);
            }
            Store::Small(_) => self.build_index(entries, len, hasher),
        }
    }

    /// Give back the memory of [`reserve`](Log::reserve) that was not needed.
    pub(crate) fn release_unused(&mut self) {
        if let Store::Large(index) = &mut self.store
            && index.is_table_oversized()
        {
            Arc::make_mut(index).shrink_keys_to_fit();
        }
    }

    /// Make an index, with room for `entries` more entries of `len` bytes together.
    fn build_index(&mut self, entries: usize, len: usize, hasher: &KeyHasher) {
        let Store::Small(small) = &self.store else {
            return;
        };
        let mut index = Index::with_capacity(Scan::new(small).count() + entries, small.len() + len);
        for (_, held) in Scan::new(small) {
            index.adopt(&held, &self.tally.batches, hasher);
        }
        index.count_superseded();
        self.store = Store::Large(Arc::new(index));
    }

    fn find(&self, subject: Subject<'_>, hasher: &KeyHasher) -> Option<(usize, Entry<'_>)> {
        self.store.find(subject, &self.tally.batches, hasher)
    }

    /// Keep only the entries for which `keep` returns `true`.
    pub(crate) fn retain(&mut self, hasher: &KeyHasher, mut keep: impl FnMut(&Entry<'_>) -> bool) {
        let mut kept = Log::default();
        for entry in self.after(0).filter(|entry| keep(entry)) {
            // With history: replaced entries that were kept until now stay.
            kept.append(&entry, true, hasher);
        }
        if let Store::Large(index) = &mut kept.store {
            Arc::make_mut(index).shrink_to_fit();
        }
        *self = kept;
    }

    /// The entry that a new one about `subject` frees if the log keeps no history.
    pub(crate) fn freed_by(&self, subject: Subject<'_>, hasher: &KeyHasher) -> Size {
        self.find(subject, hasher).map_or(Size::default(), |(_, older)| {
            let is_last = self.tally.batches.get(older.version).is_none_or(|batch| batch.ops == 1);
            // A batch can have other keys that the log no longer has.
            if is_last { Size { keys: 1, ..Size::of(&older) } } else { Size::default() }
        })
    }

    /// Whether the entry with that version is the newest about `subject`.
    pub(crate) fn is_newest(&self, subject: Subject<'_>, version: u64, hasher: &KeyHasher) -> bool {
        self.find(subject, hasher).is_some_and(|(_, newest)| newest.version == version)
    }

    /// The newest change of `key`, which can be a deletion.
    pub(crate) fn get<'a>(&'a self, key: &[u8], hasher: &KeyHasher) -> Option<Update<'a>> {
        let (_, entry) = self.find(Subject::Key(key), hasher)?;
        Some(Update::new(entry.version, self.tally.batches.op(&entry, key)?))
    }

    /// All changes of `key` that are kept, the newest first.
    pub(crate) fn history<'a>(&'a self, key: &[u8], hasher: &KeyHasher) -> Vec<Update<'a>> {
        let mut found = Vec::new();
        let mut add = |held: Entry<'a>| {
            found.extend(self.tally.batches.op(&held, key).map(|op| Update::new(held.version, op)));
        };
        match &self.store {
            Store::Large(index) => {
                let mut next = index.find(&self.tally.batches, Subject::Key(key), hasher);
                while let Some(at) = next {
                    add(index.entry(at));
                    next = index.older(at, key, &self.tally.batches);
                }
            }
            Store::Small(small) => {
                Scan::new(small).for_each(|(_, held)| add(held));
                found.reverse();
            }
        }
        found
    }

    /// The newest value of every key that has one, sorted by key.
    pub(crate) fn newest(&self) -> Vec<Update<'_>> {
        let mut found: Vec<Update<'_>> = self.after(0).flat_map(Update::all).collect();
        // The newest change of each key comes first, and `dedup_by` removes the others.
        found.sort_unstable_by(|a, b| a.key.cmp(b.key).then(b.version.cmp(&a.version)));
        found.dedup_by(|next, kept| next.key == kept.key);
        found.retain(|update| update.value.is_some());
        found
    }

    /// The card of the owner. `None`: the owner has never written one.
    pub(crate) fn card(&self, hasher: &KeyHasher) -> Option<&[u8]> {
        match self.find(Subject::Card, hasher)?.1.body {
            Body::Card(card) => Some(card),
            _ => None,
        }
    }

    /// The entries above `version`, in the order of their versions.
    pub(crate) fn after(&self, version: u64) -> After<'_> {
        After::new(&self.store, self.store.position(version))
    }
}

#[cfg(test)]
mod tests;
