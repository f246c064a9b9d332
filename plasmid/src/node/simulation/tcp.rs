//! Simulated TCP connections: ordered delivery, retransmissions, buffers and resets.

use std::collections::VecDeque;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use crate::node::engine::io::{Ends, LinkId};
use crate::node::simulation::cluster::{Happening, Task, World};
use crate::node::simulation::process::Socket;

/// The initial retransmission timeout. It doubles with each loss. Once it exceeds `MAX_BACKOFF`,
/// the sender gives up.
const RETRANSMIT_TIMEOUT: Duration = Duration::from_millis(200);
const MAX_BACKOFF: Duration = Duration::from_secs(60);

/// The number of undelivered bytes at which a socket is full.
const BUFFER: usize = 256 << 10;

pub(super) type Cluster = World<Connection>;

/// The client's and the server's side of a connection.
pub(super) type Connection = [Side; 2];

/// One side of a connection, with the segments that it has sent.
#[derive(Debug)]
pub(super) struct Side {
    at: usize,
    process: u64,
    /// The engine's id for the connection. `None` before it is accepted, and after it is closed.
    pub(super) id: Option<LinkId>,
    ends: Ends,
    /// The public address that the machine had when the connection was opened.
    ip: IpAddr,
    /// The undelivered segments, each with its earliest time of arrival.
    segments: VecDeque<(Duration, Segment)>,
    is_blocked: bool,
    backoff: Duration,
}

#[derive(Debug)]
pub(super) enum Segment {
    /// The last packet of the handshake, after which the server accepts the connection.
    Open(Ends),
    Data(Vec<u8>),
    /// The sender has closed or reset the connection.
    Close,
}

impl Side {
    fn is_full(&self) -> bool {
        let len = |(_, segment): &(_, Segment)| match segment {
            Segment::Data(bytes) => bytes.len(),
            _ => 0,
        };
        self.segments.iter().map(len).sum::<usize>() >= BUFFER
    }
}

impl Cluster {
    /// Starts a handshake. If no machine answers, nothing happens until the engine gives up.
    pub(super) fn connect(&mut self, at: usize, id: LinkId, remote: SocketAddr) {
        let from = self.nodes[at].machine;
        let Some(to) = self.network.route(from, remote.ip()) else { return };
        let mut time = 2 * self.network.latency(from, to);
        if self.network.drops_packet(&mut self.rng) {
            // TCP retransmits a lost handshake packet after one second.
            time += Duration::from_secs(1);
        }
        let mut nodes = to * self.per_machine..self.nodes.len().min((to + 1) * self.per_machine);
        let server = nodes.find(|server| self.nodes[*server].port == Some(remote.port()));
        if server.is_some_and(|server| self.nodes[server].is_powered_off) {
            return;
        }
        let process = server.and_then(|at| Some((at, self.nodes[at].process.as_ref()?.number)));
        let port = 32_768 + (at * 1000 + id) as u16 % 32_768;
        let ends = Ends { local: (self.network.local_ip(from, remote.ip()), port).into(), remote };
        let task = process.map_or(Task::Refused(id), |server| Task::Connected(id, ends, server));
        self.schedule_task(time, at, task);
    }

    /// Completes a handshake between two processes, each given with its node. Returns the client's
    /// socket.
    pub(super) fn open(&mut self, id: LinkId, ends: Ends, processes: [(usize, u64); 2]) -> Socket {
        let mirrored = Ends { local: ends.remote, remote: ends.local };
        let side = |(at, process): (usize, u64), id, ends| Side {
            at,
            process,
            id,
            ends,
            ip: self.network.machines[self.nodes[at].machine].ip,
            segments: VecDeque::new(),
            is_blocked: false,
            backoff: RETRANSMIT_TIMEOUT,
        };
        let connection = [side(processes[0], Some(id), ends), side(processes[1], None, mirrored)];
        let number = self.next_number();
        self.connections.insert(number, connection);
        self.send((number, 0), Segment::Open(mirrored));
        (number, 0)
    }

