//! Sends the engine's pushes, and keeps their [routes](super::routes) up to date.

use std::collections::{BTreeMap, BTreeSet};

use plasmid_core::wire::{ShortId, cluster_hash, short_id};

use crate::error::Error;
use crate::node::engine::io::{LinkId, Now};
use crate::node::engine::overlay::Role;
use crate::node::engine::routes::Routes;
use crate::node::engine::{Engine, Purpose};

impl Engine {
    /// Pushes received changes on, if this node is a relay.
    pub(super) fn push_for_clients(&mut self) {
        if !self.routes.clients.is_empty() {
            self.routes.due.clear();
            self.routes.due.extend(self.routes.links.keys());
        }
    }

    /// Builds scheduled pushes until there is an action. A push that was too long for one message
    /// continues at a later `now`, so that a busy writer cannot keep the driver from other work.
    pub(super) fn push_next(&mut self, now: Now) {
        if self.routes.backlog.1 < now.uptime {
            self.routes.due.append(&mut self.routes.backlog.0);
        }
        while self.actions.is_empty()
            && let Some(peer) = self.routes.due.pop()
        {
            if let Some(&id) = self.routes.links.get(&peer) {
                self.push_on(id, now);
            }
        }
    }

    /// Sends the next push on a connection, unless something holds it. A connection that is not the
    /// route to its peer skips all changes, and carries only requests.
    pub(super) fn push_on(&mut self, id: LinkId, now: Now) {
        let Some(link) = self.links.get_mut(&id).filter(|link| !link.holds.is_any()) else {
            return;
        };
        let (Some(peer), routes) = (link.push_peer, &mut self.routes) else { return };
        let is_route = routes.links.get(&peer) == Some(&id);
        let has_more = link.push(|origin| is_route && routes.carries(origin, peer));
        if has_more && is_route {
            if !routes.backlog.0.contains(&peer) {
                routes.backlog.0.push(peer);
            }
            routes.backlog.1 = now.uptime;
        }
        if link.take_need_for_round() {
            self.peers.request_round(id);
            self.must_plan = true;
        }
        self.transmit(id, now);
    }

    /// Recomputes the routes if they are outdated, and tells this node's relay what it needs.
    pub(super) fn update_routes(&mut self, now: Now) -> Result<(), Error> {
        if !std::mem::take(&mut self.routes.is_outdated) {
            return Ok(());
        }
        let (cluster, own) = self.host.read(|host| {
            let cluster = cluster_hash(&host.config().cluster);
            (cluster, short_id(cluster, host.id()))
        })?;
        // The newest connection to a peer is the least likely to lead to a process that is gone.
        let (mut links, mut outbound, mut clients) =
            (BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
        for (id, link) in &mut self.links {
            if link.push_peer.is_none() && link.can_push() {
                link.push_peer = link.peer().map(|peer| short_id(cluster, peer));
            }
            let Some(peer) = link.push_peer else { continue };
            links.insert(peer, *id);
            outbound.extend(link.is_outbound().then_some((peer, *id)));
            clients.extend(link.client_peers.clone().map(|direct| (peer, direct)));
        }
        let checkable = self.links.values().filter(|link| link.rounds() > 0 && link.can_check());
        self.peers.linked = checkable.filter_map(|link| Some(link.member()?.to_vec())).collect();
        let overlay = self.peers.overlay();
        let mesh: BTreeSet<ShortId> = overlay.mesh.iter().map(|id| short_id(cluster, id)).collect();
        let direct: Vec<ShortId> =
            mesh.iter().copied().filter(|peer| links.contains_key(peer)).collect();
        let needs_relay = match overlay.role {
            // Only a relay brings a visitor the writes of other visitors.
            Role::Equal => direct.len() < mesh.len() || self.purpose != Purpose::Member,
            Role::Hub => false,
            Role::Leaf => true,
        };
        // A hub that this node could connect to can probably be reached by the others too.
        let mut hubs = overlay.hubs.iter().filter(|_| needs_relay);
        let relay = hubs.find_map(|id| outbound.get(&short_id(cluster, id)).copied());

        for (id, link) in &mut self.links {
            let (Some(peer), before) = (link.push_peer, &self.routes) else { continue };
            // The last pushes on a closed route may be lost, and a new relay may have missed some.
            let is_closed = before.links.get(&peer).is_some_and(|route| route > id);
            let takes_over = is_closed && links.get(&peer) == Some(id);
            let is_relay = relay == Some(*id);
            link.set_relay(is_relay.then(|| direct.clone()));
            if takes_over || is_relay && before.relay != relay {
                link.ask_for_round();
            }
        }
        let is_relaying = !clients.is_empty();
        self.host.lock().write(|host| host.set_relaying(is_relaying))?;
        self.routes = Routes { own, links, mesh, clients, relay, ..Routes::default() };
        self.push_to_all(now);
        Ok(())
    }

    pub(super) fn push_to_all(&mut self, now: Now) {
        Vec::from_iter(self.links.keys().copied()).into_iter().for_each(|id| self.push_on(id, now));
    }
}
