//! Retention of the shared keys that hosts eventually forget: deleted keys, and keys with an expiry
//! time, after which hosts hide the value.
//!
//! A deleted key is kept as a tombstone, so that hosts that missed the delete learn of it. Every
//! host keeps the same fixed number of the newest tombstones, regardless of their age. It keeps
//! that number of the last written keys with a TTL, which are the *recent* ones. An *older* key
//! stays while it ends after the oldest recent one was written, so a live key is never forgotten.
//! No rule reads a clock. So hosts that are in sync forget the same keys, and do not send them to
//! each other.

use alloc::collections::BTreeSet;
use core::ops::{Range, RangeInclusive};

use crate::shared::key::Withheld;
use crate::wire::shared::{SharedValue, time_of};
use crate::wire::short::ShortId;

/// The typical memory of a key without a value, if it has no TTL, and if it has one.
const DELETED_BYTES: usize = 130;
const EXPIRED_BYTES: usize = 230;

/// The properties of a shared key that determine when hosts forget it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Retention {
    version: u64,
    /// The expiry time, or 0 if the key has no TTL.
    end_ms: u64,
    has_value: bool,
    withheld: Option<Withheld>,
}

impl Retention {
    pub(crate) fn new(version: u64, shared: &SharedValue<'_>, withheld: Option<Withheld>) -> Self {
        let has_value = shared.value.is_some();
        Retention { version, end_ms: shared.expiry_ms(), has_value, withheld }
    }

    /// Whether the key has a value and no TTL, and is gossiped. Hosts never forget such a key.
    pub(crate) const fn is_permanent(&self) -> bool {
        self.has_value && self.end_ms == 0 && self.withheld.is_none()
    }

    /// The key's item for the lists of [`Remembered`], if it has a TTL and is gossiped.
    fn ranked(&self, short: ShortId) -> Option<Expiring> {
        (self.end_ms > 0 && self.withheld.is_none()).then_some(self.expiring(short))
    }

    const fn expiring(&self, short: ShortId) -> Expiring {
        Expiring { end_ms: self.end_ms, version: self.version, short }
    }
}

/// A key with a TTL. These sort by their expiry times.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Expiring {
    pub(crate) end_ms: u64,
    pub(crate) version: u64,
    pub(crate) short: ShortId,
}

impl Expiring {
    /// The keys that expire between two times, given in either order. The earlier time is
    /// exclusive, and the later one inclusive.
    fn between(one_ms: u64, other_ms: u64) -> Range<Self> {
        let after = |ms: u64| Expiring { end_ms: ms.saturating_add(1), version: 0, short: 0 };
        after(one_ms.min(other_ms))..after(one_ms.max(other_ms))
    }

    const fn by_version(self) -> ByVersion {
        ByVersion { version: self.version, short: self.short, end_ms: self.end_ms }
    }
}

/// The fields of `Expiring`, reordered to sort by version.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct ByVersion {
    version: u64,
    short: ShortId,
    end_ms: u64,
}

impl ByVersion {
    const fn by_end(self) -> Expiring {
        Expiring { end_ms: self.end_ms, version: self.version, short: self.short }
    }
}

/// Keys with a TTL, in both orders.
#[derive(Debug, Default)]
struct ExpiringKeys {
    by_version: BTreeSet<ByVersion>,
    by_end: BTreeSet<Expiring>,
}

impl ExpiringKeys {
    fn len(&self) -> usize {
        self.by_end.len()
    }

    fn insert(&mut self, key: Expiring) {
        self.by_version.insert(key.by_version());
        self.by_end.insert(key);
    }

    fn remove(&mut self, key: Expiring) -> bool {
        self.by_version.remove(&key.by_version()) && self.by_end.remove(&key)
    }

    fn oldest(&self) -> Option<Expiring> {
        self.by_version.first().map(|key| key.by_end())
    }

    fn newest(&self) -> Option<Expiring> {
        self.by_version.last().map(|key| key.by_end())
    }
}

/// Short ids, sorted by a version or by a time.
type Sorted = BTreeSet<(u64, ShortId)>;

/// An index of the deleted and the expiring shared keys, in the order in which they are forgotten.
#[derive(Debug, Default)]
pub(crate) struct Remembered {
    /// The number of keys that each list keeps.
    max: usize,
    /// The number of keys with a value and no TTL, which are never forgotten.
    pub(crate) permanent: u64,
    /// The deleted keys that had no TTL, sorted by version.
    deleted: Sorted,
    /// The last written keys with a TTL. They stay here when deleted, so that short-lived keys do
    /// not displace the tombstones in `deleted`.
    recent: ExpiringKeys,
    /// The other keys with a TTL. There are none unless `recent` is full.
    older: ExpiringKeys,
    /// The number of the recent and the older keys that expire after `counted_ms`.
    running: u64,
    counted_ms: u64,
    /// The keys with a TTL that have a value, withheld or not.
    values: BTreeSet<Expiring>,
    /// The keys that are [`Withheld::Ahead`], sorted by version.
    ahead: Sorted,
    /// The keys that are [`Withheld::Dead`], sorted by version.
    dead: Sorted,
}

