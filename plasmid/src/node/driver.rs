//! The thread of a node: it moves bytes between the host and the network.
//!
//! [`peers`](super::peers) decides whom to call and when. This module obeys, and reports back.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::os::fd::AsRawFd as _;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use mio::event::Event;
use mio::net::{TcpListener, TcpStream};
use mio::unix::SourceFd;
use mio::{Events, Interest, Poll, Token};
use plasmid_core::{Mode, Rounds};

use crate::error::Error;
use crate::host::Host;
use crate::node::close_on_fork::CloseOnFork;
use crate::node::connection::{CloseReason, Connection, Endpoint};
use crate::node::maintenance::Maintenance;
use crate::node::peers::{Action, Peers};

/// A connection that takes longer to open has failed.
pub(crate) const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// A round in which nothing arrives for this time has failed.
pub(crate) const ROUND_TIMEOUT: Duration = Duration::from_secs(5);

/// The node closes a connection of another host if no message arrives for this time.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);

/// The shortest time between two searches for connections on which nothing arrives.
const TIMEOUT_CHECK_INTERVAL: Duration = Duration::from_millis(250);

/// If the thread wakes later than planned by more than this, the process was paused.
const MAX_DELAY: Duration = Duration::from_millis(250);

/// If the system's clock has gained more than this, it was set.
const MAX_CLOCK_JUMP: Duration = Duration::from_secs(1);

/// The largest number of hosts that the node answers at the same time.
const MAX_INBOUND: usize = 256;

/// At most this many of them have not completed a round yet. They can be strangers.
const MAX_UNVERIFIED: usize = 64;

/// The largest number of connections that the node accepts before it looks after the others.
const MAX_ACCEPTED: usize = 16;

const LISTENER: Token = Token(0);
const NEWS: Token = Token(1);
const FIRST_CONNECTION: usize = 2;

/// The thread of a node.
pub(crate) struct Driver {
    host: Host,
    maintenance: Maintenance,
    peers: Peers,
    poll: Poll,
    listener: Option<TcpListener>,
    _close_on_fork: Option<CloseOnFork>,
    started: Instant,
    last_token: usize,
    pending: BTreeMap<usize, PendingConnection>,
    connections: BTreeMap<usize, Connection>,
    buffer: Vec<u8>,
    /// The number of changes that this host has made itself.
    written: u64,
    /// The thread had to be awake at this time, at the latest.
    awake_at: Duration,
    /// The time since 1970 when the node started, by the system's clock.
    clock_offset: Duration,
    /// The node looks for late connections at this time.
    timeout_check_at: Duration,
    /// More connections may wait to be accepted.
    has_backlog: bool,
    /// The node could not accept a connection, for example because too many files are open.
    must_retry_accept: bool,
    /// The connections on which more may have arrived.
    unread: BTreeSet<usize>,
}

/// A connection that this node opens.
struct PendingConnection {
    /// This must be dropped before the socket.
    _close_on_fork: CloseOnFork,
    socket: TcpStream,
    address: SocketAddr,
    deadline: Duration,
}

impl Driver {
    /// # Errors
    ///
    /// The process has too many open files.
    pub(crate) fn new(
        maintenance: Maintenance,
        peers: Peers,
        listener: Option<std::net::TcpListener>,
    ) -> io::Result<Self> {
        let mut listener = listener.map(TcpListener::from_std);
        let poll = Poll::new()?;
        if let Some(listener) = &mut listener {
            poll.registry().register(listener, LISTENER, Interest::READABLE)?;
        }
        let news = maintenance.control.news.as_raw_fd();
        poll.registry().register(&mut SourceFd(&news), NEWS, Interest::READABLE)?;
        Ok(Driver {
            host: maintenance.host.clone(),
            maintenance,
            peers,
            poll,
            _close_on_fork: listener.as_ref().map(CloseOnFork::new),
            listener,
            started: Instant::now(),
            last_token: FIRST_CONNECTION,
            pending: BTreeMap::new(),
            connections: BTreeMap::new(),
            buffer: vec![0; 64 << 10],
            written: 0,
            awake_at: Duration::ZERO,
            clock_offset: Duration::MAX,
            timeout_check_at: Duration::ZERO,
            has_backlog: false,
            must_retry_accept: false,
            unread: BTreeSet::new(),
        })
    }

