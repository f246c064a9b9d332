//! The records that a host knows, but that are in none of its packs. A newcomer would not get them.
//!
//! That happens when a program deletes or overwrites a pack, and when a writer dies while its
//! records move between packs. Usually the new pack is just still under way.

use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::totals::record::Record;

#[derive(Debug, Default)]
pub(super) struct Strays {
    /// Each record, and whether the last call of [`overdue`](Strays::overdue) has seen it.
    all: Vec<(Arc<Record>, bool)>,
    /// The outdated records that a stray has replaced, since and before the last repair. Their
    /// packs must stay until the stray is in one.
    replaced: [Vec<Arc<Record>>; 2],
}

impl Strays {
    /// Lists a record, unless it is in a pack. It may be listed already.
    pub(super) fn note(&mut self, record: Arc<Record>) {
        if Arc::weak_count(&record) == 0 {
            self.all.push((record, false));
        }
    }

    /// Whether the list should be pruned before it grows.
    pub(super) const fn is_full(&self) -> bool {
        self.all.len() == self.all.capacity() && !self.all.is_empty()
    }

    pub(super) fn keep_replaced(&mut self, records: impl Iterator<Item = Arc<Record>>) {
        self.replaced[0].extend(records.filter(|record| Arc::weak_count(record) > 0));
    }

    /// Records that the overdue strays are in packs.
    pub(super) fn on_packed(&mut self) {
        self.replaced[1] = core::mem::take(&mut self.replaced[0]);
    }

    /// Forgets the records that are outdated, or in a pack again.
    pub(super) fn prune(&mut self, is_newest: impl Fn(&Arc<Record>) -> bool) {
        self.all.retain(|(record, _)| Arc::weak_count(record) == 0 && is_newest(record));
        self.all.reserve(self.all.len());
        self.all.shrink_to(4 * self.all.len());
    }

    pub(super) fn all(&self) -> Vec<Arc<Record>> {
        self.all.iter().map(|(record, _)| record.clone()).collect()
    }

    /// Returns the records that were strays at the last call too.
    pub(super) fn overdue(&mut self) -> Vec<Arc<Record>> {
        let old = |(it, is_old): &mut (Arc<Record>, bool)| {
            core::mem::replace(is_old, true).then(|| it.clone())
        };
        self.all.iter_mut().filter_map(old).collect()
    }
}
