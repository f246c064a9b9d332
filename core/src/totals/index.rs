//! The newest records that a host has seen, by the names of their totals. A *total* is a counter
//! that expires at the end of a time *window*. A *record* holds one *fact* about it: a *share* (one
//! writer's part of the sum) or a *clear* (a reset).
//!
//! Records merge as in a CRDT. So one can arrive twice or late, and it stays in the index when the
//! shared key that has brought it, its *pack*, disappears.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::hash::BuildHasher as _;
use core::slice;

use hashbrown::HashTable;

use crate::maps::log::index::KeyHasher;
use crate::totals::clears::Clears;
use crate::totals::record::{Clear, Fact, Name, Reach, RecordId, TotalRecord, weight};
use crate::totals::records::Records;
use crate::totals::share::Share;
use crate::totals::total::Total;

/// How often a record is checked again that seems expired, while the host's clock may be wrong.
const RECHECK_MS: u64 = 10_000;

/// A review visits all totals. So there is this much time between two, however often a host ticks.
const REVIEW_MS: u64 = 900;

#[derive(Debug, Default)]
pub(super) struct TotalsIndex {
    totals: HashTable<Total>,
    hasher: KeyHasher,
    clears: Clears,
    pub(super) records: Records,
    /// How much all shares count towards their limit. One with a long name counts several times.
    weight: usize,
    /// The number of totals that had ended at the last review, and are still kept.
    ended: usize,
    ended_weight: usize,
    /// The time from which [`review`](TotalsIndex::review) has work to do.
    due_ms: u64,
    reviewed_ms: u64,
    /// Spare memory for a merge.
    line: Vec<Share>,
    replaced: Vec<RecordId>,
}

impl TotalsIndex {
    pub(super) fn new(hasher: KeyHasher) -> Self {
        TotalsIndex { hasher, due_ms: u64::MAX, ..TotalsIndex::default() }
    }

    /// The number of totals, without those that had ended at the last review.
    pub(super) fn len(&self) -> usize {
        self.totals.len().saturating_sub(self.ended)
    }

    /// How much the records count towards the limit on shares, without ended totals. A clear counts
    /// half, because it takes less room than a share.
    pub(super) const fn weight(&self) -> usize {
        self.weight.saturating_sub(self.ended_weight) + self.clears.weight() / 2
    }

    pub(super) const fn clears(&self) -> &Clears {
        &self.clears
    }

    pub(super) fn get(&self, name: &[u8]) -> Option<&Total> {
        self.totals.find(self.hasher.hash_one(name), |total| total.name() == name)
    }

    /// The totals that start with a prefix.
    pub(super) fn below(&self, prefix: &[u8]) -> impl Iterator<Item = &Total> {
        self.totals.iter().filter(|total| total.name().starts_with(prefix))
    }

    /// Merges a share or a clear into the index. Returns the id of its record, if the host still
    /// needs that. `is_packed` is whether it comes from a pack that the host keeps.
    pub(super) fn merge(
        &mut self,
        name: Name<'_>,
        fact: Fact,
        is_packed: bool,
    ) -> Option<RecordId> {
        let joined = match (self.clear_of(name, fact), fact) {
            (Some((stronger, clear)), _) => {
                let name = stronger.name();
                let record = self.clears.join(name, clear, &mut self.records, &mut self.replaced);
                slice::from_ref(record)
            }
            (None, Fact::Clear(clear)) => {
                let clear = self.apply(name.whole, clear);
                self.due_ms = self.due_ms.min(clear.keep_ms);
                let record = self.clears.join(name, clear, &mut self.records, &mut self.replaced);
                slice::from_ref(record)
            }
            (None, Fact::Share(share)) => {
                let hash = |name: &[u8]| self.hasher.hash_one(name);
                let is_it = |total: &Total| total.name() == name.whole;
                let entry = self.totals.entry(hash(name.whole), is_it, |it| hash(it.name()));
                let total = entry.or_insert_with(|| Total::new(name.whole)).into_mut();
                let shares = total.shares().len();
                let windows = total.sums().len();
                let line = total.merge(
                    name.prefix_len,
                    share,
                    &mut self.records,
                    &mut self.line,
                    &mut self.replaced,
                );
                self.weight += weight(name.whole) * total.shares().len();
                self.weight -= weight(name.whole) * shares;
                // A further window may overlap with the others, which the next review must check.
                let may_race = total.sums().len() > windows.max(1);
                self.due_ms = if may_race { 0 } else { self.due_ms.min(share.window.end_ms) };
                &total.shares()[line]
            }
        };
        let mut id = joined.iter().find(|it| it.fact == fact).map(|it| it.id);
        if is_packed && let Some(id) = id {
            self.records.on_packed(id);
        }
        // A merge can make *orphans*: records in no pack. The records that they replace must stay
        // until the periodic repair has written the orphans into packs.
        let mut has_orphan = false;
        for record in joined {
            has_orphan |= self.records.list_if_orphan(record.id);
        }
        if has_orphan && is_packed && id.is_none() {
            // An orphan has replaced the new fact itself.
            let new = self.records.create(name.whole.into(), name.prefix_len, fact).id;
            self.records.on_packed(new);
            self.replaced.push(new);
            id = Some(new);
        }
        for old in self.replaced.drain(..) {
            if has_orphan {
                self.records.remove_after_repair(old);
            } else {
                self.records.remove(old);
            }
        }
        id
    }

