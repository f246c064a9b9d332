//! The pings with which a node makes sure that a failed member is back for good.
//!
//! A path that loses packets lets single answers through, and soon fails again. A run of timely
//! answers tells it from a path that has healed.

use std::time::Duration;

/// The number of timely answers in a row that pass a trial.
const ANSWERS: u32 = 32;

/// The interval at which a trial looks for an answer. So a trial takes at least half a second,
/// within which a node that has resumed corrects its card.
const STEP: Duration = Duration::from_millis(16);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Step {
    Wait,
    Ping,
    Passed,
}

#[derive(Debug)]
pub(super) struct Trial {
    /// The time of the last ping, and the number of timely answers before it.
    run: Option<(Duration, u32)>,
    next_at: Duration,
}

impl Trial {
    pub(super) const fn new() -> Self {
        Trial { run: None, next_at: Duration::ZERO }
    }

    pub(super) const fn next_at(&self) -> Duration {
        self.next_at
    }

    /// Returns what is due, given the last proof of life. An answer may take `patience`.
    pub(super) fn step(&mut self, heard_at: Duration, patience: Duration, now: Duration) -> Step {
        if now < self.next_at {
            return Step::Wait;
        }
        // All trials use the same grid, so that they share their wakeups and pings.
        self.next_at = now + STEP - Duration::from_nanos((now.as_nanos() % STEP.as_nanos()) as u64);
        let answers = match self.run.filter(|(pinged_at, _)| now < *pinged_at + patience) {
            Some((pinged_at, _)) if heard_at <= pinged_at => return Step::Wait,
            Some((_, answers)) => answers + 1,
            None => 0,
        };
        self.run = Some((now, answers));
        if answers < ANSWERS { Step::Ping } else { Step::Passed }
    }
}
