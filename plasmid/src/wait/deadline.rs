//! The end of a wait.

use std::time::Duration;

use crate::sys::Instant;

#[derive(Clone, Copy, Debug)]
pub(crate) enum Deadline {
    /// The caller only looks, so it need not read the clock.
    Now,
    At(Instant),
    Never,
}

impl Deadline {
    /// A `timeout` of `None` never ends.
    pub(crate) fn after(timeout: Option<Duration>) -> Self {
        match timeout {
            Some(Duration::ZERO) => Deadline::Now,
            Some(time) => Instant::now().checked_add(time).map_or(Deadline::Never, Deadline::At),
            None => Deadline::Never,
        }
    }

    pub(crate) fn left(self) -> Option<Duration> {
        match self {
            Deadline::Now => Some(Duration::ZERO),
            Deadline::At(end) => Some(end.saturating_duration_since(Instant::now())),
            Deadline::Never => None,
        }
    }

    pub(crate) fn has_passed(self) -> bool {
        self.left() == Some(Duration::ZERO)
    }
}
