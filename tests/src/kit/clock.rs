//! A wall clock that a test sets.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use plasmid_core::Host;

/// A clock for hosts that read the time between their ticks, as those of nodes do.
pub struct Clock {
    now_ns: Arc<AtomicU64>,
    step_ns: u64,
}

impl Clock {
    /// Creates a clock that stands still.
    pub fn at(now_ms: u64) -> Clock {
        Clock::stepping(now_ms, 0)
    }

    /// Creates a clock that advances whenever a host reads it.
    pub fn stepping(now_ms: u64, step_ns: u64) -> Clock {
        Clock { now_ns: Arc::new(AtomicU64::new(now_ms * 1_000_000)), step_ns }
    }

    /// The time since 1970.
    pub fn now(&self) -> Duration {
        Duration::from_nanos(self.now_ns.load(Relaxed))
    }

    /// The same in milliseconds.
    pub fn now_ms(&self) -> u64 {
        self.now().as_millis() as u64
    }

    /// Sets the time.
    pub fn set(&self, now_ms: u64) {
        self.now_ns.store(now_ms * 1_000_000, Relaxed);
    }

    /// Advances the time.
    pub fn pass_ns(&self, ns: u64) {
        self.now_ns.fetch_add(ns, Relaxed);
    }

    /// Ticks a host, and makes it follow this clock with an error of `lead_ns`.
    pub fn drive(&self, mut host: Host, lead_ns: i64) -> Host {
        let (now_ns, step_ns) = (Arc::clone(&self.now_ns), self.step_ns);
        let read = move || {
            Duration::from_nanos(now_ns.fetch_add(step_ns, Relaxed).saturating_add_signed(lead_ns))
        };
        host.tick(read());
        host.follow_clock(Arc::new(read));
        host
    }
}
