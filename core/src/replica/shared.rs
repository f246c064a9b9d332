//! One shared key. Every host may write it, and the newest write wins at every host.
//!
//! A shared key is stored like the copy of a participant with a single entry. So digests, sketches,
//! pieces and files treat it like any other copy. Its version contains the time of the write.

use core::cmp::Ordering;

use crate::log::Log;
use crate::log::index::KeyHasher;
use crate::replica::copy::Replica;
use crate::wire::entry::Entry;
use crate::wire::shared::{SharedValue, tie};

impl Replica {
    /// A shared key that holds nothing yet.
    pub(crate) fn new_shared(key: &[u8]) -> Self {
        Replica { is_shared: true, ..Replica::new(key, 0) }
    }

    /// Whether this is the shared key with these bytes.
    pub(crate) fn is_shared_key(&self, key: &[u8]) -> bool {
        self.is_shared && *self.id == *key
    }

    /// Hold the result of a write in place of the last one. Hosts have seen different writes, so a
    /// shared key has no history.
    pub(crate) fn set_shared_entry(&mut self, entry: &Entry<'_>, hasher: &KeyHasher) {
        self.log = Log::default();
        self.log.append(entry, false, hasher);
        self.advance_to(entry.version);
    }

    /// The entry of a shared key. `None`: it has not arrived completely.
    pub(crate) fn shared_entry(&self) -> Option<Entry<'_>> {
        if self.is_shared { self.log.after(0).next() } else { None }
    }

    /// The contents of that entry.
    pub(crate) fn shared(&self) -> Option<SharedValue<'_>> {
        SharedValue::of(&self.shared_entry()?)
    }

    /// The version of a shared key, and the number that decides between equal versions. Of two
    /// writes, the one with the greater pair wins.
    pub(crate) fn order(&self) -> (u64, u64) {
        self.shared_entry().map_or((0, 0), |entry| order(&self.id, &entry))
    }

    /// Compare this shared key with that of a peer. `theirs` contains the numbers of its digest
    /// line. A sketch has only the version. `None`: the peer does not hold the key.
    pub(crate) fn compare(&self, theirs: Option<(u64, u64)>, is_sketch: bool) -> Ordering {
        let (version, tie) = self.order();
        match theirs {
            Some((_, theirs)) if is_sketch => version.cmp(&theirs),
            Some((their_tie, theirs)) => (version, tie).cmp(&(theirs, their_tie)),
            None => version.cmp(&0),
        }
    }

    /// The two numbers in the digest line of this copy.
    pub(crate) fn line(&self) -> (u64, u64) {
        if self.is_shared {
            let (version, tie) = self.order();
            return (tie, version);
        }
        self.reached()
    }
}

/// The [order](Replica::order) of a write.
pub(crate) fn order(key: &[u8], entry: &Entry<'_>) -> (u64, u64) {
    (entry.version, tie(key, entry))
}
