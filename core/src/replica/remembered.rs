//! Retention of the shared keys that hosts eventually forget: deleted keys, and keys with an expiry
//! time, after which hosts hide the value.
//!
//! A deleted key is kept as a tombstone, so that hosts that missed the delete learn of it. Every
//! host keeps the same fixed number of the newest tombstones, regardless of their age. So hosts
//! that are in sync forget the same keys, and do not send them to each other again.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use crate::replica::shared::Withheld;
use crate::wire::shared::{SharedValue, time_of};
use crate::wire::short::ShortId;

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
        Retention { version, end_ms: shared.end_ms, has_value, withheld }
    }

    /// Whether the key has a value and no TTL, and is gossiped. Hosts never forget such a key.
    pub(crate) const fn is_permanent(&self) -> bool {
        self.has_value && self.end_ms == 0 && self.withheld.is_none()
    }
}

/// Short ids, sorted by a version or by a time.
type Sorted = BTreeSet<(u64, ShortId)>;

/// Short ids, sorted by version. Each has the time at which its write arrived from a peer, or 0.
type List = BTreeMap<(u64, ShortId), u64>;

/// An index of the deleted and the expiring shared keys, in the order in which they are forgotten.
#[derive(Debug, Default)]
pub(crate) struct Remembered {
    /// The number of keys with a value and no TTL, which are never forgotten.
    pub(crate) permanent: u64,
    /// The deleted keys that had no TTL, sorted by version.
    deleted: Sorted,
    /// The keys with a TTL, sorted by version. They stay in this list when deleted, so that
    /// short-lived keys do not displace the tombstones in `deleted`.
    expiring: List,
    /// The keys with a TTL that are not deleted, sorted by expiry time.
    by_expiry: Sorted,
    /// The keys that are [`Withheld::Displaced`], sorted by expiry time.
    displaced: Sorted,
    /// The keys that are [`Withheld::Ahead`], sorted by version.
    ahead: Sorted,
    /// The keys that are [`Withheld::Dead`], sorted by version.
    dead: Sorted,
    /// The latest time of arrival in `expiring`.
    last_arrival_ms: u64,
    /// The value of `last_arrival_ms` when [`note_arrival`](Remembered::note_arrival) last found a
    /// gap. Arrivals up to then are no evidence of another gap.
    gap_ms: u64,
}

