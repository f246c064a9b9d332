//! The writes of a [search](super::storage_search), and which of them a new process must have.

use std::collections::BTreeMap;

/// For each key, the number of a write. Writes are numbered in the order of their times.
pub(super) type Writes = BTreeMap<String, u64>;

const REPLACED: &str = " without the value ";

/// The name under which [`Writes`] has the write whose process has replaced this value.
pub(super) fn replaced(key: &str, number: u64) -> String {
    format!("{key}{REPLACED}{number}")
}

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
    /// Whether a value may return if no process that has deleted its key had that value. Only the
    /// delete itself holds against such a value, so it returns once hosts have forgotten that.
    pub(super) allows_unseen_values: bool,
}

impl Model {
    /// Checks that the `found` values are those of the `due` writes, or of later ones.
    pub(super) fn check(&self, found: &Writes, due: &Writes) {
        for (key, number) in found {
            let replacement = due.get(&replaced(key, *number));
            assert_eq!(replacement, None, "{key} is back at {number}, which a write has replaced");
        }
        for (key, number) in due.iter().filter(|(key, _)| !key.contains(REPLACED)) {
            let is_deleted = self.deleted.get(key) >= Some(number);
            match found.get(key) {
                // Excuse: Forgotten deletes.
                Some(_) if is_deleted && self.allows_unseen_values => {}
                Some(found) => assert!(found >= number, "{key} is back at {found}, not {number}"),
                None => assert!(is_deleted, "{key} is lost"),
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
