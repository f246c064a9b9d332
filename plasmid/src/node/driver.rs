//! The event loop of a node, which moves bytes between the host and the network.
//!
//! [`Peers`] decides when to connect and to start rounds. The driver performs these actions and
//! reports the results. All times are relative to the start of the node.

mod accept;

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

/// The time limit for establishing a TCP connection.
pub(crate) const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// A round fails if no data arrives for this long.
pub(crate) const ROUND_TIMEOUT: Duration = Duration::from_secs(5);

/// An inbound connection is closed after being idle for this long.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);

/// The minimum interval between two scans for timed-out connections.
const TIMEOUT_CHECK_INTERVAL: Duration = Duration::from_millis(250);

/// The process is assumed to have been paused if the event loop oversleeps by more than this.
const MAX_DELAY: Duration = Duration::from_millis(250);

/// The system clock is assumed to have been set if it gains more than this on the monotonic clock.
const MAX_CLOCK_JUMP: Duration = Duration::from_secs(1);

const LISTENER: Token = Token(0);
const NEWS: Token = Token(1);
const FIRST_CONNECTION: usize = 2;

/// The event loop of a node, which owns all its sockets.
pub(crate) struct Driver {
    host: Host,
    maintenance: Maintenance,
    peers: Peers,
    poll: Poll,
    listener: Option<CloseOnFork<TcpListener>>,
    started: Instant,
    last_token: usize,
    pending: BTreeMap<usize, PendingConnection>,
    connections: BTreeMap<usize, Connection>,
    buffer: Vec<u8>,
    /// The host's count of local writes when it was last checked.
    written: u64,
    /// The time by which the last poll should have returned.
    awake_at: Duration,
    /// The Unix time minus the node's uptime. It changes when the system clock jumps.
    clock_offset: Duration,
    /// The time of the next scan for timed-out connections.
    timeout_check_at: Duration,
    /// Whether the listener may have more connections to accept.
    has_backlog: bool,
    /// Whether the last `accept` failed, for example because too many files are open.
    must_retry_accept: bool,
    /// The connections that reached their read limit, and may have more data.
    unread: BTreeSet<usize>,
}

/// An outbound connection whose TCP handshake is in progress.
struct PendingConnection {
    socket: CloseOnFork<TcpStream>,
    address: SocketAddr,
    deadline: Duration,
}

impl Driver {
    /// Creates the event loop. Fails if the process has too many open files.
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
            listener: listener.map(CloseOnFork::new),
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

    /// Runs the event loop until the node is closed.
    ///
    /// # Errors
    ///
    /// Fails if the host is closed or has panicked.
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
            // Any error except an interruption by a signal is a bug. Sleep to avoid a busy loop.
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

    /// Handles a wakeup from another thread: schedules rounds for local writes and for `wait_seen`.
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
        let socket = TcpStream::connect(address).and_then(|socket| {
            let mut socket = CloseOnFork::new(socket);
            self.poll.registry().register(&mut *socket, Token(id), interest)?;
            Ok(socket)
        });
        match socket {
            Ok(socket) => {
                let deadline = now + CONNECT_TIMEOUT;
                self.pending.insert(id, PendingConnection { socket, address, deadline });
            }
            Err(error) => self.on_connect_failed(address, &error, now),
        }
    }

    /// Handles an event on a pending connection, whose handshake may have succeeded or failed.
    fn finish_connect(&mut self, id: usize, now: Duration) -> Result<(), Error> {
        let Some(pending) = self.pending.get(&id) else { return Ok(()) };
        let error = pending.socket.take_error().and_then(|error| error.map_or(Ok(()), Err));
        let opened = error.and_then(|()| pending.socket.peer_addr());
        if opened.as_ref().is_err_and(|error| error.kind() == ErrorKind::NotConnected) {
            return Ok(());
        }
        let Some(pending) = self.pending.remove(&id) else { return Ok(()) };
        let PendingConnection { socket, address, .. } = pending;
        if let Err(error) = opened {
            self.on_connect_failed(address, &error, now);
            return Ok(());
        }
        if let Ok(address) = socket.local_addr() {
            self.maintenance.learn_address(&mut self.peers, address.ip(), now);
        }
        let stream = self.host.create_stream(Rounds::Many, Mode::PushPull)?;
        self.add(id, socket, Endpoint::Initiator(stream), now + ROUND_TIMEOUT);
        self.peers.on_connected(id, address, now);
        Ok(())
    }

    fn add(
        &mut self,
        id: usize,
        socket: CloseOnFork<TcpStream>,
        endpoint: Endpoint,
        deadline: Duration,
    ) {
        // Disable Nagle's algorithm, which would delay small messages.
        let _ = socket.set_nodelay(true);
        self.connections.insert(id, Connection::new(socket, endpoint, deadline));
    }

    /// Writes and reads on a connection, and reports completed rounds and changes to [`Peers`].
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
        // Extend the deadline only after a valid message, so that a stranger cannot hold the
        // connection open by trickling bytes.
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
                // Learn the local address only after a complete round, which proves that members
                // can reach it.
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

    /// Detects that the process was paused, and extends all deadlines by the pause. Otherwise peers
    /// would time out although their answers are waiting in the sockets.
    fn compensate_for_pause(&mut self, now: Duration) {
        // Treat a forward jump of the system clock as a pause: it makes all members look silent.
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

    /// Closes the connections whose deadline has passed.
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

    /// Closes a connection, and reports the reason.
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
        // If the other end is one of the outbound connections, the node has connected to itself.
        let mut own = self.connections.iter().filter(|(_, connection)| connection.is_outbound());
        let own = own.find(|(_, connection)| connection.addresses() == Some((local, remote)));
        if let Some(id) = own.map(|(id, _)| *id) {
            self.connections.remove(&id);
            self.peers.on_self_connection(id, now);
        } else {
            self.maintenance.report_refusal(reason, remote.ip(), local);
        }
    }

    fn on_connect_failed(&mut self, address: SocketAddr, error: &io::Error, now: Duration) {
        self.peers.on_connect_failed(address, error.kind(), now);
        self.maintenance.report_unreachable(&self.peers, address, error);
    }
}

/// Returns the number of changes received from peers, or `None` if the host has panicked.
fn learned_count(host: &Host) -> Option<u64> {
    host.read(plasmid_core::Host::learned_count).ok()
}
