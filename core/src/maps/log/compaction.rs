//! Removes the entries that a log no longer needs: replaced values and tombstones.
//!
//! A batch stays in the log as a whole while any of its values is current. Another of its keys may
//! have been deleted since. If a compaction removed that tombstone, the batch would resurrect the
//! key. Such a batch is *blocking*: a compaction must stop before the tombstone.
//!
//! So before it compacts, the owner rewrites the current values of blocking batches as new entries.
//! Other hosts need no such check. A copy compacts only after it has received all entries before
//! the compaction, which include the rewritten values.

use alloc::collections::BTreeSet;
use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::maps::log::index::KeyHasher;
use crate::maps::log::subject::{Subject, survives_compaction};
use crate::maps::log::{EntryStore, Log};
use crate::wire::entry::{Body, Entry, Op};
use crate::wire::reserved::is_reserved;

impl Log {
    /// Returns the highest version, at most `up_to`, up to which the log can safely be compacted,
    /// and the versions of the batches that block a compaction up to `up_to`.
    pub(crate) fn compactable(&self, up_to: u64, hasher: &KeyHasher) -> (u64, BTreeSet<u64>) {
        let mut end = up_to;
        let mut blocking = BTreeSet::new();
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

    /// Returns the entries that a compaction up to `up_to` removes: replaced entries, tombstones
    /// and evictions.
    pub(crate) fn removable<'a>(
        &'a self,
        up_to: u64,
        hasher: &'a KeyHasher,
    ) -> impl Iterator<Item = Entry<'a>> {
        let stays = |entry: &Entry<'_>| {
            let mut stays = matches!(entry.body, Body::Leave);
            Subject::each(entry, |subject, op| {
                stays |= survives_compaction(subject, op)
                    && self.is_newest(subject, entry.version, hasher);
            });
            stays
        };
        let has_dead = self.counts.dead > 0;
        let upto = self.after(0).take_while(move |entry| entry.version <= up_to && has_dead);
        upto.filter(move |entry| !stays(entry))
    }

    /// Compacts the log up to version `up_to`. Returns the highest version of a removed tombstone,
    /// or 0. A reader whose cursor is older than that version may have missed a delete.
    pub(crate) fn compact(&mut self, up_to: u64, hasher: &KeyHasher) -> u64 {
        if self.counts.dead == 0 {
            return 0;
        }
        if self.counts.batches.is_empty()
            && let EntryStore::Large(index) = &mut self.store
        {
            return Arc::make_mut(index).compact(&mut self.counts, up_to, hasher);
        }
        let mut deleted = 0;
        let mut removed: Vec<u64> = Vec::new();
        for entry in self.removable(up_to, hasher) {
            removed.push(entry.version);
            let is_tombstone = |op: Op<'_>| {
                let subject = Subject::Key(op.key);
                op.value.is_none()
                    && !is_reserved(op.key)
                    && self.is_newest(subject, entry.version, hasher)
            };
            if entry.ops().any(is_tombstone) {
                deleted = entry.version;
            }
        }
        self.remove(&removed, hasher);
        deleted
    }

    /// Removes replaced entries, but keeps the tombstone of each deleted key. This never changes
    /// the visible map, even if the log is incomplete.
    ///
    /// A large log is left alone unless replaced entries make up more than an eighth of it.
    /// Otherwise a peer could trigger a full scan with each small update.
    pub(crate) fn drop_superseded(&mut self, hasher: &KeyHasher) {
        if let EntryStore::Large(index) = &self.store
            && index.superseded() <= index.len() / 8
        {
            return;
        }
        let is_superseded = |entry: &Entry<'_>| {
            let mut is_newest = matches!(entry.body, Body::Leave);
            Subject::each(entry, |subject, _| {
                is_newest |= self.is_newest(subject, entry.version, hasher);
            });
            !is_newest
        };
        let removed: Vec<u64> =
            self.after(0).filter(is_superseded).map(|entry| entry.version).collect();
        self.remove(&removed, hasher);
    }

    /// Removes the entries with these versions, which are in ascending order.
    fn remove(&mut self, versions: &[u64], hasher: &KeyHasher) {
        if !versions.is_empty() {
            let mut next = versions.iter().peekable();
            self.retain(hasher, |entry| next.next_if_eq(&&entry.version).is_none());
        }
    }
}
