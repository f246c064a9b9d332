//! The driver of a real node: an event loop that connects the engine with sockets and the clock.
//! It makes no decisions.

pub(crate) mod address_file;
pub(crate) mod close_on_fork;
pub(crate) mod listen;
mod listeners;
mod loan;
pub(crate) mod look_up;
mod port;
pub(crate) mod shared_loop;
mod shared_memory;
mod socket;
pub(crate) mod storage;
pub(crate) mod workers;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::time::{Duration, Instant};

use mio::Token;
use mio::net::TcpStream;

use crate::error::Error;
use crate::node::engine::Engine;
use crate::node::engine::io::{Action, Ending, Event, LinkId, Now};
use crate::node::mailbox::Mailbox;
use crate::node::net::listeners::{LISTENER, Listeners};
use crate::node::net::shared_memory::{BELL, DOOR, SharedMemory};
use crate::node::net::socket::Socket;
use crate::node::net::workers::Workers;
use crate::sys::memory::Segment;
use crate::sys::net::REFUSES_SLOWLY;
use crate::sys::poll::{MUST_READ_UNTIL_BLOCKED, Sockets, Space};
use crate::sys::{Causes, MAX_READY, Ready, wall_clock};
use crate::wait::news::News;

/// The maximum number of consecutive reads, so that a fast sender cannot starve other connections.
const MAX_READS: usize = 16;

/// The maximum number of connections accepted per iteration, so that open ones are not starved.
const MAX_ACCEPTED: usize = 16;

/// The size of one read.
const BUFFER_BYTES: usize = 64 << 10;

/// The event loop of a node, which owns all its sockets.
pub(crate) struct Driver {
    engine: Engine,
    mailbox: Arc<Mailbox>,
    /// Wakes the loop after local writes, and when other threads have something for it.
    news: Arc<News>,
    poll: Sockets,
    listeners: Listeners,
    started: Instant,
    sockets: BTreeMap<LinkId, Socket>,
    memory: SharedMemory,
    /// The ring whose readers have yet to be woken. A woken reader often takes over the processor,
    /// so that happens when the driver is unlocked.
    bell: Option<Arc<Segment>>,
    workers: Workers,
    /// Set when the engine has finished.
    ending: Option<Ending>,
    /// Whether the listener may have more connections to accept.
    has_backlog: bool,
    /// Whether the last `accept` failed, for example because too many files are open.
    must_retry_accept: bool,
    /// The connections that reached their read limit, and may have more data.
    unread: BTreeSet<LinkId>,
    /// The connections to closed ports. They fail in the next turn, so a scan starves no socket.
    refused: BTreeSet<LinkId>,
    /// Whether more sockets may be ready than the last poll could report.
    has_more_events: bool,
    /// The space for a read, which each turn reuses.
    buffer: Vec<u8>,
}

impl fmt::Debug for Driver {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Driver").field("sockets", &self.sockets).finish_non_exhaustive()
    }
}

impl Driver {
    /// Creates the event loop, for an engine whose uptime starts now. Fails if the process has too
    /// many open files.
    pub(crate) fn new(
        engine: Engine,
        mailbox: Arc<Mailbox>,
        news: Arc<News>,
        listener: Option<std::net::TcpListener>,
        workers: Workers,
    ) -> io::Result<Self> {
        let poll = Sockets::new()?;
        let listeners = Listeners::new(listener, poll.registry())?;
        Ok(Driver {
            engine,
            mailbox,
            news,
            poll,
            listeners,
            started: Instant::now(),
            sockets: BTreeMap::new(),
            memory: SharedMemory::default(),
            bell: None,
            workers,
            ending: None,
            has_backlog: false,
            must_retry_accept: false,
            unread: BTreeSet::new(),
            refused: BTreeSet::new(),
            has_more_events: false,
            buffer: vec![0; BUFFER_BYTES],
        })
    }

    /// Handles everything that is ready or due, without blocking. Returns the time at which the
    /// next turn is due.
    ///
    /// # Errors
    ///
    /// Fails if the host is closed or has panicked.
    fn turn(&mut self, causes: Causes) -> Result<Instant, Error> {
        if causes.flag {
            self.on_news()?;
        }
        if causes.sockets || self.is_busy() {
            let mut buffer = std::mem::take(&mut self.buffer);
            self.serve_sockets(&mut buffer)?;
            self.buffer = buffer;
        }
        self.accept()?;
        for _ in 0..self.refused.len() {
            let Some(id) = self.refused.pop_first() else { break };
            self.report(Event::ConnectFailed(id, ErrorKind::ConnectionRefused.into()))?;
        }
        if self.engine.next_at() <= self.started.elapsed() {
            self.perform_actions(self.now())?;
        }
        let is_due = self.is_busy() || self.ending.is_some();
        Ok(self.started + if is_due { Duration::ZERO } else { self.engine.next_at() })
    }

    /// Like [`turn`](Driver::turn), but does nothing except for pushing the local writes.
    fn push_writes(&mut self) -> Result<Instant, Error> {
        let now = self.now();
        self.engine.notice_writes(now)?;
        while let Some(action) = self.engine.next_push(now)? {
            if let Some(event) = self.perform(action) {
                self.engine.handle(event, now)?;
            }
        }
        Ok(self.started + self.engine.next_at())
    }

    /// Closes all sockets, and returns the threads that still run.
    fn into_workers(self) -> Workers {
        self.bell.iter().for_each(|bell| bell.wake_readers());
        self.workers
    }

