//! Removes entries from a large log, and closes the holes that they leave. An entry is *dead* if a
//! compaction can remove it. A *batch* is an entry that changes several keys.

use alloc::vec::Vec;

use crate::maps::log::index::position_set::PositionSet;
use crate::maps::log::index::{HOLE, Index, KeyHasher, Locator, OLDER_REMOVED, Row, hash};
use crate::maps::log::scan::entry_at;
use crate::maps::log::subject::{Subject, survives_compaction};
use crate::wire::reserved::is_reserved;

impl Index {
    /// The total size of fully replaced entries, in bytes.
    pub(crate) fn superseded(&self) -> usize {
        self.superseded
    }

    /// Initializes `superseded` after a small log was converted to this index.
    pub(crate) fn count_superseded(&mut self) {
        let mut newest = alloc::vec![false; self.locators.len()];
        self.newest.iter().for_each(|held| newest[held.position as usize] = true);
        for (at, _) in newest.into_iter().enumerate().filter(|(_, is_newest)| !is_newest) {
            self.superseded += self.start(at + 1) - self.start(at);
        }
    }

    /// Adds replaced entries, tombstones and evictions to `dead`. The log must have no batches.
    /// Only entries added since the last call are read, because each links to the entry that it
    /// replaced.
    pub(crate) fn find_dead(&mut self) {
        for at in self.searched..self.locators.len() {
            let older = self.locators[at].older;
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
        self.searched = self.locators.len();
    }

    fn is_hole(&self, at: usize) -> bool {
        self.locators[at].older == HOLE
    }

    /// Iterates over the positions in `dead` whose entries are not above `version`, in ascending
    /// order.
    pub(crate) fn dead_up_to(&self, version: u64) -> impl Iterator<Item = usize> {
        self.dead.positions().take_while(move |at| self.entry(*at).version <= version)
    }

    /// Removes the dead entry at position `at`. The log must have no batches. Returns the entry's
    /// version if it was the current tombstone of a key that readers see.
    pub(crate) fn remove_dead(&mut self, at: usize, hasher: &KeyHasher) -> Option<u64> {
        let Index { bytes, locators, newest, .. } = self;
        let entry = entry_at(bytes, locators[at].start as usize);
        let (version, len) = (entry.version, entry.bytes.len());
        let is_visible = entry.ops().any(|op| !is_reserved(op.key));
        let is_its_row = |held: &Row| held.position as usize == at;
        let mut is_tombstone = false;
        if let Some(subject) = Subject::of(&entry)
            && let Ok(row) = newest.find_entry(Row::spread(hash(subject, hasher)), is_its_row)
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
    pub(crate) fn remove_all_dead(
        &mut self,
        up_to: u64,
        is_all_values: bool,
        hasher: &KeyHasher,
    ) -> Option<u64> {
        let mut newest = alloc::vec![false; self.locators.len()];
        self.newest.iter().for_each(|held| newest[held.position as usize] = true);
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
        // `dead` is outdated now, so the next `find_dead` starts from the beginning.
        (self.dead, self.searched) = (PositionSet::default(), 0);
        deleted
    }

    /// Turns the entry at position `at` into a hole.
    pub(crate) fn remove(&mut self, at: usize) {
        self.holes += self.start(at + 1) - self.start(at);
        self.removed += 1;
        self.locators[at].older = HOLE;
    }

    /// The size of all holes, in bytes.
    pub(crate) fn holes(&self) -> usize {
        self.holes
    }

    /// Moves the entries together, so that there are no more holes.
    pub(crate) fn close_holes(&mut self) {
        let Index { bytes, locators, newest, holes, removed, dead, searched, .. } = self;
        *searched -= locators[..*searched].iter().filter(|locator| locator.older == HOLE).count();
        let mut moved = Vec::with_capacity(locators.len());
        let mut kept = 0;
        // Each run of entries between two holes is moved down at once.
        let (mut gap, mut run) = (0, 0);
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
        (*holes, *removed) = (0, 0);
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
        self.newest.shrink_to_fit(|held| Row::spread(held.hash));
    }
}
