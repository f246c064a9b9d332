//! The oracle for one name: all its adds and clears. It knows nothing of shares and packs.

use std::collections::BTreeSet;
use std::ops::Range;

/// The protocol can raise the stamp of a total by two seconds, and by 1 ms for each clear.
const RACE_MS: u64 = 2_050;

/// A set of adds, as the sum of their amounts. Each amount has one bit of its own.
pub(super) type Adds = u64;

#[derive(Default)]
pub(super) struct History {
    adds: Vec<Add>,
    pub(super) clears: Vec<Clear>,
}

/// A total that starts after a clear races with it only if its process can have missed the clear,
/// and if the clocks cannot tell that it is newer than the cleared totals.
pub(super) struct Clear {
    /// The latest time of any add before the clear.
    pub(super) newest_ms: u64,
    /// The processes that must have the clear.
    pub(super) known_at: BTreeSet<usize>,
}

/// An add, and the total of which its process has made it a part.
struct Add {
    amount: Adds,
    /// The time of the total's first add, and the number of clears before that.
    start_ms: u64,
    /// The time from which every host counts the add. An add can join any total that its process
    /// counts, so that is the latest of their starts, unless the add itself is earlier.
    counted_from_ms: u64,
    earlier_clears: usize,
    end_ms: u64,
}

impl History {
    /// Records an add by a process that has counted `known` before, and follows so many `clears`.
    pub(super) fn add(&mut self, amount: Adds, known: Adds, clears: usize, time_ms: Range<u64>) {
        let Range { start: now_ms, end: end_ms } = time_ms;
        let known = || self.adds.iter().filter(|add| add.amount & known != 0);
        let start_ms = known().map(|add| add.start_ms).fold(now_ms, u64::min);
        let earlier_clears = known().map(|add| add.earlier_clears).fold(clears, usize::min);
        let latest_ms = known().map(|add| add.counted_from_ms).max();
        let counted_from_ms = latest_ms.map_or(now_ms, |latest_ms| latest_ms.min(now_ms));
        self.adds.push(Add { amount, start_ms, counted_from_ms, earlier_clears, end_ms });
    }

    /// The number of clears before the first one with which a new total of a process would race.
    pub(super) fn clears_before(&self, at: usize, now_ms: u64) -> usize {
        let precedes = |it: &&Clear| it.known_at.contains(&at) || it.newest_ms + RACE_MS < now_ms;
        self.clears.iter().take_while(precedes).count()
    }

    pub(super) fn all(&self) -> Adds {
        self.select(|_| true)
    }

    /// Whether a first add has asked for this end.
    pub(super) fn has_end(&self, end_ms: u64) -> bool {
        self.adds.iter().any(|add| add.end_ms == end_ms)
    }

    /// The adds that must have ended by a time.
    pub(super) fn ended(&self, now_ms: u64) -> Adds {
        self.select(|add| add.end_ms <= now_ms)
    }

    /// The adds that may have ended by a time. Totals that overlap can become one, with the
    /// earlier end.
    /// Excuse: Concurrency.
    pub(super) fn maybe_ended(&self, now_ms: u64) -> Adds {
        let last_end = self.adds.iter().map(|add| add.end_ms).filter(|end| *end <= now_ms).max();
        self.select(|add| Some(add.start_ms) < last_end)
    }

    /// The adds whose totals start after a time. Only a clock that was ahead can have begun them.
    pub(super) fn ahead_of(&self, now_ms: u64) -> Adds {
        self.select(|add| now_ms < add.counted_from_ms)
    }

    /// The adds whose totals have started before a clear.
    /// Excuse: Concurrency.
    pub(super) fn maybe_cleared(&self) -> Adds {
        self.select(|add| add.earlier_clears < self.clears.len())
    }

    fn select(&self, is_wanted: impl Fn(&Add) -> bool) -> Adds {
        self.adds.iter().filter(|add| is_wanted(add)).map(|add| add.amount).sum()
    }
}
