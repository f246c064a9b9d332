//! Finds out how far a log can be compacted.
//!
//! A batch stays whole while one of its values is the newest of its key. Another of its keys may
//! have been deleted since. If a compaction removed that tombstone, the batch would bring the
//! deleted key back. Such a batch is *tangled*, and a compaction must stop before the tombstone.
//!
//! So before the owner compacts, it writes the remaining values of tangled batches again. Then no
//! batch is in the way. Only the owner does this. A copy compacts only when it has everything that
//! came before the compaction. So its log is then the same as the owner's was.

use alloc::collections::BTreeSet;

use crate::log::Log;
use crate::log::index::KeyHasher;
use crate::log::subject::Subject;
use crate::wire::entry::{Body, Op};

impl Log {
    /// The version up to which the log can be compacted as it is, at most `up_to`, and the versions
    /// of the tangled batches that are in the way.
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
