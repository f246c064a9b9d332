//! All times of the failure detection.

use std::time::Duration;

use crate::node::engine::roster::Member;
use crate::node::options::{MAX_FAILURE_TIMEOUT, MIN_FAILURE_TIMEOUT};
use crate::options::values::FAILURE_TIMEOUT;

const fn millis(count: u64) -> Duration {
    Duration::from_millis(count)
}

/// The time for a watched member to connect again, before its watcher reports it.
pub(crate) const RECONNECT: Duration = millis(200);

/// The time for a member to answer a report that its connection was closed.
pub(super) const AFTER_CLOSED: Duration = millis(2_000);

/// Likewise, if its address has refused the watcher.
pub(super) const AFTER_REFUSED: Duration = millis(600);

/// Likewise, if its address has refused both this node and another one. An answer through
/// other nodes takes several round trips.
pub(super) fn after_own_refusal(round_trip: Duration) -> Duration {
    (6 * round_trip).clamp(millis(50), AFTER_REFUSED)
}

/// A connection whose answer takes longer than this may be dead. A check then opens a new one.
pub(crate) const OVERDUE: Duration = millis(400);

/// A check fails after this long. TCP sends a lost first packet again after a second.
pub(crate) const CHECK: Duration = millis(1_200);

/// For this long after a killed process, the members that no chain covers may be killed ones too.
pub(super) const KILLING: Duration = millis(1_000);

/// The window within which the nodes take turns, if the matter is urgent.
pub(super) const URGENT_TURNS: Duration = millis(150);

/// A report stays on the card for this long after the verdict, so that all nodes see it.
pub(super) const REPORT: Duration = millis(10_000);

/// The time for which the last updates of a dead member can still be on their way.
pub(super) const IN_FLIGHT: Duration = millis(500);

/// The time in which a node reads the bytes that have waited for it during a pause.
pub(super) const BACKLOG: Duration = millis(100);

/// For this long after that, a closed connection only shows that the peer has given up on the node.
pub(super) const GIVING_UP: Duration = millis(1_000);

/// A member that takes no part counts as covered until no host has heard from it for this long,
/// plus one second for each live member. Its signs of life spread faster than that.
pub(super) const SILENCE: Duration = millis(60_000);

/// The longest [`patience`].
pub(super) const MAX_PATIENCE: Duration = millis(2_500);

fn timeout(member: &Member) -> Duration {
    let given = member.card.liveness.timeout.unwrap_or(FAILURE_TIMEOUT);
    given.clamp(MIN_FAILURE_TIMEOUT, MAX_FAILURE_TIMEOUT)
}

/// A watcher pings a member after this much silence, and reports it after as much again.
pub(super) fn patience(member: &Member) -> Duration {
    MAX_PATIENCE.min(timeout(member) / 4)
}

/// The time for a member to answer a report of its silence, or to be covered again.
pub(super) fn after_silence(member: &Member) -> Duration {
    timeout(member) - patience(member)
}

/// The window within which the nodes take turns at adopting a member.
pub(super) fn adoption(member: &Member, is_urgent: bool) -> Duration {
    if is_urgent { URGENT_TURNS } else { millis(1_000).min(after_silence(member) / 6) }
}
