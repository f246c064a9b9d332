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
    /// The process that has accepted the connection.
    pub(super) process: u64,
    /// The addresses of the two ends.
    pub(super) ips: [IpAddr; 2],
}

/// A connection, as the node sees it that has opened it.
#[derive(Debug)]
pub(super) struct OpenConnection {
    pub(super) connection: Connection,
    pub(super) deadline: Duration,
    pub(super) has_answered: bool,
}

/// The process of a node, or nothing after its end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RunState {
    Running,
    /// The process has ended. Its system refuses connections.
    Exited,
    /// The whole machine is off.
    PoweredOff,
}

/// The process of one node.
pub(super) struct Process {
    /// No two processes have the same number.
    pub(super) number: u64,
    pub(super) started_at: Duration,
    pub(super) run_state: RunState,
    /// The process does nothing before this time.
    pub(super) paused_until: Duration,
    pub(super) peers: Peers,
    pub(super) own_addresses: OwnAddresses,
    /// The program has closed the node, which may come back.
    pub(super) is_stopped: bool,
    /// The card that the node has published.
    pub(super) card: Card,
    pub(super) state: State,
    /// The verdict about each member, and the generation to which it belongs.
    pub(super) member_states: Vec<(u64, MemberState)>,
    /// The last time at which each member was known to be alive, in milliseconds. 0: never.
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

    /// The node learns its own address from a connection.
    pub(super) fn learn_address(&mut self, ip: IpAddr, now: Duration) {
        if self.own_addresses.learn(ip) {
            self.peers.schedule_scan(now);
        }
    }
}
