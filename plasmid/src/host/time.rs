//! The time of a tick, and whose clock it comes from.
//!
//! A host gets no tick at its creation, because the program may use another time base, in which the
//! system's time is far in the future.

use std::time::Duration;

use crate::error::Error;
use crate::sys;

/// A time since the Unix epoch.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Time {
    System(Duration),
    /// The program has passed it.
    Own(Duration),
}

impl Time {
    pub(crate) fn system() -> Result<Time, Error> {
        if sys::has_clock() { Ok(Time::System(sys::wall_clock())) } else { Err(Error::Entropy) }
    }

    pub(crate) const fn now(self) -> Duration {
        match self {
            Time::System(now) | Time::Own(now) => now,
        }
    }

    /// Makes a host follow the clock that this time comes from.
    pub(crate) const fn choose_for(self, host: &mut plasmid_core::Host) {
        host.set_has_own_time(matches!(self, Time::Own(_)));
    }
}
