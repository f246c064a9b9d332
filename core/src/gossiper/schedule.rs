//! Decides when an interval starts, and whom a host then calls.

use alloc::vec::Vec;

use fastrand::Rng;

use crate::gossiper::calls::{Callee, Purpose};
use crate::gossiper::catch_up::CatchUp;
use crate::gossiper::config::Pace;
use crate::gossiper::members::Members;
use crate::gossiper::partners;
use crate::gossiper::seeds::Seeds;

/// A lost seed or a failed member gets a round in one of this many intervals.
const LOST_EVERY: u64 = 5;

/// All lost seeds get a ping in one of this many intervals. That is less than a seed which has
/// restarted waits before it founds a new cluster.
const KNOCK_EVERY: u64 = 2;

/// In one of this many intervals, a host tries whether it can call a relayed member after all.
const RELAYED_EVERY: u64 = 10;

/// A host that has found nobody calls its seeds this often in an interval. The name of a service
/// with one other member leads to the host itself every second time.
const SEARCHES_PER_INTERVAL: u64 = 12;

/// A host's place in one interval.
pub(super) struct Turn {
    /// The number of the interval.
    pub(super) interval: u64,
    /// Whether the host has found no ready member yet, and has room for a further round.
    pub(super) is_looking: bool,
    /// Whether some member is slow to answer a call.
    pub(super) has_overdue: bool,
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

    /// Returns the live members to call. Their rounds also test whether they are alive.
    pub(super) fn insiders(
        &self,
        turn: &Turn,
        members: &Members,
        rng: &mut Rng,
        now: u64,
    ) -> Vec<(Callee, Purpose)> {
        let mut calls = Vec::new();
        // The chosen member may be down like the overdue one. So call two that have answered.
        let mut substitutes = if turn.has_overdue { 2 } else { 0 };
        if let Some(member) = partners::for_interval(members, turn.interval) {
            // A limited link has room for only one call in vain at a time.
            let may_try = self.pace.bytes_per_second == 0 || !turn.has_overdue;
            if members.is_left_to_others(member.short) {
                substitutes += 1;
                if turn.interval.is_multiple_of(RELAYED_EVERY) {
                    calls.push((member.callee(), Purpose::Knock));
                }
            } else if member.is_direct() || may_try {
                calls.push((member.callee(), Purpose::Round));
            }
        }
        if substitutes > 0 {
            let callees = partners::pick(members, rng, substitutes, |it| members.is_direct(it));
            calls.extend(callees.into_iter().map(|callee| (callee, Purpose::Round)));
        }
        let mut neighbours = partners::quiet_neighbours(members, self.pace.interval_ms, now);
        neighbours.retain(|it| calls.iter().all(|(callee, _)| callee.member != it.member));
        calls.extend(neighbours.into_iter().map(|callee| (callee, Purpose::Ping)));
        calls
    }

    /// Returns the seeds and the failed or evicted members to call, which heals partitions. The
    /// members take turns, so that some member looks in every interval.
    pub(super) fn outsiders(
        &self,
        turn: &Turn,
        members: &mut Members,
        seeds: &mut Seeds,
        catch_up: &CatchUp,
        rng: &mut Rng,
        now: u64,
    ) -> Vec<(Callee, Purpose)> {
        let count = members.live().len() as u64 + 1;
        let rank = members.own_rank() as u64;
        let is_in_reach = |short| short == members.own() || members.is_in_reach(short);
        let mut calls = Vec::new();
        if (turn.interval + rank).is_multiple_of(KNOCK_EVERY.min(count)) {
            // A live member gets the regular rounds.
            let is_live =
                |short| short == members.own() || members.live().binary_search(&short).is_ok();
            for address in seeds.lost(is_live) {
                calls.push((Callee::stranger(address, &self.pace), Purpose::Knock));
            }
        }
        let mut addresses = Vec::new();
        // A working seed rarely leads to anybody new, so one call by the whole cluster is enough.
        let is_seeds_turn = (turn.interval + rank * LOST_EVERY).is_multiple_of(count * LOST_EVERY);
        if count == 1 || turn.is_looking || is_seeds_turn {
            // A round would fetch what a transfer is bringing.
            let is_free = |short| is_in_reach(short) && !catch_up.is_long_busy_with(short, now);
            addresses.extend(seeds.any_working(rng, is_free));
        }
        if (turn.interval + rank).is_multiple_of(LOST_EVERY.min(count)) {
            addresses.extend(seeds.next_lost(is_in_reach));
            match partners::any_absent(members, rng) {
                Some(member) => calls.push((member, Purpose::Once)),
                None => addresses.extend(members.any_evicted(rng, now)),
            }
        }
        for address in addresses {
            calls.push((Callee::stranger(address, &self.pace), Purpose::Once));
        }
        calls
    }
}
