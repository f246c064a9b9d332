//! Waits for the sockets of a node, on Linux.
//!
//! The set of all sockets is itself a descriptor, which is readable if any of them is ready. So any
//! thread can wait for it, without taking the events. Other systems differ: macOS refuses to watch
//! such a set for writing, and then no longer watches it at all.

use std::io;
use std::os::fd::{AsFd as _, AsRawFd as _};
use std::time::Duration;

use mio::unix::SourceFd;
use mio::{Events, Interest, Poll, Registry, Token};

use super::flag::{Flag, wait_readable};
use crate::sys::wakeup::{Causes, Sleep};

/// Whether [`Lender::lend`] can succeed.
pub(crate) const CAN_LEND: bool = true;

/// Whether a socket reports new bytes only after a read has failed with `WouldBlock`.
pub(crate) const MUST_READ_UNTIL_BLOCKED: bool = false;

const SOCKETS: Token = Token(0);
const FLAG: Token = Token(1);

/// The set of all sockets of a node.
#[derive(Debug)]
pub(crate) struct Sockets(Poll);

impl Sockets {
    pub(crate) fn new() -> io::Result<Self> {
        Poll::new().map(Sockets)
    }

    pub(crate) fn registry(&self) -> &Registry {
        self.0.registry()
    }

    /// Replaces `events` by those of the ready sockets. Never blocks.
    pub(crate) fn take_events(&mut self, events: &mut Events) {
        // A poll that does not wait has no reason to fail. If it does, it reports no events.
        let _ = self.0.poll(events, Some(Duration::ZERO));
    }
}

/// What the background thread waits for: the sockets, unless they are lent, and its flag.
#[derive(Debug)]
pub(crate) struct Background {
    poll: Poll,
    events: Events,
}

impl Background {
    pub(crate) fn new(sockets: &Sockets, flag: &Flag) -> io::Result<(Self, Lender)> {
        let (poll, sockets) = (Poll::new()?, sockets.registry().try_clone()?);
        let background = poll.registry().try_clone()?;
        background.register(&mut SourceFd(&sockets.as_raw_fd()), SOCKETS, Interest::READABLE)?;
        flag.register(&background, FLAG)?;
        Ok((Background { poll, events: Events::with_capacity(2) }, Lender { sockets, background }))
    }

    /// Blocks until there is a cause, or `timeout` passes.
    pub(crate) fn wait(&mut self, timeout: Duration) -> io::Result<Causes> {
        self.poll.poll(&mut self.events, Some(timeout))?;
        let has = |token| self.events.iter().any(|event| event.token() == token);
        Ok(Causes { flag: has(FLAG), sockets: has(SOCKETS) })
    }
}

/// Lets another thread wait for the sockets in place of the background thread.
#[derive(Debug)]
pub(crate) struct Lender {
    sockets: Registry,
    background: Registry,
}

impl Lender {
    /// Keeps the sockets from waking the background thread, until the result is dropped.
    pub(crate) fn lend(&self) -> Option<Loan<'_>> {
        // A set of sockets is never writable. Changing the interest is cheaper than removing it.
        // A failed change may have had an effect too, which dropping the loan undoes.
        let loan = Loan(self);
        self.set_interest(Interest::WRITABLE).ok().map(|()| loan)
    }

    fn set_interest(&self, interest: Interest) -> io::Result<()> {
        self.background.reregister(&mut SourceFd(&self.sockets.as_raw_fd()), SOCKETS, interest)
    }
}

#[derive(Debug)]
pub(crate) struct Loan<'a>(&'a Lender);

impl Loan<'_> {
    /// Blocks until `flag` is set, a socket is ready, or `timeout` passes.
    pub(crate) fn sleep(&self, flag: &Flag, timeout: Option<Duration>) -> Sleep {
        match wait_readable([flag.descriptor(), self.0.sockets.as_fd()], timeout) {
            Some([false, true]) => Sleep::SocketIsReady,
            Some(_) => Sleep::Over,
            None => Sleep::Interrupted,
        }
    }
}

impl Drop for Loan<'_> {
    fn drop(&mut self) {
        // The descriptor is registered already, so this needs no resources and cannot fail.
        let _ = self.0.set_interest(Interest::READABLE);
    }
}
