//! The simulated cluster and its event queue.
//!
//! The cluster replaces each node's driver: it performs the actions of the node's `Peers`, and
//! reports the results. Throughout the simulation, a parameter `at` is the index of a node.

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use fastrand::Rng;

use crate::node::driver::ROUND_TIMEOUT;
use crate::node::simulation::network::Network;
use crate::node::simulation::process::{Connection, OpenConnection, Process, RunState};
use crate::node::simulation::state::{Change, State};

/// The number of seed nodes. They have the lowest indices.
pub(super) const SEEDS: usize = 3;

/// A scheduled event at one node.
#[derive(Clone, Debug)]
pub(super) enum Event {
    /// The node writes, and schedules its next write in one second.
    Write,
    /// The process starts or restarts.
    Start,
    /// The process exits.
    End,
    /// A connection attempt finishes. The first field is the number of the process that made it.
    Connected(u64, SocketAddr, Result<Connection, ErrorKind>),
    /// A message arrives. The duration is the retransmission timeout in case it is lost.
    Message(Connection, Message, Duration),
}

/// A message on a connection.
#[derive(Clone, Debug)]
pub(super) enum Message {
    /// The client starts a round.
    Syn(State),
    SynAck(State),
    /// The client sends the changes that the server lacks.
    Ack(State),
    /// The server's end of the connection is closed.
    Closed,
}

/// The simulated nodes, their network and the pending events.
pub(super) struct Cluster {
    pub(super) now: Duration,
    pub(super) rng: Rng,
    pub(super) network: Network,
    pub(super) nodes: Vec<Process>,
    /// All changes that each member has made so far.
    pub(super) history: Vec<Vec<Change>>,
    /// The members that any node has marked as failed since a test last cleared this set.
    pub(super) failed: BTreeSet<usize>,
    /// The writes that have not reached half of the nodes yet, as (writer, sequence number, time of
    /// the write, number of nodes reached).
    pub(super) spreading: Vec<(usize, u32, Duration, usize)>,
    /// For each measured write, the time it took to reach half of the nodes.
    pub(super) medians: Vec<Duration>,
    /// The pending events with their nodes, ordered by time and then by insertion.
    events: BTreeMap<(Duration, u64), (usize, Event)>,
    pub(super) wakes: BTreeSet<(Duration, usize)>,
    /// The counter from which events, connections and processes get unique numbers.
    last_number: u64,
}

pub(super) fn id(node: usize) -> [u8; 2] {
    (node as u16).to_be_bytes()
}

pub(super) fn node(id: &[u8]) -> usize {
    id.iter().fold(0, |number, byte| number << 8 | usize::from(*byte))
}

impl Cluster {
    /// Creates `count` nodes, which start within the first 100 ms.
    pub(super) fn new(count: usize, seed: u64) -> Self {
        let mut rng = Rng::with_seed(seed);
        let network = Network::new(count);
        let nothing: State = Rc::new(vec![0; count]);
        let idle = |_| {
            let mut node = Process::new(0, nothing.clone(), vec![], Duration::ZERO, Rng::new());
            node.run_state = RunState::Exited;
            node
        };
        let nodes = (0..count).map(idle).collect();
        let mut cluster = Cluster {
            now: Duration::ZERO,
            rng: rng.fork(),
            network,
            nodes,
            history: vec![Vec::new(); count],
            failed: BTreeSet::new(),
            spreading: Vec::new(),
            medians: Vec::new(),
            events: BTreeMap::new(),
            wakes: BTreeSet::new(),
            last_number: 0,
        };
        for at in 0..count {
            let start = Duration::from_millis(rng.u64(..100));
            cluster.schedule(start, at, Event::Start);
        }
        cluster
    }

    pub(super) fn next_number(&mut self) -> u64 {
        self.last_number += 1;
        self.last_number
    }

