//! The driver of a real node: an event loop that connects the engine with sockets and the clock.
//! It makes no decisions.

pub(crate) mod address_file;
pub(crate) mod listen;
mod listeners;
pub(crate) mod look_up;
mod port;
mod shared_memory;
mod socket;
pub(crate) mod storage;
pub(crate) mod workers;

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, ErrorKind};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::{Duration, Instant};

use mio::net::TcpStream;
use mio::{Events, Poll, Token};
use plasmid_core::internal::Warning;
use plasmid_core::wire::cluster_hash;

use crate::error::Error;
use crate::host::Host;
use crate::node::engine::Engine;
use crate::node::engine::io::{Action, Ending, EngineEvent, LinkId, Now};
use crate::node::mailbox::Mailbox;
use crate::node::net::listeners::{LISTENER, Listeners};
use crate::node::net::shared_memory::{ALARM, BELL, DOOR, SharedMemory};
use crate::node::net::socket::Socket;
use crate::node::net::workers::Workers;
use crate::node::trust::Trust;
use crate::sys::net::REFUSES_SLOWLY;
use crate::sys::{MUST_READ_UNTIL_BLOCKED, Owned, show_warning, wall_clock};
use crate::wake::wakeups::{Duty, NodeWaker, SiblingWrites as _};

/// The token of the [`PollWaker`].
const WAKER: Token = Token(usize::MAX - 4);

/// The maximum number of sockets in one pass of the event loop.
const MAX_READY: usize = 64;

/// The maximum number of consecutive reads, so that a fast sender cannot starve other connections.
const MAX_READS: usize = 16;

/// The maximum number of connections accepted per iteration, so that open ones are not starved.
const MAX_ACCEPTED: usize = 16;

/// The size of one read.
const BUFFER_BYTES: usize = 64 << 10;

/// Wakes the loop after local writes, and when other threads have something for it.
#[derive(Debug)]
struct PollWaker(AssertUnwindSafe<Owned<mio::Waker>>);

impl NodeWaker for PollWaker {
    fn wake(&self) {
        if let Some(waker) = self.0.get() {
            // If the system has no memory for this, the thread wakes up at its next deadline.
            let _ = waker.wake();
        }
    }
}

/// The event loop of a node, which owns all its sockets.
pub(crate) struct Driver {
    engine: Engine,
    host: Host,
    mailbox: Arc<Mailbox>,
    /// The host's wakeups use this, for as long as the driver exists.
    _waker: Arc<dyn NodeWaker>,
    poll: Owned<Poll>,
    listeners: Listeners,
    trust: Trust,
    started: Instant,
    sockets: BTreeMap<LinkId, Socket>,
    memory: SharedMemory,
    workers: Workers,
    /// Set when the engine has finished.
    ending: Option<Ending>,
    /// Whether the listener may have more connections to accept.
    has_backlog: bool,
    /// Whether the last `accept` failed, for example because too many files are open.
    must_retry_accept: bool,
    /// The connections that reached their read limit, and may have more data.
    unread: BTreeSet<LinkId>,
    /// The connections to closed ports. They fail in the next pass, so a scan starves no socket.
    refused: BTreeSet<LinkId>,
}

impl Driver {
    /// Creates the event loop, for an engine whose uptime starts now. Fails if the process has too
    /// many open files.
    pub(crate) fn new(
        engine: Engine,
        host: &Host,
        mailbox: Arc<Mailbox>,
        listener: Option<std::net::TcpListener>,
        trust: Trust,
        workers: Workers,
    ) -> io::Result<Self> {
        let cluster = host.read(|it| cluster_hash(&it.config().cluster));
        let poll = Owned::left_on_fork(Poll::new()?);
        let waker = Owned::left_on_fork(mio::Waker::new(poll.registry(), WAKER)?);
        let waker: Arc<dyn NodeWaker> = Arc::new(PollWaker(AssertUnwindSafe(waker)));
        host.lock().wakeups.set_node(Arc::downgrade(&waker));
        // The first pass takes what other threads have left so far.
        waker.wake();
        let listeners = Listeners::new(listener, poll.registry())?;
        Ok(Driver {
            engine,
            host: host.clone(),
            mailbox,
            _waker: waker,
            poll,
            listeners,
            trust,
            started: Instant::now(),
            sockets: BTreeMap::new(),
            memory: SharedMemory::new(cluster.map_err(io::Error::other)?),
            workers,
            ending: None,
            has_backlog: false,
            must_retry_accept: false,
            unread: BTreeSet::new(),
            refused: BTreeSet::new(),
        })
    }