    /// Gossip until the program closes the node.
    ///
    /// # Errors
    ///
    /// The host is closed or defective.
    pub(crate) fn run(mut self) -> Result<(), Error> {
        let mut events = Events::with_capacity(256);
        while !self.maintenance.control.is_closing() {
            let now = self.started.elapsed();
            self.compensate_for_pause(now);
            self.maintenance.run(&mut self.peers, now)?;
            self.close_timed_out(now);
            while let Some(action) = self.peers.next_action(now) {
                self.perform(action, now)?;
            }
            self.accept(now)?;
            self.maintenance.note_discovery_done(&self.peers);
            self.maintenance.control.set_peers(self.peers.count());
            let next =
                self.peers.next_at().min(self.peers.scan_at()).min(self.maintenance.next_at());
            let pause = next.saturating_sub(self.started.elapsed());
            let is_busy = self.has_backlog || !self.unread.is_empty();
            let pause = if is_busy { Duration::ZERO } else { pause };
            // A signal can end the pause early. Other errors mean a defect, and the pause prevents
            // that they take the whole processor.
            if let Err(error) = self.poll.poll(&mut events, Some(pause))
                && error.kind() != ErrorKind::Interrupted
            {
                std::thread::sleep(Duration::from_millis(100));
            }
            self.awake_at = now + pause;
            let now = self.started.elapsed();
            for id in std::mem::take(&mut self.unread) {
                self.transfer(id, now);
            }
            for event in &events {
                self.handle(event, now)?;
            }
        }
        Ok(())
    }

    fn handle(&mut self, event: &Event, now: Duration) -> Result<(), Error> {
        match event.token() {
            LISTENER => {
                self.has_backlog = true;
                Ok(())
            }
            NEWS => self.on_news(),
            Token(id) if self.pending.contains_key(&id) => self.finish_connect(id, now),
            Token(id) => {
                self.transfer(id, now);
                Ok(())
            }
        }
    }

    /// The program has changed something, or wants something else.
    fn on_news(&mut self) -> Result<(), Error> {
        self.maintenance.control.news.rearm()?;
        let written = self.host.read(|host| host.written_count())?;
        if written != self.written {
            self.written = written;
            self.peers.on_local_write();
        }
        if self.host.has_waiters() {
            self.peers.hand_over();
        }
        Ok(())
    }

    fn perform(&mut self, action: Action, now: Duration) -> Result<(), Error> {
        match action {
            Action::Connect(address) => self.connect(address, now),
            Action::Close(id) => {
                self.connections.remove(&id);
            }
            Action::StartRound(id) => {
                let Some(connection) = self.connections.get_mut(&id) else { return Ok(()) };
                connection.deadline = now + ROUND_TIMEOUT;
                if let Err(reason) = connection.start_round() {
                    self.close(id, reason, now);
                }
            }
        }
        Ok(())
    }

    fn next_token(&mut self) -> usize {
        self.last_token += 1;
        self.last_token
    }

    fn connect(&mut self, address: SocketAddr, now: Duration) {
        let id = self.next_token();
        let interest = Interest::READABLE | Interest::WRITABLE;
        let socket = TcpStream::connect(address).and_then(|mut socket| {
            let close_on_fork = CloseOnFork::new(&socket);
            self.poll.registry().register(&mut socket, Token(id), interest)?;
            Ok((close_on_fork, socket))
        });
        match socket {
            Ok((_close_on_fork, socket)) => {
                let deadline = now + CONNECT_TIMEOUT;
                self.pending
                    .insert(id, PendingConnection { _close_on_fork, socket, address, deadline });
            }
            Err(error) => self.on_connect_failed(address, &error, now),
        }
    }

