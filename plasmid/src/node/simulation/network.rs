//! The simulated machines, the network between them, and its faults.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};
use std::time::Duration;

use fastrand::Rng;

use crate::node::simulation::bottleneck::Bottleneck;

/// The maximum number of partitions.
pub(super) const PARTITIONS: usize = 3;

/// The address of every machine behind NAT, in its own private network.
const PRIVATE_IP: IpAddr = IpAddr::V4(Ipv4Addr::new(192, 168, 0, 2));

/// The least number of bytes in which a long message arrives.
const PACKET: usize = 1_000;

/// The largest packet that passes a black hole.
pub(super) const MTU: usize = 1_300;

/// What a firewall does with the packets from one machine to another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Cut {
    Drop,
    /// It resets the connection.
    Reject,
}

/// One machine, which runs one or more nodes.
#[derive(Clone, Debug)]
pub(super) struct Machine {
    /// The address that other machines see.
    pub(super) ip: IpAddr,
    pub(super) zone: usize,
    pub(super) partition: usize,
    /// Whether new inbound connections are blocked. Established ones still work.
    pub(super) has_firewall: bool,
    /// Whether the machine knows only its private address, and cannot be connected to.
    pub(super) is_behind_nat: bool,
    /// The extra latency of packets from or to the machine.
    pub(super) lag: Duration,
    /// A slow link that only the packets from this machine cross, in place of that into a zone.
    pub(super) uplink: Option<Bottleneck>,
    /// The share of its packets that get lost, in percent.
    pub(super) loss: u8,
    /// Whether its path drops all packets above [`MTU`].
    pub(super) drops_large: bool,
    /// The error of the machine's clock, in seconds.
    pub(super) clock_error: i64,
    /// The time that its one processor takes for an event, and when it has done all of them.
    pub(super) event_time: Duration,
    pub(super) busy_until: Duration,
}

/// The machines, and the current faults of the network.
#[derive(Clone, Default)]
pub(super) struct Network {
    pub(super) machines: Vec<Machine>,
    /// `is_blocked[from][to]` is true if packets from partition `from` to partition `to` are
    /// dropped.
    pub(super) is_blocked: [[bool; PARTITIONS]; PARTITIONS],
    pub(super) cuts: BTreeMap<(usize, usize), Cut>,
    /// Firewalls forget a connection that is idle for this long, and then drop its packets.
    pub(super) idle_limit: Duration,
    /// One read takes all bytes that arrive within this time. By default, it takes only one write.
    pub(super) read_span: Duration,
    /// The only port to which firewalls admit other machines, if they drop the calls of others.
    pub(super) admitted_port: Option<u16>,
    /// The packet loss, in percent.
    pub(super) loss: u8,
    /// The one-way latency without faults.
    pub(super) delay: Duration,
    /// The minimum one-way latency between two zones.
    pub(super) zone_delay: Duration,
    /// The bytes per second that each direction of a connection between machines carries.
    pub(super) bandwidth: u32,
    /// Likewise within one machine.
    pub(super) local_bandwidth: u32,
    /// The number of undelivered bytes at which a socket is full.
    pub(super) socket_buffer: usize,
    /// The link into each zone, if the links between zones are slow.
    pub(super) bottlenecks: Vec<Bottleneck>,
    /// The time that a DNS lookup takes.
    pub(super) lookup_time: Duration,
    /// The machines that DNS lists as seeds, or `None` for the first nodes of the cluster.
    pub(super) records: Option<Vec<usize>>,
    /// Whether every push with changes is removed from its connection.
    pub(super) drops_pushes: bool,
    by_ip: BTreeMap<IpAddr, usize>,
    next_ip: u32,
}

const BANDWIDTH: u32 = 100_000_000;
const LOOKUP_TIME: Duration = Duration::from_millis(1);

impl Network {
    pub(super) fn new(count: usize) -> Self {
        let machine = Machine {
            ip: Ipv4Addr::UNSPECIFIED.into(),
            zone: 0,
            partition: 0,
            has_firewall: false,
            is_behind_nat: false,
            lag: Duration::ZERO,
            uplink: None,
            loss: 0,
            drops_large: false,
            clock_error: 0,
            event_time: Duration::ZERO,
            busy_until: Duration::ZERO,
        };
        let mut network = Network {
            machines: vec![machine; count],
            idle_limit: Duration::MAX,
            delay: Duration::from_micros(200),
            bandwidth: BANDWIDTH,
            local_bandwidth: BANDWIDTH,
            socket_buffer: 256 << 10,
            lookup_time: LOOKUP_TIME,
            next_ip: Ipv4Addr::new(10, 0, 0, 1).into(),
            ..Network::default()
        };
        (0..count).for_each(|machine| network.renumber(machine));
        network
    }