impl Remembered {
    pub(crate) fn new(max: usize) -> Self {
        Remembered { max, ..Remembered::default() }
    }

    /// Records that a key has changed from `before` to `after`.
    pub(crate) fn change(
        &mut self,
        short: ShortId,
        before: Option<Retention>,
        after: Option<Retention>,
    ) {
        if before == after {
            return;
        }
        if let Some(before) = before {
            self.set_listed(short, before, false);
        }
        if let Some(after) = after {
            self.set_listed(short, after, true);
        }
        let [before, after] = [before, after].map(|it| it?.ranked(short));
        if before != after {
            self.rank(before, after);
        }
    }

    fn rank(&mut self, before: Option<Expiring>, after: Option<Expiring>) {
        if let Some(key) = before {
            self.running -= u64::from(key.end_ms > self.counted_ms);
            if !self.recent.remove(key) {
                self.older.remove(key);
            } else if let Some(next) = self.older.newest() {
                self.older.remove(next);
                self.recent.insert(next);
            }
        }
        if let Some(key) = after {
            self.running += u64::from(key.end_ms > self.counted_ms);
            self.recent.insert(key);
            if self.recent.len() > self.max
                && let Some(oldest) = self.recent.oldest()
            {
                self.recent.remove(oldest);
                self.older.insert(oldest);
            }
        }
    }

    /// Adds a key to the lists that it belongs on, or removes it from them.
    fn set_listed(&mut self, short: ShortId, retention: Retention, is_listed: bool) {
        let Retention { version, end_ms, has_value, withheld } = retention;
        if end_ms > 0 && has_value {
            set(&mut self.values, retention.expiring(short), is_listed);
        }
        match withheld {
            Some(Withheld::Ahead) => set(&mut self.ahead, (version, short), is_listed),
            Some(Withheld::Dead) => set(&mut self.dead, (version, short), is_listed),
            None if end_ms > 0 => {}
            None if !has_value => set(&mut self.deleted, (version, short), is_listed),
            None if is_listed => self.permanent += 1,
            None => self.permanent -= 1,
        }
    }

    /// Returns the oldest of the recently written keys, if there are at least `len`. These are the
    /// keys with a TTL, or the deleted ones if `end_ms` is 0.
    fn oldest(&self, end_ms: u64, len: usize) -> Option<(u64, ShortId)> {
        if end_ms > 0 {
            let oldest = self.recent.oldest().filter(|_| self.recent.len() >= len);
            oldest.map(|key| (key.version, key.short))
        } else if self.deleted.len() >= len {
            self.deleted.first().copied()
        } else {
            None
        }
    }

    /// The time at which the oldest recent key was written. Older keys that end by then have
    /// expired, whatever the clock of this host says.
    fn horizon_ms(&self) -> u64 {
        self.recent.oldest().map_or(0, |oldest| time_of(oldest.version))
    }

    /// Returns whether a write would be gossiped rather than forgotten immediately.
    pub(crate) fn would_keep(&self, short: ShortId, retention: Retention) -> bool {
        // Equality counts, because the write may replace the oldest key itself with the same
        // version.
        let is_recent = || {
            let oldest = self.oldest(retention.end_ms, self.max);
            self.max > 0 && oldest.is_none_or(|oldest| oldest <= (retention.version, short))
        };
        retention.is_permanent() || is_recent() || retention.end_ms > self.horizon_ms()
    }

    /// The number of keys whose TTL has not ended at `now_ms`, deleted or not.
    pub(crate) fn running_at(&self, now_ms: u64) -> u64 {
        let passed = self.gossiped_between(self.counted_ms, now_ms).count() as u64;
        if now_ms > self.counted_ms { self.running - passed } else { self.running + passed }
    }

    /// Like [`running_at`](Remembered::running_at). The next count continues from here.
    pub(crate) fn count_running(&mut self, now_ms: u64) -> u64 {
        self.running = self.running_at(now_ms);
        self.counted_ms = now_ms;
        self.running
    }

    /// Returns the version that a delete or an expiring write must exceed in order not to be
    /// forgotten immediately. Returns 0 if its list has room.
    pub(crate) fn floor(&self, end_ms: u64) -> u64 {
        self.oldest(end_ms, self.max).map_or(0, |(version, _)| version)
    }

    /// Returns the highest version in the list for this expiry time, if that list is at least half
    /// full. Otherwise returns 0.
    pub(crate) fn newest_if_crowded(&self, end_ms: u64) -> u64 {
        if self.oldest(end_ms, self.max / 2).is_none() {
            return 0;
        }
        match end_ms {
            0 => self.deleted.last().map_or(0, |(version, _)| *version),
            _ => self.recent.newest().map_or(0, |newest| newest.version),
        }
    }