    /// Runs until the engine has finished. Then ends the sockets and the workers.
    ///
    /// # Errors
    ///
    /// Fails if the host is closed or has panicked.
    fn run(mut self) -> Result<Ending, Error> {
        let mut events = Events::with_capacity(MAX_READY);
        let mut buffer = vec![0; BUFFER_BYTES];
        loop {
            let has_writes = self.expect_writes()?;
            let has_work = self.expect_siblings()? || has_writes || self.is_busy();
            let due_at = if has_work { Duration::ZERO } else { self.engine.next_at() };
            match self.poll.poll(&mut events, Some(due_at.saturating_sub(self.started.elapsed()))) {
                Ok(()) => self.handle_ready(&events, has_writes, &mut buffer)?,
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                // Any other error is a bug. Do not spin on it.
                Err(_) => std::thread::sleep(Duration::from_millis(100)),
            }
            if let Some(ending) = self.ending.take() {
                self.into_workers().finish();
                return Ok(ending);
            }
        }
    }

    /// Asks for a wakeup at the next local write, if the engine needs one. Returns whether there
    /// are already writes that the engine has not seen.
    fn expect_writes(&self) -> Result<bool, Error> {
        let lock = self.host.lock();
        let Some(known) = self.engine.awaited_write() else {
            return Ok(false);
        };
        lock.read(|host| {
            let is_current = host.written_count() == known;
            if is_current {
                lock.wakeups.arm_node();
            }
            !is_current
        })
    }

    /// Like `expect_writes`, for other nodes' writes to shared memory. A waiting thread of the
    /// program can need this wakeup too.
    fn expect_siblings(&mut self) -> Result<bool, Error> {
        let duty = self.host.lock().wakeups.node_duty(self.engine.awaits_siblings());
        if let Some(event) = self.memory.listen(duty != Duty::Ignore, self.poll.registry()) {
            self.report(event)?;
        }
        Ok(duty == Duty::ListenAndRequest && self.host.lock().request_bell())
    }

    /// Handles everything that is ready or due, without blocking.
    fn handle_ready(
        &mut self,
        events: &Events,
        has_writes: bool,
        buffer: &mut [u8],
    ) -> Result<(), Error> {
        let has = |token| events.iter().any(|event| event.token() == token);
        if has(BELL) {
            self.host.lock().wakeups.on_bell(self.engine.awaits_siblings());
        }
        self.report(EngineEvent::Rung)?;
        if has(WAKER) || has_writes {
            self.on_news()?;
        }
        for id in std::mem::take(&mut self.unread) {
            self.read(id, buffer, true)?;
        }
        for event in events {
            match event.token() {
                WAKER | BELL | ALARM => {}
                LISTENER => self.has_backlog = true,
                DOOR => {
                    for event in self.memory.serve_door(self.poll.registry()) {
                        self.report(event)?;
                    }
                }
                Token(id) => self.on_ready(id, event, buffer)?,
            }
        }
        if let Some(event) = self.memory.take_failure() {
            self.report(event)?;
        }
        self.accept()?;
        for _ in 0..self.refused.len() {
            let Some(id) = self.refused.pop_first() else { break };
            self.report(EngineEvent::ConnectFailed(id, ErrorKind::ConnectionRefused.into()))?;
        }
        self.report(EngineEvent::Drained)?;
        self.mailbox.set_stats(self.engine.stats());
        Ok(())
    }

