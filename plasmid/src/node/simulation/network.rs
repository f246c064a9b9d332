//! The network between the simulated nodes, and its faults.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::Duration;

use fastrand::Rng;

/// The one-way latency without faults.
const DELAY: Duration = Duration::from_micros(200);

/// The maximum number of partitions.
pub(super) const PARTITIONS: usize = 3;

/// All nodes listen on this port.
pub(super) const PORT: u16 = 7527;

/// The addresses of the simulated nodes, and the current network faults.
pub(super) struct Network {
    /// The partition of each node.
    pub(super) partitions: Vec<usize>,
    /// `is_blocked[from][to]` is true if packets from partition `from` to partition `to` are
    /// dropped.
    pub(super) is_blocked: [[bool; PARTITIONS]; PARTITIONS],
    /// For each node, whether new inbound connections are blocked. Established ones still work.
    pub(super) has_firewall: Vec<bool>,
    /// For each node, the extra latency of packets from or to it.
    pub(super) lags: Vec<Duration>,
    /// The packet loss, in percent.
    pub(super) loss: u8,
    ips: Vec<IpAddr>,
    nodes: BTreeMap<IpAddr, usize>,
    next_ip: u32,
}

impl Network {
    pub(super) fn new(count: usize) -> Self {
        let mut network = Network {
            partitions: vec![0; count],
            is_blocked: Default::default(),
            has_firewall: vec![false; count],
            lags: vec![Duration::ZERO; count],
            loss: 0,
            ips: vec![Ipv4Addr::UNSPECIFIED.into(); count],
            nodes: BTreeMap::new(),
            next_ip: Ipv4Addr::new(10, 0, 0, 1).into(),
        };
        (0..count).for_each(|node| network.move_node(node));
        network
    }

    /// Assigns a new IP address to a node.
    pub(super) fn move_node(&mut self, node: usize) {
        let ip = Ipv4Addr::from(self.next_ip).into();
        self.next_ip += 1;
        self.nodes.remove(&self.ips[node]);
        self.nodes.insert(ip, node);
        self.ips[node] = ip;
    }

    /// Swaps the IP addresses of two nodes.
    pub(super) fn swap(&mut self, a: usize, b: usize) {
        self.ips.swap(a, b);
        self.nodes.extend([a, b].map(|node| (self.ips[node], node)));
    }

    pub(super) fn ip(&self, node: usize) -> IpAddr {
        self.ips[node]
    }

    pub(super) fn address(&self, node: usize) -> SocketAddr {
        (self.ips[node], PORT).into()
    }

    /// The node that has this address now.
    pub(super) fn node_at(&self, address: SocketAddr) -> Option<usize> {
        self.nodes.get(&address.ip()).copied()
    }

    pub(super) fn delay(&self, from: usize, to: usize) -> Duration {
        DELAY + self.lags[from] + self.lags[to]
    }

    /// Whether packets from one node can reach another.
    pub(super) fn can_reach(&self, from: usize, to: usize) -> bool {
        !self.is_blocked[self.partitions[from]][self.partitions[to]]
    }

    /// Decides at random whether a packet is lost.
    pub(super) fn drops_packet(&self, rng: &mut Rng) -> bool {
        self.loss > 0 && rng.u8(..100) < self.loss
    }

    /// Removes all network faults. The nodes keep their current addresses.
    pub(super) fn heal(&mut self) {
        self.is_blocked = Default::default();
        self.has_firewall.fill(false);
        self.lags.fill(Duration::ZERO);
        self.loss = 0;
    }
}