    /// Returns a known clear that makes a fact needless, and a version of that clear which lasts as
    /// long as the fact.
    fn clear_of(&self, name: Name<'_>, fact: Fact) -> Option<(Arc<TotalRecord>, Clear)> {
        let (record, clear) = self.clears.strongest(name.whole)?;
        let keep_ms = match fact {
            Fact::Share(share) if share.window.stamp < clear.before => share.keep_ms,
            Fact::Clear(it) if it.reach < clear.reach && it.before <= clear.before => it.keep_ms,
            Fact::Share(_) | Fact::Clear(_) => return None,
        };
        Some((record.clone(), Clear { keep_ms, ..clear }))
    }

    /// Drops the records that a clear ends. Returns the clear, with `keep_ms` raised to theirs.
    fn apply(&mut self, name: &[u8], clear: Clear) -> Clear {
        let Clear { reach, before, mut keep_ms } = clear;
        if self.clears.get(name, reach).is_some_and(|known| before <= known.before) {
            return clear;
        }
        let mut clear_total = |total: &mut Total| {
            let dropped = total.drop_windows(&mut self.records, |it| {
                let is_gone = it.window.stamp < before;
                if is_gone {
                    keep_ms = keep_ms.max(it.keep_ms);
                }
                is_gone
            });
            self.weight -= dropped * weight(total.name());
        };
        if reach == Reach::Prefix {
            self.totals.retain(|total| {
                if !total.name().starts_with(name) {
                    return true;
                }
                clear_total(total);
                !total.shares().is_empty()
            });
            self.clears.drop_where(&mut self.records, |whole, it| {
                let is_gone =
                    it.reach == Reach::Name && it.before <= before && whole.starts_with(name);
                if is_gone {
                    keep_ms = keep_ms.max(it.keep_ms);
                }
                is_gone
            });
            self.due_ms = 0;
        } else if let Ok(mut entry) =
            self.totals.find_entry(self.hasher.hash_one(name), |total| total.name() == name)
        {
            clear_total(entry.get_mut());
            if entry.get().shares().is_empty() {
                entry.remove();
            }
        }
        Clear { keep_ms, ..clear }
    }

    /// Drops the expired records, and extends the life of the shares from [`Total::prolonged`].
    /// `has_expired` gets the start and the expiry time of a record.
    pub(super) fn review(&mut self, now_ms: u64, has_expired: impl Fn(u64, u64) -> bool) {
        if now_ms < self.due_ms || now_ms.abs_diff(self.reviewed_ms) < REVIEW_MS {
            return;
        }
        self.reviewed_ms = now_ms;
        let mut due_ms = u64::MAX;
        let mut prolonged = Vec::new();
        let mut is_gone = |start_ms, end_ms, expiry_ms| {
            let is_gone = expiry_ms <= now_ms && has_expired(start_ms, expiry_ms);
            if !is_gone {
                let next_ms = [end_ms, expiry_ms].into_iter().find(|at| now_ms < *at);
                due_ms = due_ms.min(next_ms.unwrap_or(now_ms + RECHECK_MS));
            }
            is_gone
        };
        self.ended = 0;
        self.ended_weight = 0;
        self.totals.retain(|total| {
            let dropped = total.drop_windows(&mut self.records, |it| {
                is_gone(it.window.start_ms, it.window.end_ms, it.expiry_ms())
            });
            self.weight -= dropped * weight(total.name());
            if total.sums().len() > 1 {
                prolonged.extend(total.prolonged(now_ms));
            }
            let last = total.sums().last();
            if last.is_some_and(|it| it.window.end_ms <= now_ms) {
                self.ended += 1;
                self.ended_weight += total.shares().len() * weight(total.name());
            }
            last.is_some()
        });
        self.clears.drop_expired(&mut self.records, |it| {
            is_gone(it.before.min(it.keep_ms), 0, Fact::Clear(it).expiry_ms())
        });
        if self.totals.len() <= self.totals.capacity() / 4 {
            self.totals.shrink_to(2 * self.totals.len(), |it| self.hasher.hash_one(it.name()));
        }
        self.records.shrink();
        self.due_ms = due_ms;
        for (record, share) in prolonged {
            self.merge(record.name(), Fact::Share(share), false);
        }
    }
}
