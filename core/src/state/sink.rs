//! The way by which the host's own writes reach the parts above the maps.

use crate::maps::change::OwnChange;
use crate::shared::key::SharedKey;
use crate::state::view::View;
use crate::wire::short::ShortId;

/// How a host stores its writes.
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

/// Hears of each write while the host makes it.
pub(crate) trait Sink {
    fn storage(&self) -> Storage;

    /// The program has written this many bytes.
    fn on_write(&mut self, bytes: usize);

    /// The host's own participant changes.
    fn on_own_change(&mut self, change: &OwnChange<'_>);

    /// The host writes a shared key. `view` still has the write that it replaces.
    fn on_shared_write(&mut self, view: &View, short: ShortId, new: &SharedKey<'_>);

    /// A shared write of this host has become visible.
    fn on_shared_shown(&mut self, view: &View, short: ShortId, version: u64);

    /// The clock has jumped, and the host now withholds the shared keys in `ahead`.
    fn on_clock_jump(&mut self, view: &View, ahead: &[ShortId]);
}
