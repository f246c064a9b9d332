//! The clears that a host knows: at most one for each name, and one for each prefix. A *clear*
//! resets totals (expiring counters): it ends their time windows that began before a given time.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::totals::record::{Clear, Fact, Name, Reach, RecordId, TotalRecord, weight};
use crate::totals::records::Records;

#[derive(Debug, Default)]
pub(super) struct Clears {
    names: BTreeMap<Arc<[u8]>, Arc<TotalRecord>>,
    prefixes: BTreeMap<Arc<[u8]>, Arc<TotalRecord>>,
    /// The lengths of the keys in `prefixes`, and perhaps of removed keys. A lookup tries no other.
    lens: BTreeSet<usize>,
    weight: usize,
    /// The highest `before` of the clears that have expired here, until such a clear returns. If
    /// this host's clock was ahead, its peers still have them.
    expired_before: u64,
}

impl Clears {
    pub(super) const fn weight(&self) -> usize {
        self.weight
    }

    /// Returns the clear with the latest `before` that applies to a total. A prefix wins a tie.
    pub(super) fn strongest(&self, name: &[u8]) -> Option<(&Arc<TotalRecord>, Clear)> {
        let prefixes = self.lens.iter().filter_map(|len| self.prefixes.get(name.get(..*len)?));
        let all = self.names.get(name).into_iter().chain(prefixes);
        all.filter_map(|it| Some((it, it.clear()?))).max_by_key(|(_, clear)| clear.before)
    }

    /// The lowest stamp that no clear ends for a new window of a total.
    pub(super) fn lowest_stamp(&self, name: &[u8]) -> u64 {
        self.strongest(name).map_or(0, |(_, clear)| clear.before).max(self.expired_before)
    }

    pub(super) fn get(&self, name: &[u8], reach: Reach) -> Option<Clear> {
        if reach == Reach::Name { &self.names } else { &self.prefixes }.get(name)?.clear()
    }

    /// Merges a clear with the known one of its name, and returns the result. `replaced` gets the
    /// id of the outdated record.
    pub(super) fn join(
        &mut self,
        name: Name<'_>,
        new: Clear,
        records: &mut Records,
        replaced: &mut Vec<RecordId>,
    ) -> &Arc<TotalRecord> {
        let old = self.get(name.whole, new.reach);
        let Clear { before, keep_ms, .. } = old.unwrap_or(new);
        let new =
            Clear { before: before.max(new.before), keep_ms: keep_ms.max(new.keep_ms), ..new };
        if new.before == self.expired_before {
            self.expired_before = 0;
        }
        if old.is_none() {
            self.weight += weight(name.whole);
        }
        if new.reach == Reach::Prefix {
            self.lens.insert(name.whole.len());
        }
        let all = if new.reach == Reach::Name { &mut self.names } else { &mut self.prefixes };
        if old != Some(new) {
            let record = records.create(name.whole.into(), name.prefix_len, Fact::Clear(new));
            if let Some(old) = all.insert(record.whole.clone(), record) {
                replaced.push(old.id);
            }
        }
        &all[name.whole]
    }

    /// The clears of the single names that start with a prefix.
    pub(super) fn below<'a>(
        &'a self,
        prefix: &'a [u8],
    ) -> impl Iterator<Item = &'a Arc<TotalRecord>> {
        self.names.values().filter(|it| it.whole.starts_with(prefix))
    }

    pub(super) fn drop_expired(
        &mut self,
        records: &mut Records,
        mut has_expired: impl FnMut(Clear) -> bool,
    ) {
        let mut before = self.expired_before;
        self.drop_where(records, |_, clear| {
            let is_gone = has_expired(clear);
            if is_gone {
                before = before.max(clear.before);
            }
            is_gone
        });
        self.expired_before = before;
    }

    pub(super) fn drop_where(
        &mut self,
        records: &mut Records,
        mut is_gone: impl FnMut(&[u8], Clear) -> bool,
    ) {
        for all in [&mut self.names, &mut self.prefixes] {
            all.retain(|name, record| {
                let is_gone = record.clear().is_none_or(|clear| is_gone(name, clear));
                if is_gone {
                    self.weight -= weight(name);
                    records.remove(record.id);
                }
                !is_gone
            });
        }
    }
}
