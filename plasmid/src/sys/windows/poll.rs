//! Waits for the sockets of a node. The module of the same name in `unix` documents the interface.
//!
//! Waiting for a completion port also takes its events. So only the background thread waits, and it
//! keeps the events for its next turn.

use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use mio::{Events, Poll, Registry, Token, Waker};

use super::flag::Flag;
use crate::sys::wakeup::{Causes, Sleep};

pub(crate) const CAN_LEND: bool = false;

/// Only such a failure makes `mio` ask Windows for the next event.
pub(crate) const MUST_READ_UNTIL_BLOCKED: bool = true;

/// No socket has this token, so its events have no effect among theirs.
const FLAG: Token = Token(usize::MAX);

/// The poll, and the events of the last wait.
#[derive(Clone, Debug)]
struct Port(Arc<Mutex<(Poll, Events)>>);

impl Port {
    fn lock(&self) -> MutexGuard<'_, (Poll, Events)> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[derive(Debug)]
pub(crate) struct Sockets {
    registry: Registry,
    port: Port,
}

impl Sockets {
    pub(crate) fn new() -> io::Result<Self> {
        let poll = Poll::new()?;
        let registry = poll.registry().try_clone()?;
        let port = Port(Arc::new(Mutex::new((poll, Events::with_capacity(256)))));
        Ok(Sockets { registry, port })
    }

    pub(crate) const fn registry(&self) -> &Registry {
        &self.registry
    }

    pub(crate) fn take_events(&mut self, events: &mut Events) {
        events.clear();
        std::mem::swap(events, &mut self.port.lock().1);
    }
}

#[derive(Debug)]
pub(crate) struct Background(Port);

impl Background {
    pub(crate) fn new(sockets: &Sockets, flag: &Flag) -> io::Result<(Self, Lender)> {
        let waker = Waker::new(sockets.registry(), FLAG)?;
        // The flag may be set already.
        flag.poll.get_or_init(|| waker).wake()?;
        Ok((Background(sockets.port.clone()), Lender))
    }

    pub(crate) fn wait(&mut self, timeout: Duration) -> io::Result<Causes> {
        let (poll, events) = &mut *self.0.lock();
        poll.poll(events, Some(timeout))?;
        Ok(Causes { flag: events.iter().any(|event| event.token() == FLAG), sockets: true })
    }
}

#[derive(Debug)]
pub(crate) struct Lender;

impl Lender {
    pub(crate) const fn lend(&self) -> Option<Loan> {
        None
    }
}

#[derive(Debug)]
pub(crate) enum Loan {}

impl Loan {
    pub(crate) const fn sleep(&self, _: &Flag, _: Option<Duration>) -> Sleep {
        match *self {}
    }
}
