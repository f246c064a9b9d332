//! What the benchmark needs of a library.

use crate::simulated::datagrams::Process;

/// The value of a write.
pub(crate) const NEWS: &str = "q7Rk2VxN9bTz4LmC8wYh3JdF6sPa1GuE5nXo0KiB";

/// A cluster and its network.
#[derive(Clone, Copy)]
pub(crate) struct Case {
    pub(crate) hosts: usize,
    pub(crate) loss_percent: u8,
    pub(crate) budget: usize,
    pub(crate) delay_ms: u64,
    /// The failure timeout of plasmid, unless it has its default.
    pub(crate) timeout_ms: Option<u64>,
}

/// The link of one host, where it differs from that of the others.
#[derive(Clone, Copy, Default)]
pub(crate) struct Line {
    /// The bytes per second in each direction.
    pub(crate) speed: Option<u64>,
    /// A datagram that would wait longer is lost.
    pub(crate) queue_ms: Option<u64>,
    /// The further delay in each direction.
    pub(crate) delay_ms: u64,
}

/// One host of a library. Its one seed is the address 0.
pub(crate) trait Library: Process {
    const NAME: &str;

    /// The size of its largest datagram, if that is no option.
    const FIXED_BUDGET: Option<usize> = None;

    /// Returns the reason why the library does not run this case.
    fn refuses(_case: Case) -> Option<&'static str> {
        None
    }

    fn start(at: usize, case: Case, now_ms: u64) -> Self;

    /// Whether it knows this many hosts, itself included.
    fn knows(&self, hosts: usize) -> bool;

    /// The number of hosts that it knows and does not show as failed.
    fn live_count(&self) -> usize;

    fn shows_failed(&self, at: usize) -> bool;

    /// Writes [`NEWS`]. A host does that at most once.
    fn write_news(&mut self);

    fn has_news(&self, writer: usize) -> bool;
}

/// A library that replicates keys. The writer is at the address 0.
pub(crate) trait Store: Library {
    /// A longer value is split over several keys.
    const MAX_VALUE_BYTES: usize;
    const HAS_SHARED_KEYS: bool;

    fn set(&mut self, key: &str, value: &str, is_shared: bool);

    fn has(&self, key: &str, is_shared: bool) -> bool;
}
