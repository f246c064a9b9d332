//! The end of a wait.

use std::time::Duration;

use crate::sys::Instant;

#[derive(Clone, Copy, Debug)]
pub(crate) enum WaitDeadline {
    /// The caller only looks, so it need not read the clock.
    Now,
    At(Instant),
    Never,
}

impl WaitDeadline {
    /// A `timeout` of `None` never ends.
    pub(crate) fn after(timeout: Option<Duration>) -> Self {
        match timeout {
            Some(Duration::ZERO) => WaitDeadline::Now,
            Some(time) => {
                Instant::now().checked_add(time).map_or(WaitDeadline::Never, WaitDeadline::At)
            }
            None => WaitDeadline::Never,
        }
    }

    pub(crate) fn left(self) -> Option<Duration> {
        match self {
            WaitDeadline::Now => Some(Duration::ZERO),
            WaitDeadline::At(end) => Some(end.saturating_duration_since(Instant::now())),
            WaitDeadline::Never => None,
        }
    }

    pub(crate) fn has_passed(self) -> bool {
        self.left() == Some(Duration::ZERO)
    }
}
