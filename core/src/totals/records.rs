//! The records of totals (counters) that a host still needs, and the number of packs with each.
//!
//! A *pack* is a shared key with records. An *orphan* is a record that is in no pack, so a new host
//! would not get it. That happens while records move between packs, and usually the new pack is
//! just still under way. Otherwise a periodic *repair* writes the orphan again.

use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::mem;

use hashbrown::HashTable;

use crate::totals::record::{Fact, RecordId, TotalRecord};

#[derive(Debug)]
struct RecordEntry {
    record: Arc<TotalRecord>,
    /// The number of packs on which the host relies for this record.
    packs: u32,
    /// Whether an orphan has replaced the record.
    is_replaced: bool,
}

#[derive(Debug, Default)]
pub(super) struct Records {
    entries: HashTable<RecordEntry>,
    last_id: RecordId,
    /// Each orphan, with the value that `searches` had when it became one.
    orphans: BTreeMap<RecordId, u64>,
    /// The number of calls of [`overdue_orphans`](Records::overdue_orphans).
    searches: u64,
    /// The records that orphans have replaced, since and before the last repair. Their packs must
    /// stay until the orphans are in packs too.
    replaced: [Vec<RecordId>; 2],
}

impl Records {
    /// Makes a record with a new id.
    pub(super) fn create(
        &mut self,
        whole: Arc<[u8]>,
        prefix_len: usize,
        fact: Fact,
    ) -> Arc<TotalRecord> {
        self.last_id += 1;
        let id = self.last_id;
        let record = Arc::new(TotalRecord { whole, prefix_len, fact, id });
        let entry = RecordEntry { record: record.clone(), packs: 0, is_replaced: false };
        self.entries.insert_unique(hash(id), entry, |it| hash(it.record.id));
        record
    }

    /// Forgets a record that is outdated or has expired.
    pub(super) fn remove(&mut self, id: RecordId) {
        if let Ok(entry) = self.entries.find_entry(hash(id), |it| it.record.id == id) {
            entry.remove();
            self.orphans.remove(&id);
        }
    }

    /// Like [`remove`](Records::remove), for a record that an orphan has replaced. If it is in a
    /// pack, it stays until a repair has written the orphan.
    pub(super) fn remove_after_repair(&mut self, id: RecordId) {
        match self.entry_mut(id) {
            Some(entry) if entry.packs > 0 => {
                entry.is_replaced = true;
                self.replaced[0].push(id);
            }
            _ => self.remove(id),
        }
    }

    /// Ends a repair: forgets the records that orphans had replaced before the previous repair.
    pub(super) fn on_repaired(&mut self) {
        self.replaced.swap(0, 1);
        mem::take(&mut self.replaced[0]).into_iter().for_each(|id| self.remove(id));
    }

    /// Frees the room of records that are gone.
    pub(super) fn shrink(&mut self) {
        if self.entries.len() <= self.entries.capacity() / 4 {
            self.entries.shrink_to(2 * self.entries.len(), |it| hash(it.record.id));
        }
    }

    /// Returns a record, if the host still needs it.
    pub(super) fn get(&self, id: RecordId) -> Option<&Arc<TotalRecord>> {
        self.entry(id).map(|entry| &entry.record)
    }

    /// The number of packs that have a record. `None` if the host no longer needs it.
    pub(super) fn pack_count(&self, id: RecordId) -> Option<u32> {
        self.entry(id).map(|entry| entry.packs)
    }

    /// Records that the host relies on one more pack for a record.
    pub(super) fn on_packed(&mut self, id: RecordId) {
        if let Some(entry) = self.entry_mut(id) {
            entry.packs += 1;
            self.orphans.remove(&id);
        }
    }

    /// Records that the host relies on one pack less for a record.
    pub(super) fn on_unpacked(&mut self, id: RecordId) {
        if let Some(entry) = self.entry_mut(id) {
            entry.packs -= 1;
            self.list_if_orphan(id);
        }
    }

    /// Lists a record among the orphans, if it is one. Returns whether it is.
    pub(super) fn list_if_orphan(&mut self, id: RecordId) -> bool {
        let is_orphan = self.entry(id).is_some_and(|it| it.packs == 0 && !it.is_replaced);
        if is_orphan && !self.orphans.contains_key(&id) {
            self.orphans.insert(id, self.searches);
        }
        is_orphan
    }

    pub(super) fn orphans(&self) -> Vec<Arc<TotalRecord>> {
        self.orphans.keys().filter_map(|id| self.get(*id)).cloned().collect()
    }

    /// Returns the records that were orphans at the last call too.
    pub(super) fn overdue_orphans(&mut self) -> Vec<Arc<TotalRecord>> {
        let overdue = self.orphans.iter().filter(|(_, since)| **since < self.searches);
        let overdue = overdue.filter_map(|(id, _)| self.get(*id)).cloned().collect();
        self.searches += 1;
        overdue
    }

    fn entry(&self, id: RecordId) -> Option<&RecordEntry> {
        self.entries.find(hash(id), |it| it.record.id == id)
    }

    fn entry_mut(&mut self, id: RecordId) -> Option<&mut RecordEntry> {
        self.entries.find_mut(hash(id), |it| it.record.id == id)
    }
}

/// The host chooses the ids itself, so their hash needs no secret.
const fn hash(id: RecordId) -> u64 {
    id.wrapping_mul(0x9e37_79b9_7f4a_7c15)
}
