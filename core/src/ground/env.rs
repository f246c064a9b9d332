//! The environment of the maps: the options of their host, and its time.
//!
//! The host's clock advances in *ticks*. A host that was given the system's clock also reads the
//! time between them. A *node* runs a host on the network. A *generation* numbers a participant's
//! starts, and has the start time in its upper bits.

use alloc::sync::Arc;

use crate::config::{Config, millis};
use crate::ground::clock::{Clock, ClockStep, TimeSource};
use crate::wire::short::{ShortId, cluster_hash, short_id};

/// The latest generation time that a host without a clock initially accepts: the year 4199. This is
/// half of the range, so an accepted generation can always be overtaken.
const MAX_GENERATION_MS: u64 = 1 << 46;

/// Where a host's time comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Timekeeper {
    /// The program passes its own time, which stands still between ticks.
    Program,
    /// The system's clock. The host ticks by itself if the program does not.
    System,
    /// The clock of the host's node, which makes the ticks.
    Node,
}

#[derive(Clone)]
pub(crate) struct Env {
    pub(crate) config: Arc<Config>,
    /// The random number that tells this process from others with the same id.
    pub(crate) nonce: u64,
    /// The hash of the cluster's name.
    pub(crate) cluster: u64,
    /// `None` until the program sets the clock.
    pub(crate) clock: Option<Clock>,
    /// `None` unless the program or a node has given the host a way to read the time.
    pub(crate) system_clock: Option<TimeSource>,
    pub(crate) timekeeper: Timekeeper,
    /// The running time of this host, for backoffs. It follows the clock. Without a clock, each
    /// received message counts as half a second.
    pub(crate) elapsed_ms: u64,
    /// Set between a restore and the first tick after it. The TTLs of own values above this version
    /// start at that tick.
    pub(crate) untimed_above: Option<u64>,
}

impl Env {
    pub(crate) fn new(config: Arc<Config>, nonce: u64) -> Self {
        let cluster = cluster_hash(&config.cluster);
        Env {
            config,
            nonce,
            cluster,
            clock: None,
            system_clock: None,
            timekeeper: Timekeeper::Program,
            elapsed_ms: 0,
            untimed_above: None,
        }
    }

    /// Returns the hash of a participant's id.
    pub(crate) fn short(&self, id: &[u8]) -> ShortId {
        short_id(self.cluster, id)
    }

    /// Whether this is the host of a node.
    pub(crate) const fn is_node(&self) -> bool {
        matches!(self.timekeeper, Timekeeper::Node)
    }

    /// Gives the time between two ticks, unless the program keeps the time.
    pub(crate) const fn time_source(&self) -> Option<&TimeSource> {
        match self.timekeeper {
            Timekeeper::Program => None,
            Timekeeper::System | Timekeeper::Node => self.system_clock.as_ref(),
        }
    }

    /// Whether this process has not ticked yet. A restored host has an outdated clock until then.
    pub(crate) const fn is_untimed(&self) -> bool {
        self.clock.is_none() || self.untimed_above.is_some()
    }

    /// Sets the clock to the time of a tick.
    pub(crate) fn set_clock(&mut self, wall_ms: u64) -> (Clock, ClockStep) {
        let clock = Clock::advance(self.clock, wall_ms);
        let step = if self.is_untimed() {
            ClockStep::First
        } else if self.clock.is_some_and(|before| clock.wall_ms < before.wall_ms) {
            ClockStep::Back
        } else {
            ClockStep::Forward
        };
        self.clock = Some(clock);
        (clock, step)
    }

    /// The monotonic time of the last tick.
    pub(crate) fn now_ms(&self) -> Option<u64> {
        self.clock.map(|clock| clock.now_ms)
    }

    /// The clock as a tick would set it now. Without a time source, that of the last tick.
    pub(crate) fn current_clock(&self) -> Option<Clock> {
        match self.time_source() {
            Some(source) => Some(Clock::advance(self.clock, source.wall_ms())),
            None => self.clock,
        }
    }

    /// The monotonic time now, or `None` before the first tick of this process.
    pub(crate) fn running_ms(&self) -> Option<u64> {
        if self.is_untimed() { None } else { self.current_clock().map(|clock| clock.now_ms) }
    }

    /// Returns whether a generation is further ahead of the host's clock than `generation_ahead`
    /// allows.
    pub(crate) fn is_too_far_ahead(&self, generation: u64) -> bool {
        self.is_beyond_clocks(generation >> 16, MAX_GENERATION_MS)
    }

    /// Returns whether the host refuses this time in a generation or in a write of a shared key.
    pub(crate) fn is_beyond_clocks(&self, time_ms: u64, default_ms: u64) -> bool {
        let is_ahead = |clock| time_ms > self.max_accepted_ms(clock, default_ms);
        if !is_ahead(self.clock) {
            return false;
        }
        // The system's clock may have jumped ahead since the last tick. It also counts if the
        // program keeps another time, because the writes before its first tick come from there.
        let system = self.system_clock.as_ref();
        system.is_none_or(|system| is_ahead(Some(Clock::first(system.wall_ms()))))
    }

    /// Returns the latest time that the host accepts in a generation or in a write of a shared key.
    /// Without a clock or `generation_ahead`, this is `default_ms` plus the running time.
    ///
    /// The bound must keep rising. Otherwise a forged generation or write exactly at the bound
    /// could never be replaced.
    fn max_accepted_ms(&self, clock: Option<Clock>, default_ms: u64) -> u64 {
        match clock.zip(self.config.generation_ahead) {
            Some((clock, ahead)) => clock.wall_ms.saturating_add(millis(ahead)),
            None => default_ms + self.elapsed_ms,
        }
    }
}
