//! The times of the engine, each with its reason. All follow from [`MOMENT`], [`PROMPT`], [`TICK`]
//! and the failure timeout. What is *late* depends on the measured [round trip](super::health). A
//! *call* is an attempt to connect. A *parent* forwards changes for other nodes. A *watcher* pings
//! a member, and *reports* its loss on its own *card*, the text that each node gossips.

use std::time::Duration;

use crate::node::options::{MAX_FAILURE_TIMEOUT, MIN_FAILURE_TIMEOUT};
use crate::options::values::FAILURE_TIMEOUT;

/// Returns `time` multiplied by the fraction `times / parts`.
const fn scale(time: Duration, times: u64, parts: u64) -> Duration {
    Duration::from_micros(time.as_micros() as u64 * times / parts)
}

/// A process that is not overloaded is scheduled within this time. Work that is repeated at this
/// interval costs little.
pub(super) const MOMENT: Duration = Duration::from_millis(10);

/// A peer that works reacts within this time. After it, TCP takes a packet for lost.
pub(super) const PROMPT: Duration = Duration::from_millis(200);

/// The pace of all periodic work: ticks, rounds, syncs, signs of life, and the first retry.
pub(super) const TICK: Duration = Duration::from_secs(1);

// Bursts. News that is not urgent waits, so that one pass covers many events.

/// The delay before a node decides again which members are alive, or where it sends changes.
pub(super) const BURST: Duration = scale(MOMENT, 1, 5);

/// The delay of a scan of the cards. It grows with the members, as do their bursts.
pub(super) fn scan_delay(members: usize) -> Duration {
    2 * MOMENT + MOMENT / 100 * members as u32
}

/// The peers that confirm a write get it this long before the others.
pub(super) const CONFIRMERS_FIRST: Duration = scale(MOMENT, 1, 10);

/// A change of parents reaches all members within this time, and so does a forwarded request to
/// confirm a write.
pub(super) const PROPAGATION: Duration = scale(PROMPT, 1, 2);

// Connections.

/// A call fails after this long. TCP repeats a lost first packet after a second.
pub(super) const CALL: Duration = scale(TICK, 2, 1);

/// An attempt to reach a suspected member fails after this long, which lets TCP repeat one packet.
/// If the member has less than twice that to answer, the attempt gets half of the member's time.
pub(super) const PROBE: Duration = TICK.saturating_add(PROMPT);

/// A connection is given up if an answer takes this long. Its member is then reported too.
pub(super) const GIVE_UP: Duration = scale(MAX_PATIENCE, 2, 1);

/// A node closes a connection that it has not needed for this long.
pub(super) const LINGER: Duration = scale(TICK, 3, 1);

/// The called end closes a connection without a round or a ping for this long.
pub(super) const IDLE: Duration = scale(TICK, 300, 1);

// Backlogs and repairs.

/// The shortest interval between two repairs. In a flood of changes, every light round is cut.
pub(super) const REPAIR_INTERVAL: Duration = scale(TICK, 10, 1);

/// A repair waits this long after a round was cut, and after a backlog. By then, both ends know of
/// a new backlog.
pub(super) const REPAIR_DELAY: Duration = scale(TICK, 2, 1);

/// The longest time for which a round waits for a backlog.
pub(super) const MAX_REPAIR_DELAY: Duration = scale(TICK, 300, 1);

/// A shorter lag counts as none. A node tells its peers of a longer one before the queue makes an
/// answer [`LATE`].
pub(super) const QUEUED: Duration = scale(LATE, 2, 3);

/// A node rounds its lag up to a multiple of this time, so that it seldom has news.
pub(super) const LAG_STEP: Duration = scale(TICK, 1, 2);

/// A longer lag shows a backlog. A shorter one can come from a large value on a link with room.
pub(super) const BACKLOG: Duration = TICK;

/// A link is too slow if its backlog has lasted this long, and so is a fetch.
pub(super) const TOO_SLOW: Duration = scale(TICK, 30, 1);

/// A lag counts for this long after its end, because its backlog may move to another connection.
pub(super) const LAG_MEMORY: Duration = GIVE_UP;

/// Machines that are lost within this time are lost at once, as in a partition.
pub(super) const AT_ONCE: Duration = FAILURE_TIMEOUT;

// Health.

/// An answer is late after this long, beyond the usual delays of both ends.
pub(super) const LATE: Duration = scale(PROMPT, 3, 4);

/// The most further time for an answer that may wait behind a backlog.
pub(super) const BEHIND_BACKLOG: Duration = scale(TICK, 2, 1);

/// One node pings each parent at this interval, and warns its children if it is late.
pub(super) const GUARD: Duration = scale(LATE, 2, 1);

/// A peer that has been quiet for this long gets a ping, if changes arrive by another way.
pub(super) const QUIET: Duration = scale(TICK, 2, 1);

/// A process that runs this much later than planned was paused.
pub(super) const PAUSE: Duration = scale(PROMPT, 5, 4);

/// Workers that start together slow their machine for this long, so a new parent would not help.
pub(super) const WARM_UP: Duration = scale(FAILURE_TIMEOUT, 2, 1);

/// A node that has stalled is the last choice as a parent for this long, in case the fault recurs.
pub(super) const DEMOTION: Duration = scale(FAILURE_TIMEOUT, 60, 1);

// Liveness.

/// The longest [`patience`].
pub(super) const MAX_PATIENCE: Duration = scale(FAILURE_TIMEOUT, 1, 4);

