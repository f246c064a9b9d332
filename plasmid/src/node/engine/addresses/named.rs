//! Remembers the default ports that nodes of this machine have named in `listen`.
//!
//! Such a node can return at any time, so no other node *borrows* its port as a second one to
//! listen on. Nodes repeat these ports on their *cards*, the texts that they publish, for the nodes
//! that start while the owner is down.

use std::collections::BTreeSet;

use crate::node::card::Card;
use crate::node::seeds::ports;

#[derive(Debug)]
pub(super) struct NamedPorts(BTreeSet<u16>);

impl NamedPorts {
    pub(super) fn new(own: Option<u16>) -> Self {
        NamedPorts(own.into_iter().filter(|port| ports().contains(port)).collect())
    }

    pub(super) const fn all(&self) -> &BTreeSet<u16> {
        &self.0
    }

    /// Reads the card of a node of this machine.
    pub(super) fn learn(&mut self, card: &Card) {
        self.0.extend(card.named_ports.range(ports()));
    }
}
