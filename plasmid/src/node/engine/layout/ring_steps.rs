//! Times the steps towards the right ring. A step is repeated until it has a result, because a
//! full door drops a request, and a shortage of descriptors can pass.

use std::time::Duration;

use crate::node::engine::io::RingStep;
use crate::node::engine::times::{ELDEST_FIRST, PROMPT, ring_retry};

/// What a node must do to be in the right ring.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Need {
    Step(RingStep),
    /// Create the ring, unless the eldest sibling does.
    StepIn,
}

#[derive(Debug, Default)]
pub(super) struct RingSteps {
    need: Option<Need>,
    since: Duration,
    due_at: Duration,
}

impl RingSteps {
    pub(super) fn next_at(&self) -> Option<Duration> {
        self.need.map(|_| self.due_at)
    }

    /// Returns the step that is due.
    pub(super) fn poll(&mut self, need: Option<Need>, now: Duration) -> Option<RingStep> {
        if need != self.need {
            let due_at = if need == Some(Need::StepIn) { now + ELDEST_FIRST } else { now };
            *self = RingSteps { need, since: now, due_at };
        }
        let (need, waited) = (need.filter(|_| self.due_at <= now)?, now.saturating_sub(self.since));
        self.due_at = now + ring_retry(waited);
        Some(match need {
            // A ring that nobody offers belongs to a stranger or to a frozen node.
            Need::Step(RingStep::Create { is_forced }) => {
                RingStep::Create { is_forced: is_forced || waited >= PROMPT }
            }
            Need::Step(step) => step,
            Need::StepIn => RingStep::Create { is_forced: true },
        })
    }
}
