//! The connections between the simulated nodes, and the rounds on them.

use std::io::ErrorKind;
use std::net::SocketAddr;
use std::time::Duration;

use crate::node::driver::{CONNECT_TIMEOUT, ROUND_TIMEOUT};
use crate::node::peers::{Action, ConnectionId};
use crate::node::simulation::cluster::{Cluster, Event, Message, id};
use crate::node::simulation::process::{Connection, Process, RunState};
use crate::node::simulation::state::{State, learn};

/// The initial TCP retransmission timeout. It doubles with each loss. Once it exceeds
/// `MAX_BACKOFF`, the packet is dropped.
const RETRANSMIT_TIMEOUT: Duration = Duration::from_millis(200);
const MAX_BACKOFF: Duration = Duration::from_secs(60);

impl Cluster {
    /// Performs an action for the node `at`, as the real driver would.
    pub(super) fn perform(&mut self, at: usize, action: Action) {
        match action {
            Action::Connect(address) => self.connect(at, address),
            Action::StartRound(id) => {
                let node = &mut self.nodes[at];
                let Some(opened) = node.connections.get_mut(&id) else { return };
                opened.deadline = self.now + ROUND_TIMEOUT;
                let (connection, state) = (opened.connection, node.state.clone());
                self.send(connection.server, connection, Message::Syn(state));
            }
            Action::Close(id) => {
                self.nodes[at].connections.remove(&id);
            }
        }
    }

    fn connect(&mut self, at: usize, address: SocketAddr) {
        let process = self.nodes[at].number;
        let server = self.network.node_at(address).filter(|server| {
            self.network.can_reach(at, *server)
                && self.network.can_reach(*server, at)
                && !self.network.has_firewall[*server]
                && self.nodes[*server].run_state != RunState::PoweredOff
        });
        let mut time = server.map_or(CONNECT_TIMEOUT, |server| 2 * self.network.delay(at, server));
        if self.network.drops_packet(&mut self.rng) {
            // TCP retransmits a lost handshake packet after one second.
            time += Duration::from_secs(1);
        }
        let result = match server.filter(|_| time < CONNECT_TIMEOUT) {
            None => Err(ErrorKind::TimedOut),
            Some(server) if !self.nodes[server].is_running() => Err(ErrorKind::ConnectionRefused),
            Some(server) => Ok(Connection {
                id: self.next_number() as ConnectionId,
                client: at,
                server,
                process: self.nodes[server].number,
                ips: [at, server].map(|node| self.network.ip(node)),
            }),
        };
        self.schedule(time.min(CONNECT_TIMEOUT), at, Event::Connected(process, address, result));
    }

    pub(super) fn send(&mut self, to: usize, connection: Connection, message: Message) {
        let delay = self.network.delay(connection.client, connection.server);
        self.schedule(delay, to, Event::Message(connection, message, RETRANSMIT_TIMEOUT));
    }

    /// Delivers a message to the node `at`. If the packet is lost, retransmits it after `pause`.
    pub(super) fn deliver(
        &mut self,
        at: usize,
        connection: Connection,
        message: Message,
        pause: Duration,
    ) {
        let from = if at == connection.client { connection.server } else { connection.client };
        let has_moved = connection.ips
            != [connection.client, connection.server].map(|node| self.network.ip(node));
        let is_lost = self.nodes[at].run_state == RunState::PoweredOff
            || has_moved
            || !self.network.can_reach(from, at)
            || self.network.drops_packet(&mut self.rng);
        if is_lost {
            if pause <= MAX_BACKOFF {
                self.schedule(pause, at, Event::Message(connection, message, 2 * pause));
            }
            return;
        }
        let node = &self.nodes[at];
        if at == connection.client && !matches!(message, Message::Syn(_) | Message::Ack(_)) {
            if node.connections.contains_key(&connection.id) {
                self.receive_at_client(at, connection, message);
            }
        } else if node.is_running() && node.number == connection.process {
            self.receive_at_server(at, connection, message);
        } else {
            self.send(connection.client, connection, Message::Closed);
        }
    }

    /// Handles a message at the node that accepted the connection.
    fn receive_at_server(&mut self, at: usize, connection: Connection, message: Message) {
        let (Message::Syn(state) | Message::Ack(state)) = &message else { return };
        let is_complete = matches!(message, Message::Ack(_)) || self.nodes[at].state == *state;
        let now = self.now - self.nodes[at].started_at;
        if at == connection.client {
            self.nodes[at].connections.remove(&connection.id);
            return self.nodes[at].peers.on_self_connection(connection.id, now);
        }
        if let Message::Ack(_) = message {
            self.learn(at, state);
        } else {
            let answer = Message::SynAck(self.nodes[at].state.clone());
            self.send(connection.client, connection, answer);
        }
        if is_complete {
            self.merge_liveness(at, connection.client);
            self.nodes[at].peers.on_alive(&id(connection.client), now);
            if self.nodes[at].own_addresses.addresses().is_empty() {
                self.nodes[at].learn_address(connection.ips[1], now);
            }
        }
    }

    /// Handles a message at the node that opened the connection.
    fn receive_at_client(&mut self, at: usize, connection: Connection, message: Message) {
        let Message::SynAck(state) = message else { return self.close(at, connection.id, false) };
        let was_in_sync = self.nodes[at].state == state;
        self.merge_liveness(at, connection.server);
        let node = &mut self.nodes[at];
        if let Some(opened) = node.connections.get_mut(&connection.id) {
            (opened.has_answered, opened.deadline) = (true, Duration::MAX);
        }
        node.rounds += 1;
        node.peers.on_round_completed(
            connection.id,
            &id(connection.server),
            was_in_sync,
            self.now - node.started_at,
        );
        if !was_in_sync {
            self.learn(at, &state);
            self.send(connection.server, connection, Message::Ack(self.nodes[at].state.clone()));
        }
    }

    /// Closes an outbound connection of the node `at`.
    pub(super) fn close(&mut self, at: usize, id: ConnectionId, timed_out: bool) {
        let node = &mut self.nodes[at];
        if let Some(opened) = node.connections.remove(&id) {
            node.peers.on_closed(id, timed_out, opened.has_answered, self.now - node.started_at);
        }
    }

    /// Records that the node `at` has heard from `peer`, and merges the peer's last-heard times.
    fn merge_liveness(&mut self, at: usize, peer: usize) {
        let theirs = std::mem::take(&mut self.nodes[peer].heard_at);
        let own = self.nodes[at].heard_at.iter_mut();
        own.zip(&theirs).for_each(|(own, theirs)| *own = *theirs.max(own));
        self.nodes[peer].heard_at = theirs;
        self.nodes[at].heard_at[peer] = self.now.as_millis() as u32;
    }

    fn learn(&mut self, at: usize, theirs: &State) {
        let node = &mut self.nodes[at];
        let knows = |node: &Process, writer: usize, change| node.state[writer] >= change;
        let before = |(writer, change, ..): &(usize, u32, _, _)| knows(node, *writer, *change);
        let before: Vec<bool> = self.spreading.iter().map(before).collect();
        if !learn(&mut node.state, theirs) {
            return;
        }
        node.peers.on_remote_change(self.now - node.started_at);
        for ((writer, change, start, known), before) in self.spreading.iter_mut().zip(before) {
            *known += usize::from(!before && knows(node, *writer, *change));
            if *known == theirs.len() / 2 {
                self.medians.push(self.now - *start);
                *known += theirs.len();
            }
        }
        self.spreading.retain(|(_, _, _, known)| *known < theirs.len());
    }
}