/// The time for a member to answer a report that its connection was closed.
pub(super) const AFTER_CLOSED: Duration = MIN_FAILURE_TIMEOUT;

/// The time for a member to answer a report that its address has refused a call.
pub(super) const AFTER_REFUSED: Duration = scale(PROMPT, 3, 1);

/// The time for a member to answer if its address has refused this node itself. An answer through
/// other nodes takes several round trips.
pub(super) fn after_own_refusal(round_trip: Duration) -> Duration {
    (6 * round_trip).clamp(PROMPT / 4, AFTER_REFUSED)
}

/// A closed connection, a kill or a pause explains what happens within this time.
pub(super) const RECENT: Duration = TICK;

/// If one of many nodes must act soon, each waits for a random part of this time.
pub(super) const URGENT_STAGGER: Duration = scale(PROMPT, 3, 4);

/// A report stays on the card for this long after its member has failed, so that all nodes see it.
pub(super) const REPORT: Duration = FAILURE_TIMEOUT;

/// A host without a node needs no watcher until no host has heard from it for this long,
/// plus one tick for each live member. Its signs of life spread faster than that.
pub(super) const SILENCE: Duration = scale(FAILURE_TIMEOUT, 6, 1);

/// The interval of the pings that bring a failed member back. That takes at least half a second,
/// within which a node that has resumed corrects its card.
pub(super) const DAMPING_STEP: Duration = scale(MOMENT, 8, 5);

/// A member's failure timeout, given the line on its card.
fn timeout(line: Option<Duration>) -> Duration {
    line.unwrap_or(FAILURE_TIMEOUT).clamp(MIN_FAILURE_TIMEOUT, MAX_FAILURE_TIMEOUT)
}

/// A watcher pings a member after this much silence, and reports it after as much again.
pub(super) fn patience(line: Option<Duration>) -> Duration {
    MAX_PATIENCE.min(timeout(line) / 4)
}

/// The time for a member to answer a report of its silence, or to find a new watcher.
pub(super) fn after_silence(line: Option<Duration>) -> Duration {
    timeout(line) - patience(line)
}

/// Each node waits for a random part of this time before it starts to watch a member that nobody
/// hears, if that is not urgent.
pub(super) fn adoption(line: Option<Duration>) -> Duration {
    TICK.min(after_silence(line) / 6)
}

// Discovery.

/// The longest delay between two calls that should succeed: of a seed while the node seeks its
/// cluster, of a needed member that has answered before, and of some failed member.
pub(super) const EAGER_RETRY: Duration = scale(TICK, 2, 1);

/// The time in which the members of a running cluster call a seed that has restarted.
pub(super) const CALL_TIME: Duration = EAGER_RETRY.saturating_add(TICK);

/// The longest delay between any two calls. Even a healthy cluster calls its seeds this often:
/// after a partition, each half can look complete.
pub(super) const SLOW_RETRY: Duration = scale(TICK, 30, 1);

/// The mean intervals between the calls of a failed member, of an unreachable one, and of a seed.
pub(super) const OCCASIONS: [Duration; 3] = [EAGER_RETRY, scale(SLOW_RETRY, 1, 3), SLOW_RETRY];

/// The longest wait for a silent seed. Otherwise one machine that is off would keep the whole
/// cluster from starting. The next tick then comes within ten seconds.
pub(super) const MAX_SEARCH: Duration = scale(TICK, 9, 1);

/// The longest wait for the rest of a large state, whose sender was there a moment ago.
pub(super) const MAX_BREAK: Duration = scale(TICK, 120, 1);

/// An id conflict that lasts this long is not about to be resolved by the other process.
pub(super) const STUCK_CONFLICT: Duration = scale(TICK, 3, 1);

// The ring: the shared memory through which the nodes of one machine exchange changes.

/// A machine's oldest node gets this long to create the ring. Joining later, it would miss writes.
pub(super) const ELDEST_FIRST: Duration = scale(TICK, 1, 2);

/// The delay before a node tries again to create or join a ring, after trying for `waited`.
pub(super) fn ring_retry(waited: Duration) -> Duration {
    (waited / 4).clamp(MOMENT, TICK)
}

// Closing.

/// A closing node waits this long for healthy peers to confirm that they know of its departure.
pub(super) const GRACE: Duration = scale(PROMPT, 5, 4);

/// A closing node that may lose something waits this long for a peer to answer.
pub(super) const HAND_OVER: Duration = scale(TICK, 2, 1);

/// A hand-over that has begun may stall this long. That is enough to replace its connection.
pub(super) const HAND_OVER_STALL: Duration = scale(HAND_OVER, 4, 1);

/// The longest hand-over of data that this machine keeps. Docker kills a process after ten seconds.
pub(super) const LONG_HAND_OVER: Duration = scale(TICK, 8, 1);

/// The longest hand-over of data that would be lost. It can take minutes on a slow uplink.
pub(super) const MAX_HAND_OVER: Duration = scale(TICK, 300, 1);

/// Tests which times are due, and remembers the earliest future one as the next wakeup.
pub(super) struct Deadline {
    now: Duration,
    pub(super) next_at: Duration,
}

impl Deadline {
    pub(super) const fn after(now: Duration) -> Self {
        Deadline { now, next_at: Duration::MAX }
    }

    pub(super) fn is_due(&mut self, at: Duration) -> bool {
        self.next_at = if self.now < at { self.next_at.min(at) } else { self.next_at };
        at <= self.now
    }
}