    /// Returns the next key to forget, with its version.
    pub(crate) fn surplus(&self) -> Option<(u64, ShortId)> {
        match self.older.by_end.first() {
            Some(key) if key.end_ms <= self.horizon_ms() => Some((key.version, key.short)),
            _ => self.oldest(0, self.max.saturating_add(1)),
        }
    }

    /// The number of keys that are [`Withheld::Ahead`].
    pub(crate) fn ahead_len(&self) -> usize {
        self.ahead.len()
    }

    pub(super) fn ahead(&self) -> impl Iterator<Item = ShortId> {
        self.ahead.iter().map(|(_, short)| *short)
    }

    /// The number of keys that are [`Withheld::Dead`], and the newest of them.
    pub(crate) fn dead(&self) -> Option<(usize, ShortId)> {
        self.dead.last().map(|(_, short)| (self.dead.len(), *short))
    }

    /// The keys that are [`Withheld::Dead`], and have one of these versions.
    pub(super) fn dead_in(&self, versions: RangeInclusive<u64>) -> impl Iterator<Item = ShortId> {
        let places = (*versions.start(), 0)..=(*versions.end(), ShortId::MAX);
        self.dead.range(places).map(|(_, short)| *short)
    }

    /// The lowest version among the keys that are [`Withheld::Ahead`], and its key.
    pub(crate) fn first_ahead(&self) -> Option<(u64, ShortId)> {
        self.ahead.first().copied()
    }

    /// The approximate memory of the keys without a value, in bytes.
    pub(crate) fn valueless_memory(&self) -> usize {
        let with_ttl = self.recent.len() + self.older.len();
        DELETED_BYTES * self.deleted.len()
            + EXPIRED_BYTES * with_ttl.saturating_sub(self.values.len())
    }

    /// Whether any value has a TTL.
    pub(crate) fn has_expiries(&self) -> bool {
        !self.values.is_empty()
    }

    /// Returns the values that expire between two times, given in either order. The earlier time is
    /// exclusive, and the later one inclusive.
    pub(crate) fn expiring_between(&self, one: u64, other: u64) -> impl Iterator<Item = Expiring> {
        self.values.range(Expiring::between(one, other)).copied()
    }

    /// Like [`expiring_between`](Remembered::expiring_between), for the gossiped keys that have no
    /// value.
    pub(crate) fn valueless_between(&self, one: u64, other: u64) -> impl Iterator<Item = Expiring> {
        self.gossiped_between(one, other).filter(|key| !self.values.contains(key))
    }

    fn gossiped_between(&self, one: u64, other: u64) -> impl Iterator<Item = Expiring> {
        let range = Expiring::between(one, other);
        self.older.by_end.range(range.clone()).chain(self.recent.by_end.range(range)).copied()
    }
}

/// Adds an item to a list, or removes it.
fn set<T: Ord>(list: &mut BTreeSet<T>, item: T, is_listed: bool) {
    if is_listed {
        list.insert(item);
    } else {
        list.remove(&item);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn retention(version: u64, end_ms: u64, has_value: bool) -> Retention {
        Retention { version, end_ms, has_value, withheld: None }
    }

    /// The version of a write at this time.
    const fn at(time_ms: u64) -> u64 {
        time_ms << crate::wire::shared::HASH_BITS
    }

    #[test]
    fn deleted_and_expiring_keys_have_separate_limits() {
        let mut all = Remembered::new(1);
        all.change(1, None, Some(retention(at(10), 0, false)));
        all.change(2, None, Some(retention(at(20), 500, true)));
        all.change(3, None, Some(retention(at(30), 0, true)));
        assert_eq!((all.permanent, all.surplus()), (1, None));
        assert!(!all.would_keep(4, retention(at(9), 0, false)), "the delete is older");
        assert!(all.would_keep(4, retention(at(11), 0, false)));
        assert!(!all.would_keep(4, retention(at(11), 20, false)), "it has ended");
        assert!(all.would_keep(4, retention(at(11), 21, false)), "it may be live");
        assert!(all.would_keep(4, retention(at(1), 0, true)), "hosts never forget it");

        all.change(4, None, Some(retention(at(499), 900, true)));
        assert_eq!(all.surplus(), None);
        all.change(5, None, Some(retention(at(500), 600, true)));
        assert_eq!(all.surplus(), Some((at(20), 2)));
        assert_eq!([599, 600, 499, 900].map(|now_ms| all.count_running(now_ms)), [2, 1, 3, 0]);
    }

    /// Two hosts can delete a key at the same time. Then the versions of the deletes can be equal.
    #[test]
    fn the_oldest_delete_can_be_replaced_by_one_of_the_same_version() {
        let mut all = Remembered::new(1);
        all.change(7, None, Some(retention(5, 0, false)));
        assert!(all.would_keep(7, retention(5, 0, false)));
        assert!(!all.would_keep(6, retention(5, 0, false)), "it would be forgotten first");
    }
}
