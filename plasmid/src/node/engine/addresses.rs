//! Keeps the [addresses on this node's card](super::own_addresses) true.

use std::net::IpAddr;

use crate::node::engine::Engine;
use crate::node::engine::io::{Action, Now};
use crate::node::engine::link::CloseReason;

impl Engine {
    /// Records the local IP address of a connection as an address of this node.
    pub(super) fn learn_address(&mut self, ip: IpAddr) {
        if self.own_addresses.learn(ip) {
            // The first round then has a card with the address, at which peers can check the node.
            self.roster.scan_now();
            self.verify_addresses();
        }
    }

    /// Asks whether the machine still has the addresses that this node has learned.
    pub(super) fn verify_addresses(&mut self) {
        self.actions.extend(self.own_addresses.learned().iter().copied().map(Action::Verify));
    }

    /// Stops publishing an address, and replaces the connections that have used it.
    pub(super) fn on_address_gone(&mut self, ip: IpAddr, now: Now) {
        self.own_addresses.forget(ip);
        self.roster.schedule_scan(now.uptime);
        let dead = self.links.iter().filter(|(_, link)| link.ends.local.ip() == ip);
        for id in Vec::from_iter(dead.map(|(id, _)| *id)) {
            self.close(id, CloseReason::Abandoned, now);
        }
        self.must_plan = true;
    }
}
