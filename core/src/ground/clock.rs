//! The host's monotonic clock, derived from the wall-clock time that the program supplies at each
//! *tick*. Also the optional function through which a host reads the time between two ticks.

use alloc::sync::Arc;
use core::panic::AssertUnwindSafe;
use core::time::Duration;

use crate::config::millis;
use crate::wire::bounds::MAX_GENERATION;

/// The maximum wall-clock time, about 8,900 years after 1970. Later times are clamped, which leaves
/// headroom for the monotonic time.
const MAX_WALL_MS: u64 = 1 << 48;

/// The host's clock, in milliseconds since 1970.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Clock {
    /// The monotonic time. It never decreases.
    pub(crate) now_ms: u64,
    /// The wall-clock time of the most recent tick. It can jump backwards.
    pub(crate) wall_ms: u64,
    /// The highest wall-clock time of any tick so far.
    pub(crate) latest_ms: u64,
    /// The amount by which the most recent tick advanced `now_ms`.
    pub(crate) step_ms: u64,
}

impl Clock {
    /// Creates the clock at the first tick.
    pub(crate) const fn first(now_ms: u64) -> Self {
        Clock { now_ms, wall_ms: now_ms, latest_ms: now_ms, step_ms: 0 }
    }

    /// Returns the clock after a tick at `wall_ms`. If the wall clock was set back, the monotonic
    /// time continues from its previous value.
    pub(crate) fn advance(before: Option<Clock>, wall_ms: u64) -> Self {
        let wall_ms = wall_ms.min(MAX_WALL_MS);
        let Some(Clock { now_ms: before_ms, wall_ms: last_ms, latest_ms, .. }) = before else {
            return Clock::first(wall_ms);
        };
        // If the wall clock was set back and now passes its high-water mark, count only the time
        // above that mark. The time below it was counted before.
        let since = if last_ms < latest_ms && wall_ms >= latest_ms { latest_ms } else { last_ms };
        let now_ms = before_ms.saturating_add(wall_ms.saturating_sub(since));
        // Clamp the time, so that durations derived from it fit into a varint.
        let now_ms = now_ms.min(MAX_GENERATION);
        let latest_ms = latest_ms.max(wall_ms);
        let step_ms = now_ms - before_ms;
        Clock { now_ms, wall_ms, latest_ms, step_ms }
    }
}

/// How a tick has moved the wall clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ClockStep {
    /// This process had not ticked before.
    First,
    Back,
    Forward,
}

/// Returns the time since 1970.
pub(crate) type ReadTime = Arc<dyn Fn() -> Duration + Send + Sync>;

/// The source of the current wall-clock time.
pub(crate) enum TimeSource {
    Running(AssertUnwindSafe<ReadTime>),
    /// The time at which a snapshot was taken.
    Stopped(Duration),
}

impl TimeSource {
    /// The time since 1970.
    pub(crate) fn wall(&self) -> Duration {
        match self {
            TimeSource::Running(read) => (read.0)(),
            TimeSource::Stopped(wall) => *wall,
        }
    }

    /// The time since 1970, in milliseconds.
    pub(crate) fn wall_ms(&self) -> u64 {
        millis(self.wall())
    }
}

impl Clone for TimeSource {
    /// Freezes the time, because a clone belongs to a snapshot of the host's state.
    fn clone(&self) -> Self {
        TimeSource::Stopped(self.wall())
    }
}
