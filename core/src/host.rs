//! The [`Host`] type, which is the entry point of the crate. It holds the parts, and its methods
//! delegate to them.
//!
//! * [`protocol`] takes a message through its steps, and [`parts`] tells the other parts of each.
//! * [`order`] has the other calls that go through several parts, such as a tick.
//! * [`own_map`], [`shared_map`], [`messages`], [`totals`] and [`feed`] have the public methods of
//!   one part each, and [`basics`] has the rest.

// The documentation of `Host` lists its methods in the order of these modules.
mod basics;
mod own_map;
mod shared_map;

mod feed;
mod messages;
mod order;
mod parts;
pub(crate) mod protocol;
pub(crate) mod refused;
pub(crate) mod steps;
mod totals;
mod unheard;

use core::fmt;

use crate::data::Data;
use crate::feed::Feed;
use crate::host::refused::RefusedMessages;
use crate::host::unheard::Unheard;
use crate::maps::identity::Identity;
use crate::maps::silence::Silence;
use crate::messages::Messages;
use crate::round::Reconciler;
use crate::totals::Totals;
use crate::warnings::checks::Checks;
use crate::warnings::queue::WarningQueue;
use crate::wire::time::SharedUsage;

/// One participant's state, and copies of the state of all others.
///
/// A host owns one map, which only it can write. It receives the maps of the other participants
/// from its peers. No method does I/O, waits, or reads a clock.
pub struct Host {
    pub(crate) data: Data,
    pub(crate) identity: Identity,
    pub(crate) silence: Silence,
    pub(crate) reconciler: Reconciler,
    pub(crate) feed: Feed,
    pub(crate) messages: Messages,
    pub(crate) totals: Totals,
    unheard: Unheard,
    pub(crate) checks: Checks,
    pub(crate) warnings: WarningQueue,
    /// Whether the networking layer is still looking for the first other members of the cluster.
    pub(crate) is_searching: bool,
    /// Whether the host was closed, and its gossiper only hands over its last changes.
    pub(crate) has_stopped: bool,
    refused: RefusedMessages,
    /// The value of [`Host::learned_count`].
    learned: u64,
    /// The most room that the shared keys of any peer take. Peers report it only to a host that
    /// fetches some keys without joining the cluster.
    pub(crate) reported_usage: SharedUsage,
}

impl fmt::Debug for Host {
    /// Shows a summary only, because the state can be large.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let own = self.data.state.own();
        f.debug_struct("Host")
            .field("id", &format_args!("{}", own.id.escape_ascii()))
            .field("generation", &own.generation)
            .field("max_version", &own.max_version)
            .field("participants", &self.data.state.count())
            .finish_non_exhaustive()
    }
}
