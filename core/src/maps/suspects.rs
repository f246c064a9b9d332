//! The entries of a copy that its owner may have deleted. After a compaction, a peer sends a *keep
//! list* of the versions that still exist, and the copy's entries are checked against it.

use alloc::collections::BTreeMap;

/// The entries of a copy that were missing from a keep list, stored as ranges of versions.
///
/// Every entry between two ranges was in a keep list. A repeated check skips each range in one
/// step, so its cost is bounded by the length of its keep list.
#[derive(Clone, Debug, Default)]
pub(crate) struct Suspects {
    /// The last version of each range, by its first version.
    ranges: BTreeMap<u64, u64>,
}

impl Suspects {
    pub(crate) fn is_empty(&self) -> bool {
        self.ranges.is_empty()
    }

    pub(crate) fn contains(&self, version: u64) -> bool {
        self.range_of(version).is_some()
    }

    /// Returns the range that contains this version, as its first and its last version.
    pub(crate) fn range_of(&self, version: u64) -> Option<(u64, u64)> {
        let (first, last) = self.ranges.range(..=version).next_back()?;
        (version <= *last).then_some((*first, *last))
    }

    /// Adds an inclusive range, replacing the ranges that start inside it. Those must also end
    /// inside it.
    pub(crate) fn add(&mut self, (first, last): (u64, u64)) {
        while let Some((&inner, _)) = self.ranges.range(first..=last).next() {
            self.ranges.remove(&inner);
        }
        self.ranges.insert(first, last);
    }
}
