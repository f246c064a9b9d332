//! Decides which hosts a node calls, and learns from these calls which of them are alive.
//!
//! This module only decides. The [`driver`](super::driver) opens the connections and reports what
//! happens. So tests can run many nodes on a simulated network.

pub(crate) mod scan;

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::net::SocketAddr;
use std::time::Duration;

use fastrand::Rng;

use crate::node::address_book::{AddressBook, Contact};
use crate::node::card::LostMember;
use crate::node::failure_detector::FailureDetector;
use crate::node::pacer::Pacer;

/// The number of connections that a node opens and keeps. In a cluster of up to 11 nodes, every
/// node is connected to all others, so a change needs only one step.
pub(crate) const TARGET_CONNECTIONS: usize = 10;

/// The number of addresses that a node calls at the same time while it looks for its cluster.
const MAX_CONNECTING: usize = 64;

/// The time between two replacements of a connection. The connections of a cluster change all the
/// time, so no part of it stays on its own.
const REPLACE_INTERVAL: Duration = Duration::from_secs(10);

/// The time between two calls of failed members. The node makes these calls even if all is well.
const LOST_INTERVAL: Duration = Duration::from_secs(10);

/// The time between two calls of seeds. The node makes these calls even if all is well. When a
/// cluster has split, each half can look complete, and the halves can only meet at a seed.
const SEED_INTERVAL: Duration = Duration::from_secs(30);

/// A node is alone if it has completed no round for this time.
const ALONE_AFTER: Duration = Duration::from_secs(5);

/// The node does not open a new connection to the same address before this time is over. So a host
/// that closes every connection at once costs little.
const RECONNECT_INTERVAL: Duration = Duration::from_secs(1);

/// The number of further calls, and the pause before each, if a member closes new connections
/// without an answer.
const MAX_RETRIES: u32 = 3;
const RETRY_DELAY: Duration = Duration::from_millis(100);

/// The pause of a node that is alone, before it looks for addresses to call again.
const DISCOVERY_INTERVAL: Duration = Duration::from_millis(250);

/// Identifies a connection that this node has opened.
pub(crate) type ConnectionId = usize;

/// Something that the node should do now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Action {
    /// Open a connection to this address.
    Connect(SocketAddr),
    /// Begin a round on this connection.
    StartRound(ConnectionId),
    /// Close this connection.
    Close(ConnectionId),
}

/// A connection that this node has opened.
#[derive(Debug)]
struct Outbound {
    address: SocketAddr,
    /// The id of the host at the other end, after its first message.
    peer: Option<Vec<u8>>,
    opened_at: Duration,
    last_round_at: Option<Duration>,
    /// A round is running.
    is_busy: bool,
    /// The node has changed something since the last round began.
    needs_round: bool,
    /// The node closes the connection after its round: there is another one to the same host, or
    /// there are too many.
    is_surplus: bool,
}

/// The connections of a node, and its plans for them. All times count from the start of the node.
#[derive(Debug)]
pub(crate) struct Peers {
    pub(crate) book: AddressBook,
    connections: BTreeMap<ConnectionId, Outbound>,
    connecting: BTreeSet<SocketAddr>,
    /// The addresses to call from some time on, because something has happened to the hosts there.
    probes: Vec<(Duration, SocketAddr)>,
    pacer: Pacer,
    detector: FailureDetector,
    /// The members that this node has named as lost.
    lost: Vec<LostMember>,
    /// The next time to read the cards of all members.
    scan_at: Duration,
    /// The members of which nobody has ever heard, and since when this node knows of them.
    unheard: BTreeMap<Vec<u8>, Duration>,
    /// This process was not paused since that time.
    awake_since: Duration,
    /// The time of the last complete round with any host, whoever began it.
    last_contact_at: Option<Duration>,
    /// The next time to look for new connections.
    connect_at: Duration,
    replace_at: Duration,
    try_lost_at: Duration,
    try_seed_at: Duration,
    rng: Rng,
}

