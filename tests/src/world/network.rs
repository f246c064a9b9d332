//! Datagrams, and rounds that consist of datagrams.

use std::fmt;

use plasmid_core::wire::Message;
use plasmid_core::{Error, MIN_BUDGET};

use super::{Event, Machine, World};
use crate::craft::tag;
use crate::datagrams::CHANNEL;

/// A datagram in flight.
#[derive(Clone)]
pub struct Packet {
    /// The sender.
    pub from: usize,
    /// The receiver.
    pub to: usize,
    /// The message as it was sent.
    pub bytes: Vec<u8>,
    /// The bytes that arrive instead, if the network has corrupted the message.
    pub(super) corrupted: Option<Vec<u8>>,
}

impl Packet {
    /// Whether this is a packet of a gossiper's channel, and not a message.
    pub(super) fn is_on_channel(&self) -> bool {
        self.bytes[0] == CHANNEL
    }

    /// Decodes the message as it was sent.
    pub fn message(&self) -> Message<'_> {
        Message::decode(&self.bytes).expect("a host sends valid messages")
    }
}

impl fmt::Debug for Packet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let prefix = if self.corrupted.is_some() { "corrupted " } else { "" };
        let kind = Message::decode(&self.bytes).map(|it| format!("{:?}", it.kind));
        let (kind, len) = (kind.unwrap_or("packet".into()), self.bytes.len());
        write!(f, "{prefix}{kind} of {len} bytes from {} to {}", self.from, self.to)
    }
}

impl World {
    /// Returns a Syn, or `None` if the budget is too small.
    pub(super) fn initiate(&mut self, from: usize, to: usize, budget: usize) -> Option<Packet> {
        let Machine { host, spec, .. } = &mut self.machines[from];
        let syn = host.initiate(budget, spec.is_staged);
        let error = (budget < MIN_BUDGET).then_some(Error::BudgetTooSmall { needed: MIN_BUDGET });
        assert_eq!(syn.as_ref().err(), error.as_ref());
        Some(self.packet(from, to, syn.ok()?, budget))
    }

    /// Passes a datagram to its receiver, and returns the answer.
    pub(super) fn deliver(&mut self, packet: &Packet, budget: usize) -> Option<Packet> {
        self.report(packet.to, Event::Receiving(packet, budget));
        let Machine { host, spec, .. } = &mut self.machines[packet.to];
        let bytes = packet.corrupted.as_ref().unwrap_or(&packet.bytes);
        let result = host.receive(bytes, budget, spec.is_staged);
        self.report(packet.to, Event::Received(packet, budget, &result));
        Some(self.packet(packet.to, packet.from, result.ok()?.message?, budget))
    }

    /// Wraps a message that a host has just created, and reports it to the checkers.
    pub(super) fn packet(
        &mut self,
        from: usize,
        to: usize,
        bytes: Vec<u8>,
        budget: usize,
    ) -> Packet {
        let packet = Packet { from, to, bytes, corrupted: None };
        self.report(from, Event::Sent(&packet, budget));
        packet
    }

    /// Puts a datagram in flight. It is validated here, because it may never reach a host.
    pub(super) fn post(&mut self, packet: Packet) {
        packet.message();
        self.packets.push(packet);
    }

    /// Runs a round that `a` initiates. `arrives` sees each datagram before its delivery, and can
    /// drop it by returning `false`. Returns the delivered datagrams.
    pub fn round_with(
        &mut self,
        a: usize,
        b: usize,
        budget: usize,
        mut arrives: impl FnMut(&mut World, &Packet) -> bool,
    ) -> Vec<Packet> {
        let (mut next, mut delivered) = (self.initiate(a, b, budget), Vec::new());
        while let Some(packet) = next.filter(|packet| arrives(self, packet)) {
            next = self.deliver(&packet, budget);
            if delivered.len() == 4 {
                // The fourth message can bring a deleted value, to which its receiver objects.
                let fifth = packet.message();
                let objects = fifth.skipped.iter().any(|section| section.0 == tag::OBJECTIONS);
                let is_last = fifth.delta.is_none() && next.is_none();
                assert!(objects && is_last, "a round has more than four messages and an objection");
            }
            delivered.push(packet);
        }
        delivered
    }

    /// Runs a fault-free round, after which both hosts store their changes. Returns its datagrams.
    pub fn round(&mut self, a: usize, b: usize, budget: usize) -> Vec<Packet> {
        let packets = self.round_with(a, b, budget, |_, _| true);
        self.flush(a);
        self.flush(b);
        packets
    }

    /// Runs a round from each host to a random peer. Returns all datagrams.
    pub fn gossip(&mut self, budget: usize) -> Vec<Packet> {
        let all = self.all();
        let round = |at| {
            let peer = self.random_peer(at);
            if self.can_reach(at, peer) { self.round(at, peer, budget) } else { Vec::new() }
        };
        all.flat_map(round).collect()
    }

    /// Advances the time and gossips once per second, with a budget of 64 KiB. Returns the number
    /// of bytes sent.
    pub fn gossip_for(&mut self, seconds: u64) -> usize {
        let second = |_| {
            self.advance(1000);
            self.gossip(1 << 16)
        };
        (0..seconds).flat_map(second).map(|packet| packet.bytes.len()).sum()
    }

    /// Runs a round from each host to every other host. Returns all datagrams.
    pub fn all_rounds(&mut self, budget: usize) -> Vec<Packet> {
        let all = self.all();
        let pairs = self.all().flat_map(|a| all.clone().map(move |b| (a, b)));
        pairs.filter(|(a, b)| a != b).flat_map(|(a, b)| self.round(a, b, budget)).collect()
    }

    /// Isolates one host or none, and reconnects all others. An isolated host is left out of
    /// [`gossip`](World::gossip), and its datagrams in flight are lost. Explicit rounds still work.
    pub fn isolate(&mut self, host: Option<usize>) {
        self.all().for_each(|at| self.machines[at].is_isolated = host == Some(at));
    }

    pub(super) fn can_reach(&self, a: usize, b: usize) -> bool {
        !self.machines[a].is_isolated && !self.machines[b].is_isolated
    }

    pub(super) fn is_same_cluster(&self, a: usize, b: usize) -> bool {
        self.machines[a].spec.config.cluster == self.machines[b].spec.config.cluster
    }

    /// Returns the hosts that are in the cluster of the first host and are not isolated.
    pub fn members(&self) -> Vec<usize> {
        let is_member =
            |at: &usize| self.is_same_cluster(0, *at) && !self.machines[*at].is_isolated;
        self.all().filter(is_member).collect()
    }
}
