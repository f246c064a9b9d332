//! Periodic maintenance, which runs whenever the program sets the clock. It deletes expired values,
//! compacts the host's map, and evicts silent participants.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::panic::AssertUnwindSafe;
use core::time::Duration;

use crate::config::millis;
use crate::host::Host;
use crate::maps::alive::set_evidence;
use crate::maps::change::OwnChange;
use crate::maps::evidence::Evidence;
use crate::maps::member_state::MemberState;
use crate::maps::status::Status;
use crate::state::clock::{Step, TimeSource};
use crate::state::sink::Sink;
use crate::wire::short::{ShortId, short_id};

/// The factor by which `evict_after` is extended for a participant that was stopped on purpose,
/// because it is expected to return.
const STOPPED_FACTOR: u64 = 24;

impl Host {
    /// Whether a host whose clock shows `now` would refuse all peers that are as new as itself.
    #[doc(hidden)]
    pub fn is_too_early(&self, now: Duration) -> bool {
        self.view().is_too_early(now)
    }

    /// Sets the clock of the host to `now`, the time since 1970, and runs periodic maintenance.
    /// Call this about once a second. The host has no other clock. If the program's clock is set
    /// back, the host's clock continues from where it was. If it jumps ahead, values expire
    /// earlier. So call this only after the time of the machine is set.
    ///
    /// The host frees old messages, ended totals and the values of expired shared keys. It deletes
    /// its own expired values ([`set_expiring`](Host::set_expiring)), removes old tombstones
    /// ([`Config::tombstone_age`](crate::Config::tombstone_age)), and evicts
    /// participants that have been silent for too long
    /// ([`Config::evict_after`](crate::Config::evict_after), off by default). If it has yielded to
    /// another process with its id, it resumes writing when that process has been silent for a
    /// minute.
    pub fn tick(&mut self, now: Duration) {
        let before = self.state.clock;
        let (clock, step) = self.state.set_clock(millis(now));
        if step != Step::Forward {
            self.copies.forget_future_generations(&mut self.state);
            self.state.index_all_shares();
        }
        self.shared.tick(&mut self.state, &mut self.sinks, before, step);
        let now_ms = clock.now_ms;
        self.pass_time(clock.step_ms);
        self.renew_if_due();
        self.copies.show_evictions(&mut self.state, now_ms);
        if let Some((before, version)) = before.zip(self.state.untimed_above.take()) {
            self.postpone_deadlines(version, now_ms - before.now_ms);
        }
        match before {
            None => {
                self.upkeep.awake_since = now_ms;
                self.change_own(&OwnChange::Start { now_ms, wall_ms: clock.wall_ms });
            }
            // This process was paused and could not receive anything, so restart the measurement of
            // silence.
            Some(before) if now_ms - before.now_ms > self.evict_after_ms() / 4 => {
                self.upkeep.awake_since = now_ms;
            }
            Some(_) => {}
        }
        self.delete_expired(now_ms);
        self.expire_messages();
        self.review_totals();
        self.pack_in_turn();
        self.compact_old_tombstones(now_ms);
        self.evict_silent(now_ms);
    }

    /// Makes this the host of a node, which must have ticked already. The host then calls `read`
    /// for the time since 1970 whenever it stamps a write or checks a TTL. It still needs ticks.
    #[doc(hidden)]
    pub fn follow_clock(&mut self, read: Arc<dyn Fn() -> Duration + Send + Sync>) {
        self.state.view_mut().time_source = Some(TimeSource::Running(AssertUnwindSafe(read)));
        self.shared.on_node_started(&self.state);
    }

    /// `Config::evict_after` in milliseconds, or 0 if automatic eviction is disabled.
    fn evict_after_ms(&self) -> u64 {
        self.config().evict_after.map_or(0, millis)
    }

