//! Waits for the sockets of a node, on Linux.
//!
//! The set of all sockets is itself a descriptor, which is readable if any of them is ready. So any
//! thread can wait for it, without taking the events. Other systems differ: macOS refuses to watch
//! such a set for writing, and then no longer watches it at all.
//!
//! A reader wakes up with cold caches, and each page that it touches delays the next reader. So its
//! system calls go straight to the kernel, and not through `mio` and the C library.

use std::io;
use std::mem::MaybeUninit;
use std::os::fd::AsRawFd as _;
use std::time::Duration;

use mio::unix::SourceFd;
use mio::{Events, Interest, Poll, Registry, Token};
use rustix::event::epoll::{self, EventData, EventFlags};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::Errno;

use super::flag::Flag;
use crate::sys::wakeup::{Causes, MAX_READY, Ready, Sleep};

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

    /// Returns up to [`MAX_READY`] ready sockets. Never blocks.
    #[inline]
    pub(crate) fn take_ready<'a>(
        &mut self,
        space: &'a mut Space,
    ) -> impl Iterator<Item = Ready> + use<'a> {
        // A poll that does not wait has no reason to fail. If it does, it reports no events.
        let taken = epoll::wait(self.0.registry(), &mut space.0, Some(&Timespec::default()));
        taken.map_or(&mut [][..], |(events, _)| events).iter().map(
            |&epoll::Event { flags, data, .. }| Ready {
                token: Token(data.u64() as usize),
                is_readable: flags.intersects(EventFlags::IN | EventFlags::PRI),
                may_have_ended: flags
                    .intersects(EventFlags::HUP | EventFlags::RDHUP | EventFlags::ERR),
            },
        )
    }
}

/// The space for the result of [`Sockets::take_ready`].
pub(crate) struct Space([MaybeUninit<epoll::Event>; MAX_READY]);

impl Space {
    pub(crate) const fn new() -> Self {
        Space([const { MaybeUninit::uninit() }; MAX_READY])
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

    /// Sleeps for a few microseconds, if the platform can. Linux adds about 50.
    pub(crate) fn pause(&self, time: Duration) {
        std::thread::sleep(time);
    }
}

/// Lets another thread wait for the sockets in place of the background thread.
#[derive(Debug)]
pub(crate) struct Lender {
    sockets: Registry,
    background: Registry,
}

impl Lender {
    /// Keeps the sockets from waking the background thread. Returns whether that has worked.
    #[inline]
    pub(crate) fn lend(&self) -> bool {
        // A set of sockets is never writable. Changing the interest is cheaper than removing it.
        // A failed change may have had an effect too.
        self.set_interest(EventFlags::OUT).inspect_err(|_| self.take_back()).is_ok()
    }

    #[inline]
    pub(crate) fn take_back(&self) {
        // The descriptor is registered already, so this needs no resources and cannot fail.
        let _ = self.set_interest(EventFlags::IN);
    }

    #[inline]
    fn set_interest(&self, interest: EventFlags) -> Result<(), Errno> {
        let token = EventData::new_u64(SOCKETS.0 as u64);
        epoll::modify(&self.background, &self.sockets, token, interest | EventFlags::ET)
    }

    /// Blocks until `flag` is set, a socket is ready, or `timeout` passes.
    #[inline]
    pub(crate) fn sleep(&self, flag: &Flag, timeout: Option<Duration>) -> Sleep {
        let flag = flag.descriptor();
        let mut all =
            [PollFd::new(&flag, PollFlags::IN), PollFd::new(&self.sockets, PollFlags::IN)];
        let timeout = timeout.and_then(|time| Timespec::try_from(time).ok());
        match (poll(&mut all, timeout.as_ref()), all.map(|one| !one.revents().is_empty())) {
            (Err(Errno::INTR), _) => Sleep::Interrupted,
            (_, [false, true]) => Sleep::SocketIsReady,
            _ => Sleep::Over,
        }
    }
}