impl Remembered {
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
        before.into_iter().for_each(|before| self.set_listed(short, before, false));
        after.into_iter().for_each(|after| self.set_listed(short, after, true));
    }

    /// Adds a key to the lists that it belongs on, or removes it from them.
    fn set_listed(&mut self, short: ShortId, retention: Retention, is_listed: bool) {
        let Retention { version, end_ms, has_value, withheld } = retention;
        let set = |list: &mut Sorted, number: u64| {
            if is_listed {
                list.insert((number, short))
            } else {
                list.remove(&(number, short))
            };
        };
        if end_ms > 0 && has_value {
            set(&mut self.by_expiry, end_ms);
        }
        match withheld {
            Some(Withheld::Displaced) => set(&mut self.displaced, end_ms),
            Some(Withheld::Ahead) => set(&mut self.ahead, version),
            Some(Withheld::Dead) => set(&mut self.dead, version),
            None if end_ms > 0 && is_listed => drop(self.expiring.insert((version, short), 0)),
            None if end_ms > 0 => drop(self.expiring.remove(&(version, short))),
            None if !has_value => set(&mut self.deleted, version),
            None if is_listed => self.permanent += 1,
            None => self.permanent -= 1,
        }
    }

    /// Returns the oldest key of the list for this expiry time, if that list has at least `len`
    /// keys. The list is `expiring`, or `deleted` if the time is 0.
    fn oldest(&self, end_ms: u64, len: usize) -> Option<(u64, ShortId)> {
        if end_ms > 0 {
            (self.expiring.len() >= len).then(|| self.expiring.keys().next().copied())?
        } else {
            (self.deleted.len() >= len).then(|| self.deleted.first().copied())?
        }
    }

    /// Returns whether a write would be kept rather than forgotten immediately, if each list holds
    /// at most `max` keys.
    pub(crate) fn would_keep(&self, short: ShortId, retention: Retention, max: usize) -> bool {
        // Equality counts, because the write may replace the oldest key itself with the same
        // version.
        let is_after = |oldest: (u64, ShortId)| oldest <= (retention.version, short);
        retention.is_permanent()
            || max > 0 && self.oldest(retention.end_ms, max).is_none_or(is_after)
    }

    /// Returns the version that a delete or an expiring write must exceed in order not to be
    /// forgotten immediately. Returns 0 if its list has fewer than `max` keys.
    pub(crate) fn floor(&self, end_ms: u64, max: usize) -> u64 {
        self.oldest(end_ms, max).map_or(0, |(version, _)| version)
    }

    /// Returns the highest version in the list for this expiry time, if that list is at least half
    /// full. Otherwise returns 0.
    pub(crate) fn newest_if_crowded(&self, end_ms: u64, max: usize) -> u64 {
        let newest =
            if end_ms > 0 { self.expiring.keys().next_back() } else { self.deleted.last() };
        self.oldest(end_ms, max / 2).and(newest).map_or(0, |(version, _)| *version)
    }

    /// Returns the next key to forget: the oldest one of a list that has more than `max` keys.
    pub(crate) fn surplus(&self, max: usize) -> Option<(u64, ShortId)> {
        let len = max.saturating_add(1);
        self.oldest(0, len).or_else(|| self.oldest(1, len))
    }

    /// Returns the displaced key that expires first, if it has expired or there are more than
    /// `max`.
    pub(crate) fn spare_displaced(&self, max: usize, now: impl Fn() -> u64) -> Option<ShortId> {
        let (end_ms, short) = *self.displaced.first()?;
        (self.displaced.len() > max || end_ms <= now()).then_some(short)
    }

    /// The number of keys that are [`Withheld::Ahead`].
    pub(crate) fn ahead_len(&self) -> usize {
        self.ahead.len()
    }

    /// The number of keys that are [`Withheld::Dead`], and the newest of them.
    pub(crate) fn dead(&self) -> Option<(usize, ShortId)> {
        self.dead.last().map(|(_, short)| (self.dead.len(), *short))
    }

    /// The lowest version among the keys that are [`Withheld::Ahead`], and its key.
    pub(crate) fn first_ahead(&self) -> Option<(u64, ShortId)> {
        self.ahead.first().copied()
    }

    /// Records that a write with a TTL has arrived from a peer. Returns whether there may be a gap:
    /// keys that the peers have dropped before this host got them.
    ///
    /// A host with a gap has caught up from a full list. So the oldest key of its own list arrived
    /// after all others had been written. The test is wider than that, to allow for skewed clocks:
    /// the key arrived in the second half of the time that the list covers.
    pub(crate) fn note_arrival(&mut self, write: (u64, ShortId), now_ms: u64, max: usize) -> bool {
        let newest_ms = self.expiring.keys().next_back().map_or(0, |newest| time_of(newest.0));
        if let Some(arrival_ms) = self.expiring.get_mut(&write) {
            *arrival_ms = now_ms.max(newest_ms).max(self.gap_ms + 1);
            self.last_arrival_ms = self.last_arrival_ms.max(*arrival_ms);
        }
        let oldest = self.expiring.first_key_value().filter(|_| self.expiring.len() >= max);
        let is_gap = oldest.is_some_and(|((version, _), arrival_ms)| {
            *arrival_ms > self.gap_ms && *arrival_ms >= time_of(*version).midpoint(newest_ms)
        });
        if is_gap {
            self.gap_ms = self.last_arrival_ms;
        }
        is_gap
    }

    /// Whether any value has a TTL.
    pub(crate) fn has_expiries(&self) -> bool {
        !self.by_expiry.is_empty()
    }

    /// Returns the keys that expire between two times, given in either order. The earlier time is
    /// exclusive, and the later one inclusive.
    pub(crate) fn expiring_between(&self, one: u64, other: u64) -> Vec<ShortId> {
        let (first, last) = (one.min(other) + 1, one.max(other) + 1);
        self.by_expiry.range((first, 0)..(last, 0)).map(|(_, short)| *short).collect()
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
        let mut all = Remembered::default();
        all.change(1, None, Some(retention(10, 0, false)));
        all.change(2, None, Some(retention(20, 500, true)));
        all.change(3, None, Some(retention(30, 0, true)));
        assert_eq!((all.permanent, all.surplus(1)), (1, None));
        assert!(!all.would_keep(4, retention(9, 0, false), 1), "the delete is older");
        assert!(all.would_keep(4, retention(11, 0, false), 1));
        assert!(
            !all.would_keep(4, retention(11, 500, false), 1),
            "it is older than the expiring key"
        );
        assert!(all.would_keep(4, retention(1, 0, true), 1), "hosts never forget it");

        all.change(2, Some(retention(20, 500, true)), Some(retention(21, 500, false)));
        all.change(4, None, Some(retention(15, 900, true)));
        assert_eq!(all.surplus(1), Some((15, 4)), "it has the lowest version of the expiring keys");
    }

    #[test]
    fn a_value_is_visible_until_it_expires() {
        let mut all = Remembered::default();
        all.change(1, None, Some(retention(10, 500, true)));
        assert_eq!(all.expiring_between(499, 500), [1]);
        assert_eq!(all.expiring_between(500, 499), [1], "the clock was set back");
        assert!(
            all.expiring_between(500, 900).is_empty() && all.expiring_between(0, 499).is_empty()
        );
        all.change(1, Some(retention(10, 500, true)), None);
        assert!(all.expiring_between(0, 900).is_empty());
    }

    /// Two hosts can delete a key at the same time. Then the versions of the deletes can be equal.
    #[test]
    fn the_oldest_delete_can_be_replaced_by_one_of_the_same_version() {
        let mut all = Remembered::default();
        all.change(7, None, Some(retention(5, 0, false)));
        assert!(all.would_keep(7, retention(5, 0, false), 1));
        assert!(!all.would_keep(6, retention(5, 0, false), 1), "it would be forgotten first");
    }
}