    /// A connection is open, or could not be opened.
    fn finish_connect(&mut self, id: usize, now: Duration) -> Result<(), Error> {
        let Some(pending) = self.pending.get(&id) else { return Ok(()) };
        let error = pending.socket.take_error().and_then(|error| error.map_or(Ok(()), Err));
        let opened = error.and_then(|()| pending.socket.peer_addr());
        if opened.as_ref().is_err_and(|error| error.kind() == ErrorKind::NotConnected) {
            return Ok(());
        }
        let Some(pending) = self.pending.remove(&id) else { return Ok(()) };
        let PendingConnection { _close_on_fork: close_on_fork, socket, address, .. } = pending;
        if let Err(error) = opened {
            self.on_connect_failed(address, &error, now);
            return Ok(());
        }
        if let Ok(address) = socket.local_addr() {
            self.maintenance.learn_address(&mut self.peers, address.ip(), now);
        }
        let stream = self.host.create_stream(Rounds::Many, Mode::PushPull)?;
        self.add(id, close_on_fork, socket, Endpoint::Initiator(stream), now + ROUND_TIMEOUT);
        self.peers.on_connected(id, address, now);
        Ok(())
    }

    /// Accept some connections.
    fn accept(&mut self, now: Duration) -> Result<(), Error> {
        self.has_backlog |= std::mem::take(&mut self.must_retry_accept);
        let Some(listener) = self.listener.as_ref().filter(|_| self.has_backlog) else {
            return Ok(());
        };
        let mut accepted = Vec::new();
        while accepted.len() < MAX_ACCEPTED {
            match listener.accept() {
                Ok((socket, _)) => accepted.push((CloseOnFork::new(&socket), socket)),
                Err(error) if error.kind() == ErrorKind::WouldBlock => break,
                Err(_) => {
                    // The next regular work tries again.
                    self.must_retry_accept = true;
                    break;
                }
            }
        }
        self.has_backlog = accepted.len() == MAX_ACCEPTED;
        for (close_on_fork, mut socket) in accepted {
            self.enforce_inbound_limits();
            let id = self.next_token();
            let interest = Interest::READABLE | Interest::WRITABLE;
            if self.poll.registry().register(&mut socket, Token(id), interest).is_ok() {
                let exchange = self.host.exchange(Rounds::Many)?;
                self.add(
                    id,
                    close_on_fork,
                    socket,
                    Endpoint::Responder(exchange),
                    now + ROUND_TIMEOUT,
                );
            }
        }
        Ok(())
    }

    /// Make room for another caller. The oldest stranger goes first, then the oldest member.
    fn enforce_inbound_limits(&mut self) {
        let inbound =
            || self.connections.iter().filter(|(_, connection)| !connection.is_outbound());
        let unverified = || inbound().filter(|(_, connection)| connection.rounds() == 0);
        let oldest = if unverified().count() >= MAX_UNVERIFIED {
            unverified().next()
        } else if inbound().count() >= MAX_INBOUND {
            unverified().chain(inbound()).next()
        } else {
            None
        };
        if let Some(id) = oldest.map(|(id, _)| *id) {
            self.connections.remove(&id);
        }
    }

    fn add(
        &mut self,
        id: usize,
        close_on_fork: CloseOnFork,
        socket: TcpStream,
        endpoint: Endpoint,
        deadline: Duration,
    ) {
        // Without this, a small message can wait for the confirmation of an earlier one.
        let _ = socket.set_nodelay(true);
        self.connections.insert(id, Connection::new(close_on_fork, socket, endpoint, deadline));
    }

    /// Read and write on a connection, and report what has happened.
    fn transfer(&mut self, id: usize, now: Duration) {
        let Some(connection) = self.connections.get_mut(&id) else { return };
        let (rounds, traffic) = (connection.rounds(), connection.traffic());
        let before = learned_count(&self.host);
        let result = connection.write().and_then(|()| connection.read(&mut self.buffer));
        let has_changed = learned_count(&self.host) != before;
        self.maintenance.control.add_traffic(traffic, connection.traffic());
        let (is_complete, is_outbound) = (connection.rounds() > rounds, connection.is_outbound());
        match result {
            Ok(false) => {}
            Ok(true) => drop(self.unread.insert(id)),
            Err(reason) => return self.close(id, reason, now),
        }
        // A stranger cannot keep its connection by sending one byte now and then.
        if connection.peer().is_some() {
            let time = if is_complete && !is_outbound { IDLE_TIMEOUT } else { ROUND_TIMEOUT };
            connection.deadline = connection.deadline.max(now + time);
        }
        if is_complete && let Some(peer) = connection.peer() {
            let was_in_sync = !has_changed && !connection.has_sent_more();
            if is_outbound {
                if let Some(address) = self.peers.on_round_completed(id, peer, was_in_sync, now) {
                    self.maintenance.control.note_problem(&address.to_string(), None);
                }
                connection.deadline = Duration::MAX;
            } else {
                self.peers.on_alive(peer, now);
                // A member has reached the node at this address. A stranger proves nothing.
                if self.maintenance.own_addresses.addresses().is_empty()
                    && let Ok(address) = connection.socket().local_addr()
                {
                    self.maintenance.learn_address(&mut self.peers, address.ip(), now);
                }
            }
            self.maintenance.control.note_round();
            if self.host.has_waiters() {
                self.peers.hand_over();
            }
        }
        if has_changed {
            self.peers.on_remote_change(now);
        }
    }

