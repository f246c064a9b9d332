//! Waits for the sockets of a node in the plain way: one poll, which only one thread uses.
//!
//! Every system except Linux uses this module. `unix/epoll.rs` documents the interface. A wait also
//! takes the events, so the background thread keeps them for its next turn.

use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use mio::{Events, Poll, Registry, Token};

#[cfg(unix)]
use crate::sys::unix::Flag;
use crate::sys::wakeup::{Causes, Sleep};
#[cfg(not(unix))]
use crate::sys::windows::Flag;

pub(crate) const CAN_LEND: bool = false;

/// This is all that `mio` promises. On Windows, only such a failure asks for the next event.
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
        flag.register(sockets.registry(), FLAG)?;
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

#[cfg(test)]
mod tests {
    use std::net::TcpStream;

    use mio::Interest;
    use mio::net::TcpListener;

    use super::*;

    #[test]
    fn sockets_and_the_flag_wake_the_thread_after_every_attempt_to_lend() {
        const LISTENER: Token = Token(0);
        let (mut sockets, flag) = (Sockets::new().expect("a poll"), Flag::new().expect("a flag"));
        let mut listener = TcpListener::bind(([127, 0, 0, 1], 0).into()).expect("a free port");
        sockets.registry().register(&mut listener, LISTENER, Interest::READABLE).expect("a poll");
        let (mut background, lender) = Background::new(&sockets, &flag).expect("a poll");
        let mut events = Events::with_capacity(8);
        // Only a failing test reaches this limit.
        let mut wait = || background.wait(Duration::from_secs(30)).expect("a poll");
        for _ in 0..3 {
            assert_eq!(lender.lend().is_some(), CAN_LEND);
            flag.wake();
            assert!(wait().flag && flag.take());

            let _peer = TcpStream::connect(listener.local_addr().expect("a socket"));
            assert!(wait().sockets);
            sockets.take_events(&mut events);
            assert!(events.iter().any(|event| event.token() == LISTENER));
            while listener.accept().is_ok() {}
        }
    }
}
