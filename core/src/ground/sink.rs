//! The trait through which the maps report the host's own writes, for example to its store.

use crate::ground::clock::Clock;

/// How a host stores its writes in its own state file. This does not cover the data directory, in
/// which the nodes of a machine keep the shared keys.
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
