//! The process of one simulated node.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::MemberState;

use crate::node::card::Card;
use crate::node::own_addresses::OwnAddresses;
use crate::node::peers::{ConnectionId, Peers};
use crate::node::simulation::network::PORT;
use crate::node::simulation::state::State;

/// A connection between two nodes.
#[derive(Clone, Copy, Debug)]
pub(super) struct Connection {
    pub(super) id: ConnectionId,
    pub(super) client: usize,
    pub(super) server: usize,
    /// The number of the server's process, which changes when the server restarts.
    pub(super) process: u64,
    /// The IP addresses of the client and the server when the connection was opened.
    pub(super) ips: [IpAddr; 2],
}

/// The client's state of a connection.
#[derive(Debug)]
pub(super) struct OpenConnection {
    pub(super) connection: Connection,
    pub(super) deadline: Duration,
    pub(super) has_answered: bool,
}

/// Whether a node's process and machine are running.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RunState {
    Running,
    /// The process has exited, so its machine refuses connections.
    Exited,
    /// The machine is off, so connections time out.
    PoweredOff,
}

/// The process of one node.
pub(super) struct Process {
    /// A number that is unique across all nodes and restarts.
    pub(super) number: u64,
    pub(super) started_at: Duration,
    pub(super) run_state: RunState,
    /// The process does nothing before this time.
    pub(super) paused_until: Duration,
    pub(super) peers: Peers,
    pub(super) own_addresses: OwnAddresses,
    /// Whether the node was closed gracefully.
    pub(super) is_stopped: bool,
    /// The card that the node has published.
    pub(super) card: Card,
    pub(super) state: State,
    /// For each member, the generation that was last assessed and the resulting state.
    pub(super) member_states: Vec<(u64, MemberState)>,
    /// For each member, the last time it was known to be alive, in milliseconds, or 0 for never.
    pub(super) heard_at: Vec<u32>,
    pub(super) connections: BTreeMap<ConnectionId, OpenConnection>,
    pub(super) wakes_at: Duration,
    pub(super) rounds: u64,
}

impl Process {
    pub(super) fn new(
        number: u64,
        state: State,
        seeds: Vec<SocketAddr>,
        now: Duration,
        rng: Rng,
    ) -> Self {
        let mut peers = Peers::new(rng);
        peers.book.seeds = seeds;
        let count = state.len();
        Process {
            number,
            started_at: now,
            run_state: RunState::Running,
            paused_until: Duration::ZERO,
            peers,
            own_addresses: OwnAddresses::new(Some((Ipv4Addr::UNSPECIFIED, PORT).into()), None),
            is_stopped: false,
            card: Card::default(),
            state,
            member_states: vec![(0, MemberState::Alive); count],
            heard_at: vec![0; count],
            connections: BTreeMap::new(),
            wakes_at: Duration::MAX,
            rounds: 0,
        }
    }

    pub(super) fn is_running(&self) -> bool {
        self.run_state == RunState::Running
    }

    /// Records the local IP address of a connection as an address of this node.
    pub(super) fn learn_address(&mut self, ip: IpAddr, now: Duration) {
        if self.own_addresses.learn(ip) {
            self.peers.schedule_scan(now);
        }
    }
}