impl Peers {
    pub(crate) fn new(rng: Rng) -> Self {
        Peers {
            book: AddressBook::default(),
            connections: BTreeMap::new(),
            connecting: BTreeSet::new(),
            probes: Vec::new(),
            pacer: Pacer::new(),
            detector: FailureDetector::default(),
            lost: Vec::new(),
            scan_at: Duration::ZERO,
            unheard: BTreeMap::new(),
            awake_since: Duration::ZERO,
            last_contact_at: None,
            connect_at: Duration::ZERO,
            replace_at: REPLACE_INTERVAL,
            try_lost_at: LOST_INTERVAL,
            try_seed_at: SEED_INTERVAL,
            rng,
        }
    }

    /// The next thing to do now. Call this until it returns `None`, and then again at
    /// [`next_at`](Peers::next_at), or when something has happened.
    pub(crate) fn next_action(&mut self, now: Duration) -> Option<Action> {
        self.connect(now).or_else(|| self.close()).or_else(|| self.start_round(now))
    }

    /// The time at which `next_action` has something to do, if nothing happens until then.
    pub(crate) fn next_at(&self) -> Duration {
        let can_connect = self.connecting.len() < MAX_CONNECTING;
        let connect_at = if can_connect { self.connect_at } else { Duration::MAX };
        let mut idle =
            self.connections.values().filter(|connection| !connection.is_busy).peekable();
        if idle.peek().is_none() {
            return connect_at;
        }
        self.pacer.next_at(idle.any(|connection| connection.needs_round)).min(connect_at)
    }

    /// Whether the node has no contact to its cluster.
    pub(crate) fn is_alone(&self, now: Duration) -> bool {
        self.last_contact_at.is_none_or(|at| now > at + ALONE_AFTER)
    }

    /// Look for new connections without waiting, because the book has new addresses.
    pub(crate) fn reconsider(&mut self) {
        self.connect_at = Duration::ZERO;
    }

    fn connect(&mut self, now: Duration) -> Option<Action> {
        if self.connect_at > now || self.connecting.len() >= MAX_CONNECTING {
            return None;
        }
        let address = self.choose(now);
        match address {
            Some(address) => {
                self.connecting.insert(address);
                self.book.on_attempt(address, now);
            }
            None => {
                let next = self.replace_at.min(self.try_lost_at).min(self.try_seed_at);
                let next = if self.is_alone(now) { now + DISCOVERY_INTERVAL } else { next };
                self.connect_at = self.probes.iter().fold(next, |next, (at, _)| next.min(*at));
            }
        }
        address.map(Action::Connect)
    }

    /// Choose an address to connect to.
    fn choose(&mut self, now: Duration) -> Option<SocketAddr> {
        let Peers { book, connections, connecting, .. } = self;
        let is_free = |at: &SocketAddr| {
            !connecting.contains(at)
                && connections.values().all(|connection| connection.address != *at)
        };
        let is_new = |member: &Contact| {
            member.addresses.iter().all(is_free)
                && connections
                    .values()
                    .all(|connection| connection.peer.as_ref() != Some(&member.id))
        };
        while let Some(at) = self.probes.iter().position(|(at, _)| *at <= now) {
            let (_, address) = self.probes.swap_remove(at);
            if is_free(&address) {
                return Some(address);
            }
        }
        let is_full = connections.len() >= TARGET_CONNECTIONS;
        if self.last_contact_at.is_none_or(|at| now > at + ALONE_AFTER) {
            return if is_full { None } else { book.due_addresses(now).find(is_free) };
        }
        if connections.len() + connecting.len() < TARGET_CONNECTIONS
            && let Some(address) = book.next_healthy(is_new, &mut self.rng)
        {
            return Some(address);
        }
        if self.replace_at <= now {
            self.replace_at = now + REPLACE_INTERVAL.mul_f64(0.75 + self.rng.f64() / 2.0);
            if let Some(address) = book.next_healthy(is_new, &mut self.rng).filter(|_| is_full) {
                return Some(address);
            }
        }
        if self.try_lost_at <= now {
            self.try_lost_at = now + LOST_INTERVAL.mul_f64(0.75 + self.rng.f64() / 2.0);
            if let Some(address) = book.next_lost(is_new, &mut self.rng) {
                return Some(address);
            }
        }
        if self.try_seed_at <= now {
            self.try_seed_at = now + SEED_INTERVAL.mul_f64(0.75 + self.rng.f64() / 2.0);
            let seed = book.next_seed().or_else(|| book.next_local_port());
            return seed.filter(is_free);
        }
        None
    }

