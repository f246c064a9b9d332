//! Removes entries from a large log, and closes the holes that they leave.

use alloc::vec::Vec;

use crate::log::index::position_set::PositionSet;
use crate::log::index::{HOLE, Index, KeyHasher, OLDER_REMOVED, Row, Slot, hash};
use crate::log::scan::entry_at;
use crate::log::subject::{Subject, survives_compaction};

impl Index {
    /// The size of the entries that are the newest about nothing, in bytes.
    pub(crate) fn superseded(&self) -> usize {
        self.superseded
    }

    /// Count these entries after all entries of a small log were adopted.
    pub(crate) fn count_superseded(&mut self) {
        let mut newest = alloc::vec![false; self.slots.len()];
        self.newest.iter().for_each(|held| newest[held.slot as usize] = true);
        for (at, _) in newest.into_iter().enumerate().filter(|(_, is_newest)| !is_newest) {
            self.superseded += self.start(at + 1) - self.start(at);
        }
    }

    /// Find the dead entries. The log must have no batches. This reads only entries that are new
    /// since the last call. Each of them names the entry that it has replaced.
    pub(crate) fn find_dead(&mut self) {
        for at in self.searched..self.slots.len() {
            let older = self.slots[at].older;
            if older == HOLE {
                continue;
            }
            if older < OLDER_REMOVED && !self.is_hole(older as usize) {
                self.dead.add(older as usize);
            }
            let entry = self.entry(at);
            let op = entry.ops().next();
            if Subject::of(&entry).is_some_and(|subject| !survives_compaction(subject, op)) {
                self.dead.add(at);
            }
        }
        self.searched = self.slots.len();
    }

    fn is_hole(&self, at: usize) -> bool {
        self.slots[at].older == HOLE
    }

    /// The positions of all dead entries up to that version, in ascending order.
    pub(crate) fn dead_up_to(&self, version: u64) -> impl Iterator<Item = usize> {
        self.dead.positions().take_while(move |at| self.entry(*at).version <= version)
    }

    /// Remove the dead entry at position `at`. The log must have no batches. Returns the version
    /// of the entry if it was the newest of its key, which is a tombstone then.
    pub(crate) fn remove_dead(&mut self, at: usize, hasher: &KeyHasher) -> Option<u64> {
        let Index { bytes, slots, newest, .. } = self;
        let entry = entry_at(bytes, slots[at].start as usize);
        let (version, len, op) = (entry.version, entry.bytes.len(), entry.ops().next());
        let is_its_row = |held: &Row| held.slot as usize == at;
        let row = Subject::of(&entry).and_then(|subject| {
            newest.find_entry(Row::spread(hash(subject, hasher)), is_its_row).ok()
        });
        let is_newest = row.map(|row| row.remove()).is_some();
        self.superseded -= if is_newest { 0 } else { len };
        let is_tombstone = is_newest && op.is_some();
        self.remove(at);
        self.dead.remove(at);
        is_tombstone.then_some(version)
    }

    /// Remove all dead entries up to that version. The log must have no batches. This looks at
    /// every entry. `is_all_values`: the log has no tombstones. Returns the greatest version of the
    /// removed tombstones.
    pub(crate) fn remove_all_dead(
        &mut self,
        up_to: u64,
        is_all_values: bool,
        hasher: &KeyHasher,
    ) -> Option<u64> {
        let mut newest = alloc::vec![false; self.slots.len()];
        self.newest.iter().for_each(|held| newest[held.slot as usize] = true);
        let mut deleted = None;
        for (at, is_newest) in newest.into_iter().enumerate().take(self.position(up_to)) {
            if self.is_hole(at) || (is_newest && is_all_values) {
                continue;
            }
            if !is_newest {
                self.superseded -= self.start(at + 1) - self.start(at);
                self.remove(at);
                continue;
            }
            let entry = self.entry(at);
            let op = entry.ops().next();
            if Subject::of(&entry).is_some_and(|subject| !survives_compaction(subject, op)) {
                deleted = self.remove_dead(at, hasher).or(deleted);
            }
        }
        // The next search for dead entries begins again.
        (self.dead, self.searched) = (PositionSet::default(), 0);
        deleted
    }

    /// Turn the entry at position `at` into a hole.
    pub(crate) fn remove(&mut self, at: usize) {
        self.holes += self.start(at + 1) - self.start(at);
        self.removed += 1;
        self.slots[at].older = HOLE;
    }

    /// The size of all holes, in bytes.
    pub(crate) fn holes(&self) -> usize {
        self.holes
    }

    /// Move the entries together, so that there are no more holes.
    pub(crate) fn close_holes(&mut self) {
        let Index { bytes, slots, newest, holes, removed, dead, searched, .. } = self;
        *searched -= slots[..*searched].iter().filter(|slot| slot.older == HOLE).count();
        let mut moved = Vec::with_capacity(slots.len());
        // Each run of entries between two holes is moved down at once.
        let (mut kept, mut gap, mut run) = (0, 0, 0);
        for at in 0..slots.len() {
            let Slot { start, older } = slots[at];
            if older == HOLE {
                let start = start as usize;
                let end = slots.get(at + 1).map_or(bytes.len(), |next| next.start as usize);
                if run < start {
                    bytes.copy_within(run..start, run - gap);
                }
                gap += end - start;
                run = end;
                moved.push(OLDER_REMOVED);
                continue;
            }
            let older = if older < OLDER_REMOVED { moved[older as usize] } else { older };
            slots[kept] = Slot { start: start - gap as u32, older };
            moved.push(kept as u32);
            kept += 1;
        }
        bytes.copy_within(run.., run - gap);
        bytes.truncate(bytes.len() - gap);
        slots.truncate(kept);
        newest.iter_mut().for_each(|held| held.slot = moved[held.slot as usize]);
        (*holes, *removed) = (0, 0);
        for at in core::mem::take(dead).positions() {
            dead.add(moved[at] as usize);
        }
        // Most entries are gone, and will not be replaced soon.
        if bytes.len() < bytes.capacity() / 4 {
            self.shrink_to_fit();
        }
    }

    /// Whether the table has room for more than four times as many keys as there are.
    pub(crate) fn is_table_oversized(&self) -> bool {
        self.newest.len() < self.newest.capacity() / 4
    }

    /// Give back all memory that is not used.
    pub(crate) fn shrink_to_fit(&mut self) {
        self.bytes.shrink_to_fit();
        self.slots.shrink_to_fit();
        self.shrink_keys_to_fit();
    }

    /// Give back the memory of the table that is not used.
    pub(crate) fn shrink_keys_to_fit(&mut self) {
        self.newest.shrink_to_fit(|held| Row::spread(held.hash));
    }
}