    pub(super) fn schedule(&mut self, after: Duration, node: usize, event: Event) {
        let number = self.next_number();
        self.events.insert((self.now + after, number), (node, event));
    }

    /// Runs the simulation for `time`.
    pub(super) fn advance(&mut self, time: Duration) {
        let end = self.now + time;
        loop {
            let event = self.events.first_key_value().map(|((at, _), _)| *at);
            let wake = self.wakes.first().map(|(at, _)| *at);
            let next = event.into_iter().chain(wake).min();
            let Some(next) = next.filter(|at| *at <= end) else { break };
            self.now = next;
            if event == Some(next) {
                let Some((_, (at, event))) = self.events.pop_first() else { break };
                let pause = self.nodes[at].paused_until.saturating_sub(next);
                if self.nodes[at].is_running() && !pause.is_zero() {
                    self.schedule(pause, at, event);
                } else {
                    self.handle(at, event);
                    self.step(at);
                }
            } else if let Some((_, at)) = self.wakes.pop_first() {
                self.nodes[at].wakes_at = Duration::MAX;
                self.step(at);
            }
        }
        self.now = end;
    }

    /// Runs the simulation until `is_over` returns `true`. Returns `false` if `time` passes first.
    pub(super) fn run_until(&mut self, time: Duration, is_over: impl Fn(&Cluster) -> bool) -> bool {
        let end = self.now + time;
        while !is_over(self) {
            if self.now >= end {
                return false;
            }
            self.advance(Duration::from_millis(100));
        }
        true
    }

    fn handle(&mut self, at: usize, event: Event) {
        let node = &mut self.nodes[at];
        match event {
            Event::Start => self.start(at),
            Event::End => self.end(at, RunState::Exited),
            Event::Message(connection, message, pause) => {
                self.deliver(at, connection, message, pause)
            }
            _ if !node.is_running() => {}
            Event::Write => {
                let change = self.write(at);
                self.spreading.push((at, change, self.now, 1));
                self.schedule(Duration::from_secs(1), at, Event::Write);
            }
            Event::Connected(process, ..) if process != node.number => {}
            Event::Connected(_, address, result) => {
                let now = self.now - node.started_at;
                match result {
                    Ok(connection) => {
                        node.learn_address(connection.ips[0], now);
                        let deadline = self.now + ROUND_TIMEOUT;
                        node.connections.insert(
                            connection.id,
                            OpenConnection { connection, deadline, has_answered: false },
                        );
                        node.peers.on_connected(connection.id, address, now);
                    }
                    Err(error) => node.peers.on_connect_failed(address, error, now),
                }
            }
        }
    }

    /// Runs one iteration of a node's event loop.
    fn step(&mut self, at: usize) {
        if !self.nodes[at].is_running() {
            return;
        }
        if self.nodes[at].paused_until > self.now {
            return self.wake(at, self.nodes[at].paused_until);
        }
        let (started_at, now) = (self.nodes[at].started_at, self.now);
        if self.nodes[at].peers.scan_at() <= now - started_at {
            self.scan_members(at);
        }
        let late =
            self.nodes[at].connections.values().filter(|connection| connection.deadline < now);
        for id in late.map(|late| late.connection.id).collect::<Vec<_>>() {
            self.close(at, id, true);
        }
        while let Some(action) = self.nodes[at].peers.next_action(now - started_at) {
            self.perform(at, action);
        }
        let node = &self.nodes[at];
        let next = started_at.saturating_add(node.peers.next_at().min(node.peers.scan_at()));
        let next =
            node.connections.values().fold(next, |next, connection| next.min(connection.deadline));
        self.wake(at, next.max(now) + Duration::from_micros(1));
    }

    pub(super) fn wake(&mut self, at: usize, time: Duration) {
        let before = std::mem::replace(&mut self.nodes[at].wakes_at, time);
        self.wakes.remove(&(before, at));
        self.wakes.insert((time, at));
    }
}
