//! Bookkeeping for the batch entries of a log: how many changes of each batch have not been
//! replaced yet, and the offset of each change.

use alloc::boxed::Box;
use alloc::collections::BTreeMap;
use alloc::sync::Arc;

use crate::wire::entry::{Body, Entry, Op};

/// The bookkeeping for one batch entry.
#[derive(Clone, Debug)]
pub(crate) struct BatchInfo {
    /// The number of changes (sets and deletes) that no newer entry has replaced.
    pub(crate) ops: u32,
    /// The number of sets that no newer entry has replaced.
    pub(crate) values: u32,
    /// The offset of each change in the entry. The keys ascend, so a key is found by binary search.
    offsets: Box<[u32]>,
}

/// The batches of a log, by version. Most logs have none. The map is copy-on-write.
#[derive(Clone, Debug, Default)]
pub(crate) struct Batches {
    batches: Option<Arc<BTreeMap<u64, BatchInfo>>>,
}

impl Batches {
    pub(crate) fn is_empty(&self) -> bool {
        self.batches.is_none()
    }

    pub(crate) fn count(&self) -> usize {
        self.batches.as_ref().map_or(0, |batches| batches.len())
    }

    /// Registers a new entry if it is a batch. It has `ops` changes, of which `values` are sets.
    pub(crate) fn insert(&mut self, entry: &Entry<'_>, ops: u32, values: u32) {
        if let Body::Batch(changes) = entry.body {
            let offsets = changes.offsets_in(entry.bytes).collect();
            let batches = Arc::make_mut(self.batches.get_or_insert_default());
            batches.insert(entry.version, BatchInfo { ops, values, offsets });
        }
    }

    /// Records that a newer entry replaces one change of a batch. Returns what remains of it.
    pub(crate) fn supersede(&mut self, version: u64, had_value: bool) -> &BatchInfo {
        let batches = self.batches.as_mut().map(Arc::make_mut);
        let batch = batches.and_then(|batches| batches.get_mut(&version));
        let batch = batch.expect("every batch was added");
        batch.ops -= 1;
        batch.values -= u32::from(had_value);
        batch
    }

    pub(crate) fn get(&self, version: u64) -> Option<&BatchInfo> {
        self.batches.as_ref()?.get(&version)
    }

    /// Returns whether an entry is a batch, and still the newest entry about one of its keys.
    pub(crate) fn is_needed(&self, entry: &Entry<'_>) -> bool {
        self.get(entry.version).is_some_and(|batch| batch.ops > 0)
    }

    pub(crate) fn remove(&mut self, version: u64) {
        let Some(batches) = &mut self.batches else { return };
        if !batches.contains_key(&version) {
            return;
        }
        Arc::make_mut(batches).remove(&version);
        if batches.is_empty() {
            self.batches = None;
        }
    }

    /// Returns the number of keys that an entry changes, or 1 if it is not a batch.
    pub(crate) fn len_of(&self, entry: &Entry<'_>) -> usize {
        self.get(entry.version).map_or(1, |batch| batch.offsets.len())
    }

    /// Returns the change of `key` in an entry of the log.
    #[inline]
    pub(crate) fn op<'a>(&self, entry: &Entry<'a>, key: &[u8]) -> Option<Op<'a>> {
        match entry.body {
            Body::One(op) => (op.key == key).then_some(op),
            Body::Batch(_) => {
                let batch = self.get(entry.version)?;
                let op = |offset: u32| Op::at(entry.bytes, offset as usize);
                let order = |offset: &u32| op(*offset).map_or(&[][..], |op| op.key).cmp(key);
                let at = batch.offsets.binary_search_by(order).ok()?;
                op(batch.offsets[at])
            }
            _ => None,
        }
    }
}
