//! Decides how long a closing node waits if it may lose something. It waits for [`HAND_OVER`], and
//! then in further such steps while a large state is in transit:
//!
//! | An end now would | The transfer may pause for | The wait lasts at most |
//! |---|---|---|
//! | lose nothing that the node must warn of | [`HAND_OVER`] | [`LONG_HAND_OVER`] |
//! | warn of a loss | [`HAND_OVER_PAUSE`] | [`MAX_HAND_OVER`] |
//!
//! A transfer in either direction counts. The node's own writes can still be in the kernel while
//! it receives, and their receipts wait behind what it receives.

use std::time::Duration;

use crate::node::engine::context::{Command, Context};
use crate::node::engine::receipts::ReceiptService;
use crate::node::engine::times::{HAND_OVER, HAND_OVER_PAUSE, LONG_HAND_OVER, MAX_HAND_OVER, TICK};

#[derive(Debug)]
pub(super) struct Patience {
    started_at: Duration,
    time: Duration,
    /// The last time at which a large state was in transit during this wait.
    moved_at: Option<Duration>,
}

impl Patience {
    pub(super) const fn new(now: Duration) -> Self {
        Patience { started_at: now, time: HAND_OVER, moved_at: None }
    }

    /// The time from the start of the wait until its end.
    pub(super) const fn time(&self) -> Duration {
        self.time
    }

    pub(super) fn is_over(&self, now: Duration) -> bool {
        self.started_at + self.time <= now
    }

    /// Leaves out a pause of this process.
    pub(super) fn postpone(&mut self, pause: Duration) {
        self.started_at += pause;
        self.moved_at = self.moved_at.map(|at| at + pause);
    }

    /// Notes the transfers. Their connections can break before the time is over.
    pub(super) fn observe(&mut self, receipts: &ReceiptService, cx: &Context) {
        for link in cx.links.iter() {
            let transferred_at = link.transferred_at();
            if transferred_at >= self.started_at {
                self.moved_at = self.moved_at.max(Some(transferred_at));
            }
            // The end of a transfer can wait in the kernel. Its peer then shows once a tick that it
            // is receiving, but ends no round.
            let is_awaited = receipts.is_asking(link.id) || link.rounds() == 0;
            if is_awaited
                && let Some(peer) = link.tag()
                && let Some(heard_at) = cx.health.record(peer).heard_at
                && heard_at >= self.started_at + TICK
            {
                self.moved_at = self.moved_at.max(Some(heard_at));
            }
        }
    }

    /// Adds a step if the table allows that. `has_losses`: an end now would cause a warning.
    pub(super) fn extend(&mut self, has_losses: bool, cx: &mut Context) {
        let Some(moved_at) = self.moved_at else { return };
        let (pause, limit) =
            if has_losses { (HAND_OVER_PAUSE, MAX_HAND_OVER) } else { (HAND_OVER, LONG_HAND_OVER) };
        if self.time >= limit || moved_at + pause < self.started_at + self.time {
            return;
        }
        if self.time == LONG_HAND_OVER {
            // A supervisor may kill the process before the final warning.
            let text = format!(
                "the close goes on for up to {} s, as writes that would be lost are in transit",
                MAX_HAND_OVER.as_secs()
            );
            cx.ask(Command::Log(text.into()));
        }
        self.time += HAND_OVER;
    }
}
