//! The way by which the host's own writes reach the parts above the maps.

use crate::ground::clock::Clock;

/// How a host stores its writes in a state file. A data directory does not count here.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Storage {
    None,
    /// A write is visible at once, and is stored later.
    Relaxed,
    /// A write becomes visible when it is stored.
    Full,
    /// The store has failed or was closed. The host never writes again.
    Closed,
}

/// Hears of each write while the host makes it. Each kind of map extends this trait.
pub(crate) trait Sink {
    fn storage(&self) -> Storage;

    /// The program has written this many bytes.
    fn on_write(&mut self, bytes: usize);

    /// The clock has jumped, which changes the meaning of stored times.
    fn on_clock_jump(&mut self, clock: Clock);
}
