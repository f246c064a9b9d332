//! Simulated TCP connections: ordered delivery, retransmissions, buffers and resets.

use std::collections::VecDeque;
use std::net::{IpAddr, SocketAddr};
use std::ops::Range;
use std::time::Duration;

use crate::node::engine::io::{Ends, KEEP_ALIVE, LinkId};
use crate::node::simulation::cluster::{Happening, Task, World};
use crate::node::simulation::process::Socket;

/// The initial retransmission timeout. It doubles with each loss. Once it exceeds `MAX_BACKOFF`,
/// the sender gives up.
const RETRANSMIT_TIMEOUT: Duration = Duration::from_millis(200);
const MAX_BACKOFF: Duration = Duration::from_secs(60);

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
    /// Whether the oldest segment has crossed the slow link on its way.
    has_crossed: bool,
    is_blocked: bool,
    backoff: Duration,
    /// The time of the last delivery in either direction.
    used_at: Duration,
    /// Whether a firewall has forgotten the connection.
    is_forgotten: bool,
}

#[derive(Debug)]
pub(super) enum Segment {
    /// The last packet of the handshake, after which the server accepts the connection.
    Open(Ends),
    Data(Vec<u8>),
    /// The sender has closed or reset the connection.
    Close,
}

impl Segment {
    const fn len(&self) -> usize {
        if let Segment::Data(bytes) = self { bytes.len() } else { 0 }
    }
}

impl Side {
    fn undelivered(&self) -> usize {
        self.segments.iter().map(|(_, segment)| segment.len()).sum()
    }
}

impl Cluster {
    /// The nodes that can run on a machine.
    pub(super) fn on_machine(&self, machine: usize) -> Range<usize> {
        machine * self.per_machine..self.nodes.len().min((machine + 1) * self.per_machine)
    }