    /// Close a connection that the node does not need any more.
    fn close(&mut self) -> Option<Action> {
        // The node chooses after all hosts that it has called have answered. So each connection has
        // the same chance to stay. Otherwise most nodes would keep the same peers, and nobody would
        // call the others.
        let has_all = self.connecting.is_empty()
            && self.connections.values().all(|connection| connection.peer.is_some());
        if has_all && self.connections.len() > TARGET_CONNECTIONS {
            let kept = self.connections.values_mut().filter(|connection| !connection.is_surplus);
            let mut kept: Vec<&mut Outbound> = kept.collect();
            self.rng.shuffle(&mut kept);
            kept.into_iter()
                .skip(TARGET_CONNECTIONS)
                .for_each(|connection| connection.is_surplus = true);
        }
        let is_over = |connection: &Outbound| {
            connection.is_surplus && !connection.is_busy && connection.last_round_at.is_some()
        };
        let id = self
            .connections
            .iter()
            .find(|(_, connection)| is_over(connection))
            .map(|(id, _)| *id)?;
        self.connections.remove(&id);
        Some(Action::Close(id))
    }

    /// Choose the connection for the next round.
    fn start_round(&mut self, now: Duration) -> Option<Action> {
        let (can_start, is_due) = (self.pacer.can_start(now), self.pacer.is_due(now));
        let idle = self.connections.iter_mut().filter(|(_, connection)| !connection.is_busy);
        let free = idle.filter(|(_, connection)| is_due || can_start && connection.needs_round);
        let (id, connection) =
            free.min_by_key(|(_, connection)| (!connection.needs_round, connection.last_round_at))?;
        (connection.needs_round, connection.is_busy, connection.last_round_at) =
            (false, true, Some(now));
        self.pacer.on_round_started(now, &mut self.rng);
        Some(Action::StartRound(*id))
    }

    /// The program has changed something. All connections carry the change at once.
    pub(crate) fn on_local_write(&mut self) {
        self.connections.values_mut().for_each(|connection| connection.needs_round = true);
    }

    /// The program waits until others have what this node holds. So the node calls all members, one
    /// after the other, also those without a connection.
    pub(crate) fn hand_over(&mut self) {
        self.on_local_write();
        self.replace_at = Duration::ZERO;
        self.reconsider();
    }

    /// Other hosts have brought changes. In a small cluster, the host that made them has told all
    /// others already.
    pub(crate) fn on_remote_change(&mut self, now: Duration) {
        self.schedule_scan(now);
        if self.book.members().len() > TARGET_CONNECTIONS {
            self.pacer.on_remote_change(now, &mut self.rng);
        }
    }

    /// A connection is open.
    pub(crate) fn on_connected(&mut self, id: ConnectionId, address: SocketAddr, now: Duration) {
        self.connecting.remove(&address);
        let connection = Outbound {
            address,
            peer: None,
            opened_at: now,
            last_round_at: None,
            is_busy: false,
            needs_round: true,
            is_surplus: false,
        };
        self.connections.insert(id, connection);
    }

    /// A connection could not be opened.
    pub(crate) fn on_connect_failed(
        &mut self,
        address: SocketAddr,
        error: ErrorKind,
        now: Duration,
    ) {
        self.connecting.remove(&address);
        self.book.on_failed(address);
        // After other errors, the reason may be on this machine, such as too many open files.
        let is_missing = matches!(
            error,
            ErrorKind::ConnectionRefused
                | ErrorKind::TimedOut
                | ErrorKind::HostUnreachable
                | ErrorKind::NetworkUnreachable
        );
        if is_missing {
            self.on_missed(address, error == ErrorKind::ConnectionRefused, now);
        }
        self.reconsider();
    }

