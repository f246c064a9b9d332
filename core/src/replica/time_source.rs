//! The function through which the host of a node learns the time between two ticks.

use alloc::sync::Arc;
use core::panic::AssertUnwindSafe;
use core::time::Duration;

use crate::config::millis;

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
    /// The clone of a view is a snapshot, so its time stands still.
    fn clone(&self) -> Self {
        TimeSource::Stopped(self.wall())
    }
}
