//! Chooses the connections that a node opens and closes.

use std::net::SocketAddr;
use std::time::Duration;

use crate::node::engine::address_book::Contact;
use crate::node::engine::liveness::times::OVERDUE;
use crate::node::engine::peers::scan::{MAX_SCANNING, SCAN_PATIENCE};
use crate::node::engine::peers::{
    FAILED_INTERVAL, LINGER, LOST_INTERVAL, MAX_SEARCHING, OutboundState, Peers, SEED_INTERVAL,
    Step,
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
                let next = self.try_lost_at.min(self.try_seed_at);
                let next = if self.book.has_failed() { next.min(self.try_failed_at) } else { next };
                // A node without peers checks often for addresses whose backoff has expired.
                let next =
                    if self.is_alone(now) { now + self.book.first_backoff / 4 } else { next };
                let next =
                    if self.phase.is_settled() { next } else { next.min(now + SCAN_PATIENCE) };
                // A seed that is due now has an attempt in progress.
                let seeds = self.book.seeds_to_try(self.is_seeking(now)).map(|(_, at)| at);
                let next = seeds.filter(|at| *at > now).fold(next, Duration::min);
                self.connect_at = self.probes.iter().fold(next, |next, (at, _)| next.min(*at));
            }
        }
        address.map(Step::Connect)
    }

    /// Chooses the next address to connect to. Due probes come first, and then the local ports and
    /// seeds that have not answered. A node that is alone then tries all known addresses. Any other
    /// node calls the members that it needs, and periodically a lost member and a seed.
    fn choose(&mut self, now: Duration) -> Option<SocketAddr> {
        let (is_alone, is_seeking) = (self.is_alone(now), self.is_seeking(now));
        let (is_scanning, is_delegated) = (!self.phase.is_settled(), self.is_scan_delegated());
        let max_scanning = if self.focus.applies(now) { 1 } else { MAX_SCANNING };
        let Peers { book, connections, connecting, needs, linked, .. } = self;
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
        let is_full = connections.len() >= MAX_SEARCHING;
        let is_local = |at: &SocketAddr| book.local_ports.contains(at);
        let can_scan = || {
            let calling = connecting.iter().filter(|at| is_local(at));
            let awaited = connections.values().filter(|it| it.peer.is_none());
            let open = awaited.map(|it| &it.address).filter(|at| is_local(at));
            let ages = open.chain(calling.clone()).map(|at| now.saturating_sub(book.tried_at(*at)));
            calling.count() < max_scanning && self.scan.has_room(ages)
        };
        let is_first = is_scanning && max_scanning > 1 && can_scan();
        let port = is_first.then(|| book.pending_local_ports(is_delegated).find(is_free)).flatten();
        let seed = || book.seeds_to_try(is_seeking).find(|(seed, at)| *at <= now && is_free(seed));
        if let Some(address) = port.or_else(|| Some(seed()?.0)) {
            return Some(address);
        }
        let next = if is_alone && !is_full {
            book.due_addresses(self.last_contact_at.is_none(), now).find(is_free)
        } else {
            None
        };
        let next = next.or_else(|| {
            is_scanning.then(|| book.pending_local_ports(is_delegated).find(is_free))?
        });
        let next = next.filter(|at| !is_local(at) || can_scan());
        if next.is_some() || is_alone {
            return next;
        }
        let is_usable = |id: &Vec<u8>| {
            let is_stuck = |at: &SocketAddr| !is_free(at) && book.tried_at(*at) + OVERDUE <= now;
            let addresses = book.member(id).map(|it| book.viable_addresses(it));
            linked.contains(id) || !addresses.unwrap_or_default().iter().all(is_stuck)
        };
        let unlinked = needs.calls(is_usable).filter(|id| !linked.contains(*id));
        let mut missing = unlinked.filter_map(|id| book.member(id)).filter(|it| is_new(it));
        if let Some(address) =
            missing.find_map(|member| book.due_address(member, !linked.is_empty(), now))
        {
            return Some(address);
        }
        let unproven = needs.unproven.iter().take_while(|_| connecting.len() < MAX_SCANNING);
        let mut unproven = unproven.filter_map(|id| book.member(id)).filter(|it| is_new(it));
        if let Some(address) = unproven.find_map(|it| book.viable_addresses(it).first().copied()) {
            return Some(address);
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
            return book.next_seed(|at| is_free(at) && !book.is_known(*at));
        }
        None
    }

    /// Gives up the connections that nothing needs, and looks for addresses that are due again.
    pub(crate) fn review(&mut self, now: Duration) {
        let called = Vec::from_iter(self.needs.calls(|id| self.linked.contains(id)));
        for connection in self.connections.values_mut() {
            let is_needed = |id: &Vec<u8>| {
                // Only its own connections reach a host that has no map, or takes no pushes.
                let is_outside = !connection.can_push || self.book.member(id).is_none();
                is_outside || self.needs.uses(id) || called.contains(&id)
            };
            if !self.phase.is_settled() || connection.peer.as_ref().is_none_or(is_needed) {
                connection.needed_at = now;
            }
            connection.is_surplus |= connection.needed_at + LINGER <= now;
        }
        if !self.phase.is_settled() || called.iter().any(|id| !self.linked.contains(*id)) {
            self.reconsider();
        }
    }

    /// Chooses a surplus connection to close.
    pub(super) fn close(&mut self) -> Option<Step> {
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
