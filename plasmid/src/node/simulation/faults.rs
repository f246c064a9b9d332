//! Fault injection for the simulated nodes and their network.

use std::rc::Rc;
use std::time::Duration;

use plasmid_core::MemberState;

use crate::node::simulation::cluster::{Cluster, Event, Message, SEEDS};
use crate::node::simulation::network::PARTITIONS;
use crate::node::simulation::process::{Process, RunState};

/// The range of the duration of a process pause, in milliseconds.
const PAUSE_MS: std::ops::Range<u64> = 1_000..12_000;

impl Cluster {
    /// Starts or restarts a node. Odd-numbered nodes keep their state, as if they had a file.
    pub(super) fn start(&mut self, at: usize) {
        let (count, number, rng) = (self.nodes.len(), self.next_number(), self.rng.fork());
        let before = &self.nodes[at];
        let has_file = at % 2 == 1;
        let state = if has_file { before.state.clone() } else { Rc::new(vec![0; count]) };
        let known = if has_file { before.peers.book.member_addresses() } else { Vec::new() };
        let mut node = Process::new(number, state, self.seeds(), self.now, rng);
        node.peers.book.add_former(known);
        self.wakes.remove(&(before.wakes_at, at));
        self.nodes[at] = node;
        self.publish(at, Vec::new(), true);
    }

    /// Terminates a node's process, or powers off its machine.
    pub(super) fn end(&mut self, at: usize, run_state: RunState) {
        self.nodes[at].run_state = run_state;
        self.nodes[at].connections.clear();
        if run_state == RunState::PoweredOff {
            return;
        }
        // The operating system closes the connections of an exited process.
        let connections = self.nodes.iter().flat_map(|node| node.connections.values());
        let connections: Vec<_> = connections
            .map(|opened| opened.connection)
            .filter(|connection| connection.server == at)
            .collect();
        connections
            .into_iter()
            .for_each(|connection| self.send(connection.client, connection, Message::Closed));
    }

    /// Shuts a node down gracefully: it publishes that it has stopped, and exits two seconds later.
    fn stop(&mut self, at: usize) {
        self.nodes[at].is_stopped = true;
        self.publish(at, Vec::new(), false);
        self.nodes[at].peers.hand_over();
        self.schedule(Duration::from_secs(2), at, Event::End);
    }

    /// Suspends a node's process for `time`.
    pub(super) fn pause(&mut self, at: usize, time: Duration) {
        let node = &mut self.nodes[at];
        node.paused_until = self.now + time;
        // Extend the deadlines, as the real driver does when it detects a pause.
        node.peers.on_resumed(node.paused_until - node.started_at);
        for connection in node.connections.values_mut() {
            connection.deadline = connection.deadline.saturating_add(time);
        }
    }

    /// Returns the current addresses of the seed nodes, as if DNS were always up to date.
    fn seeds(&self) -> Vec<std::net::SocketAddr> {
        (0..SEEDS.min(self.nodes.len())).map(|seed| self.network.address(seed)).collect()
    }

    fn resolve_seeds(&mut self) {
        let seeds = self.seeds();
        for node in self.nodes.iter_mut().filter(|node| node.peers.book.seeds != seeds) {
            node.peers.book.seeds.clone_from(&seeds);
            node.peers.reconsider();
        }
    }

    /// Picks random running nodes: up to three in half of the calls, and otherwise up to
    /// `max_nodes`.
    fn pick_running(&mut self, max_nodes: usize) -> Vec<usize> {
        let mut running: Vec<usize> =
            (0..self.nodes.len()).filter(|at| self.nodes[*at].is_running()).collect();
        self.rng.shuffle(&mut running);
        let max_nodes = if self.rng.bool() { 3 } else { max_nodes };
        running.truncate(self.rng.usize(1..=max_nodes));
        running
    }

    /// Injects a random fault into the network, or into at most `max_nodes` nodes.
    pub(super) fn inject_fault(&mut self, max_nodes: usize) {
        let victims = self.pick_running(max_nodes);
        match self.rng.u8(..12) {
            kind @ 0..=1 => {
                self.network.partitions.fill(0);
                victims
                    .iter()
                    .for_each(|at| self.network.partitions[*at] = self.rng.usize(1..PARTITIONS));
                for (from, to) in (0..PARTITIONS).flat_map(|a| (0..a).map(move |b| (a, b))) {
                    self.network.is_blocked[from][to] = kind == 0 || self.rng.bool();
                    self.network.is_blocked[to][from] = kind == 0;
                }
            }
            2 => self.network.loss = self.rng.u8(5..40),
            3 => victims.iter().for_each(|at| {
                self.network.lags[*at] = Duration::from_millis(self.rng.u64(..3_000));
            }),
            4 => victims.iter().for_each(|at| self.network.has_firewall[*at] = true),
            5..=6 => self.pause_each(&victims),
            7 => {
                victims.iter().for_each(|at| self.network.move_node(*at));
                self.resolve_seeds();
            }
            8 => {
                self.network.swap(victims[0], victims[victims.len() - 1]);
                self.resolve_seeds();
            }
            9..=10 => {
                for at in victims {
                    let time = Duration::from_millis(self.rng.u64(3_000..10_000));
                    if self.rng.bool() {
                        self.stop(at)
                    } else {
                        self.end(at, RunState::Exited)
                    }
                    self.schedule(time, at, Event::Start);
                }
            }
            _ => {
                for at in victims.into_iter().filter(|at| *at >= SEEDS).take(3) {
                    match self.rng.u8(..3) {
                        0 => self.stop(at),
                        1 => self.end(at, RunState::Exited),
                        _ => self.end(at, RunState::PoweredOff),
                    }
                }
            }
        }
    }

    pub(super) fn pause_each(&mut self, nodes: &[usize]) {
        for at in nodes {
            let time = Duration::from_millis(self.rng.u64(PAUSE_MS));
            self.pause(*at, time);
        }
    }

    /// Describes the first running node whose view of a member is wrong or stale. Returns `None` if
    /// the cluster has converged.
    pub(super) fn problem(&self) -> Option<String> {
        let running = || (0..self.nodes.len()).filter(|at| self.nodes[*at].is_running());
        let look = |at: usize, member: usize| {
            let (state, newest) =
                (self.member_state(at, member), self.history[member].len() as u32);
            let (knows, is_running) =
                (self.nodes[at].state[member], self.nodes[member].is_running());
            let is_right = match state {
                MemberState::Alive if is_running => knows == newest,
                MemberState::Alive => knows == 0,
                MemberState::Suspect => false,
                MemberState::Failed | MemberState::Stopped => !is_running,
            };
            let name = state.name();
            (!is_right).then(|| {
                let lives = if is_running { "running" } else { "exited" };
                format!("{at} sees {member} ({lives}) as {name}, at change {knows} of {newest}")
            })
        };
        running().find_map(|at| (0..self.nodes.len()).find_map(|member| look(at, member)))
    }
}
