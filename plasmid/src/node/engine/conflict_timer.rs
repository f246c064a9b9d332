//! Measures how long another process has been using this node's id.

use std::time::Duration;

use crate::node::engine::io::LinkId;

/// If an id conflict lasts this long, the node changes its generated id or reports the conflict.
const CONFLICT_TIMEOUT: Duration = Duration::from_secs(3);

/// An id conflict has ended if the host has not detected it again for this long.
const CONFLICT_RESET_AFTER: Duration = Duration::from_secs(60);

/// What a node knows about other processes with its default id.
#[derive(Debug, Default)]
pub(super) struct Twins {
    /// Whether this node has started without a map, and so has nothing to do with earlier
    /// processes.
    pub(super) is_new: bool,
    pub(super) refusals: u64,
    /// The earliest time for the next call back.
    pub(super) call_back_at: Duration,
    /// The inbound connections whose first answers are delayed.
    pub(super) held: Vec<LinkId>,
}

/// Measures the duration of the current id conflict.
#[derive(Default)]
pub(super) struct ConflictTimer {
    /// The host's count of id conflicts at the last tick.
    count: u64,
    /// The time at which the current conflict was first detected.
    started_at: Duration,
    /// The time at which the conflict ends, unless it is detected again.
    ends_at: Duration,
}

impl ConflictTimer {
    /// Records the host's count of id conflicts. Returns `true` if the count has grown, and the
    /// current conflict has lasted for `CONFLICT_TIMEOUT`.
    pub(super) fn update(&mut self, count: u64, now: Duration) -> bool {
        if count <= std::mem::replace(&mut self.count, count) {
            return false;
        }
        if now >= self.ends_at {
            self.started_at = now;
        }
        self.ends_at = now + CONFLICT_RESET_AFTER;
        now >= self.started_at + CONFLICT_TIMEOUT
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_id_conflict_gets_the_full_timeout() {
        let mut timer = ConflictTimer::default();
        let mut is_stuck = |count, seconds| timer.update(count, Duration::from_secs(seconds));
        assert!(!is_stuck(1, 10));
        assert!(!is_stuck(1, 20), "the first conflict did not recur");
        assert!(!is_stuck(2, 1000), "the second conflict has only just started");
        assert!(!is_stuck(3, 1002));
        assert!(!is_stuck(3, 1003));
        assert!(is_stuck(4, 1006));
    }
}
