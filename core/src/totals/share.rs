//! The *shares* of a total (an expiring counter): the parts that single processes have added.
//!
//! A *slot* is a writer identity that survives restarts, so that they add no shares. Each process
//! has an *ordinal*, which orders it among those of the slot. Its share has its own adds, and a
//! *base*: the sum that it has inherited from earlier processes. A base replaces their shares.
//!
//! For example, a process adds 5 and ends. Its successor adds 2, and writes a share with the base 5
//! and the own amount 2. Hosts drop the first share, and the slot counts 7.
//!
//! The shares of one slot in one [`Window`] form a *line*. Usually it has only one.

use alloc::vec::Vec;

/// The clock skew that even the shortest window tolerates in [`Window::has_begun`].
const MAX_LEAD_MS: u64 = 1_000;

/// The number of low bits of an ordinal that come from its process's nonce. The rest is a time.
const TAG_BITS: u32 = 20;

/// The time from the first add of a total to its end, in milliseconds since 1970. Windows sort by
/// their ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Window {
    pub(super) end_ms: u64,
    /// The logical start time: `start_ms`, raised above the total's resets and ended windows that
    /// the first writer knew of. So this window comes after them, whatever the clocks show.
    pub(super) stamp: u64,
    pub(super) start_ms: u64,
}

impl Window {
    /// Whether the window counts yet. A start that is further ahead than the window lasts comes
    /// from a wrong clock, and must not keep the total alive for that long.
    pub(super) const fn has_begun(&self, now_ms: u64) -> bool {
        let len_ms = self.end_ms.saturating_sub(self.start_ms);
        self.start_ms.saturating_sub(now_ms) <= len_ms.saturating_add(MAX_LEAD_MS)
    }
}

/// A count of adds, and their sum. Sums can fall, so only the count tells which version is newer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Adds {
    pub(super) count: u64,
    pub(super) amount: i64,
}

impl Adds {
    fn plus(self, other: Adds) -> Option<Adds> {
        let amount = self.amount.checked_add(other.amount)?;
        Some(Adds { count: self.count.checked_add(other.count)?, amount })
    }
}

/// What a process has inherited: the adds of all processes of its slot with ordinals below `until`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Base {
    pub(super) until: u64,
    pub(super) adds: Adds,
}

/// What one process has added in one window, and what it has inherited there.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Share {
    pub(super) slot: u64,
    pub(super) window: Window,
    /// Orders the processes of the slot. It is 0 only in [the legacy format](super::legacy).
    pub(super) ordinal: u64,
    pub(super) own: Adds,
    pub(super) base: Base,
    /// Hosts keep the share until then, usually the end of its window. A concurrent window ends
    /// early with this one, and would count again without this share. So its end can extend this.
    pub(super) keep_ms: u64,
}

/// The process that adds.
#[derive(Clone, Copy, Debug)]
pub(super) struct Adder {
    pub(super) slot: u64,
    /// A random number of the process.
    pub(super) nonce: u64,
}

impl Adder {
    /// Whether `share` comes from this process.
    pub(super) const fn owns(self, share: &Share) -> bool {
        share.ordinal > 0 && (share.ordinal ^ self.nonce).trailing_zeros() >= TAG_BITS
    }

    /// Returns an empty share that replaces the `earlier` ones of this slot and window. Returns
    /// `None` after an overflow.
    pub(super) fn inherit(self, earlier: &[Share], window: Window, now_ms: u64) -> Option<Share> {
        let until = earlier.last().map_or(0, |last| last.ordinal + 1);
        let base = Base { until, adds: extend(newest_base(earlier), earlier, until)? };
        // The clock can be before the start. The ordinal must then still differ from that of the
        // first add, which this process may have made and forgotten before its clock was set back.
        let age_ms = now_ms.checked_sub(window.start_ms).unwrap_or(1);
        let time = age_ms.max(until >> TAG_BITS) + 1;
        let ordinal = time.checked_mul(1 << TAG_BITS)? + self.nonce % (1 << TAG_BITS);
        let own = Adds::default();
        let keep_ms = window.end_ms;
        let keep_ms = earlier.iter().map(|it| it.keep_ms).fold(keep_ms, u64::max);
        Some(Share { slot: self.slot, window, ordinal, own, base, keep_ms })
    }
}