    /// Assigns a new IP address to a machine.
    pub(super) fn renumber(&mut self, machine: usize) {
        let ip = Ipv4Addr::from(self.next_ip).into();
        self.next_ip += 1;
        self.by_ip.remove(&self.machines[machine].ip);
        self.by_ip.insert(ip, machine);
        self.machines[machine].ip = ip;
    }

    /// Gives each of two machines the IP address of the other.
    pub(super) fn swap(&mut self, a: usize, b: usize) {
        let ips = [b, a].map(|machine| self.machines[machine].ip);
        for (machine, ip) in [a, b].into_iter().zip(ips) {
            self.machines[machine].ip = ip;
            self.by_ip.insert(ip, machine);
        }
    }

    /// The address that a machine sees at its own end of a connection to `remote`.
    pub(super) fn local_ip(&self, machine: usize, remote: IpAddr) -> IpAddr {
        match &self.machines[machine] {
            _ if remote.is_loopback() => remote,
            machine if machine.is_behind_nat => PRIVATE_IP,
            machine => machine.ip,
        }
    }

    /// Returns the machine that answers if the machine `from` connects to `ip`.
    pub(super) fn route(&self, from: usize, ip: IpAddr) -> Option<usize> {
        if self.local_ip(from, ip) == ip {
            return Some(from);
        }
        let to = *self.by_ip.get(&ip)?;
        let is_open = !self.machines[to].has_firewall && !self.machines[to].is_behind_nat;
        let has_path = self.can_reach(from, to) && self.can_reach(to, from);
        (is_open && (has_path || self.rejects(from, to))).then_some(to)
    }

    pub(super) const fn bandwidth(&self, from: usize, to: usize) -> u32 {
        if from == to { self.local_bandwidth } else { self.bandwidth }
    }

    /// The slow link that the packets from one machine to another cross, if any.
    pub(super) fn bottleneck(&mut self, from: usize, to: usize) -> Option<&mut Bottleneck> {
        if from != to && self.machines[from].uplink.is_some() {
            return self.machines[from].uplink.as_mut();
        }
        let zone = self.machines[to].zone;
        if self.machines[from].zone == zone { None } else { self.bottlenecks.get_mut(zone) }
    }

    /// The size of the parts in which a long message arrives.
    pub(super) fn packet_len(&mut self, from: usize, to: usize) -> usize {
        let usual = PACKET.max(self.bandwidth as usize / 8);
        self.bottleneck(from, to).map_or(usual, |link| link.packet_len())
    }

    pub(super) fn latency(&self, from: usize, to: usize) -> Duration {
        let [from, to] = [from, to].map(|machine| &self.machines[machine]);
        self.delay.max(self.zone_delay * u32::from(from.zone != to.zone)) + from.lag + to.lag
    }

    /// Whether packets from one machine can reach another.
    pub(super) fn can_reach(&self, from: usize, to: usize) -> bool {
        !self.is_blocked[self.machines[from].partition][self.machines[to].partition]
            && !self.cuts.contains_key(&(from, to))
    }

    pub(super) fn rejects(&self, from: usize, to: usize) -> bool {
        self.cuts.get(&(from, to)) == Some(&Cut::Reject)
    }

    /// Whether a packet of `len` bytes is too large for its path.
    pub(super) fn is_too_large(&self, from: usize, to: usize, len: usize) -> bool {
        len > MTU
            && from != to
            && (self.machines[from].drops_large || self.machines[to].drops_large)
    }

    /// Decides at random whether a packet is lost.
    pub(super) fn drops_packet(&self, from: usize, to: usize, rng: &mut Rng) -> bool {
        let own = if from == to { 0 } else { self.machines[from].loss.max(self.machines[to].loss) };
        let loss = self.loss.max(own);
        loss > 0 && rng.u8(..100) < loss
    }

    /// Drops all packets between `machines`, which form partition 1, and the others.
    pub(super) fn cut_off(&mut self, machines: &[usize]) {
        for (at, machine) in self.machines.iter_mut().enumerate() {
            machine.partition = usize::from(machines.contains(&at));
        }
        self.is_blocked[0][1] = true;
        self.is_blocked[1][0] = true;
    }

    /// Removes all faults of the network. The machines keep their addresses and their clocks.
    pub(super) fn heal(&mut self) {
        (self.is_blocked, self.cuts) = Default::default();
        self.idle_limit = Duration::MAX;
        self.loss = 0;
        self.bandwidth = BANDWIDTH;
        self.lookup_time = LOOKUP_TIME;
        for machine in &mut self.machines {
            machine.has_firewall = false;
            machine.lag = Duration::ZERO;
            machine.loss = 0;
            machine.drops_large = false;
        }
    }
}
