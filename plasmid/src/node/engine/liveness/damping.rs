//! Flap damping: a node makes sure that a failed member is back for good.
//!
//! A path that loses packets lets single answers through, and soon fails again. A run of timely
//! answers tells it from a path that has healed.

use std::time::Duration;

use crate::node::card::tag::Tag;
use crate::node::engine::times::DAMPING_STEP;

/// The number of timely answers in a row that bring a member back.
const ANSWERS: u32 = 32;

#[derive(Debug)]
pub(super) struct Damping {
    /// The peer whose answers count: the member itself, or one that leads to it.
    pub(super) peer: Tag,
    /// The time of the last answer that has counted, and the length of the run.
    run: (Duration, u32),
}

impl Damping {
    pub(super) const fn new(peer: Tag, now: Duration) -> Self {
        Damping { peer, run: (now, 0) }
    }

    /// Takes in the last proof of life. Returns whether the member is back.
    pub(super) fn on_heard(&mut self, at: Duration, patience: Duration) -> bool {
        let (last, answers) = self.run;
        if at >= last + DAMPING_STEP {
            self.run = (at, if at < last + patience { answers + 1 } else { 0 });
        }
        self.run.1 >= ANSWERS
    }
}
