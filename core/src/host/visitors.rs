//! Visitors: hosts that read the state and write shared keys, but never write a map of their own.
//!
//! No other host learns of a participant without a map, so a visitor leaves nothing behind. It is
//! about to exit, so its peers must not rely on what it has received.

use crate::error::{Error, Limit};
use crate::host::Host;
use crate::wire::bounds::MAX_GENERATION;
use crate::wire::scope::Scope;
use crate::wire::time::VISITOR_PREFIX;

impl Host {
    /// The start of the id of every visitor.
    #[doc(hidden)]
    pub const VISITOR_PREFIX: &'static [u8] = VISITOR_PREFIX;

    /// Whether the peer with this id is a visitor.
    #[doc(hidden)]
    pub fn is_visitor(&self, id: &[u8]) -> bool {
        id.starts_with(Host::VISITOR_PREFIX) && self.data.state.copy(id).is_none()
    }

    /// Makes a visitor ask only for the keys in `scope`. Peers of earlier releases send all keys.
    /// Call this before the first message. It has no effect on any other host.
    #[doc(hidden)]
    pub fn set_scope(&mut self, scope: Scope) {
        self.data.state.view.own_scope = self.id().starts_with(VISITOR_PREFIX).then_some(scope);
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
        if *participant == *self.id() {
            return Err(Error::OwnParticipant);
        }
        let generation =
            self.data.state.copy(participant).ok_or(Error::UnknownParticipant)?.generation;
        let short = self.data.state.short(participant);
        let generation =
            self.data.copies.remembered_generation(&self.data.state, generation, short);
        Limit::Generation.check(generation, 0, MAX_GENERATION)?;
        self.data.copies.follow_eviction(&mut self.data.state, participant, generation);
        self.data.copies.show_eviction(&mut self.data.state, short);
        self.pass_on();
        Ok(())
    }
}