    /// Closes all sockets, and returns the threads that still run.
    fn into_workers(self) -> Workers {
        self.workers
    }

    /// Whether work is left over that no socket will report again.
    fn is_busy(&self) -> bool {
        self.has_backlog || !self.unread.is_empty() || !self.refused.is_empty()
    }

    /// Passes an event to the engine, and performs the resulting actions.
    fn report(&mut self, event: EngineEvent<'_>) -> Result<(), Error> {
        let now = Now { uptime: self.started.elapsed(), wall: wall_clock() };
        self.engine.handle(event, now)?;
        while let Some(action) = self.engine.next_action(now)? {
            if let Some(event) = self.perform(action) {
                self.engine.handle(event, now)?;
            }
        }
        Ok(())
    }

    /// Performs an action. Returns an event if the action fails or blocks at once.
    fn perform(&mut self, action: Action) -> Option<EngineEvent<'static>> {
        match action {
            Action::Send(id, bytes) => match self.sockets.get_mut(&id)?.send(bytes) {
                Ok(true) => {}
                Ok(false) => return Some(EngineEvent::Blocked(id)),
                Err(_) => return Some(EngineEvent::Closed(id)),
            },
            Action::Ring(step) => return self.memory.perform(step, self.poll.registry()),
            Action::Connect(id, address) if REFUSES_SLOWLY && port::is_closed(address) => {
                self.refused.insert(id);
            }
            Action::Connect(id, address) => {
                let added = TcpStream::connect(address).and_then(|tcp| self.add(id, tcp, true));
                return added.err().map(|error| EngineEvent::ConnectFailed(id, error));
            }
            Action::Close(id) => {
                self.sockets.remove(&id);
                self.refused.remove(&id);
            }
            Action::Verify(ip) => {
                return port::is_foreign(ip).then_some(EngineEvent::AddressGone(ip));
            }
            Action::Borrow(ports) => {
                return self
                    .listeners
                    .borrow(&ports, self.poll.registry())
                    .map(EngineEvent::Borrowed);
            }
            Action::GiveBack => self.listeners.give_back(),
            Action::Store(job) => self.workers.store(job),
            Action::LookUp(seed) => return self.workers.look_up(seed),
            Action::Report(status, notes) => {
                let status = status.map(|status| (*status, self.engine.stats()));
                let lines = self.mailbox.publish(status, notes, wall_clock());
                lines.into_iter().for_each(|line| self.workers.log(line));
            }
            Action::Finish(ending) => self.ending = Some(ending),
        }
        None
    }

    fn add(&mut self, id: LinkId, tcp: TcpStream, is_connecting: bool) -> io::Result<()> {
        let socket = Socket::new(tcp, self.poll.registry(), Token(id), is_connecting)?;
        self.sockets.insert(id, socket);
        Ok(())
    }

    /// Handles a wakeup from another thread.
    fn on_news(&mut self) -> Result<(), Error> {
        self.report(EngineEvent::Woken)?;
        for request in self.mailbox.take_requests() {
            self.report(EngineEvent::Requested(request))?;
        }
        while let Some(event) = self.workers.next_event()? {
            self.report(event)?;
        }
        Ok(())
    }

    /// Handles a socket that has become readable or writable.
    fn on_ready(
        &mut self,
        id: LinkId,
        event: &mio::event::Event,
        buffer: &mut [u8],
    ) -> Result<(), Error> {
        let Some(socket) = self.sockets.get_mut(&id) else { return Ok(()) };
        if socket.is_connecting() {
            match socket.finish_connect() {
                Ok(None) => return Ok(()),
                Ok(Some(ends)) => self.report(EngineEvent::Connected(id, ends))?,
                Err(error) => {
                    self.sockets.remove(&id);
                    return self.report(EngineEvent::ConnectFailed(id, error));
                }
            }
        } else if socket.is_blocked() {
            match socket.flush() {
                Ok(true) => self.report(EngineEvent::Unblocked(id))?,
                Ok(false) => {}
                Err(_) => return self.report(EngineEvent::Closed(id)),
            }
        }
        let may_have_ended = event.is_read_closed() || event.is_error();
        // On Windows, a read that would block asks for a new event, so a needless read would spin.
        if MUST_READ_UNTIL_BLOCKED && !event.is_readable() && !may_have_ended {
            return Ok(());
        }
        self.read(id, buffer, may_have_ended)
    }

    /// Reads up to `MAX_READS` times. A read that does not fill the buffer has emptied the socket.
    /// Only if the connection `may_have_ended` is another read needed to find that out.
    fn read(&mut self, id: LinkId, buffer: &mut [u8], may_have_ended: bool) -> Result<(), Error> {
        for _ in 0..MAX_READS {
            let Some(socket) = self.sockets.get_mut(&id) else { return Ok(()) };
            match socket.read(buffer) {
                Ok(Some(len)) => {
                    if let Err(distrust) = socket.check_user(self.trust, &buffer[..len]) {
                        return self.report(EngineEvent::Distrusted(id, distrust, &buffer[..len]));
                    }
                    self.report(EngineEvent::Received(id, &buffer[..len]))?;
                    if len < buffer.len() && !may_have_ended && !MUST_READ_UNTIL_BLOCKED {
                        return Ok(());
                    }
                }
                Ok(None) => return Ok(()),
                Err(_) => return self.report(EngineEvent::Closed(id)),
            }
        }
        self.unread.insert(id);
        Ok(())
    }

    /// Accepts up to `MAX_ACCEPTED` waiting connections.
    fn accept(&mut self) -> Result<(), Error> {
        self.has_backlog |= std::mem::take(&mut self.must_retry_accept);
        for _ in 0..MAX_ACCEPTED {
            if !self.has_backlog {
                break;
            }
            match self.listeners.accept() {
                Ok(Some(tcp)) => {
                    let id = self.engine.new_id();
                    if let Ok(ends) = socket::ends(&tcp)
                        && self.add(id, tcp, false).is_ok()
                    {
                        self.report(EngineEvent::Accepted(id, ends))?;
                    }
                }
                // After a failure, retry at the next wakeup. Retrying at once could spin.
                other => {
                    self.must_retry_accept = other.is_err();
                    self.has_backlog = false;
                }
            }
        }
        Ok(())
    }
}

