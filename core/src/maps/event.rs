//! Events of the participants' maps, for the features built on them, such as a program's messages.

use alloc::sync::Arc;

use crate::ground::membership::MemberState;
use crate::maps::copy::Replica;
use crate::maps::id::Id;
use crate::wire::short::ShortId;

#[derive(Debug)]
pub(crate) enum Event {
    /// A copy has advanced from the version `from`. The new updates have a `Leave`, or a key that
    /// a feature watches. `copy` is the copy of that moment, which the host may have removed since.
    Advanced { short: ShortId, copy: Arc<Replica>, from: u64 },
    /// The process of a participant has failed, or was evicted or replaced.
    BrokenOff { short: ShortId, id: Id, was: MemberState },
    /// A participant that had failed runs after all.
    Returned,
    /// A gossip message has come from a process that the host has not met.
    Stranger,
    /// The updates of a copy are gone, because it was removed, evicted or replaced.
    Removed { short: ShortId, id: Id },
}
