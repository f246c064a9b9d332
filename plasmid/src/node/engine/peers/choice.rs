//! Chooses the connections that a node opens and closes.

use std::net::SocketAddr;
use std::time::Duration;

use crate::node::engine::address_book::Contact;
use crate::node::engine::overlay::Role;
use crate::node::engine::peers::{
    FAILED_INTERVAL, LOST_INTERVAL, MAX_SCANNING, OutboundState, Peers, REPLACE_INTERVAL,
    SEED_INTERVAL, Step, TARGET_CONNECTIONS,
};

impl Peers {
    /// Chooses a connection to open.
    pub(super) fn connect(&mut self, now: Duration) -> Option<Step> {
        if self.connect_at > now || !self.can_connect() {
            return None;
        }
        let address = self.choose(now);
        match address {
            Some(address) => {
                self.connecting.insert(address);
                self.book.on_attempt(address, now);
            }
            None => {
                let next = self.replace_at.min(self.try_lost_at).min(self.try_seed_at);
                let next = if self.book.has_failed() { next.min(self.try_failed_at) } else { next };
                // A node without peers checks often for addresses whose backoff has expired.
                let next =
                    if self.is_alone(now) { now + self.book.first_backoff / 4 } else { next };
                // A seed that is due now has an attempt in progress.
                let seeds = self.book.seeds_to_try(self.is_seeking(now)).map(|(_, at)| at);
                let next = seeds.filter(|at| *at > now).fold(next, Duration::min);
                self.connect_at = self.probes.iter().fold(next, |next, (at, _)| next.min(*at));
            }
        }
        address.map(Step::Connect)
    }

    /// Chooses the next address to connect to. Due probes come first, and then the seeds and local
    /// ports that have not answered. A node that is alone then tries all known addresses. Any other
    /// node connects to its overlay, fills up its connections, and periodically tries another
    /// member, a lost member and a seed.
    fn choose(&mut self, now: Duration) -> Option<SocketAddr> {
        let (is_alone, is_seeking) = (self.is_alone(now), self.is_seeking(now));
        let is_scanning = !self.phase.is_settled();
        let max_scanning = if self.focus.applies(now) { 1 } else { MAX_SCANNING };
        self.update_kept();
        let Peers { book, connections, connecting, kept, .. } = self;
        let is_free = |at: &SocketAddr| {
            !connecting.contains(at)
                && connections.values().all(|connection| connection.address != *at)
        };
        let is_new = |member: &Contact| {
            member.addresses.iter().all(is_free)
                && connections
                    .values()
                    .all(|connection| connection.peer.as_ref() != Some(&member.id))
        };
        while let Some(at) = self.probes.iter().position(|(at, _)| *at <= now) {
            let (_, address) = self.probes.swap_remove(at);
            if is_free(&address) {
                return Some(address);
            }
        }
        let is_full = connections.len() >= TARGET_CONNECTIONS;
        let seed = book.seeds_to_try(is_seeking).find(|(seed, at)| *at <= now && is_free(seed));
        if let Some((seed, _)) = seed {
            return Some(seed);
        }
        let is_local = |at: &SocketAddr| book.local_ports.contains(at);
        let can_scan = || connecting.iter().filter(|at| is_local(at)).count() < max_scanning;
        let next = if is_alone && !is_full {
            book.due_addresses(self.last_contact_at.is_none(), now).find(is_free)
        } else {
            None
        };
        let next =
            next.or_else(|| is_scanning.then(|| book.pending_local_ports().find(is_free))?);
        let next = next.filter(|at| !is_local(at) || can_scan());
        if next.is_some() || is_alone {
            return next;
        }
        let mut missing = kept.iter().filter_map(|id| book.member(id)).filter(|hub| is_new(hub));
        if let Some(address) = missing.find_map(|hub| book.healthy_address(hub)) {
            return Some(*address);
        }
        if connections.len() + connecting.len() < TARGET_CONNECTIONS
            && let Some(address) = book.next_healthy(is_new, &mut self.rng)
        {
            return Some(address);
        }
        if self.replace_at <= now {
            self.replace_at = now + REPLACE_INTERVAL.mul_f64(0.75 + self.rng.f64() / 2.0);
            if let Some(address) = book.next_healthy(is_new, &mut self.rng).filter(|_| is_full) {
                return Some(address);
            }
        }
        if self.try_failed_at <= now {
            self.try_failed_at = now + FAILED_INTERVAL.mul_f64(0.75 + self.rng.f64() / 2.0);
            if let Some(address) = book.next_failed(&mut self.rng).filter(is_free) {
                return Some(address);
            }
        }
        if self.try_lost_at <= now {
            self.try_lost_at = now + LOST_INTERVAL.mul_f64(0.75 + self.rng.f64() / 2.0);
            if let Some(address) = book.next_lost(is_new, &mut self.rng) {
                return Some(address);
            }
        }
        if self.try_seed_at <= now {
            self.try_seed_at = now + SEED_INTERVAL.mul_f64(0.75 + self.rng.f64() / 2.0);
            return book.next_seed(is_free);
        }
        None
    }

    /// Finds the members to which the overlay needs a connection: all hubs, or for a leaf the first
    /// one that it has not failed to reach. Adds those that a wait needs, and those to watch.
    fn update_kept(&mut self) {
        let is_reachable = |id: &&Vec<u8>| {
            self.book.member(id).is_some_and(|hub| self.book.healthy_address(hub).is_some())
        };
        let count = if self.overlay.role == Role::Leaf { 1 } else { usize::MAX };
        self.kept = self.overlay.hubs.iter().filter(is_reachable).take(count).cloned().collect();
        let unlinked = self.successors.iter().filter(|id| !self.linked.contains(*id));
        self.kept.extend(self.wanted.iter().chain(unlinked).cloned());
    }

    /// Chooses a surplus connection to close.
    pub(super) fn close(&mut self) -> Option<Step> {
        // Choose only after all new connections have answered, so that each is equally likely to
        // stay. Otherwise most nodes would keep the same peers, and some members would get no
        // connections.
        let has_all = self.connecting.is_empty()
            && self.connections.values().all(|connection| connection.peer.is_some());
        if has_all && self.connections.len() > TARGET_CONNECTIONS {
            let open = self.connections.values_mut().filter(|connection| !connection.is_surplus);
            let is_kept = |connection: &&mut OutboundState| {
                let is_needed = |id: &Vec<u8>| {
                    self.kept.contains(id)
                        || self.overlay.is_in_full_mesh(id)
                        || self.watched.contains(id)
                        || self.successors.contains(id)
                };
                connection.peer.as_ref().is_some_and(is_needed)
            };
            let (kept, mut others): (Vec<_>, Vec<_>) = open.partition(is_kept);
            // Keep at least one other connection, so that rounds reach every member in time.
            let room = TARGET_CONNECTIONS.saturating_sub(kept.len()).max(1);
            self.rng.shuffle(&mut others);
            others.into_iter().skip(room).for_each(|connection| connection.is_surplus = true);
        }
        let is_over = |connection: &OutboundState| {
            connection.is_surplus && !connection.is_busy && connection.last_round_at.is_some()
        };
        let id = self
            .connections
            .iter()
            .find(|(_, connection)| is_over(connection))
            .map(|(id, _)| *id)?;
        self.connections.remove(&id);
        Some(Step::Close(id))
    }
}