    /// Starts a handshake. If no machine answers, TCP tries again until the engine gives up.
    pub(super) fn connect(&mut self, at: usize, id: LinkId, remote: SocketAddr) {
        let from = self.nodes[at].machine;
        let Some(to) = self.network.route(from, remote.ip()) else {
            return self.schedule_task(Duration::from_secs(1), at, Task::Retry(id, remote));
        };
        let mut time = 2 * self.network.latency(from, to);
        if self.network.drops_packet(from, to, &mut self.rng) {
            // TCP retransmits a lost handshake packet after one second.
            time += Duration::from_secs(1);
        }
        if from != to && self.network.admitted_port.is_some_and(|port| port != remote.port()) {
            return;
        }
        let has_port = |at: &usize| self.nodes[*at].port == Some(remote.port());
        let server = self.on_machine(to).find(|at| self.nodes[*at].listens_on(remote.port()));
        let server = server.or_else(|| self.on_machine(to).find(has_port));
        if server.is_some_and(|server| self.nodes[server].is_powered_off) {
            return;
        }
        let process = server.and_then(|at| Some((at, self.nodes[at].process.as_ref()?.number)));
        let port = 32_768 + (at * 1000 + id) as u16 % 32_768;
        let ends = Ends { local: (self.network.local_ip(from, remote.ip()), port).into(), remote };
        let task = match process {
            Some(server) if !self.network.rejects(from, to) => Task::Connected(id, ends, server),
            _ => Task::Refused(id),
        };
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
            has_crossed: false,
            is_blocked: false,
            backoff: RETRANSMIT_TIMEOUT,
            used_at: self.now,
            is_forgotten: false,
        };
        let connection = [side(processes[0], Some(id), ends), side(processes[1], None, mirrored)];
        let number = self.next_number();
        self.connections.insert(number, connection);
        self.send((number, 0), Segment::Open(mirrored));
        (number, 0)
    }

    /// Sends bytes from `socket` in packets. Returns whether the socket is full now.
    pub(super) fn send_bytes(&mut self, socket: Socket, mut bytes: &[u8]) -> bool {
        let Some(connection) = self.connections.get_mut(&socket.0) else { return false };
        let from = self.nodes[connection[socket.1].at].machine;
        let to = self.nodes[connection[1 - socket.1].at].machine;
        let side = &mut connection[socket.1];
        let packet_len = self.network.packet_len(from, to);
        // TCP fills up a packet that it has had to hold back.
        if let Some(link) = self.network.bottleneck(from, to)
            && link.is_full(self.now)
            && side.segments.len() > 1
            && let Some((_, Segment::Data(last))) = side.segments.back_mut()
        {
            let room = packet_len.saturating_sub(last.len());
            let (first, rest) = bytes.split_at(room.min(bytes.len()));
            link.enqueue(first.len(), self.now);
            last.extend(first);
            bytes = rest;
        }
        let mut is_blocked = false;
        for packet in bytes.chunks(packet_len) {
            is_blocked = self.send(socket, Segment::Data(packet.into()));
        }
        is_blocked
    }

    /// Sends a segment from `socket`. Returns whether the socket is full now.
    pub(super) fn send(&mut self, socket: Socket, segment: Segment) -> bool {
        let Some(connection) = self.connections.get_mut(&socket.0) else { return false };
        let from = self.nodes[connection[socket.1].at].machine;
        let to = self.nodes[connection[1 - socket.1].at].machine;
        let side = &mut connection[socket.1];
        let len = segment.len() as u32;
        let mut earliest = self.now + self.network.latency(from, to);
        if let Some(link) = self.network.bottleneck(from, to) {
            earliest += link.enqueue(segment.len(), self.now);
        }
        let start = side.segments.back().map_or(earliest, |(last, _)| earliest.max(*last));
        let arrival = start + Duration::from_secs(1) * len / self.network.bandwidth(from, to);
        let is_first = side.segments.is_empty();
        match (side.segments.back_mut(), segment) {
            (Some((at, Segment::Data(last))), Segment::Data(bytes))
                if arrival < *at + self.network.read_span =>
            {
                last.extend(bytes)
            }
            (_, segment) => side.segments.push_back((arrival, segment)),
        }
        side.is_blocked |= side.undelivered() >= self.network.socket_buffer;
        let at = side.at;
        let is_blocked = side.is_blocked;
        if is_first {
            self.schedule(arrival - self.now, at, Happening::Deliver(socket));
        }
        is_blocked
    }

    /// The node at the other end of a socket.
    pub(super) fn receiver(&self, socket: Socket) -> Option<usize> {
        Some(self.connections.get(&socket.0)?[1 - socket.1].at)
    }

    /// Closes a socket. The bytes that it has taken are still delivered.
    pub(super) fn close(&mut self, socket: Socket) {
        if let Some(connection) = self.connections.get_mut(&socket.0) {
            connection[socket.1].id = None;
            self.send(socket, Segment::Close);
        }
    }

    /// Ends a connection for the node that has `socket`. The other end is not told.
    fn reset(&mut self, socket: Socket) -> Option<(Segment, usize, Option<LinkId>)> {
        let connection = self.connections.get_mut(&socket.0)?;
        let side = &mut connection[socket.1];
        let at = side.at;
        let id = side.id.take();
        let process = side.process;
        side.segments.clear();
        if connection[1 - socket.1].id.is_none() {
            self.connections.remove(&socket.0);
        }
        self.nodes[at].process.as_ref().filter(|own| own.number == process)?;
        id.map(|id| (Segment::Close, at, Some(id)))
    }

    /// The connections between different machines, of which one is `machine`.
    pub(super) fn crossing(&self, machine: usize) -> Vec<u64> {
        let crosses = |connection: &Connection| {
            let [a, b] = connection.each_ref().map(|side| self.nodes[side.at].machine == machine);
            a != b
        };
        self.connections.iter().filter(|(_, it)| crosses(it)).map(|(number, _)| *number).collect()
    }

    /// The connections between machines of different zones.
    pub(super) fn between_zones(&self) -> Vec<u64> {
        let zone = |side: &Side| self.network.machines[self.nodes[side.at].machine].zone;
        let crossing = self.connections.iter().filter(|(_, [a, b])| zone(a) != zone(b));
        crossing.map(|(number, _)| *number).collect()
    }

    /// Lets the firewall of a machine forget all its connections.
    pub(super) fn forget_connections(&mut self, machine: usize) {
        for number in self.crossing(machine) {
            let sides = self.connections.get_mut(&number).into_iter().flatten();
            sides.for_each(|side| side.is_forgotten = true);
        }
    }

    /// Lets the firewall of a machine reset all its connections, at both ends.
    pub(super) fn reset_connections(&mut self, machine: usize) {
        for number in self.crossing(machine) {
            for side in 0..2 {
                self.send((number, side), Segment::Close);
            }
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
        let from = sender.at;
        let to = receiver.at;
        let id = receiver.id;
        let source = machines[socket.1];
        let target = machines[1 - socket.1];
        if self.network.rejects(source, target) {
            return self.reset(socket);
        }
        let len = sender.segments.front().map_or(0, |(_, segment)| segment.len());
        if let Some(link) = self.network.bottleneck(source, target)
            && !sender.has_crossed
        {
            sender.has_crossed = true;
            let time = link.carry(len, self.now);
            self.schedule(time, from, Happening::Deliver(socket));
            return None;
        }
        // The probes of the operating system keep a connection from being idle for longer.
        let idle = KEEP_ALIVE.min(self.now - sender.used_at);
        sender.is_forgotten |= source != target && idle > self.network.idle_limit;
        receiver.is_forgotten = sender.is_forgotten;
        let is_lost = has_moved
            || sender.is_forgotten
            || self.network.is_too_large(source, target, len)
            || self.nodes[to].is_powered_off
            || self.nodes[from].is_powered_off && sender.backoff > RETRANSMIT_TIMEOUT
            || !self.network.can_reach(source, target)
            || self.network.drops_packet(source, target, &mut self.rng);
        let process = self.nodes[to].process.as_ref().filter(|own| own.number == receiver.process);
        let pause = process.map_or(Duration::ZERO, |own| own.paused_until.saturating_sub(self.now));
        if is_lost && sender.backoff > MAX_BACKOFF {
            return self.reset(socket);
        }
        if !is_lost {
            sender.used_at = self.now;
            receiver.used_at = self.now;
        }
        if is_lost || !pause.is_zero() {
            let wait = if is_lost { sender.backoff } else { pause };
            sender.backoff *= if is_lost { 2 } else { 1 };
            self.schedule(wait, from, Happening::Deliver(socket));
            return None;
        }

        sender.backoff = RETRANSMIT_TIMEOUT;
        sender.has_crossed = false;
        let (_, segment) = sender.segments.pop_front()?;
        let next = sender.segments.front().map(|(arrival, _)| arrival.saturating_sub(self.now));
        let has_room = || sender.undelivered() < self.network.socket_buffer;
        let unblocked = if sender.is_blocked && has_room() { sender.id } else { None };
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
