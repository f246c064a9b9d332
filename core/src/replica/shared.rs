//! One shared key. Every host may write it, and the newest write wins at every host.
//!
//! A shared key is stored like the copy of a participant with a single entry. So digests, sketches,
//! fragments and files treat it like any other copy. Its version contains the time of the write.

use core::cmp::Ordering;

use crate::log::index::KeyHasher;
use crate::replica::copy::{Replica, Withheld};
use crate::replica::tie_cache::TieCache;
use crate::wire::entry::Entry;
use crate::wire::shared::{SharedValue, tie};

impl Replica {
    /// Creates the copy of a shared key, without an entry.
    pub(crate) fn new_shared(key: &[u8]) -> Self {
        Replica { is_shared: true, ..Replica::new(key, 0) }
    }

    /// Returns whether this copy stores the shared key `key`.
    pub(crate) fn is_shared_key(&self, key: &[u8]) -> bool {
        self.is_shared && *self.id == *key
    }

    /// Returns whether this is a shared key whose value is set aside.
    pub(crate) const fn is_set_aside(&self) -> bool {
        matches!(self.withheld, Some(Withheld::Dead))
    }

    /// Replaces the entry of this shared key. No history is kept, because each host sees a
    /// different subset of the writes.
    pub(crate) fn set_shared_entry(&mut self, entry: &Entry<'_>, hasher: &KeyHasher) {
        self.log.replace_all(entry, hasher);
        self.tie = TieCache::default();
        if self.withheld.take().is_some() {
            // The new entry can be older than the withheld one.
            self.horizon = 0;
        }
        self.advance_to(entry.version);
    }

    /// The entry of this shared key. `None` if it has not fully arrived, or if the copy is not a
    /// shared key.
    pub(crate) fn shared_entry(&self) -> Option<Entry<'_>> {
        if self.is_shared { self.log.first() } else { None }
    }

    /// The decoded [`shared_entry`](Replica::shared_entry): its writer, expiry time and value.
    pub(crate) fn shared(&self) -> Option<SharedValue<'_>> {
        SharedValue::of(&self.shared_entry()?)
    }

    /// The (version, tie-breaker) of this shared key. Of two writes, the one with the greater pair
    /// wins.
    pub(crate) fn order(&self) -> (u64, u64) {
        let compute = || self.shared_entry().map_or(0, |entry| tie(&self.id, &entry));
        (self.max_version, self.tie.get_or(compute))
    }

    /// The version of this shared key as peers know it: 0 if the key is withheld.
    pub(crate) const fn gossiped_version(&self) -> u64 {
        if self.withheld.is_some() { 0 } else { self.max_version }
    }

    /// Returns whether `entry` wins over the write that this shared key holds.
    pub(crate) fn loses_to(&self, entry: &Entry<'_>) -> bool {
        // The tie-breakers are hashes of the whole values, and are rarely needed.
        let by_tie = || self.order().1.cmp(&tie(&self.id, entry));
        self.gossiped_version().cmp(&entry.version).then_with(by_tie).is_lt()
    }

    /// Compares this shared key with a peer's. `theirs` is the peer's (tie-breaker, version), or
    /// `None` if the peer lacks the key. With `is_sketch`, only the versions are compared, because
    /// a sketch has no tie-breakers.
    pub(crate) fn compare(&self, theirs: Option<(u64, u64)>, is_sketch: bool) -> Ordering {
        match theirs {
            _ if self.withheld.is_some() => 0.cmp(&theirs.map_or(0, |(_, version)| version)),
            Some((tie, version)) if version == self.max_version && !is_sketch => {
                self.order().1.cmp(&tie)
            }
            theirs => self.max_version.cmp(&theirs.map_or(0, |(_, version)| version)),
        }
    }

    /// The two numbers in this copy's digest line: (generation, version), or (tie-breaker, version)
    /// for a shared key.
    pub(crate) fn line(&self) -> (u64, u64) {
        if self.withheld.is_some() {
            return (0, 0);
        }
        if self.is_shared {
            let (version, tie) = self.order();
            return (tie, version);
        }
        self.reached()
    }
}
