//! Lets any number of readers wake one event loop through one descriptor.
//!
//! The thread that changes a host cannot call into another language's runtime. It may hold the
//! host's lock, for which that runtime may be waiting. So it only leaves a ticket.
//!
//! The loop drains its descriptor, and then takes all tickets. A change posts a ticket, and then
//! signals if it is the first. A mutex orders the two, so no wake-up is lost.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::task::{Wake, Waker};

use crate::error::Error;
use crate::sys::{HAS_PIPES, forks};
use crate::wake::signal::Signal;

/// The numbers of the tasks that were woken. Language bindings keep one for each event loop.
#[doc(hidden)]
#[derive(Debug)]
pub struct Tickets {
    posted: Mutex<VecDeque<u64>>,
    signal: Arc<Signal>,
    /// The value of [`forks`] when it was created.
    forks: u64,
}

struct Ticket {
    number: u64,
    /// A waiting reader does not keep the descriptor of an ended loop open.
    tickets: Weak<Tickets>,
}

impl Wake for Ticket {
    fn wake(self: Arc<Self>) {
        let Some(tickets) = self.tickets.upgrade() else { return };
        let mut posted = tickets.posted();
        posted.push_back(self.number);
        let is_first = posted.len() == 1;
        drop(posted);
        if is_first {
            tickets.signal.set();
        }
    }
}

impl Tickets {
    /// Creates an empty list.
    #[must_use]
    pub fn new() -> Arc<Self> {
        Tickets::setting(Arc::default())
    }

    pub(crate) fn setting(signal: Arc<Signal>) -> Arc<Self> {
        Arc::new(Tickets { posted: Mutex::default(), signal, forks: forks() })
    }

    /// Returns a waker that posts `number`.
    #[must_use]
    pub fn waker(self: &Arc<Self>, number: u64) -> Waker {
        Waker::from(Arc::new(Ticket { number, tickets: Arc::downgrade(self) }))
    }

    /// Takes the posted numbers. A forked child gets `None`, and must end all waits instead.
    pub fn take(&self) -> Option<Vec<u64>> {
        self.check_process().ok()?;
        self.signal.take();
        Some(std::mem::take(&mut *self.posted()).into())
    }

    /// Takes the oldest posted number, and leaves the signal as it is.
    ///
    /// # Errors
    ///
    /// [`Error::Forked`].
    pub fn take_one(&self) -> Result<Option<u64>, Error> {
        self.check_process()?;
        Ok(self.posted().pop_front())
    }

    /// Fails in a forked child, which shares the descriptor with its parent.
    ///
    /// # Errors
    ///
    /// [`Error::Forked`].
    pub fn check_process(&self) -> Result<(), Error> {
        if self.forks == forks() { Ok(()) } else { Err(Error::Forked) }
    }

    /// Blocks until a number is posted. It can return earlier.
    ///
    /// # Errors
    ///
    /// [`Error::Descriptors`] if the process has too many open files.
    pub fn wait(&self) -> Result<(), Error> {
        self.signal.sleep(None).map(drop)
    }

    /// Returns a descriptor that is readable while a number is posted. Only Unix has one.
    ///
    /// # Errors
    ///
    /// [`Error::Descriptors`] if the process has too many open files.
    pub fn descriptor(&self) -> Result<Option<i32>, Error> {
        if !HAS_PIPES {
            return Ok(None);
        }
        Ok(Some(self.signal.pipe()?.number()))
    }

    fn posted(&self) -> MutexGuard<'_, VecDeque<u64>> {
        self.posted.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
