//! Decides when an interval starts, and whom a host then calls.

use alloc::vec::Vec;

use fastrand::Rng;

use crate::gossiper::call::{Callee, Purpose};
use crate::gossiper::calls::Calls;
use crate::gossiper::channels::Channels;
use crate::gossiper::config::Pace;
use crate::gossiper::members::Members;
use crate::gossiper::partners;
use crate::gossiper::seeds::Seeds;

/// A lost seed or a failed member gets a round in one of this many intervals.
const LOST_EVERY: u64 = 5;

/// All lost seeds get a ping in one of this many intervals. That is less than a seed which has
/// restarted waits before it founds a new cluster.
const KNOCK_EVERY: u64 = 2;

/// The number of members that ping the only working seed every `KNOCK_EVERY` intervals. One can be
/// the seed itself. If clocks differ, the regular rounds can miss a seed that has restarted.
const LOOKOUTS: u64 = 2;

/// In one of this many intervals, a host tries a relayed member after all. It may have become
/// callable, or have died while this host could not see the doubt.
const RELAYED_EVERY: u64 = 10;

/// A host pings a neighbour this often in the neighbour's failure timeout.
const PINGS_PER_TIMEOUT: u64 = 10;

/// A host that has found nobody calls its seeds this often in an interval. The name of a service
/// with one other member leads to the host itself every second time.
const SEARCHES_PER_INTERVAL: u64 = 12;

/// What the choice of the calls in one interval depends on.
pub(super) struct Situation<'a> {
    /// The number of the interval.
    pub(super) interval: u64,
    /// Whether the host has found no ready member yet, and has room for a further round.
    pub(super) is_looking: bool,
    pub(super) calls: &'a Calls,
    pub(super) channels: &'a Channels,
}

#[derive(Debug)]
pub(super) struct Schedule {
    pace: Pace,
    /// The start of the next interval.
    due: u64,
    /// The next time to look for quiet neighbours, which can have a shorter timeout than this host.
    watch_due: u64,
}

impl Schedule {
    pub(super) const fn new(pace: Pace) -> Self {
        Schedule { pace, due: 0, watch_due: 0 }
    }

    pub(super) const fn due(&self) -> u64 {
        self.due
    }

    pub(super) const fn watch_due(&self) -> u64 {
        self.watch_due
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
        situation: &Situation<'_>,
        members: &Members,
        rng: &mut Rng,
    ) -> Vec<(Callee, Purpose)> {
        let mut calls = Vec::new();
        let has_overdue = situation.calls.overdue().next().is_some();
        let fears_death = situation.calls.overdue().any(|it| !members.may_be_out_of_reach(it));
        // The chosen member may be down like the overdue one, and a doubt should spread fast. So
        // call two more, which have answered.
        let mut substitutes = if fears_death { 2 } else { 0 };
        if let Some(member) = partners::for_interval(members, situation.interval) {
            // A limited link has room for only one call in vain at a time.
            let may_try = self.pace.bytes_per_second == 0 || !has_overdue;
            if members.is_left_to_others(member.short) {
                substitutes += 1;
                if situation.interval.is_multiple_of(RELAYED_EVERY) && member.health.is_undoubted()
                {
                    calls.push((member.suspect(), Purpose::Recall));
                }
            } else if member.is_direct() || may_try {
                calls.push((member.callee(), Purpose::Round));
            }
        }
        if substitutes > 0 {
            let callees = partners::pick(members, rng, substitutes, |it| members.is_direct(it));
            calls.extend(callees.into_iter().map(|callee| (callee, Purpose::Round)));
        }
        calls
    }

    /// Returns the neighbours to ping now: those without an answer for a tenth of their timeout.
    pub(super) fn quiet_neighbours(&mut self, members: &Members, now: u64) -> Vec<Callee> {
        let mut callees = Vec::new();
        let neighbours = members.neighbours().of(members.own()).filter_map(|it| members.get(it));
        let live = Vec::from_iter(neighbours.filter(|it| it.health.is_live()));
        let periods_ms = live.iter().map(|it| it.watch_ms.div_ceil(PINGS_PER_TIMEOUT));
        let step_ms = periods_ms.fold(self.pace.interval_ms, u64::min).max(1);
        self.watch_due = now + step_ms;
        for member in live {
            let is_old = |at| at + member.watch_ms / PINGS_PER_TIMEOUT <= now + step_ms / 2;
            if member.route.answered_at().is_none_or(is_old) {
                callees.push(member.callee());
            }
        }
        callees
    }

    /// Returns the seeds and the failed or evicted members to call, which heals partitions. The
    /// members take turns, so that some member looks in every interval.
    pub(super) fn outsiders(
        &self,
        situation: &Situation<'_>,
        members: &mut Members,
        seeds: &mut Seeds,
        rng: &mut Rng,
        now: u64,
    ) -> Vec<(Callee, Purpose)> {
        let count = members.live().len() as u64 + 1;
        let rank = members.own_rank() as u64;
        let is_in_reach = |short| short == members.own() || members.is_in_reach(short);
        let mut calls = Vec::new();
        if (situation.interval + rank).is_multiple_of(KNOCK_EVERY.min(count)) {
            for address in seeds.lost(|it| is_in_reach(it) && !situation.calls.is_repeating(it)) {
                calls.push((Callee::stranger(address, &self.pace), Purpose::Knock));
            }
            // A seed that restarts calls the other seeds by itself, if there are any.
            if rank < LOOKOUTS
                && let Some(seed) = seeds.only_working(is_in_reach)
                && let Some(callee) = members.callee(seed)
                && !situation.calls.has_round_with(&callee)
            {
                calls.push((callee, Purpose::Ping));
            }
        }
        let mut addresses = Vec::new();
        // A working seed rarely leads to anybody new, so one call by the whole cluster is enough.
        let are_seeds_due =
            (situation.interval + rank * LOST_EVERY).is_multiple_of(count * LOST_EVERY);
        if count == 1 || situation.is_looking || are_seeds_due {
            // A round would fetch what a transfer is bringing.
            let is_free =
                |short| is_in_reach(short) && !situation.channels.is_long_busy_with(short, now);
            addresses.extend(seeds.any_working(rng, is_free));
        }
        if (situation.interval + rank).is_multiple_of(LOST_EVERY.min(count)) {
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
