//! The shared keys that hosts forget at some time: deleted keys, and keys with an end. The end of a
//! key is the time from which on hosts hide its value.
//!
//! A deleted key stays without a value, so that hosts that missed the delete learn of it. All hosts
//! remember the same number of them, the newest ones, however old they are. So hosts that are in
//! sync forget the same keys, and none of them sends a forgotten key again.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;

use crate::replica::copy::Replica;
use crate::wire::shared::SharedValue;
use crate::wire::short::ShortId;

/// The facts about a shared key that decide whether hosts forget it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Retention {
    version: u64,
    /// 0: the key has no end.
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

    /// Whether the key has a value and no end. Hosts never forget such a key.
    pub(crate) const fn is_permanent(&self) -> bool {
        self.has_value && self.end_ms == 0
    }
}

/// Short ids, sorted by a version or by a time.
type Sorted = BTreeSet<(u64, ShortId)>;

/// The shared keys that hosts forget at some time, in the order in which they forget them.
#[derive(Debug, Default)]
pub(crate) struct Remembered {
    /// The number of keys that hosts never forget.
    pub(crate) permanent: u64,
    /// The deleted keys without an end.
    deleted: Sorted,
    /// The keys with an end. A deleted key keeps its end. So keys that come and go with an end do
    /// not push out the deletes of others.
    expiring: Sorted,
    /// Those of them that have a value, sorted by their end.
    by_expiry: Sorted,
}

impl Remembered {
    /// Record that a key has changed from `before` to `after`.
    pub(crate) fn change(
        &mut self,
        short: ShortId,
        before: Option<Retention>,
        after: Option<Retention>,
    ) {
        if let Some(retention) = before {
            self.permanent -= u64::from(retention.is_permanent());
            self.list_mut(retention.end_ms).remove(&(retention.version, short));
            self.by_expiry.remove(&(retention.end_ms, short));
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

    /// The keys that are forgotten together with those of this end.
    const fn list(&self, end_ms: u64) -> &Sorted {
        if end_ms > 0 { &self.expiring } else { &self.deleted }
    }

    const fn list_mut(&mut self, end_ms: u64) -> &mut Sorted {
        if end_ms > 0 { &mut self.expiring } else { &mut self.deleted }
    }

    /// Whether a host that remembers at most `most` keys of each kind would remember this one.
    pub(crate) fn would_keep(&self, short: ShortId, retention: Retention, max: usize) -> bool {
        let list = self.list(retention.end_ms);
        // The first one can be the same key, with another write of the same version.
        let is_after = |first: &(u64, ShortId)| *first <= (retention.version, short);
        retention.is_permanent() || list.len() < max || list.first().is_some_and(is_after)
    }

    /// The version that a write must exceed. Otherwise hosts that remember at most `most` keys of
    /// each kind would forget the write at once. 0: there is still room.
    pub(crate) fn floor(&self, end_ms: u64, max: usize) -> u64 {
        let list = self.list(end_ms);
        let oldest = list.first().filter(|_| list.len() >= max);
        oldest.map_or(0, |(version, _)| *version)
    }

    /// The oldest key beyond the `most` newest ones of its kind.
    pub(crate) fn surplus(&self, max: usize) -> Option<ShortId> {
        let list = [&self.deleted, &self.expiring].into_iter().find(|list| list.len() > max)?;
        list.first().map(|(_, short)| *short)
    }

    /// The keys that have a value at only one of these two times.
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
        assert!(!all.would_keep(4, retention(11, 500, false), 1), "it has an end");
        assert!(all.would_keep(4, retention(1, 0, true), 1), "hosts never forget it");

        all.change(2, Some(retention(20, 500, true)), Some(retention(21, 500, false)));
        all.change(4, None, Some(retention(15, 900, true)));
        assert_eq!(all.surplus(1), Some(4), "it has the lowest version of those with an end");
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
