//! Turns the program's clock into the time in which a gossiper has run. A jump of the clock or a
//! pause of the process counts only as a short time, so that the members do not seem to fail.

use core::time::Duration;

use crate::config::millis;
use crate::gossiper::config::Pace;

/// The longest time between two ticks of the host.
pub(super) const TICK_MS: u64 = 1000;

/// The time between two calls of the program.
pub(super) struct CallGap {
    pub(super) ms: u64,
    /// Whether more than a failure timeout has passed by the program's clock.
    pub(super) ends_pause: bool,
}

#[derive(Debug)]
pub(super) struct CallClock {
    pace: Pace,
    /// The program's time at the last call.
    wall_ms: Option<u64>,
}

impl CallClock {
    pub(super) const fn new(pace: Pace) -> Self {
        CallClock { pace, wall_ms: None }
    }

    /// Ignores a time slightly before the last one: threads can pass their times out of order.
    pub(super) fn advance(&mut self, wall: Duration) -> Option<CallGap> {
        let wall_ms = millis(wall);
        let mut passed_ms = 0;
        if let Some(before) = self.wall_ms {
            if (wall_ms..wall_ms.saturating_add(TICK_MS)).contains(&before) {
                return None;
            }
            passed_ms = wall_ms.saturating_sub(before);
        }
        self.wall_ms = Some(wall_ms);
        let max_ms = self.pace.interval_ms.max(self.pace.timeout_ms / 10);
        Some(CallGap { ms: passed_ms.min(max_ms), ends_pause: passed_ms > self.pace.timeout_ms })
    }

    /// The number of the present interval. Hosts agree on it as far as their clocks do.
    pub(super) fn interval(&self) -> u64 {
        self.wall_ms.unwrap_or(0) / self.pace.interval_ms
    }
}
