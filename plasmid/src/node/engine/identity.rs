//! Decides when a node changes its default id. Machines can have equal hostnames, and a new process
//! can get the port of one that has stopped or crashed. A node changes its id at most once.

use std::time::Duration;

/// The minimum interval between two calls back to a twin.
const CALL_BACK_INTERVAL: Duration = Duration::from_secs(1);

/// The uptime until which a new node keeps callers waiting that know its default id.
const HOLD_ANSWERS_UNTIL: Duration = Duration::from_secs(1);

/// If an id conflict lasts this long, the node changes its generated id or reports the conflict.
const CONFLICT_TIMEOUT: Duration = Duration::from_secs(3);

/// An id conflict has ended if the host has not detected it again for this long.
const CONFLICT_RESET_AFTER: Duration = Duration::from_secs(60);

#[derive(Debug, Default)]
pub(super) struct Identity {
    /// The id under which the node has opened and accepted its connections.
    current: Vec<u8>,
    /// The node's default id, until it has changed it. `None` if the program chose the id.
    default: Option<Vec<u8>>,
    /// Whether the node has started without a map, and so has nothing to do with earlier processes.
    is_new: bool,
    /// The request that stores a new id. The node has no connections until it has been tried.
    renaming: Option<u64>,
    /// The number of connections that were refused because the caller has this id.
    refusals: u64,
    /// The earliest time for the next call back.
    call_back_at: Duration,
    timer: ConflictTimer,
}

/// What to do about another process with this node's id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Remedy {
    Rename,
    /// Tell the program, which has chosen the id.
    Report,
}

impl Identity {
    pub(super) fn new(current: Vec<u8>, default: Option<Vec<u8>>, is_new: bool) -> Self {
        Identity { current, default, is_new, ..Identity::default() }
    }

    pub(super) fn default_id(&self) -> Option<&[u8]> {
        self.default.as_deref()
    }

    /// Whether the node would give way to an earlier process with its id.
    pub(super) const fn gives_way(&self) -> bool {
        self.default.is_some() && self.is_new
    }

    /// Whether there is still time for the node's own calls to show that its id is taken.
    pub(super) fn may_be_taken(&self, now: Duration) -> bool {
        self.gives_way() && now < HOLD_ANSWERS_UNTIL
    }

    /// Records that a twin was refused. Returns whether to call it back.
    pub(super) fn on_refused(&mut self, has_met_peer: bool, now: Duration) -> bool {
        self.refusals += 1;
        let calls_back = has_met_peer && self.call_back_at <= now;
        if calls_back {
            self.call_back_at = now + CALL_BACK_INTERVAL;
        }
        calls_back
    }

    /// Looks at the host's count of conflicts, and at whether it is the one that should yield.
    pub(super) fn remedy(
        &mut self,
        (conflicts, should_rename): (u64, bool),
        has_met_peer: bool,
        now: Duration,
    ) -> Option<Remedy> {
        // `should_rename` selects one of the two nodes, but that node may have a fixed id. So the
        // other node also acts if the conflict persists.
        let is_stuck = self.timer.update(conflicts + self.refusals, now);
        // No other node knows the id of a node that has had no round, so a new one costs nothing.
        let is_new_twin = self.refusals > 0 && !has_met_peer;
        match self.default {
            Some(_) => (should_rename || is_stuck || is_new_twin).then_some(Remedy::Rename),
            None => is_stuck.then_some(Remedy::Report),
        }
    }

    /// Records that the host has a new id, which the request `store` makes visible.
    pub(super) fn on_renamed(&mut self, store: u64) {
        (self.default, self.renaming) = (None, Some(store));
    }

    pub(super) const fn is_renaming(&self) -> bool {
        self.renaming.is_some()
    }

    /// Records the id that the host shows. Returns whether it has changed.
    pub(super) fn follow(&mut self, id: &[u8], is_tried: impl Fn(u64) -> bool) -> bool {
        self.renaming.take_if(|store| is_tried(*store));
        let has_changed = self.current != id;
        if has_changed {
            self.current = id.to_vec();
        }
        has_changed
    }
}

/// Measures the duration of the current id conflict.
#[derive(Debug, Default)]
struct ConflictTimer {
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
    fn update(&mut self, count: u64, now: Duration) -> bool {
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