    /// Postpones the deadlines of own values above `version` by `by` milliseconds. They were
    /// computed from the outdated clock of a restored host, before its first tick.
    fn postpone_deadlines(&mut self, version: u64, by: u64) {
        if self.is_read_only() {
            return;
        }
        self.sinks.on_clock_jump(&self.state, &[]);
        for (version, deadline) in self.own_expiry().above(version) {
            let deadline = deadline.saturating_add(by);
            self.change_own(&OwnChange::Deadline { version, deadline });
        }
    }

    /// Brings the change feed up to the current time, which on a node passes between ticks too.
    pub(super) fn note_expiries(&mut self) {
        if let Some(clock) = self.state.deadlines().and_then(|_| self.state.current_clock()) {
            self.delete_expired(clock.now_ms);
        }
    }

    fn delete_expired(&mut self, now_ms: u64) {
        while let Some(version) = self.own_expiry().due(now_ms) {
            let log = &self.own().log;
            let entry = log.after(version - 1).next().filter(|entry| entry.version == version);
            let op = entry.and_then(|entry| entry.ops().next());
            let Some(key) = op.map(|op| op.key.to_vec()) else {
                self.cancel_deadline(version);
                continue;
            };
            // If the host cannot write now, it tries again at a later tick.
            if self.delete(&key).is_err() {
                break;
            }
            if self.own_expiry().has(version) {
                // The key had no value, so `delete` did nothing and left the deadline in place.
                self.cancel_deadline(version);
            }
        }
    }

    fn compact_old_tombstones(&mut self, now_ms: u64) {
        let Some(age) = self.config().tombstone_age.map(millis) else {
            return;
        };
        if !self.config().auto_compact {
            return;
        }
        let own = self.own();
        let is_due = |last: &(u64, u64)| now_ms - last.0 > age / 8;
        if own.log.dead() > 0 && self.upkeep.versions.last().is_none_or(is_due) {
            let version = own.max_version;
            self.upkeep.versions.push((now_ms, version));
        }
        let is_old = |(at, _): &&(u64, u64)| now_ms - *at >= age;
        let old = self.upkeep.versions.iter().take_while(is_old).count();
        let newest_old = self.upkeep.versions.drain(..old).next_back();
        if let Some((_, version)) = newest_old {
            self.auto_compact(Some(version));
        }
    }

    fn evict_silent(&mut self, now_ms: u64) {
        let after = self.evict_after_ms();
        if after == 0 || now_ms - self.upkeep.silence_checked_at < after / 16 {
            return;
        }
        self.upkeep.silence_checked_at = now_ms;
        let mut unknown: Vec<ShortId> = Vec::new();
        let mut silent: Vec<(u64, Vec<u8>)> = Vec::new();
        let (mut present, mut quiet) = (0, 0);
        for (short, copy) in self.state.others() {
            if copy.status != Status::Present {
                continue;
            }
            let evidence = copy.extras.evidence.unwrap_or(Evidence::new(now_ms));
            if copy.extras.evidence.is_none() {
                unknown.push(short);
            }
            let last = evidence.heard_at.unwrap_or(evidence.since).max(self.upkeep.awake_since);
            let silence = now_ms - last;
            present += 1;
            let is_stopped = copy.extras.member_state == MemberState::Stopped;
            quiet += u64::from(silence > after / 2 && !is_stopped);
            let after = if is_stopped { after.saturating_mul(STOPPED_FACTOR) } else { after };
            // Stagger the timeout across hosts, so that most of them receive the eviction before
            // they would write their own.
            let turn = short_id(self.state.own_short(), &copy.id) % 8;
            if silence > after.saturating_add(after / 8 * turn) {
                silent.push((silence, copy.id.to_vec()));
            }
        }
        for short in unknown {
            set_evidence(&mut self.state.view, short, Evidence::new(now_ms));
        }
        // If many participants are quiet, this host is probably the one that is cut off, so wait
        // longer.
        let min_silence = if quiet > 1.max(present / 8) { after.saturating_mul(4) } else { after };
        for (_, id) in silent.into_iter().filter(|(silence, _)| *silence > min_silence) {
            // This fails only if the host cannot write at all.
            let _ = self.evict(&id);
        }
    }
}
