//! Detection of batches that block a compaction.
//!
//! A batch stays in the log as a whole while any of its values is current. Another of its keys may
//! have been deleted since. If a compaction removed that tombstone, the batch would resurrect the
//! key. Such a batch is *blocking*: a compaction must stop before the tombstone.
//!
//! So before it compacts, the owner rewrites the current values of blocking batches as new entries.
//! Other hosts need no such check. A copy compacts only after it has received all entries before
//! the compaction, which include the rewritten values.

use alloc::collections::BTreeSet;

use crate::maps::log::Log;
use crate::maps::log::index::KeyHasher;
use crate::maps::log::subject::Subject;
use crate::wire::entry::{Body, Op};

impl Log {
    /// Returns the highest version, at most `up_to`, up to which the log can safely be compacted,
    /// and the versions of the batches that block a compaction up to `up_to`.
    pub(crate) fn compactable(&self, up_to: u64, hasher: &KeyHasher) -> (u64, BTreeSet<u64>) {
        let (mut end, mut blocking) = (up_to, BTreeSet::new());
        if !self.has_batches() {
            return (end, blocking);
        }
        for entry in self.after(0).filter(|entry| matches!(entry.body, Body::Batch(_))) {
            let values = || entry.ops().filter(|op| op.value.is_some());
            let is_live = |op: Op<'_>| self.is_newest(Subject::Key(op.key), entry.version, hasher);
            if !values().any(is_live) {
                continue;
            }
            let newest = values().filter_map(|op| self.get(op.key, hasher));
            let deletion =
                newest.filter(|update| update.value.is_none() && update.version <= up_to);
            if let Some(first) = deletion.map(|update| update.version).min() {
                end = end.min(first - 1);
                blocking.insert(entry.version);
            }
        }
        (end, blocking)
    }
}
