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
use crate::sys::wakeup::{Causes, MAX_READY, Ready, Sleep};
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
        let port = Port(Arc::new(Mutex::new((poll, Events::with_capacity(MAX_READY)))));
        Ok(Sockets { registry, port })
    }

    pub(crate) const fn registry(&self) -> &Registry {
        &self.registry
    }

    pub(crate) fn take_ready<'a>(
        &mut self,
        space: &'a mut Space,
    ) -> impl Iterator<Item = Ready> + use<'a> {
        let events = &mut self.port.lock().1;
        space.0.extend(events.iter().map(|event| Ready {
            token: event.token(),
            is_readable: event.is_readable(),
            may_have_ended: event.is_read_closed() || event.is_error(),
        }));
        events.clear();
        space.0.drain(..)
    }
}

pub(crate) struct Space(Vec<Ready>);

impl Space {
    pub(crate) const fn new() -> Self {
        Space(Vec::new())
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

    pub(crate) const fn pause(&self, _: Duration) {}
}

#[derive(Debug)]
pub(crate) struct Lender;

impl Lender {
    pub(crate) const fn lend(&self) -> bool {
        false
    }

    pub(crate) const fn take_back(&self) {}

    pub(crate) const fn sleep(&self, _: &Flag, _: Option<Duration>) -> Sleep {
        Sleep::Over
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
        // Only a failing test reaches this limit.
        let mut wait = || background.wait(Duration::from_secs(30)).expect("a poll");
        for _ in 0..3 {
            assert_eq!(lender.lend(), CAN_LEND);
            flag.wake();
            assert!(wait().flag && flag.take());

            let _peer = TcpStream::connect(listener.local_addr().expect("a socket"));
            assert!(wait().sockets);
            assert!(sockets.take_ready(&mut Space::new()).any(|ready| ready.token == LISTENER));
            while listener.accept().is_ok() {}
        }
    }
}
