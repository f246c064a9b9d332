//! Paces the scan of the local ports.
//!
//! The first answer names the other nodes. Nodes that start together would otherwise all connect
//! to each other. So the scan widens only over closed ports and over programs that stay silent.
//! And a node leaves loopback to a member with a lower port, for whose search it waits anyway.

use std::collections::BTreeSet;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

/// The maximum number of ports at a time. Each takes a descriptor that the program may need.
pub(super) const MAX_SCANNING: usize = 8;

/// Each such wait for an answer lets the scan take one more port.
pub(super) const SCAN_PATIENCE: Duration = Duration::from_millis(200);

#[derive(Debug, Default)]
pub(crate) struct Scan {
    /// The members with lower ports scan for this node. By default, nobody does.
    port: u16,
    /// The ids of the live members that scan the same loopback interface.
    pub(super) siblings: BTreeSet<Vec<u8>>,
    /// The calls that have failed since the last one that a program has accepted.
    failures: usize,
}

impl Scan {
    pub(crate) fn new(own_port: Option<u16>) -> Self {
        Scan { port: own_port.unwrap_or(u16::MAX), ..Scan::default() }
    }

    /// Whether the member that has answered at this address scans loopback for this node.
    pub(super) fn relies_on(&self, id: &[u8], at: SocketAddr) -> bool {
        at.ip() == Ipv4Addr::LOCALHOST && at.port() < self.port && self.siblings.contains(id)
    }

    pub(super) const fn on_accepted(&mut self) {
        self.failures = 0;
    }

    pub(super) const fn on_failed(&mut self) {
        self.failures += 1;
    }

    /// Whether another port can be tried, given the ages of the calls that have no answer yet.
    pub(super) fn has_room(&self, ages: impl Iterator<Item = Duration>) -> bool {
        let young = ages.filter(|age| *age < SCAN_PATIENCE).count();
        young <= self.failures && young < MAX_SCANNING
    }
}