    /// Sends a segment from `socket`. Returns whether the socket is full now.
    pub(super) fn send(&mut self, socket: Socket, segment: Segment) -> bool {
        let Some(connection) = self.connections.get_mut(&socket.0) else { return false };
        let [from, to] = connection.each_ref().map(|side| self.nodes[side.at].machine);
        let side = &mut connection[socket.1];
        let len = if let Segment::Data(bytes) = &segment { bytes.len() as u32 } else { 0 };
        let earliest = self.now + self.network.latency(from, to);
        let start = side.segments.back().map_or(earliest, |(last, _)| earliest.max(*last));
        let arrival = start + Duration::from_secs(1) * len / self.network.bandwidth;
        side.segments.push_back((arrival, segment));
        side.is_blocked |= side.is_full();
        let (at, is_first, is_blocked) = (side.at, side.segments.len() == 1, side.is_blocked);
        if is_first {
            self.schedule(arrival - self.now, at, Happening::Deliver(socket));
        }
        is_blocked
    }

    /// Closes a socket. The bytes that it has taken are still delivered.
    pub(super) fn close(&mut self, socket: Socket) {
        if let Some(connection) = self.connections.get_mut(&socket.0) {
            connection[socket.1].id = None;
            self.send(socket, Segment::Close);
        }
    }

    /// Tries to deliver the oldest segment that was sent from `socket`. Returns the segment, the
    /// node that gets it, and that node's id for the connection.
    pub(super) fn deliver(&mut self, socket: Socket) -> Option<(Segment, usize, Option<LinkId>)> {
        let connection = self.connections.get_mut(&socket.0)?;
        let machines = connection.each_ref().map(|side| self.nodes[side.at].machine);
        let has_moved = (0..2).any(|side| {
            let is_loopback = connection[side].ends.local.ip().is_loopback();
            !is_loopback && connection[side].ip != self.network.machines[machines[side]].ip
        });
        let [sender, receiver] = connection.get_disjoint_mut([socket.1, 1 - socket.1]).ok()?;
        let (from, to, id) = (sender.at, receiver.at, receiver.id);
        let is_lost = has_moved
            || self.nodes[to].is_powered_off
            || !self.network.can_reach(machines[socket.1], machines[1 - socket.1])
            || self.network.drops_packet(&mut self.rng);
        let process = self.nodes[to].process.as_ref().filter(|own| own.number == receiver.process);
        let pause = process.map_or(Duration::ZERO, |own| own.paused_until.saturating_sub(self.now));
        if is_lost && sender.backoff > MAX_BACKOFF {
            let id = sender.id.filter(|_| self.nodes[from].process.is_some());
            self.connections.remove(&socket.0);
            return id.map(|id| (Segment::Close, from, Some(id)));
        }
        if is_lost || !pause.is_zero() {
            let wait = if is_lost { sender.backoff } else { pause };
            sender.backoff *= if is_lost { 2 } else { 1 };
            self.schedule(wait, from, Happening::Deliver(socket));
            return None;
        }

        sender.backoff = RETRANSMIT_TIMEOUT;
        let (_, segment) = sender.segments.pop_front()?;
        let next = sender.segments.front().map(|(arrival, _)| arrival.saturating_sub(self.now));
        let unblocked = sender.id.filter(|_| sender.is_blocked && !sender.is_full());
        sender.is_blocked &= unblocked.is_none();
        let is_wanted = process.is_some() && (id.is_some() || matches!(segment, Segment::Open(_)));
        let is_reset = !is_wanted && sender.id.is_some() && receiver.segments.is_empty();
        if !is_wanted && matches!(segment, Segment::Close) {
            self.connections.remove(&socket.0);
        }
        if let Some(next) = next {
            self.schedule(next, from, Happening::Deliver(socket));
        }
        if let Some(id) = unblocked {
            self.schedule_task(Duration::ZERO, from, Task::Unblocked(id));
        }
        if is_reset {
            self.send((socket.0, 1 - socket.1), Segment::Close);
        }
        is_wanted.then_some((segment, to, id))
    }
}