    /// A round that this node began is complete. `is_informed`: the two hosts differed in nothing
    /// but this node's own changes. Returns the address if this was the first round of the
    /// connection.
    pub(crate) fn on_round_completed(
        &mut self,
        id: ConnectionId,
        peer: &[u8],
        was_in_sync: bool,
        now: Duration,
    ) -> Option<SocketAddr> {
        self.detector.on_answered(peer);
        self.on_alive(peer, now);
        self.pacer.on_round_completed(was_in_sync);
        let mut others = self
            .connections
            .iter()
            .filter(|(other, connection)| **other != id && !connection.is_surplus);
        let is_duplicate = others.any(|(_, connection)| connection.peer.as_deref() == Some(peer));
        let connection = self.connections.get_mut(&id)?;
        connection.is_busy = false;
        connection.is_surplus |= is_duplicate;
        if connection.peer.is_some() {
            return None;
        }
        connection.peer = Some(peer.to_vec());
        self.book.on_answered(connection.address, peer);
        self.connect_at = Duration::ZERO;
        Some(connection.address)
    }

    /// A member has completed a round with this node.
    pub(crate) fn on_alive(&mut self, peer: &[u8], now: Duration) {
        self.last_contact_at = Some(now);
        self.detector.on_alive(peer, now);
        if self.book.on_alive(peer, now) {
            self.reconsider();
        }
    }

    /// A connection has ended. `is_late`: the host did not answer in time. `has_answered`: it had
    /// completed a round before. Returns the address.
    pub(crate) fn on_closed(
        &mut self,
        id: ConnectionId,
        timed_out: bool,
        has_answered: bool,
        now: Duration,
    ) -> Option<SocketAddr> {
        let connection = self.connections.remove(&id)?;
        if timed_out || !has_answered {
            self.book.on_failed(connection.address);
        }
        if has_answered {
            // The host may have ended. The next call shows it.
            self.probes.push((connection.opened_at + RECONNECT_INTERVAL, connection.address));
        } else if self.book.failures(connection.address) <= MAX_RETRIES
            && self.book.member_at(connection.address).is_some()
        {
            // A process that ends accepts connections until its last moment.
            self.probes.push((now + RETRY_DELAY, connection.address));
        }
        // Perhaps somebody else listens there by now.
        let is_other = !has_answered && self.book.failures(connection.address) > MAX_RETRIES;
        if timed_out || is_other {
            self.on_missed(connection.address, false, now);
        }
        self.reconsider();
        Some(connection.address)
    }

    /// Find out at once whether a member answers.
    pub(crate) fn probe(&mut self, id: &[u8]) {
        let connection =
            self.connections.values_mut().find(|connection| connection.peer.as_deref() == Some(id));
        match connection {
            Some(connection) => connection.needs_round = true,
            None => {
                self.detector.cancel_grace(id);
                let addresses = self.book.expect_member(id).into_iter();
                self.probes.extend(addresses.map(|address| (Duration::ZERO, address)));
                self.reconsider();
            }
        }
    }

    /// The node has called itself on this connection. Another member may have published the
    /// address: in some networks, each machine has it.
    pub(crate) fn on_self_connection(&mut self, id: ConnectionId, now: Duration) {
        if let Some(connection) = self.connections.remove(&id) {
            self.book.mark_own(connection.address);
            self.on_missed(connection.address, false, now);
            self.reconsider();
        }
    }

    /// Whether the node has called every address that it knows, and all answers are there.
    pub(crate) fn is_discovery_done(&self) -> bool {
        let is_waiting = self.connections.values().any(|connection| connection.peer.is_none());
        self.connect_at > Duration::ZERO && self.connecting.is_empty() && !is_waiting
    }

    /// The number of hosts that have answered on a connection of this node.
    pub(crate) fn count(&self) -> usize {
        self.connections.values().filter(|connection| connection.peer.is_some()).count()
    }
}
