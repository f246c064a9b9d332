//! The clock of a node's host.

use std::sync::Arc;
use std::time::Duration;

use crate::error::Error;
use crate::host::Host;

/// Returns the time since the Unix epoch.
pub(crate) type Clock = Arc<dyn Fn() -> Duration + Send + Sync>;

impl Host {
    /// Makes the host read the time from `clock` whenever it stamps a write or checks a TTL.
    pub(crate) fn follow_clock(&self, clock: Clock) -> Result<(), Error> {
        // The node turns the warnings into events.
        self.keep_warnings();
        self.tick_at(clock())?;
        self.lock().write(|host| host.follow_clock(clock))
    }
}
