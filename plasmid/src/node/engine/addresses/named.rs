//! Remembers the default ports that nodes of this machine have named in `listen`.
//!
//! Such a node can return at any time, so no other node *borrows* its port as a second one to
//! listen on. Nodes repeat these ports on their *cards*, the texts that they publish, for the nodes
//! that start while the owner is down.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::Duration;

use crate::node::card::Card;
use crate::node::engine::times::RESTART;
use crate::node::seeds::ports;

#[derive(Debug)]
pub(super) struct NamedPorts {
    certain: BTreeSet<u16>,
    /// The ports of earlier releases, which do not tell whether they have named them. Each has the
    /// time until which it stays free.
    possible: BTreeMap<u16, Duration>,
}

impl NamedPorts {
    pub(super) fn new(own: Option<u16>) -> Self {
        let certain = own.into_iter().filter(|port| ports().contains(port)).collect();
        NamedPorts { certain, possible: BTreeMap::new() }
    }

    pub(super) const fn certain(&self) -> &BTreeSet<u16> {
        &self.certain
    }

    pub(super) fn has(&self, port: u16, now: Duration) -> bool {
        self.certain.contains(&port) || self.possible.get(&port).is_some_and(|until| now < *until)
    }

    /// Reads the card of a node of this machine.
    pub(super) fn learn(&mut self, card: &Card, is_up: bool, now: Duration) {
        self.certain.extend(card.named_ports.range(ports()));
        // A card with `mapped` lists all its named ports. An earlier release that shares memory can
        // ask for its port back, so its port is reserved only as long as a restart takes. Still
        // earlier releases cannot ask, so their ports are reserved forever.
        let until = match card.place.shares_memory {
            _ if card.mapped.is_some() => return,
            true if !is_up => return,
            true => now + RESTART,
            false => Duration::MAX,
        };
        for port in card.addresses.iter().map(SocketAddr::port).filter(|it| ports().contains(it)) {
            self.possible.entry(port).and_modify(|it| *it = until.max(*it)).or_insert(until);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_port_of_an_earlier_release_stays_free_and_for_good_if_that_cannot_knock() {
        for (lines, is_kept) in [
            ("memory", [true, true]),
            ("memory\nring 2", [true, false]),
            ("mapped no", [false, false]),
        ] {
            let mut named = NamedPorts::new(None);
            let text = format!("at 10.0.0.7:7527\n{lines}");
            named.learn(&Card::parse(text.as_bytes()), true, Duration::ZERO);
            assert_eq!([RESTART / 2, RESTART].map(|now| named.has(7527, now)), is_kept, "{lines}");
            assert!(named.certain().is_empty());
        }
    }
}