    /// If this process was paused, the answers of others may wait to be read. So all deadlines are
    /// moved, and nobody is called lost because of the pause.
    fn compensate_for_pause(&mut self, now: Duration) {
        // The clock of the system can jump, and so can the ages that the host computes with it.
        let clock = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let clock_offset = clock.saturating_sub(now);
        if clock_offset > self.clock_offset.saturating_add(MAX_CLOCK_JUMP) {
            self.peers.on_resumed(now);
        }
        self.clock_offset = clock_offset;
        let pause = now.saturating_sub(self.awake_at);
        if pause > ROUND_TIMEOUT {
            self.peers.on_resumed(now);
        }
        if pause > MAX_DELAY {
            self.connections.values_mut().for_each(|connection| {
                connection.deadline = connection.deadline.saturating_add(pause)
            });
            self.pending.values_mut().for_each(|pending| pending.deadline += pause);
        }
    }

    /// End the connections on which nothing arrives.
    fn close_timed_out(&mut self, now: Duration) {
        if now < self.timeout_check_at {
            return;
        }
        self.timeout_check_at = now + TIMEOUT_CHECK_INTERVAL;
        let late = self.pending.iter().filter(|(_, pending)| pending.deadline < now);
        for id in late.map(|(id, _)| *id).collect::<Vec<_>>() {
            if let Some(pending) = self.pending.remove(&id) {
                self.on_connect_failed(pending.address, &ErrorKind::TimedOut.into(), now);
            }
        }
        let late = self.connections.iter().filter(|(_, connection)| connection.deadline < now);
        for id in late.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.close(id, CloseReason::TimedOut, now);
        }
    }

    /// A connection is over.
    fn close(&mut self, id: usize, reason: CloseReason, now: Duration) {
        let Some(connection) = self.connections.remove(&id) else { return };
        if connection.is_outbound() {
            let (timed_out, has_answered) =
                (reason == CloseReason::TimedOut, connection.rounds() > 0);
            let Some(address) = self.peers.on_closed(id, timed_out, has_answered, now) else {
                return;
            };
            if !has_answered {
                self.maintenance.report_failed_round(&self.peers, address, reason);
            }
            return;
        }
        let CloseReason::Refused(reason) = reason else { return };
        let Some((remote, local)) = connection.addresses() else { return };
        // The node can have called itself. Then both ends of the connection are here.
        let mut own = self.connections.iter().filter(|(_, connection)| connection.is_outbound());
        let own = own.find(|(_, connection)| connection.addresses() == Some((local, remote)));
        if let Some(id) = own.map(|(id, _)| *id) {
            self.connections.remove(&id);
            self.peers.on_self_connection(id, now);
        } else {
            self.maintenance.report_refusal(reason, remote.ip(), local);
        }
    }

    /// Nobody could be reached at an address.
    fn on_connect_failed(&mut self, address: SocketAddr, error: &io::Error, now: Duration) {
        self.peers.on_connect_failed(address, error.kind(), now);
        self.maintenance.report_unreachable(&self.peers, address, error);
    }
}

/// The number of changes that peers have brought. A host that has panicked has none.
fn learned_count(host: &Host) -> Option<u64> {
    host.read(plasmid_core::Host::learned_count).ok()
}
