//! The attempts to reach one address, and when the next one is due.

use std::time::Duration;

/// The mean delay after the first failed attempt. It doubles with each failure, up to
/// `MAX_BACKOFF`.
pub(super) const FIRST_BACKOFF: Duration = Duration::from_secs(1);
pub(super) const MAX_BACKOFF: Duration = Duration::from_secs(30);

/// The longest delay between two attempts at a seed while the node seeks its cluster, and at a
/// needed member that has answered before.
pub(super) const MAX_SEED_BACKOFF: Duration = Duration::from_secs(2);

/// A node leaves a full listener alone for this many of its first backoffs. If it has other peers,
/// it waits for the second number.
pub(super) const FULL_BACKOFFS: (u32, u32) = (15, 600);

/// The result of an attempt to reach a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    Answered,
    /// Nothing listens at the address.
    Refused,
    /// Some program has closed the connection without an answer.
    Rejected,
    /// No answer has arrived in time, or the attempt could not be made.
    Silent,
    /// A node has answered, but has too many connections. It may have room for a client.
    Full {
        is_spare: bool,
    },
}

/// The history of connection attempts to one address.
#[derive(Clone, Debug, Default)]
pub(super) struct Attempts {
    /// The id of the member that last answered at the address, or is expected to.
    pub(super) member: Option<Vec<u8>>,
    pub(super) last_at: Duration,
    /// The result of the last attempt that has ended.
    pub(super) outcome: Option<Outcome>,
    /// The number of consecutive failed attempts.
    pub(super) failures: u32,
    /// Whether the address leads back to this node.
    pub(super) is_own: bool,
}

impl Attempts {
    pub(super) const fn is_full(&self) -> bool {
        matches!(self.outcome, Some(Outcome::Full { .. }))
    }

    /// Whether the address has led neither to this node nor to another one of its cluster.
    pub(super) fn is_open(&self) -> bool {
        !self.is_own && self.outcome != Some(Outcome::Answered)
    }

    pub(super) fn is_due(&self, first_backoff: Duration, now: Duration) -> bool {
        !self.is_own && self.due_at(first_backoff, MAX_BACKOFF) <= now
    }

    pub(super) fn due_at(&self, first_backoff: Duration, max_backoff: Duration) -> Duration {
        if let Some(Outcome::Full { is_spare }) = self.outcome {
            return self.last_at + first_backoff * if is_spare { 0 } else { FULL_BACKOFFS.0 };
        }
        let backoff = first_backoff * (1 << self.failures.saturating_sub(1).min(5));
        if self.failures == 0 { Duration::ZERO } else { self.last_at + backoff.min(max_backoff) }
    }
}
