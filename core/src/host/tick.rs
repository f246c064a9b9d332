//! Periodic maintenance, which runs whenever the program sets the clock. It deletes expired values,
//! compacts the host's map, and evicts silent participants.

use alloc::sync::Arc;
use core::panic::AssertUnwindSafe;
use core::time::Duration;

use crate::config::millis;
use crate::host::Host;
use crate::state::clock::{Step, TimeSource};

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
        let before = self.data.state.clock;
        let (clock, step) = self.data.state.set_clock(millis(now));
        if step != Step::Forward {
            self.data.copies.forget_future_generations(&mut self.data.state);
            self.totals.index_all(&self.data.state);
        }
        self.data.shared.tick(&mut self.data.state, &mut self.data.sinks, before, step);
        let now_ms = clock.now_ms;
        self.data.pass_time(clock.step_ms);
        self.identity.renew_if_due(&mut self.data.writer());
        self.data.copies.show_evictions(&mut self.data.state, now_ms);
        self.data.writer().start_deadlines(before, clock);
        self.data.writer().delete_expired(now_ms);
        self.pass_on();
        self.messages.tick(&mut self.data);
        self.totals.tick(&mut self.data);
        self.data.writer().compact_old_tombstones(now_ms);
        self.silence.tick(&mut self.data.writer(), before, now_ms);
        self.pass_on();
    }

    /// Makes this the host of a node, which must have ticked already. The host then calls `read`
    /// for the time since 1970 whenever it stamps a write or checks a TTL. It still needs ticks.
    #[doc(hidden)]
    pub fn follow_clock(&mut self, read: Arc<dyn Fn() -> Duration + Send + Sync>) {
        self.data.state.view.time_source = Some(TimeSource::Running(AssertUnwindSafe(read)));
        self.data.shared.on_node_started(&self.data.state);
    }
}
