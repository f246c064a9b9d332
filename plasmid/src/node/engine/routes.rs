//! Decides which changes are pushed on which connection.
//!
//! A node pushes its own writes to every peer. It pushes the changes of others only for its
//! *clients*: the peers that use it as their relay in the [overlay](super::overlay).

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use plasmid_core::wire::ShortId;

use crate::node::engine::io::LinkId;

/// The time by which the peers that confirm a write get it before the others.
const HEAD_START: Duration = Duration::from_millis(1);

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
    /// The peers that get the latest changes after the given time.
    pub(super) backlog: (Vec<ShortId>, Duration),
    /// The peers that a wait has asked since the last write.
    pub(super) asked: Vec<ShortId>,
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

    /// Schedules the pushes of a local write.
    ///
    /// A program that has waited for its last write will probably wait for this one too. So the
    /// peers that confirm go first, and a large cluster does not slow the wait down.
    pub(super) fn on_write(&mut self, now: Duration) {
        let first = std::mem::take(&mut self.asked);
        self.due.clear();
        self.due.extend(self.links.keys().filter(|peer| first.is_empty() || first.contains(peer)));
        if !first.is_empty() {
            let others = self.links.keys().filter(|peer| !first.contains(peer));
            self.backlog = (others.copied().collect(), self.backlog_at().min(now + HEAD_START));
        }
    }

    pub(super) fn backlog_at(&self) -> Duration {
        if self.backlog.0.is_empty() { Duration::MAX } else { self.backlog.1 }
    }
}