impl Share {
    /// A number that tells the process of this share from others.
    pub(super) const fn process(&self) -> u64 {
        self.ordinal % (1 << TAG_BITS)
    }

    /// Returns `None` after an overflow.
    pub(super) fn plus(self, amount: i64) -> Option<Share> {
        let own = self.own.plus(Adds { count: 1, amount })?;
        self.base.adds.plus(own).map(|_| Share { own, ..self })
    }

    /// Returns a version of this share that replaces the earlier ones of its `line`, or `None`
    /// after an overflow. The base covers ordinals only up to the last of those shares, because a
    /// host that was restored from a backup can lack the shares of later ordinals.
    pub(super) fn absorb(self, line: &[Share]) -> Option<Share> {
        let earlier = &line[..line.partition_point(|it| it.ordinal < self.ordinal)];
        let Some(until) = earlier.last().map(|last| last.ordinal + 1) else { return Some(self) };
        let base = Base { until, adds: extend(newest_base(line), earlier, until)? };
        let keep_ms = earlier.iter().map(|it| it.keep_ms).fold(self.keep_ms, u64::max);
        Some(Share { base, keep_ms, ..self })
    }

    /// Shares with the same *line* can replace each other. In the legacy format, each version of a
    /// share can have another window.
    pub(super) fn line(&self) -> (u64, Option<Window>) {
        (self.slot, (self.ordinal > 0).then_some(self.window))
    }

    /// Whether this version of a legacy share has replaced one with an earlier window.
    const fn follows(&self, other: &Share) -> bool {
        self.window.stamp > other.window.stamp && self.own.count > other.own.count
    }

    /// Joins two versions of one process's share.
    fn join(self, other: Share) -> Share {
        let mut new =
            if (other.own, other.window) > (self.own, self.window) { other } else { self };
        if self.window.stamp == other.window.stamp {
            new.window = self.window.min(other.window);
        }
        Share { base: self.base.max(other.base), keep_ms: self.keep_ms.max(other.keep_ms), ..new }
    }
}

/// Enters a share into a line, which is sorted by ordinals. Drops the shares that a base includes.
///
/// A process can have missed the last adds of its predecessor, or can have started from a backup.
/// The later version of the predecessor's share then raises its base.
pub(super) fn enter(line: &mut Vec<Share>, share: Share) {
    if share.ordinal == 0 {
        return enter_legacy(line, share);
    }
    // A join keeps only the later base, but the other one may include more adds.
    let mut dropped = None;
    match line.binary_search_by_key(&share.ordinal, |it| it.ordinal) {
        Ok(at) => {
            dropped = Some(line[at].base.min(share.base));
            line[at] = line[at].join(share);
        }
        Err(at) => line.insert(at, share),
    }
    // Extend each base up to the newest one. The result with the most adds is the most complete.
    let until = newest_base(line).until;
    let bases = line.chunk_by(|a, b| a.base == b.base).map(|same| same[0].base);
    let most = bases.chain(dropped).filter_map(|base| extend(base, line, until)).max();
    let keep_ms = line.extract_if(.., |it| it.ordinal < until).map(|it| it.keep_ms).max();
    if let Some(heir) = line.iter_mut().max_by_key(|it| it.base) {
        // Require a greater count. With an equal count, `most` could have the unfinished add of a
        // killed process in place of a successor's finished add.
        if let Some(most) = most
            && most.count > heir.base.adds.count
        {
            heir.base.adds = most;
        }
        heir.keep_ms = heir.keep_ms.max(keep_ms.unwrap_or(0));
    }
}

/// Enters a share of the legacy format into its line, which is sorted by windows.
///
/// A version replaces only those with earlier windows. A clear that ends it ends those too, so the
/// result does not depend on whether they arrive before the clear or after it.
fn enter_legacy(line: &mut Vec<Share>, share: Share) {
    if let Some(later) = line.iter_mut().find(|it| it.follows(&share)) {
        *later = later.join(share);
        return;
    }
    let is_replaced = |it: &mut Share| it.window.stamp == share.window.stamp || share.follows(it);
    let joined = line.extract_if(.., is_replaced).fold(share, Share::join);
    line.insert(line.partition_point(|it| it.window < joined.window), joined);
}

