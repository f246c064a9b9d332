//! Retention of the shared keys that hosts eventually forget: deleted keys, and keys with an expiry
//! time, after which hosts hide the value.
//!
//! A deleted key is kept as a tombstone, so that hosts that missed the delete learn of it. Every
//! host keeps the same fixed number of the newest tombstones, regardless of their age. Of the keys
//! with a TTL, it keeps that number of the last written, and that number of the last to expire. No
//! rule reads a clock. So hosts that are in sync forget the same keys, and do not send them to each
//! other. A host can still store a live value outside both groups. That value is *displaced*, and
//! *withheld* from gossip.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use core::ops::RangeInclusive;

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

    /// The key's item for the two rankings of [`Remembered`], if it has a TTL and is gossiped.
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
    /// The first key that expires after `time_ms`.
    const fn after(time_ms: u64) -> Self {
        Expiring { end_ms: time_ms.saturating_add(1), version: 0, short: 0 }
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

/// A sorted map whose greatest keys are *on top*, up to a fixed number.
#[derive(Debug, Default)]
struct Ranking<K, V> {
    top: BTreeMap<K, V>,
    /// The other keys. It is empty unless `top` is full.
    rest: BTreeMap<K, V>,
}

impl<K: Copy + Ord, V> Ranking<K, V> {
    /// Adds a new key. If `top` then exceeds `max`, moves its lowest key to `rest` and returns it.
    fn insert(&mut self, key: K, value: V, max: usize) -> Option<K> {
        self.top.insert(key, value);
        if self.top.len() <= max {
            return None;
        }
        let (key, value) = self.top.pop_first()?;
        self.rest.insert(key, value);
        Some(key)
    }

    fn remove(&mut self, key: &K) {
        match self.top.remove(key) {
            Some(_) => self.top.extend(self.rest.pop_last()),
            None => drop(self.rest.remove(key)),
        }
    }

    /// The lowest key on top, if there are at least `len`.
    fn lowest(&self, len: usize) -> Option<K> {
        if self.top.len() >= len { self.top.keys().next().copied() } else { None }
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
    /// The keys with a TTL, each with the time at which it has arrived from a peer, or 0. They stay
    /// here when deleted, so that short-lived keys do not displace the tombstones in `deleted`.
    by_version: Ranking<ByVersion, u64>,
    /// The keys of `by_version`, sorted by expiry time. An expired key ranks below all live ones.
    by_end: Ranking<Expiring, ()>,
    /// The keys that have lost their place on top of one ranking, and may have none in the other.
    demoted: Vec<Expiring>,
    /// The keys with a TTL that have a value, withheld or not.
    values: BTreeSet<Expiring>,
    /// The keys that are [`Withheld::Displaced`], sorted by expiry time.
    displaced: Sorted,
    /// The keys that are [`Withheld::Ahead`], sorted by version.
    ahead: Sorted,
    /// The keys that are [`Withheld::Dead`], sorted by version.
    dead: Sorted,
    /// The latest time of arrival in `by_version`.
    last_arrival_ms: u64,
    /// The value of `last_arrival_ms` when [`note_arrival`](Remembered::note_arrival) last found a
    /// gap. Arrivals up to then are no evidence of another gap.
    gap_ms: u64,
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
        if let Some(key) = after {
            let old = self.by_version.insert(key.by_version(), 0, self.max);
            if let Some(ByVersion { version, short, end_ms }) = old {
                self.demoted.push(Expiring { end_ms, version, short });
            }
            if let Some(old) = self.by_end.insert(key, (), self.max) {
                self.demoted.push(old);
            }
        }
        if let Some(key) = before {
            self.by_version.remove(&key.by_version());
            self.by_end.remove(&key);
        }
    }

    /// Adds a key to the lists that it belongs on, or removes it from them.
    fn set_listed(&mut self, short: ShortId, retention: Retention, is_listed: bool) {
        let Retention { version, end_ms, has_value, withheld } = retention;
        if end_ms > 0 && has_value {
            set(&mut self.values, retention.expiring(short), is_listed);
        }
        match withheld {
            Some(Withheld::Displaced) => set(&mut self.displaced, (end_ms, short), is_listed),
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
            self.by_version.lowest(len).map(|key| (key.version, key.short))
        } else if self.deleted.len() >= len {
            self.deleted.first().copied()
        } else {
            None
        }
    }

    /// Returns whether a write would be gossiped rather than forgotten immediately.
    pub(crate) fn would_keep(&self, short: ShortId, retention: Retention) -> bool {
        // Equality counts, because the write may replace the oldest key itself with the same
        // version.
        let is_recent = || {
            let oldest = self.oldest(retention.end_ms, self.max);
            oldest.is_none_or(|oldest| oldest <= (retention.version, short))
        };
        let is_lasting = |key| self.by_end.lowest(self.max).is_none_or(|lowest| lowest <= key);
        retention.is_permanent()
            || self.max > 0 && (is_recent() || retention.ranked(short).is_some_and(is_lasting))
    }

    /// Returns whether there is room for a displaced value that expires at `end_ms`.
    pub(crate) fn would_withhold(&self, short: ShortId, end_ms: u64) -> bool {
        self.displaced.len() < self.max || self.displaced.first() < Some(&(end_ms, short))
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
        let newest = if end_ms > 0 { self.newest() } else { self.deleted.last().map(|it| it.0) };
        newest.unwrap_or(0)
    }

    /// The highest version of a key with a TTL.
    fn newest(&self) -> Option<u64> {
        self.by_version.top.keys().next_back().map(|newest| newest.version)
    }

    /// Returns the next key to forget, which the caller must remove or withhold.
    pub(crate) fn take_surplus(&mut self) -> Option<(u64, ShortId)> {
        while let Some(key) = self.demoted.pop() {
            if self.by_version.rest.contains_key(&key.by_version())
                && self.by_end.rest.contains_key(&key)
            {
                return Some((key.version, key.short));
            }
        }
        self.oldest(0, self.max.saturating_add(1))
    }

    /// Returns the displaced key that expires first, if there are too many.
    pub(crate) fn spare_displaced(&self) -> Option<ShortId> {
        if self.displaced.len() <= self.max {
            return None;
        }
        self.displaced.first().map(|(_, short)| *short)
    }

    /// The number of keys that are [`Withheld::Ahead`].
    pub(crate) fn ahead_len(&self) -> usize {
        self.ahead.len()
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

    /// Records that a write with a TTL has arrived from a peer. Returns whether there may be a gap:
    /// keys that the peers have dropped before this host got them.
    ///
    /// A gap arises when a host catches up from a peer whose `by_version` is full. The oldest key
    /// in the host's own list then arrived after all others had been written. To allow for skewed
    /// clocks, it is enough that this key arrived in the second half of the time the list covers.
    pub(crate) fn note_arrival(&mut self, key: Expiring, now_ms: u64) -> bool {
        let newest_ms = self.newest().map_or(0, time_of);
        let recent = &mut self.by_version.top;
        if let Some(arrival_ms) = recent.get_mut(&key.by_version()) {
            *arrival_ms = now_ms.max(newest_ms).max(self.gap_ms + 1);
            self.last_arrival_ms = self.last_arrival_ms.max(*arrival_ms);
        }
        if recent.len() >= self.max
            && let Some((oldest, &arrival_ms)) = recent.first_key_value()
            && arrival_ms > self.gap_ms
            && arrival_ms >= time_of(oldest.version).midpoint(newest_ms)
        {
            self.gap_ms = self.last_arrival_ms;
            return true;
        }
        false
    }

    /// The approximate memory of the keys without a value, in bytes.
    pub(crate) fn valueless_memory(&self) -> usize {
        let with_ttl = self.by_end.top.len() + self.by_end.rest.len() + self.displaced.len();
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
        self.values.range(Expiring::after(one.min(other))..Expiring::after(one.max(other))).copied()
    }

    /// Like [`expiring_between`](Remembered::expiring_between), for the gossiped keys that have no
    /// value.
    pub(crate) fn valueless_between(&self, one: u64, other: u64) -> impl Iterator<Item = Expiring> {
        let from = Expiring::after(one.min(other));
        let to = Expiring::after(one.max(other));
        let keys = self.by_end.rest.range(from..to).chain(self.by_end.top.range(from..to));
        keys.map(|(key, ())| *key).filter(|key| !self.values.contains(key))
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

    #[test]
    fn deleted_and_expiring_keys_have_separate_limits() {
        let mut all = Remembered::new(1);
        all.change(1, None, Some(retention(10, 0, false)));
        all.change(2, None, Some(retention(20, 500, true)));
        all.change(3, None, Some(retention(30, 0, true)));
        assert_eq!((all.permanent, all.take_surplus()), (1, None));
        assert!(!all.would_keep(4, retention(9, 0, false)), "the delete is older");
        assert!(all.would_keep(4, retention(11, 0, false)));
        assert!(!all.would_keep(4, retention(11, 500, false)), "it is older than the expiring key");
        assert!(all.would_keep(4, retention(11, 501, false)), "it expires later");
        assert!(all.would_keep(4, retention(1, 0, true)), "hosts never forget it");

        all.change(2, Some(retention(20, 500, true)), Some(retention(21, 500, false)));
        all.change(4, None, Some(retention(15, 900, true)));
        assert_eq!(all.take_surplus(), None, "one was written last, and one expires last");
        all.change(5, None, Some(retention(22, 600, true)));
        assert_eq!(all.take_surplus(), Some((21, 2)));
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
