//! Counts the shared writes that were lost to wrong clocks.

use alloc::vec::Vec;

/// A time in the year 1970 comes from no real clock.
pub(crate) const FIRST_REAL_MS: u64 = 365 * 24 * 3600 * 1000;

/// Counts the keys that one kind of problem has affected, and remembers the last one.
#[derive(Debug, Default)]
pub(crate) struct AffectedKeys {
    pub(crate) count: u64,
    pub(crate) last_key: Vec<u8>,
}

impl AffectedKeys {
    pub(crate) fn add(&mut self, key: &[u8]) {
        self.count += 1;
        self.last_key = key.into();
    }
}

/// A write of this host that has lost to a write from a clock that is ahead.
#[derive(Debug, Default)]
pub(crate) struct Overruled {
    pub(crate) key: Vec<u8>,
    /// The writer of the winning write.
    pub(crate) winner: Vec<u8>,
    pub(crate) ahead_ms: u64,
}

/// The shared writes that a process has made before the first call of `tick` has set its clock.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Untimed {
    /// The number of these writes.
    count: u64,
    /// The number of untimed writes that need a warning.
    pub(super) due: u64,
}

impl Untimed {
    /// Counts a write. With `needs_time`, a warning is due even if no host has a real clock.
    pub(crate) const fn add(&mut self, needs_time: bool) {
        self.count += 1;
        if needs_time {
            self.due = self.count;
        }
    }

    /// Makes the warning due if the time of the first tick or of a received write is from a real
    /// clock. In a cluster without clocks, times are mere counters, so no warning is needed.
    pub(crate) const fn note_time(&mut self, time_ms: u64) {
        if time_ms > FIRST_REAL_MS {
            self.due = self.count;
        }
    }
}

/// The problems with shared keys that the program should know of.
#[derive(Debug, Default)]
pub(crate) struct Losses {
    /// The number of live keys that hosts have forgotten, because a wrong clock has ended them.
    pub(crate) dropped: u64,
    pub(crate) overruled_count: u64,
    pub(crate) last_overruled: Overruled,
    pub(crate) untimed: Untimed,
}

impl Losses {
    pub(super) fn note_overruled(&mut self, overruled: Overruled) {
        self.overruled_count += 1;
        self.last_overruled = overruled;
    }
}
