//! Keeps the addresses and ports on this node's *card*, the text that it publishes, up to date.
//!
//! Seeds without a port lead to the lowest free default port of a machine. A server's reload starts
//! new worker processes before it ends the old ones, and so leaves the low ports free. The worker
//! with the lowest port then *borrows* one, and listens there too. It gives the port back when a
//! starting node *knocks*: that node connects, and closes without sending anything. A frozen worker
//! cannot answer, so no worker borrows a port that it knows to be [`named`].
//!
//! Callers do not scan a machine's ports instead. A scan sets off intrusion detection, and fails
//! behind a firewall that admits one port.

mod named;
pub(crate) mod own;

use std::net::IpAddr;
use std::time::Duration;

use crate::node::card::Card;
use crate::node::engine::addresses::named::NamedPorts;
use crate::node::engine::addresses::own::OwnAddresses;
use crate::node::engine::context::{Command, Context};
use crate::node::engine::io::Action;
use crate::node::engine::links::link::{CloseReason, Link};
use crate::node::engine::times::TICK;
use crate::node::seeds::FIRST_PORT;

/// A node makes sure that it still has its addresses at every so many ticks.
const VERIFY_TICKS: u64 = 4;

#[derive(Debug)]
pub(super) struct Addresses {
    own: OwnAddresses,
    /// The node's own port, unless the program has chosen it or other machines cannot reach it.
    port: Option<u16>,
    borrowed: Option<u16>,
    named: NamedPorts,
    /// The time until which a node that has knocked can take the port.
    yields_until: Duration,
}

impl Addresses {
    pub(super) fn new(own: OwnAddresses, port: Option<u16>, named_port: Option<u16>) -> Self {
        let named = NamedPorts::new(named_port);
        Addresses { own, port, borrowed: None, named, yields_until: Duration::ZERO }
    }

    /// A card with only the addresses and the ports.
    pub(super) fn card(&self) -> Card {
        let addresses = self.own.addresses();
        let named_ports = self.named.all().clone();
        Card { addresses, named_ports, borrowed_port: self.borrowed, ..Card::default() }
    }

    /// Learns the named ports from the cards of this machine's nodes, if this node can borrow.
    pub(super) fn follow(&mut self, cx: &Context) {
        if self.port.is_none() {
            return;
        }
        for member in cx.roster.members().iter().filter(|it| it.is_sibling) {
            self.named.learn(&member.card);
        }
    }

    pub(super) fn on_opened(&mut self, link: &Link, cx: &mut Context) {
        if link.is_outbound() {
            self.learn(link.ends.local.ip(), cx);
        }
    }

    /// Learns the node's first address. For an inbound connection, only a complete round of gossip
    /// proves that members can reach its local address.
    pub(super) fn on_round_ended(&mut self, link: &Link, cx: &mut Context) {
        if link.member().is_some() && self.own.learned().next().is_none() {
            self.learn(link.ends.local.ip(), cx);
        }
    }

    fn learn(&mut self, ip: IpAddr, cx: &mut Context) {
        if self.own.learn(ip) {
            // Publish the address now, so that peers learn it in the first round of gossip.
            cx.ask(Command::ReadCards);
            self.verify(cx);
        }
    }

    /// Asks whether the machine still has the addresses that this node has learned.
    fn verify(&self, cx: &mut Context) {
        cx.out.extend(self.own.learned().map(|ip| Command::Act(Action::Verify(ip))));
    }

    /// Stops publishing an address, and replaces the connections that have used it.
    pub(super) fn on_gone(&mut self, ip: IpAddr, cx: &mut Context) {
        self.own.forget(ip);
        let dead = cx.links.iter().filter(|link| link.ends.local.ip() == ip);
        cx.out.extend(dead.map(|link| Command::Close(link.id, CloseReason::Abandoned)));
        cx.ask(Command::ReadCards);
    }

    pub(super) fn on_borrowed(&mut self, port: u16, cx: &mut Context) {
        self.borrowed = Some(port);
        cx.ask(Command::ReadCards);
    }

    pub(super) fn on_closed(&mut self, link: &Link, reason: CloseReason, cx: &mut Context) {
        let is_wordless = reason == CloseReason::Disconnected && link.received.is_none();
        let is_knock = is_wordless && !link.is_outbound() && link.ends.is_local();
        if is_knock && self.borrowed == Some(link.ends.local.port()) {
            self.borrowed = None;
            self.yields_until = cx.now + TICK;
            cx.out.extend([Command::Act(Action::GiveBack), Command::ReadCards]);
        }
    }

    /// A node that still waits for its seeds may borrow too, because they may be waiting for it.
    pub(super) fn on_tick(&self, may_borrow: bool, cx: &mut Context) {
        let may_borrow = may_borrow && self.yields_until <= cx.now;
        if may_borrow && let Some(lowest) = self.borrowed.or(self.port) {
            let lower = FIRST_PORT..lowest;
            let mut ports = cx.roster.siblings().flat_map(|it| &it.addresses).map(|at| at.port());
            if !lower.is_empty() && !ports.any(|port| lower.contains(&port)) {
                let unnamed = lower.filter(|port| !self.named.all().contains(port));
                cx.ask(Command::Act(Action::Borrow(unnamed.collect())));
            }
        }
        if cx.now.as_secs().is_multiple_of(VERIFY_TICKS) {
            self.verify(cx);
        }
    }
}
