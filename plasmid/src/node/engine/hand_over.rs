//! Decides how long a closing node waits for its peers.
//!
//! It first has its own last changes stored, and then waits for receipts like `wait_seen`. If it
//! has written shared keys, one must come from another machine. It is done when enough peers have
//! answered or none is left. Otherwise it gives up after:
//!
//! | The node | Time |
//! |---|---|
//! | was told a time by `leave` | that time |
//! | has nothing to lose, and has sent its departure | [`GRACE`] |
//! | ends together with all its peers, and still compares its state with one | [`GRACE`] |
//! | may lose something | [`PATIENCE`], up to five times while a large state is in transit |

use std::time::Duration;

use crate::wait::seen::WaitSeen;

/// The time for peers that work to confirm. Programs can count on their knowing of the departure.
const GRACE: Duration = Duration::from_millis(250);

const PATIENCE: Duration = Duration::from_secs(2);
const MAX_WAIT: Duration = Duration::from_secs(10);

/// A state is in transit if this many bytes move within [`PATIENCE`].
const TRANSIT_BYTES: u64 = 64 << 10;

/// What the other parts of the engine know.
#[derive(Debug)]
pub(super) struct Facts {
    /// Whether enough peers have answered, or no live one is left.
    pub(super) is_answered: bool,
    /// Whether no peer stays, but one that leaves is about to confirm, and to get its own receipt.
    pub(super) is_parting: bool,
    /// Whether the node can still find a peer that should get its state.
    pub(super) is_looking: bool,
    /// Whether some shared write may end with this node.
    pub(super) is_at_risk: bool,
    /// Whether a peer should hear of the departure, and no connection has taken it.
    pub(super) is_unheard: bool,
    /// The number of bytes that the node has sent and received.
    pub(super) bytes: u64,
}

#[derive(Debug)]
pub(super) struct HandOver {
    /// The request for the node's last changes to be stored. Peers cannot get them before that.
    pub(super) store: u64,
    /// The wait for receipts, which begins after that.
    pub(super) waiting: Option<WaitSeen>,
    started_at: Duration,
    /// The time that the program has set.
    timeout: Option<Duration>,
    /// The time at which the patience ends, and the count of bytes when it began.
    patience: (Duration, u64),
}

impl HandOver {
    pub(super) const fn new(store: u64, timeout: Option<Duration>) -> Self {
        let (started_at, patience) = (Duration::ZERO, (Duration::ZERO, 0));
        HandOver { store, waiting: None, started_at, timeout, patience }
    }

    /// Handles a further request to close, which can only shorten a time that the program has set.
    pub(super) fn hurry(&mut self, timeout: Option<Duration>) {
        self.timeout = self.timeout.map(|own| own.min(timeout.unwrap_or(PATIENCE)));
    }

    pub(super) fn begin(&mut self, waiting: WaitSeen, bytes: u64, now: Duration) {
        (self.waiting, self.started_at, self.patience) = (Some(waiting), now, (PATIENCE, bytes));
    }

    /// Returns the time until which the node waits. It has passed if the node is done.
    pub(super) fn deadline(&mut self, facts: &Facts, now: Duration) -> Duration {
        let (patience, bytes) = self.patience;
        let is_in_transit = facts.is_at_risk && facts.bytes >= bytes + TRANSIT_BYTES;
        if is_in_transit && self.started_at + patience <= now {
            self.patience = (MAX_WAIT.min(patience + PATIENCE), facts.bytes);
        }
        self.started_at.saturating_add(match self.timeout {
            timeout if facts.is_parting && !facts.is_looking => GRACE.min(timeout.unwrap_or(GRACE)),
            _ if facts.is_answered && !facts.is_looking => Duration::ZERO,
            Some(timeout) => timeout,
            None if facts.is_at_risk || facts.is_unheard => self.patience.0,
            None => GRACE,
        })
    }
}
