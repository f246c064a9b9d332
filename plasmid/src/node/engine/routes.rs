//! Decides which changes are pushed on which connection.
//!
//! A node pushes its own writes to every peer. It pushes the changes of others only for its
//! *clients*: the peers that use it as their relay in the [overlay](super::overlay).

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use plasmid_core::wire::ShortId;

use crate::node::engine::io::LinkId;

/// The routes of pushes. Peers are identified by their short ids.
#[derive(Debug, Default)]
pub(super) struct Routes {
    pub(super) own: ShortId,
    /// The connection that carries the pushes to each peer. Two nodes can have several.
    pub(super) links: BTreeMap<ShortId, LinkId>,
    pub(super) mesh: BTreeSet<ShortId>,
    /// The direct peers of each client, in ascending order.
    pub(super) clients: BTreeMap<ShortId, Vec<ShortId>>,
    /// The connection to this node's relay.
    pub(super) relay: Option<LinkId>,
    /// The peers that have yet to get the latest changes. Each push is built just before it is
    /// sent, so that the first peer does not wait for the pushes to the others.
    pub(super) due: Vec<ShortId>,
    /// The peers for which one push could not carry all changes, and the time of that push.
    pub(super) backlog: (Vec<ShortId>, Duration),
    /// Whether the connections, the clients or the overlay have changed.
    pub(super) is_outdated: bool,
}

impl Routes {
    /// Whether the changes of the participant `origin` are pushed to `peer`.
    pub(super) fn carries(&self, origin: ShortId, peer: ShortId) -> bool {
        let needs_relay = |client, other| {
            self.clients.get(&client).is_some_and(|direct| direct.binary_search(&other).is_err())
        };
        let is_relayed =
            || needs_relay(peer, origin) || needs_relay(origin, peer) && self.mesh.contains(&peer);
        origin == self.own || origin != peer && is_relayed()
    }

    pub(super) fn has_backlog(&self) -> bool {
        !self.backlog.0.is_empty()
    }
}
