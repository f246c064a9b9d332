//! The writes of a [search](super::storage_search), and which of them a new process must have.

use std::collections::BTreeMap;

/// For each key, the number of a write. Writes are numbered in the order of their times.
pub(super) type Writes = BTreeMap<String, u64>;

#[derive(Debug, Default)]
pub(super) struct Model {
    /// The number of the last delete of each key, whether or not its call has succeeded.
    pub(super) deleted: Writes,
    /// The writes whose calls have succeeded. They survive the end of all processes.
    pub(super) saved: Writes,
    /// The writes that survive a power cut.
    pub(super) synced: Writes,
    /// The totals to which each slot has added. Peers may have these adds.
    pub(super) slots: BTreeMap<String, Vec<String>>,
}

impl Model {
    /// Checks that the `found` values are those of the `due` writes, or of later ones.
    pub(super) fn check(&self, found: &Writes, due: &Writes) {
        for (key, number) in due {
            match found.get(key) {
                Some(found) => assert!(found >= number, "{key} is back at {found}, not {number}"),
                None => assert!(self.deleted.get(key) >= Some(number), "{key} is lost"),
            }
        }
    }
}

/// Adds the `newer` writes to `writes`.
pub(super) fn raise(writes: &mut Writes, newer: &Writes) {
    for (key, number) in newer {
        let known = writes.entry(key.clone()).or_default();
        *known = (*known).max(*number);
    }
}