/// The node's thread: runs the driver, closes the host, and tells the mailbox how that has ended.
pub(crate) fn run(driver: Driver) {
    let host = driver.host.clone();
    let mailbox = driver.mailbox.clone();
    let run = || driver.run().map(|ending| finish(ending, &host, &mailbox));
    match catch_unwind(AssertUnwindSafe(run)).unwrap_or(Err(Error::Panicked)) {
        Ok(errors) => mailbox.end(Error::Closed, errors),
        Err(error) => {
            host.lock().set_siblings(None);
            let note = Warning::from(format!("the node has stopped: {error}"));
            let lines = mailbox.publish(None, vec![note], wall_clock());
            mailbox.end(error.clone(), (None, Some(error)));
            // A panic may have poisoned the host, which every reader must learn.
            host.lock().wakeups.wake_all();
            lines.iter().for_each(|line| log::warn!(target: "plasmid", "{line}"));
        }
    }
}

/// Logs the last warnings, and closes the host. Returns the errors of closing and of leaving.
fn finish(ending: Ending, host: &Host, mailbox: &Mailbox) -> (Option<Error>, Option<Error>) {
    let notes = ending.warnings.into_iter().map(Warning::from).collect();
    for line in mailbox.publish(None, notes, wall_clock()) {
        if !mailbox.has_listener() && !log::log_enabled!(target: "plasmid", log::Level::Warn) {
            // Nobody reads the events of this node, and this is the last chance to be heard.
            show_warning(&line);
        }
        log::warn!(target: "plasmid", "{line}");
    }
    (host.close().err().or(ending.loss), ending.unconfirmed)
}
