//! The calls that go through several parts of a host, in an order that matters.

use core::mem;
use core::time::Duration;

use crate::config::millis;
use crate::error::Error;
use crate::ground::clock::ClockStep;
use crate::ground::env::Timekeeper;
use crate::ground::membership::Status;
use crate::host::Host;
use crate::messages::arrivals::AgeReport;
use crate::messages::envelope::ShutdownStage;
use crate::wire::short::ShortId;

/// A host that follows the system's clock ticks by itself if its last tick is this old.
const TICK_MS: u64 = 1000;

impl Host {
    /// Passes the maps' queued events to `messages` and `totals`. Each call that can cause an
    /// [event](crate::maps::event::Event) ends with this.
    #[inline]
    pub(crate) fn pass_on(&mut self) {
        while self.data.state.has_events() {
            self.pass_on_waiting((None, None));
        }
    }

    pub(super) fn pass_on_waiting(&mut self, source: (Option<ShortId>, Option<AgeReport>)) {
        for event in mem::take(&mut self.data.state.events.waiting) {
            self.messages.on_event(&mut self.data, &event, source, self.is_searching);
            self.totals.on_event(&mut self.data, &event);
        }
        for write in mem::take(&mut self.data.state.shared_map.events().waiting) {
            self.totals.on_shared_write(&mut self.data, &write);
        }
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
        // The clock, and what depends only on it.
        let before = self.data.state.env.clock;
        let (clock, step) = self.data.state.view.env.set_clock(millis(now));
        if step != ClockStep::Forward {
            self.data.state.copies_mut().forget_future_generations();
        }
        self.data.state.shared_mut().tick(&mut self.data.sinks, before, clock, step);
        let now_ms = clock.now_ms;
        self.data.pass_time(clock.step_ms);

        // The participants' maps.
        self.identity.renew_if_due(&mut self.data.writer());
        self.data.state.copies_mut().show_evictions(now_ms);
        self.data.writer().start_deadlines(before, clock);
        self.data.state.view.env.untimed_above = None;
        self.data.writer().delete_expired(now_ms);
        self.report_expired();
        self.pass_on();

        // Broadcasts and totals come next, because they must first see all events of the maps.
        self.messages.tick(&mut self.data, clock.wall_ms, step);
        if step == ClockStep::Back {
            self.totals.index_all(&self.data);
        }
        self.totals.tick(&mut self.data);

        // The removal of old tombstones and of silent participants.
        self.data.writer().compact_old_tombstones(now_ms);
        self.silence.tick(&mut self.data.writer(), before, now_ms);
        self.pass_on();
    }

    /// Makes the first tick of a host that follows the system's clock. Each write that needs the
    /// time starts with this. An earlier tick would disturb a program that has its own time.
    #[inline]
    pub(crate) fn start_clock(&mut self) {
        if self.view().env.is_untimed() {
            self.tick_if_due();
        }
    }

    /// Ticks a host that follows the system's clock, unless its program has just done so.
    pub(crate) fn tick_if_due(&mut self) {
        let env = &self.view().env;
        if env.timekeeper == Timekeeper::System
            && let Some(source) = env.time_source()
        {
            let now = source.wall();
            let ticked_ms = env.clock.map_or(0, |clock| clock.wall_ms);
            if env.is_untimed() || ticked_ms.abs_diff(millis(now)) >= TICK_MS {
                self.tick(now);
            }
        }
    }

    /// Leaves the cluster. The host's map becomes empty, and all other hosts learn that it has
    /// left. Returns the version of this change. The host does not write until
    /// [`renew`](Host::renew) is called.
    ///
    /// Keep gossiping until at least one peer has received this change.
    ///
    /// # Errors
    ///
    /// [`Error::Conflict`] if another process runs under this id, [`Error::Store`] if the host's
    /// file has failed, and [`Error::Limit`] if the versions are exhausted.
    pub fn leave(&mut self) -> Result<u64, Error> {
        if self.data.own().status != Status::Present {
            return Ok(self.data.own().max_version);
        }
        self.data.writer().check_writable()?;
        self.hand_over();
        self.data.writer().leave()
    }

    /// Writes what must outlast this process: which of its broadcasts is the last, and the
    /// contributions to totals (cluster-wide sums) that are not yet stored in a shared key.
    pub(crate) fn hand_over(&mut self) {
        self.messages.mark(&mut self.data, ShutdownStage::Running);
        self.totals.pack_orphans(&mut self.data);
        self.pass_on();
    }

    /// Switches to another id and a new generation, and returns the generation. The host keeps its
    /// map, with all versions and deadlines, and its copies of other participants. Readers of the
    /// change feed start over ([`Change::Reset`](crate::Change::Reset)).
    ///
    /// This ends a conflict with another process permanently: the other one keeps the old id. To
    /// other hosts, this host is a new participant. They show its map under the old id too, until
    /// the other process has replaced it.
    ///
    /// # Errors
    ///
    /// [`Error::Conflict`] if a participant with that id is present. [`Error::Limit`] if the id
    /// does not have 1 to 128 bytes, or if the generations are exhausted. [`Error::Store`] if the
    /// host's file has failed or was closed.
    pub fn rename(&mut self, id: &[u8]) -> Result<u64, Error> {
        // Acknowledgements in flight name no id. The new generation tells them from those for the
        // new id.
        let generation = self.identity.rename(&mut self.data.writer(), id)?;
        self.pass_on();
        self.messages.on_renamed(&mut self.data);
        Ok(generation)
    }
}
