//! Turns the fate of connections into evidence about members.

use std::net::SocketAddr;
use std::time::Duration;

use crate::node::engine::address_book::Contact;
use crate::node::engine::failure_detector::Doubt;
use crate::node::engine::overlay::Role;
use crate::node::engine::peers::Peers;

/// The time for a member to send a message after one of its connections has broken. A live member
/// connects again within a second.
const RECONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// The time for a member to answer a check on an open connection.
const CHECK_TIMEOUT: Duration = Duration::from_millis(2500);

/// The same if a new connection is needed.
const CONNECT_AND_CHECK_TIMEOUT: Duration = Duration::from_secs(5);

impl Peers {
    /// Whether this node has any evidence against a member.
    pub(crate) fn doubts(&self, id: &[u8]) -> bool {
        self.detector.doubts(id)
    }

    /// Records a message from `peer`, on a connection that this node `can_check` or not. Returns
    /// whether the engine must plan again.
    pub(crate) fn on_heard(&mut self, peer: &[u8], can_check: bool, now: Duration) -> bool {
        self.detector.on_heard(peer, can_check, now) && self.schedule_scan(now)
    }

    /// Records that a connection with `peer` has ended, although this node wanted to keep it.
    ///
    /// In a full mesh, no member closes its last connection with another on purpose. So this counts
    /// even if the member has no address that this node can reach.
    pub(crate) fn on_broken(&mut self, peer: &[u8], timed_out: bool, now: Duration) {
        if self.overlay.is_in_full_mesh(peer) {
            let doubt = if timed_out { Doubt::Silent } else { Doubt::Closed };
            self.detector.expect(peer, now + RECONNECT_TIMEOUT, doubt);
            self.to_check.push(peer.to_vec());
            self.reconsider();
        }
    }

    /// Makes this node the second witness of a suspect, unless that shows a sign of life.
    pub(super) fn on_suspected(&mut self, id: &[u8], now: Duration) {
        let is_near = self.linked.contains(id) || self.overlay.role == Role::Equal;
        let timeout = if is_near { CHECK_TIMEOUT } else { CONNECT_AND_CHECK_TIMEOUT };
        self.detector.expect(id, now + timeout, Doubt::Reported);
        self.probe(id);
    }

    /// Checks the connections with a member, or else tries to open one.
    pub(super) fn probe(&mut self, id: &[u8]) {
        if self.linked.contains(id) {
            self.to_check.push(id.to_vec());
        } else if let Some(member) = self.book.member(id) {
            self.probes.extend(member.addresses.iter().map(|address| (Duration::ZERO, *address)));
            self.reconsider();
        }
    }

    /// Handles a failed attempt to reach the member at `address`. Tries the member's other
    /// addresses first, and informs the failure detector when none is left. `is_refused` means
    /// `ECONNREFUSED`.
    pub(super) fn on_missed(&mut self, address: SocketAddr, is_refused: bool, now: Duration) {
        // A member that has never answered this node may be behind NAT. Refusals at all its
        // addresses count only if another node has lost it too.
        let is_confirmed = |member: &&Contact| {
            member.addresses.contains(&address)
                && self.detector.is_reported_by_others(&member.id)
                && self.book.refuses(&member.id)
        };
        let confirmed = || self.book.members().iter().find(is_confirmed);
        let Some(member) = self.book.member_at(address).or_else(confirmed) else { return };
        let mut next = self.book.viable_addresses(member);
        if self.linked.contains(&member.id) {
            // The address may only be outdated. That is no reason for doubt if another one works.
            if next.is_empty() {
                self.detector.expect(&member.id, now + CHECK_TIMEOUT, Doubt::Silent);
            }
            return self.to_check.push(member.id.clone());
        }
        let was_lost = self.detector.is_lost(&member.id);
        if next.is_empty() && !self.detector.on_missed(&member.id, is_refused) {
            next.push(address);
        }
        let is_news = !was_lost && self.detector.is_lost(&member.id);
        self.probes.extend(next.into_iter().map(|address| (now, address)));
        if is_news {
            self.schedule_scan(now);
        }
    }

    /// Schedules one connection attempt.
    pub(crate) fn try_address(&mut self, address: SocketAddr, at: Duration) {
        self.probes.push((at, address));
        self.reconsider();
    }

    /// Records that this process has not run for `pause`.
    pub(crate) fn on_paused(&mut self, pause: Duration, now: Duration) {
        self.detector.on_paused(pause, now);
    }
}
