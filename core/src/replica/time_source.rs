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
    /// The time at which a snapshot was taken, in milliseconds.
    Stopped(u64),
}

impl TimeSource {
    /// The time since 1970, in milliseconds.
    pub(crate) fn wall_ms(&self) -> u64 {
        match self {
            TimeSource::Running(read) => millis((read.0)()),
            TimeSource::Stopped(wall_ms) => *wall_ms,
        }
    }
}

impl Clone for TimeSource {
    /// The clone of a view is a snapshot, so its time stands still.
    fn clone(&self) -> Self {
        TimeSource::Stopped(self.wall_ms())
    }
}
