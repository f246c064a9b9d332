//! Counts the shared writes that were lost to wrong clocks or to limits, and warns about them.

use alloc::format;
use alloc::string::{String, ToString};
use alloc::vec::Vec;

use crate::shared::refusal::Refusals;

/// The minimum time between two warnings of one kind.
pub(crate) const REPEAT_MS: u64 = 60_000;

/// A time in the year 1970 comes from no real clock.
pub(crate) const FIRST_REAL_MS: u64 = 365 * 24 * 3600 * 1000;

/// The occurrences of one kind of problem.
#[derive(Debug, Default)]
pub(crate) struct Occurrences {
    pub(crate) count: u64,
    /// The count at the last warning.
    warned: u64,
    /// The running time of the host before which no further warning is due.
    quiet_until: u64,
}

impl Occurrences {
    /// If a warning is due, returns the number of occurrences since the last one.
    pub(crate) fn take(&mut self, elapsed_ms: u64) -> Option<u64> {
        if self.count == self.warned || elapsed_ms < self.quiet_until {
            return None;
        }
        self.quiet_until = elapsed_ms.saturating_add(REPEAT_MS);
        Some(self.count - core::mem::replace(&mut self.warned, self.count))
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
#[derive(Debug, Default)]
pub(crate) struct Untimed {
    /// The number of these writes.
    count: u64,
    /// The number of untimed writes that need a warning.
    due: Occurrences,
}

impl Untimed {
    /// Counts a write. With `needs_time`, a warning is due even if no host has a real clock.
    pub(crate) const fn add(&mut self, needs_time: bool) {
        self.count += 1;
        if needs_time {
            self.due.count = self.count;
        }
    }

    /// Makes the warning due if the time of the first tick or of a received write is from a real
    /// clock. In a cluster without clocks, times are mere counters, so no warning is needed.
    pub(crate) const fn note_time(&mut self, time_ms: u64) {
        if time_ms > FIRST_REAL_MS {
            self.due.count = self.count;
        }
    }
}

/// The problems with shared keys that the program should know of.
#[derive(Debug, Default)]
pub(crate) struct Losses {
    /// The keys that the limit on keys with a TTL has dropped before they expired.
    pub(crate) dropped: Occurrences,
    /// The number of keys that were too far ahead of the host's clock at the last check.
    ahead: u64,
    /// A copy of the count in `Refusals`.
    refused: Occurrences,
    /// The writes that were overruled, and the last of them.
    overruled: (Occurrences, Overruled),
    pub(crate) untimed: Untimed,
    /// Whether the host, at the last check, hid old values that the cluster deleted or replaced.
    pub(crate) has_set_aside: bool,
}

impl Losses {
    pub(super) fn note_overruled(&mut self, overruled: Overruled) {
        self.overruled.0.count += 1;
        self.overruled.1 = overruled;
    }

    /// Returns the warnings that are due. `max` is the limit on keys with a TTL, and `ahead` is the
    /// number of keys that are too far ahead of the host's clock.
    pub(crate) fn take_warnings(
        &mut self,
        elapsed_ms: u64,
        max: usize,
        ahead: u64,
        refusals: &Refusals,
    ) -> Vec<String> {
        let mut warnings = Vec::new();
        if let Some(count) = self.dropped.take(elapsed_ms) {
            warnings.push(format!(
                "{count} shared keys were dropped from the gossip before they expired, because it \
                 carries only {max} unexpired keys with a TTL, deleted or not. Nodes that lack \
                 these keys will not get them. Write fewer keys with a TTL, or use shorter TTLs"
            ));
        }
        if ahead > self.ahead {
            warnings.push(format!(
                "{ahead} shared keys were written far ahead of this machine's clock, so this node \
                 keeps them but does not send them. If the clock is behind, correct it. If it was \
                 ahead and is right now, write the keys again"
            ));
        }
        self.ahead = ahead;
        self.refused.count = refusals.count;
        if self.refused.take(elapsed_ms).is_some()
            && let Some(last) = &refusals.last
        {
            warnings.push(last.to_string());
        }
        warnings.extend(self.take_lost_writes(elapsed_ms));
        warnings
    }

    /// Returns the warning about writes of this host that may be lost because of a wrong time.
    pub(crate) fn take_lost_writes(&mut self, elapsed_ms: u64) -> Option<String> {
        let (overruled, last) = (self.overruled.0.take(elapsed_ms), &self.overruled.1);
        if let Some(count) = self.untimed.due.take(elapsed_ms) {
            let what =
                if count == 1 { "a shared write".into() } else { format!("{count} shared writes") };
            return Some(format!(
                "this host has made {what} before its first tick. Such a write has no right time: \
                 it can lose to older writes, and its TTL can end at once. Call `tick`, then write \
                 again"
            ));
        }
        overruled.map(|count| {
            let (key, winner) = (last.key.escape_ascii(), last.winner.escape_ascii());
            let more = if count > 1 { format!(" (and {} more)", count - 1) } else { String::new() };
            format!(
                "this host's write of the shared key '{key}'{more} has lost to a write of {winner} \
                 whose time is {} s ahead of this machine's clock. Check both clocks. Then write \
                 the key again: a write wins over the value that its host holds. A new node holds \
                 it after `wait_joined`",
                last.ahead_ms / 1000
            )
        })
    }
}
