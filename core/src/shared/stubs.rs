//! Decides when a host may free the value of an expired shared key.
//!
//! A host cannot forget an expired key by its own clock, because peers would send it again. So it
//! keeps a *stub*: the same write without its value. To peers that compare versions, a stub equals
//! its write. So each host decides alone, and sends nothing.
//!
//! A wrong clock destroys nothing. A stub is *early* while its value would be live by the host's
//! clock. The host then announces a version just below the real one. So peers that still have the
//! value send it, and peers with an older write get the stub. The host also distrusts *unseen* time
//! (a clock jump, or the time before its start), because it may have the last copy of a value.

use crate::wire::shared::{SharedValue, time_of};

/// Unseen time up to this length is trusted. A longer stretch may be an error of the clock.
const MAX_UNSEEN_MS: u64 = 60_000;

/// A stub whose value would live this much longer cannot come from a slightly wrong clock. It
/// counts as a delete.
const MAX_LEAD_MS: u64 = 365 * 24 * 3600 * 1000;

/// A stretch of time that the clock shows as passed, but that the host has not seen pass.
#[derive(Clone, Copy, Debug, Default)]
struct Unseen {
    until_ms: u64,
    len_ms: u64,
}

impl Unseen {
    /// How much too early a value would expire if this stretch is an error of the clock.
    fn gain_ms(self, written_ms: u64, end_ms: u64) -> u64 {
        let start_ms = self.until_ms.saturating_sub(self.len_ms).max(written_ms);
        let is_possible = self.len_ms > MAX_UNSEEN_MS && start_ms < end_ms;
        if is_possible { self.until_ms.saturating_sub(start_ms) } else { 0 }
    }
}

#[derive(Debug, Default)]
pub(crate) struct Stubs {
    /// The time with which `is_early` compares expiry times. `None` before the first tick.
    judged_ms: Option<u64>,
    /// The time of the newest write of another process.
    newest_ms: u64,
    /// The unseen time before the first tick. Its length is the clock's least lead on `newest_ms`.
    start: Option<Unseen>,
    /// The last jump of the clock.
    jump: Unseen,
}

impl Stubs {
    /// Records a write of another process.
    pub(super) fn note(&mut self, version: u64) {
        self.newest_ms = self.newest_ms.max(time_of(version));
    }

    /// Whether this is a stub whose value would be live by the host's clock.
    pub(super) fn is_early(&self, version: u64, write: &SharedValue<'_>) -> bool {
        let is_live = |now_ms| (1..MAX_LEAD_MS).contains(&write.expiry_ms().saturating_sub(now_ms));
        // An early stub is listed one version lower, and 0 would mean that the key is absent.
        write.is_stub() && version > 1 && self.judged_ms.is_some_and(is_live)
    }

    /// Sets the time for [`is_early`](Stubs::is_early). Returns the previous one, or `u64::MAX`.
    pub(super) fn judge_at(&mut self, now_ms: u64) -> u64 {
        self.judged_ms.replace(now_ms).unwrap_or(u64::MAX)
    }

    /// Records a tick. `before_ms` is the time of the previous one.
    pub(super) fn note_tick(&mut self, before_ms: u64, now_ms: u64) {
        let start = self.start.get_or_insert(Unseen { until_ms: now_ms, len_ms: now_ms });
        start.len_ms = start.len_ms.min(now_ms.saturating_sub(self.newest_ms));
        if now_ms.saturating_sub(before_ms) > MAX_UNSEEN_MS {
            self.jump = Unseen { until_ms: now_ms, len_ms: now_ms - before_ms };
        }
        // A step back undoes that much of the jump.
        let undone_ms = before_ms.saturating_sub(now_ms).min(self.jump.len_ms);
        self.jump.until_ms -= undone_ms;
        self.jump.len_ms -= undone_ms;
    }

    /// The time at which a value has surely expired. The part of its TTL that the host has not seen
    /// must pass again.
    pub(super) fn sure_end_ms(&self, end_ms: u64, version: u64) -> u64 {
        let unseen = self.start.into_iter().chain([self.jump]);
        unseen.map(|it| it.gain_ms(time_of(version), end_ms)).fold(end_ms, u64::saturating_add)
    }
}
