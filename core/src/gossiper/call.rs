//! One of the [calls](super::calls) of a gossiper: to whom it goes, why, and how far it has got.

use alloc::vec::Vec;

use crate::gossiper::config::Pace;
use crate::wire::short::ShortId;

/// A member is *overdue* once a call to it has needed this many attempts.
pub(super) const OVERDUE: u32 = 6;

/// A call gives up after this many lost rounds. At 30 % loss, one call in a million does so.
const MAX_LOST_ROUNDS: u32 = 20;

/// The receiver of a call.
#[derive(Clone, Debug)]
pub(super) struct Callee {
    pub(super) address: Vec<u8>,
    pub(super) member: Option<ShortId>,
    /// Its failure timeout.
    pub(super) timeout_ms: u64,
    /// The time that a round trip to it may take, or 0 if that is unknown.
    pub(super) trip_ms: u64,
}

impl Callee {
    /// An unknown host at an address.
    pub(super) const fn stranger(address: Vec<u8>, pace: &Pace) -> Self {
        Callee { address, member: None, timeout_ms: pace.timeout_ms, trip_ms: 0 }
    }

    /// The time for which a call waits for its answer.
    pub(super) const fn patience_ms(&self) -> u64 {
        self.timeout_ms / 2
    }

    /// The time that a check lasts from its first attempt. It is more than half of the patience,
    /// because the member's refutation may need another round to arrive.
    pub(super) fn refutation_ms(&self, pace: &Pace) -> u64 {
        self.patience_ms().div_ceil(2) + pace.interval_ms.min(1000) * 3 / 2
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Purpose {
    /// The regular round that the gossiper starts once per interval.
    Round,
    /// The first round with a seed.
    Seed,
    /// A round with a peer that has more updates.
    Pull,
    /// A round that asks a member to [confirm](super::confirmation) that it holds the host's state.
    Confirm,
    /// A [repeated](super::repeats) push, which takes the place of a Syn. Its silence proves
    /// nothing, because a full link may drop only large datagrams.
    Push,
    /// A round that is not repeated.
    Once,
    /// Asks only for a sign of life.
    Ping,
    /// Asks for a sign of life on behalf of a member that cannot reach the callee.
    Witness,
    /// A ping that is not repeated, to the source of a datagram. That source can be forged.
    Challenge,
    /// A ping that is not repeated, to a lost seed.
    Knock,
    /// The last call to a suspected member before it counts as failed. It starts late, because
    /// most members refute the suspicion by themselves.
    Check,
    /// A call to a member that may be dead, also through witnesses. Any fresh answer ends it.
    Recall,
}

impl Purpose {
    /// How many attempts send a Syn before the call changes to pings. Some calls keep sending Syns,
    /// because a host without a gossiper answers no ping.
    pub(super) const fn rounds(self) -> u32 {
        match self {
            Purpose::Ping | Purpose::Witness | Purpose::Recall => 0,
            Purpose::Challenge | Purpose::Knock => 0,
            Purpose::Once | Purpose::Check | Purpose::Round => 1,
            Purpose::Confirm | Purpose::Pull | Purpose::Push | Purpose::Seed => u32::MAX,
        }
    }

    pub(super) const fn is_repeated(self) -> bool {
        !matches!(self, Purpose::Once | Purpose::Challenge | Purpose::Knock)
    }

    /// Whether the callee is not known to be alive.
    pub(super) const fn is_for_suspect(self) -> bool {
        matches!(self, Purpose::Check | Purpose::Recall)
    }
}

#[derive(Clone, Debug)]
pub(super) struct Call {
    pub(super) callee: Callee,
    pub(super) purpose: Purpose,
    pub(super) token: u64,
    pub(super) started: u64,
    pub(super) deadline: u64,
    /// The time of the next attempt.
    pub(super) due: u64,
    pub(super) attempts: u32,
    /// How often in a row the callee has answered a ping, but not the Syn before it.
    pub(super) lost_rounds: u32,
    /// The token of the last Syn.
    pub(super) round_token: u64,
}

impl Call {
    /// Whether only small datagrams pass between this host and the callee.
    pub(super) const fn loses_all_rounds(&self) -> bool {
        self.lost_rounds == MAX_LOST_ROUNDS
    }

    pub(super) fn is_pulling(&self) -> bool {
        self.purpose == Purpose::Pull && !self.is_overdue()
    }

    pub(super) const fn is_overdue(&self) -> bool {
        self.attempts >= OVERDUE || self.lost_rounds >= OVERDUE
    }

    /// Returns the time since the attempt with this token, if it belongs to this call.
    pub(super) fn age_of(&self, token: u64, now: u64) -> Option<u64> {
        (now - self.started).checked_sub(token.wrapping_sub(self.token))
    }
}