/// Splits a line by its windows. Only a legacy line can have several, after a clock was set back.
pub(super) fn by_window(line: &[Share]) -> impl Iterator<Item = &[Share]> {
    line.chunk_by(|a, b| a.window == b.window)
}

/// The amount of the shares of a line that have one window.
pub(super) fn amount(line: &[Share]) -> i128 {
    let own = line.iter().map(|it| i128::from(it.own.amount));
    i128::from(newest_base(line).adds.amount) + own.sum::<i128>()
}

fn newest_base(line: &[Share]) -> Base {
    line.iter().map(|it| it.base).max().unwrap_or_default()
}

/// Returns the adds of `base` plus those of the shares with ordinals in `base.until..until`.
fn extend(base: Base, line: &[Share], until: u64) -> Option<Adds> {
    let mut later = line.iter().filter(|it| (base.until..until).contains(&it.ordinal));
    later.try_fold(base.adds, |sum, it| sum.plus(it.own))
}

#[cfg(test)]
mod tests {
    use super::*;

    const WINDOW: Window = Window { end_ms: 100, stamp: 0, start_ms: 0 };

    fn successor(nonce: u64, known: &[Share], amount: i64) -> Share {
        let share = Adder { slot: 1, nonce }.inherit(known, WINDOW, 0);
        share.and_then(|it| it.plus(amount)).expect("no overflow")
    }

    /// Returns the amount and the length of the line, which must be the same for all orders.
    fn joined(versions: &[Share]) -> (i128, usize) {
        let mut lines = Vec::from_iter((0..200).map(|seed| {
            let mut versions = versions.repeat(2);
            let mut line = Vec::new();
            fastrand::Rng::with_seed(seed).shuffle(&mut versions);
            versions.into_iter().for_each(|share| enter(&mut line, share));
            (amount(&line), line.len())
        }));
        lines.dedup();
        assert_eq!(lines.len(), 1, "{lines:?}");
        lines[0]
    }

    #[test]
    fn a_successor_replaces_the_shares_that_it_includes() {
        let first = successor(9, &[], 1);
        let second = successor(2, &[first], -10);
        assert_eq!(joined(&[first, second, successor(5, &[second], 100)]), (91, 1));
    }

    #[test]
    fn the_adds_that_a_successor_has_missed_still_count() {
        let first = successor(9, &[], 1);
        let late = first.plus(-10).expect("no overflow");
        assert_eq!(joined(&[first, late, successor(2, &[first], 100)]), (91, 1));
    }

    #[test]
    fn late_adds_still_count_after_their_heir_has_absorbed_another_share() {
        let first = successor(9, &[], 1);
        let late = first.plus(10).expect("no overflow");
        let twin = Share { base: Base::default(), ..successor(2, &[first], 100) };
        let heir = successor(3, &[first], 1000);
        let mut line = Vec::new();
        let newer = heir.absorb(&[twin, heir]).expect("no overflow");
        [twin, heir, late, newer].into_iter().for_each(|share| enter(&mut line, share));
        assert_eq!((amount(&line), line.len()), (1111, 1));
    }

    #[test]
    fn the_unfinished_add_of_a_killed_process_replaces_no_finished_one() {
        let first = successor(9, &[], 1);
        let third = successor(3, &[successor(2, &[first], 10)], 100);
        for amount in [-1000, 1000] {
            assert_eq!(joined(&[first.plus(amount).expect("no overflow"), third]), (111, 1));
        }
    }

    #[test]
    fn two_successors_of_one_share_count_it_once() {
        let first = successor(9, &[], 1);
        let twins = [successor(2, &[first], 10), successor(3, &[first], 100)];
        assert_eq!(joined(&[first, twins[0], twins[1]]), (111, 2));
        assert_eq!(joined(&[twins[0], twins[1], successor(1, &twins, 1000)]), (1111, 1));
    }
}
