//! The clock of a node's host.

use std::sync::Arc;
use std::time::Duration;

use crate::error::Error;
use crate::host::Host;

/// Returns the time since the Unix epoch.
pub(crate) type Clock = Arc<dyn Fn() -> Duration + Send + Sync>;

impl Host {
    /// Makes the host read the time from `clock`.
    pub(crate) fn follow_clock(&self, clock: Clock) -> Result<(), Error> {
        self.tick_at(clock())
    }
}
