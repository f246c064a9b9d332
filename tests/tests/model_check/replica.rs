//! A host's copy of the owner's map.

use crate::guards::{Guard, Rules};

/// The number of keys in the owner's map.
pub(crate) const KEYS: usize = 2;
/// The pseudo-version of an evicted copy, which is above every real version.
pub(crate) const EVICTED: u8 = 15;

/// The newest entry of one key: none (version 0), a value, or a tombstone. Values are not modelled,
/// because the version identifies them.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(crate) struct Entry {
    /// The version of the change. 0: there is no entry.
    pub(crate) version: u8,
    /// The entry is a tombstone.
    pub(crate) deleted: bool,
    /// The entry of a copy was missing from a keep list.
    pub(crate) is_suspect: bool,
}

/// The newest compaction entry. Version 0: there is none.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(crate) struct Compaction {
    /// The version of the entry.
    pub(crate) version: u8,
    /// The owner removed the tombstones up to this version.
    pub(crate) up_to: u8,
}

/// The entries of a copy or of a delta.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(crate) struct Log {
    /// The newest entry of each key.
    pub(crate) keys: [Entry; KEYS],
    /// The newest compaction.
    pub(crate) compaction: Compaction,
}

impl Log {
    /// Returns the versions in the log as a bit set.
    pub(crate) fn versions(&self) -> u64 {
        let keys = self.keys.iter().fold(0, |set, entry| set | (1 << entry.version));
        (keys | (1 << self.compaction.version)) & !1
    }

    fn remove(&mut self, is_removed: impl Fn(Entry) -> bool) {
        for entry in &mut self.keys {
            if is_removed(*entry) {
                *entry = Entry::default();
            }
        }
    }

    /// Returns the entries whose versions are in the bit set `set`.
    pub(crate) fn only(&self, set: u64) -> Log {
        let mut log = *self;
        log.remove(|entry| set & (1 << entry.version) == 0);
        if set & (1 << log.compaction.version) == 0 {
            log.compaction = Compaction::default();
        }
        log
    }
}

/// Returns the versions in (`from`, `to`] as a bit set.
pub(crate) fn within(from: u8, to: u8) -> u64 {
    ((2 << to) - 1) & !((2 << from) - 1)
}

/// The progress of a copy that is catching up after a missed compaction.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(crate) struct CatchUp {
    /// The owner compacted up to this version, so the copy may lack deletes up to here.
    pub(crate) compacted_to: u8,
    /// The entries up to this version were compared with keep lists.
    pub(crate) checked_to: u8,
    /// The entries up to this version must be compared with keep lists.
    pub(crate) check_until: u8,
}

/// One host's copy of the owner's map, or the owner's map itself.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(crate) struct Replica {
    /// 0: the participant is unknown.
    pub(crate) generation: u8,
    /// This generation was evicted. Then nothing else is stored.
    pub(crate) evicted: bool,
    /// The owner has left. Then only the generation and `max_version` are stored.
    pub(crate) left: bool,
    pub(crate) max_version: u8,
    pub(crate) gc_version: u8,
    pub(crate) log: Log,
    /// `Some` while the copy is catching up after a missed compaction.
    pub(crate) catch_up: Option<CatchUp>,
    /// The highest version that may have replaced a suspect. Suspects stay until it has arrived.
    pub(crate) horizon: u8,
    /// The version of the update whose first half has arrived, or 0.
    pub(crate) fragment: u8,
}

impl Replica {
    /// Creates an empty copy.
    pub(crate) fn new(generation: u8) -> Replica {
        Replica { generation, ..Replica::default() }
    }

    /// Creates the copy of an evicted generation.
    pub(crate) fn evicted(generation: u8) -> Replica {
        Replica { generation, evicted: true, ..Replica::default() }
    }

    /// The generation, and the version or `EVICTED`. This pair only ever grows.
    pub(crate) fn reached(&self) -> (u8, u8) {
        (self.generation, if self.evicted { EVICTED } else { self.max_version })
    }

    /// Returns the generation and version that the copy adds to a sketch, or (0, 0) if the owner
    /// has not written anything.
    pub(crate) fn numbers(&self) -> (u8, u8) {
        let reached = self.reached();
        if reached.1 == 0 { (0, 0) } else { reached }
    }

    /// Returns whether the copy is catching up or holds a fragment.
    pub(crate) fn is_unfinished(&self) -> bool {
        self.catch_up.is_some() || self.fragment > 0
    }

    /// Returns the version of the visible value of `key`, or 0 if there is none.
    pub(crate) fn shown(&self, key: usize) -> u8 {
        let entry = self.log.keys[key];
        if entry.deleted { 0 } else { entry.version }
    }

    /// Sets or deletes a key in the owner's map.
    pub(crate) fn write(&mut self, key: usize, deleted: bool) {
        self.max_version += 1;
        self.log.keys[key] = Entry { version: self.max_version, deleted, is_suspect: false };
    }

    /// Compacts the owner's map.
    pub(crate) fn compact(&mut self, up_to: u8) {
        self.max_version += 1;
        self.log.compaction = Compaction { version: self.max_version, up_to };
        self.remove_tombstones(up_to);
    }

    /// Empties the copy, and records that the owner left at `version`.
    pub(crate) fn leave(&mut self, version: u8) {
        *self = Replica { left: true, max_version: version, ..Replica::new(self.generation) };
    }

    fn remove_tombstones(&mut self, up_to: u8) {
        self.gc_version = self.gc_version.max(up_to);
        self.log.remove(|entry| entry.deleted && entry.version <= self.gc_version);
    }

    /// Rule 4: once the catch-up has ended and the copy has reached its horizon, drops the suspects
    /// and applies the owner's last compaction.
    pub(crate) fn drop_suspects(&mut self, rules: Rules) {
        let is_complete = self.max_version >= self.horizon && self.catch_up.is_none();
        if is_complete || rules.lacks(Guard::SuspectsWait) {
            self.log.remove(|entry| entry.is_suspect);
            self.remove_tombstones(self.log.compaction.up_to);
        }
    }

    /// Returns the entries that may appear in deltas and keep lists: all but the suspects (rule 3).
    pub(crate) fn sendable(&self, rules: Rules) -> Log {
        let mut log = self.log;
        log.remove(|entry| entry.is_suspect && rules.has(Guard::SuspectsAreNotSent));
        // A delta cannot mark an entry as a suspect.
        log.keys = log.keys.map(|entry| Entry { is_suspect: false, ..entry });
        log
    }
}
