//! The line on a terminal that says what a command is waiting for.

use std::io::{self, IsTerminal as _, Write as _};
use std::time::{Duration, Instant};

use crate::output::has_capable_terminal;

/// A wait that is shorter than this shows nothing.
const DELAY: Duration = Duration::from_millis(500);

/// The interval at which a waiting command updates the line.
pub(crate) const STEP: Duration = Duration::from_millis(100);

/// Returns the cursor to the start of the line, and erases the line.
const ERASE: &str = "\r\x1b[K";

/// A wait with a time limit. Dropping it erases its line.
pub(crate) struct Progress {
    start: Instant,
    /// The time from which `timeout` counts.
    renewed: Instant,
    timeout: Duration,
    is_shown: bool,
}

impl Progress {
    pub(crate) fn start(timeout: Duration) -> Self {
        Progress { start: Instant::now(), renewed: Instant::now(), timeout, is_shown: false }
    }

    pub(crate) fn elapsed(&self) -> Duration {
        self.start.elapsed()
    }

    pub(crate) fn left(&self) -> Duration {
        self.timeout.saturating_sub(self.renewed.elapsed())
    }

    /// Starts the timeout again, because the wait has made progress.
    pub(crate) fn renew(&mut self) {
        self.renewed = Instant::now();
    }

    /// The time to wait before the next call of [`show`](Progress::show).
    pub(crate) fn step(&self) -> Duration {
        self.left().min(STEP)
    }

    pub(crate) fn show(&mut self, activity: &str) {
        if self.elapsed() >= DELAY && io::stderr().is_terminal() && has_capable_terminal() {
            let elapsed = self.renewed.elapsed().as_secs();
            let timeout = self.timeout.as_secs();
            let _ = write!(io::stderr(), "{ERASE}{activity} ({elapsed} of {timeout} s)");
            self.is_shown = true;
        }
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        if self.is_shown {
            let _ = write!(io::stderr(), "{ERASE}");
        }
    }
}
