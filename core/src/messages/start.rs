//! Decides whether a program's message was sent before a reader subscribed, which is its *start*.
//!
//! The message's age is compared with the time for which the reader has run. Neither needs a common
//! clock. A *node* reads the time itself. Any other host learns it only when the program calls
//! `tick`, which is less exact. On such a host, the wall clocks must confirm that a message is old.

use crate::maps::senders::{LEAP_MS, Moment};
use crate::state::view::View;
use crate::wire::ages::{MessageStamp, Reading};

/// Two wall clocks that seem to agree can differ by almost a second.
const CLOCK_ERROR_US: u64 = 999_000;

const LEAP_US: u64 = 1000 * LEAP_MS;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Timeliness {
    /// The message was sent after the start, or was in flight.
    New,
    Old,
    /// The clocks cannot tell. The reader gets a notice of possible loss instead of the message.
    Unknown,
}

/// The clocks of this host and of a sender, at the moment when its messages arrive.
#[derive(Clone, Copy, Debug)]
pub(super) struct ArrivalClocks {
    pub(super) now: Moment,
    pub(super) clock: Reading,
    /// How long the peer that forwards the messages has known this process.
    pub(super) acquaintance_ms: u64,
}

/// The moment at which a reader has subscribed.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ReaderStart {
    uptime_us: u64,
    /// A time since 1970 that is not after the start. `None` on a node.
    wall_us: Option<u64>,
    /// Whether the wall clock was set after the start, so that the uptime may be too low.
    pub(super) has_lost_time: bool,
}

impl ReaderStart {
    /// Returns a start at this moment. Before the first tick, `created_us` serves as the wall time.
    pub(super) fn now(view: &View, created_us: u64) -> Self {
        let Moment { uptime_us, wall_us, .. } = view.moment();
        let wall_us = if wall_us == 0 { created_us } else { wall_us };
        ReaderStart {
            uptime_us,
            wall_us: (!view.env.is_node()).then_some(wall_us),
            has_lost_time: false,
        }
    }

    pub(super) fn judge(&self, stamp: MessageStamp, arrival: &ArrivalClocks) -> Timeliness {
        let ArrivalClocks { now, clock, acquaintance_ms } = *arrival;
        let sent_us = stamp.sent_us + 1000 * clock.lag_ms;
        let age_us = clock.now_us.saturating_sub(sent_us);
        let run_us = now.uptime_us.saturating_sub(self.uptime_us);
        if age_us <= run_us {
            return Timeliness::New;
        }
        // The age is reliable only if no forwarding host's clock jumped since the reader's start.
        let steady_us = if self.has_lost_time { 0 } else { 1000 * clock.steady_ms };
        // A message that is younger than this process was at least on its way to the reader.
        let process_us = now.uptime_us.max(1000 * acquaintance_ms);
        let in_doubt = if age_us <= process_us { Timeliness::New } else { Timeliness::Unknown };
        let Some(wall_us) = self.wall_us else {
            return if run_us < steady_us { Timeliness::Old } else { in_doubt };
        };

        let wall_us = if self.has_lost_time { u64::MAX } else { wall_us };
        let start_us =
            wall_us.min(now.wall_us.saturating_sub(run_us)).saturating_sub(CLOCK_ERROR_US);
        let ahead_us = clock.now_us.saturating_sub(now.wall_us);
        let behind_us = now.wall_us.saturating_sub(clock.now_us);
        // The sender also seems ahead if this host has not ticked lately.
        let is_steady = run_us + ahead_us.min(LEAP_US) + CLOCK_ERROR_US < steady_us;
        if ahead_us + behind_us > LEAP_US {
            // Either a clock is wrong, or late ticks of the forwarding hosts have added to the age.
            let can_be_ticks = !is_steady || age_us <= process_us + LEAP_US;
            let is_plausible = (start_us..=now.wall_us + 2 * LEAP_US).contains(&sent_us);
            if can_be_ticks && is_plausible { Timeliness::New } else { in_doubt }
        } else if start_us <= sent_us + behind_us {
            Timeliness::New
        } else if is_steady {
            Timeliness::Old
        } else {
            in_doubt
        }
    }
}
