//! Decides when an interval starts, and whom a host then calls beyond its live members.

use alloc::vec::Vec;

use fastrand::Rng;

use crate::gossiper::calls::Callee;
use crate::gossiper::config::Pace;
use crate::gossiper::members::Members;
use crate::gossiper::seeds::Seeds;
use crate::wire::short::ShortId;

/// A silent seed or a failed member is tried in one of this many rounds.
const LOST_EVERY: u64 = 5;

/// A host that has found nobody calls its seeds this often in an interval. The name of a service
/// with one other member leads to the host itself every second time.
const SEARCHES_PER_INTERVAL: u64 = 12;

/// A host's place in one interval.
pub(super) struct Turn {
    pub(super) own: ShortId,
    /// The number of the interval.
    pub(super) interval: u64,
    /// Whether the host has found no ready member yet, and has room for a further round.
    pub(super) is_looking: bool,
}

#[derive(Debug)]
pub(super) struct Schedule {
    pace: Pace,
    /// The start of the next interval.
    due: u64,
}

impl Schedule {
    pub(super) const fn new(pace: Pace) -> Self {
        Schedule { pace, due: 0 }
    }

    pub(super) const fn due(&self) -> u64 {
        self.due
    }

    /// Starts an interval. It is short if the host `has_found_nobody`, because its seeds may have
    /// led to itself only by chance.
    pub(super) fn start_interval(&mut self, rng: &mut Rng, has_found_nobody: bool, now: u64) {
        let len = if self.due == 0 {
            // Hosts that start together must not stay in step.
            rng.u64(1..=self.pace.interval_ms)
        } else if has_found_nobody {
            self.pace.interval_ms.div_ceil(SEARCHES_PER_INTERVAL)
        } else {
            self.pace.interval_ms
        };
        self.due = (self.due + len).max(now + len.div_ceil(2));
    }

    /// Returns the seeds and the failed or evicted members to call, which heals partitions. The
    /// members take turns, so that some member looks in every interval.
    pub(super) fn outsiders(
        &self,
        turn: &Turn,
        members: &mut Members,
        seeds: &mut Seeds,
        rng: &mut Rng,
        now: u64,
    ) -> Vec<Callee> {
        let count = members.live_count() as u64 + 1;
        let rank = members.rank(turn.own) as u64;
        let is_in_reach = |short| short == turn.own || members.is_in_reach(short);
        let mut callees = Vec::new();
        let mut addresses = Vec::new();
        // A working seed rarely leads to anybody new, so one call by the whole cluster is enough.
        let is_seeds_turn = (turn.interval + rank * LOST_EVERY).is_multiple_of(count * LOST_EVERY);
        if count == 1 || turn.is_looking || is_seeds_turn {
            addresses.extend(seeds.any_working(rng, is_in_reach));
        }
        if (turn.interval + rank).is_multiple_of(LOST_EVERY.min(count)) {
            addresses.extend(seeds.next_lost(is_in_reach));
            match members.any_absent(rng) {
                Some(member) => callees.push(member),
                None => addresses.extend(members.any_evicted(rng, now)),
            }
        }
        for address in addresses {
            callees.push(Callee::stranger(address, &self.pace));
        }
        callees
    }
}
