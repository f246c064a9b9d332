//! Visitors: hosts that read the state and write shared keys, but never write a map of their own.
//!
//! No other host learns of a participant without a map, so a visitor leaves nothing behind. It is
//! about to exit, so its peers must not rely on what it has received.

use crate::error::Error;
use crate::host::Host;
use crate::visitors;
use crate::wire::scope::Scope;

impl Host {
    /// The start of the id of every visitor.
    #[doc(hidden)]
    pub const VISITOR_PREFIX: &'static [u8] = visitors::PREFIX;

    /// Whether the peer with this id is a visitor.
    #[doc(hidden)]
    pub fn is_visitor(&self, id: &[u8]) -> bool {
        visitors::is_visitor(self.view(), id)
    }

    /// Makes a visitor ask only for the keys in `scope`. Peers of earlier releases send all keys.
    /// Call this before the first message. It has no effect on any other host.
    #[doc(hidden)]
    pub fn set_scope(&mut self, scope: Scope) {
        self.data.state.view.own_scope = visitors::has_prefix(self.id()).then_some(scope);
    }

    /// The number of permanent shared keys in the cluster, if a peer has followed the scope.
    #[doc(hidden)]
    pub const fn reported_keys(&self) -> Option<u64> {
        self.reported_keys
    }

    /// Like [`evict`](Host::evict), but without a change of the host's own map. So only rounds
    /// carry the eviction, and no file stores it before the next tick.
    ///
    /// # Errors
    ///
    /// [`Error::UnknownParticipant`] and [`Error::OwnParticipant`].
    #[doc(hidden)]
    pub fn evict_as_visitor(&mut self, participant: &[u8]) -> Result<(), Error> {
        visitors::evict(&mut self.data, participant).inspect(|()| self.pass_on())
    }
}
