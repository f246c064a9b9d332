//! Retention of the shared keys that hosts eventually forget: deleted keys, and keys with an expiry
//! time, after which hosts hide the value.
//!
//! A deleted key is kept as a tombstone, so that hosts that missed the delete learn of it. Every
//! host keeps the same fixed number of the newest tombstones, regardless of their age. So hosts
//! that are in sync forget the same keys, and do not send them to each other again.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;

use crate::replica::copy::Replica;
use crate::wire::shared::SharedValue;
use crate::wire::short::ShortId;

/// The properties of a shared key that determine when hosts forget it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Retention {
    version: u64,
    /// The expiry time, or 0 if the key has no TTL.
    end_ms: u64,
    has_value: bool,
}

impl Retention {
    pub(crate) fn new(version: u64, shared: &SharedValue<'_>) -> Self {
        Retention { version, end_ms: shared.end_ms, has_value: shared.value.is_some() }
    }

    pub(crate) fn of(copy: &Replica) -> Option<Self> {
        copy.shared().map(|shared| Retention::new(copy.max_version, &shared))
    }

    /// Whether the key has a value and no TTL. Hosts never forget such a key.
    pub(crate) const fn is_permanent(&self) -> bool {
        self.has_value && self.end_ms == 0
    }
}

/// Short ids, sorted by a version or by a time.
type Sorted = BTreeSet<(u64, ShortId)>;

/// An index of the deleted and the expiring shared keys, in the order in which they are forgotten.
#[derive(Debug, Default)]
pub(crate) struct Remembered {
    /// The number of keys with a value and no TTL, which are never forgotten.
    pub(crate) permanent: u64,
    /// The deleted keys that had no TTL, sorted by version.
    deleted: Sorted,
    /// The keys with a TTL, sorted by version. They stay in this list when deleted, so that
    /// short-lived keys do not displace the tombstones in `deleted`.
    expiring: Sorted,
    /// The keys in `expiring` that are not deleted, sorted by expiry time.
    by_expiry: Sorted,
}

impl Remembered {
    /// Records that a key has changed from `before` to `after`.
    pub(crate) fn change(
        &mut self,
        short: ShortId,
        before: Option<Retention>,
        after: Option<Retention>,
    ) {
        match before {
            Some(retention) if retention.is_permanent() => self.permanent -= 1,
            Some(retention) => {
                self.list_mut(retention.end_ms).remove(&(retention.version, short));
                self.by_expiry.remove(&(retention.end_ms, short));
            }
            None => {}
        }
        let Some(retention) = after else {
            return;
        };
        if retention.is_permanent() {
            self.permanent += 1;
            return;
        }
        self.list_mut(retention.end_ms).insert((retention.version, short));
        if retention.end_ms > 0 && retention.has_value {
            self.by_expiry.insert((retention.end_ms, short));
        }
    }

    /// Returns the list for a key with this expiry time: `expiring`, or `deleted` if it is 0.
    const fn list(&self, end_ms: u64) -> &Sorted {
        if end_ms > 0 { &self.expiring } else { &self.deleted }
    }

    const fn list_mut(&mut self, end_ms: u64) -> &mut Sorted {
        if end_ms > 0 { &mut self.expiring } else { &mut self.deleted }
    }

    /// Returns whether a write would be kept rather than forgotten immediately, if each list holds
    /// at most `max` keys.
    pub(crate) fn would_keep(&self, short: ShortId, retention: Retention, max: usize) -> bool {
        let list = self.list(retention.end_ms);
        // Equality counts, because the write may replace the oldest key itself with the same
        // version.
        let is_after = |first: &(u64, ShortId)| *first <= (retention.version, short);
        retention.is_permanent() || list.len() < max || list.first().is_some_and(is_after)
    }

    /// Returns the version that a delete or an expiring write must exceed in order not to be
    /// forgotten immediately. Returns 0 if its list has fewer than `max` keys.
    pub(crate) fn floor(&self, end_ms: u64, max: usize) -> u64 {
        let list = self.list(end_ms);
        let oldest = list.first().filter(|_| list.len() >= max);
        oldest.map_or(0, |(version, _)| *version)
    }

    /// Returns the next key to forget: the oldest one of a list that has more than `max` keys.
    pub(crate) fn surplus(&self, max: usize) -> Option<ShortId> {
        let list = [&self.deleted, &self.expiring].into_iter().find(|list| list.len() > max)?;
        list.first().map(|(_, short)| *short)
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
        Retention { version, end_ms, has_value }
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
        assert_eq!(all.surplus(1), Some(4), "it has the lowest version of the expiring keys");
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