    /// Whether work is left over that no socket will report again.
    fn is_busy(&self) -> bool {
        let has_links = !self.unread.is_empty() || !self.refused.is_empty();
        self.has_backlog || self.has_more_events || has_links
    }

    fn serve_sockets(&mut self, buffer: &mut [u8]) -> Result<(), Error> {
        for id in std::mem::take(&mut self.unread) {
            self.read(id, buffer, true)?;
        }
        let mut space = Space::new();
        self.has_more_events = false;
        for (count, ready) in (1..).zip(self.poll.take_ready(&mut space)) {
            self.has_more_events = count == MAX_READY;
            match ready.token {
                LISTENER => self.has_backlog = true,
                BELL => self.report(Event::Rung)?,
                DOOR => {
                    if let Some(event) = self.memory.serve_door(self.poll.registry()) {
                        self.report(event)?;
                    }
                }
                Token(id) => self.on_ready(id, ready, buffer)?,
            }
        }
        self.report(Event::Drained)
    }

    fn now(&self) -> Now {
        Now { uptime: self.started.elapsed(), wall: wall_clock() }
    }

    /// Passes an event to the engine, and performs the resulting actions.
    fn report(&mut self, event: Event<'_>) -> Result<(), Error> {
        let now = self.now();
        self.engine.handle(event, now)?;
        self.perform_actions(now)
    }

    fn perform_actions(&mut self, now: Now) -> Result<(), Error> {
        while let Some(action) = self.engine.next_action(now)? {
            if let Some(event) = self.perform(action) {
                self.engine.handle(event, now)?;
            }
        }
        self.mailbox.set_stats(self.engine.stats());
        Ok(())
    }

    /// Performs an action. Returns an event if the action fails or blocks at once.
    fn perform(&mut self, action: Action) -> Option<Event<'static>> {
        match action {
            Action::Send(id, bytes) => match self.sockets.get_mut(&id)?.send(bytes) {
                Ok(true) => None,
                Ok(false) => Some(Event::Blocked(id)),
                Err(_) => Some(Event::Closed(id)),
            },
            Action::WakeReaders => {
                self.bell = self.memory.bell();
                None
            }
            Action::Ring(step) => self.memory.perform(step, self.poll.registry()),
            Action::Connect(id, address) if REFUSES_SLOWLY && port::is_closed(address) => {
                self.refused.insert(id);
                None
            }
            Action::Connect(id, address) => {
                let added = TcpStream::connect(address).and_then(|tcp| self.add(id, tcp, true));
                added.err().map(|error| Event::ConnectFailed(id, error))
            }
            Action::Close(id) => {
                self.sockets.remove(&id);
                self.refused.remove(&id);
                None
            }
            Action::Verify(ip) => port::is_foreign(ip).then_some(Event::AddressGone(ip)),
            Action::Borrow(ports) => {
                self.listeners.borrow(ports, self.poll.registry()).map(Event::Borrowed)
            }
            Action::GiveBack => {
                self.listeners.give_back();
                None
            }
            Action::Store(job) => {
                self.workers.store(job);
                None
            }
            Action::LookUp(seed) => self.workers.look_up(seed),
            Action::Report(status, notes) => {
                let status = status.map(|status| (*status, self.engine.stats()));
                let lines = self.mailbox.publish(status, notes, wall_clock());
                lines.into_iter().for_each(|line| self.workers.log(line));
                None
            }
            Action::Finish(ending) => {
                self.ending = Some(ending);
                None
            }
        }
    }

    fn add(&mut self, id: LinkId, tcp: TcpStream, is_connecting: bool) -> io::Result<()> {
        let socket = Socket::new(tcp, self.poll.registry(), Token(id), is_connecting)?;
        self.sockets.insert(id, socket);
        Ok(())
    }

    /// Handles a wakeup from another thread.
    fn on_news(&mut self) -> Result<(), Error> {
        self.news.rearm()?;
        self.report(Event::Woken)?;
        for request in self.mailbox.take_requests() {
            self.report(Event::Requested(request))?;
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
        Ready { is_readable, may_have_ended, .. }: Ready,
        buffer: &mut [u8],
    ) -> Result<(), Error> {
        let Some(socket) = self.sockets.get_mut(&id) else { return Ok(()) };
        if socket.is_connecting() {
            match socket.finish_connect() {
                Ok(None) => return Ok(()),
                Ok(Some(ends)) => self.report(Event::Connected(id, ends))?,
                Err(error) => {
                    self.sockets.remove(&id);
                    return self.report(Event::ConnectFailed(id, error));
                }
            }
        } else if socket.is_blocked() {
            match socket.flush() {
                Ok(true) => self.report(Event::Unblocked(id))?,
                Ok(false) => {}
                Err(_) => return self.report(Event::Closed(id)),
            }
        }
        // Where a blocked read asks for the next event, a needless one would cause a busy loop.
        if MUST_READ_UNTIL_BLOCKED && !is_readable && !may_have_ended {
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
                    self.report(Event::Received(id, &buffer[..len]))?;
                    if len < buffer.len() && !may_have_ended && !MUST_READ_UNTIL_BLOCKED {
                        return Ok(());
                    }
                }
                Ok(None) => return Ok(()),
                Err(_) => return self.report(Event::Closed(id)),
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
                        self.report(Event::Accepted(id, ends))?;
                    }
                }
                // After a failure, retry at the next wakeup. Retrying at once could spin.
                other => (self.must_retry_accept, self.has_backlog) = (other.is_err(), false),
            }
        }
        Ok(())
    }
}
