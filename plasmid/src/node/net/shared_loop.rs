//! Decides which thread runs a node's driver: its background thread, or a waiting reader.
//!
//! The background thread waits for deadlines, for local writes, and for the set of all sockets.
//! While a reader waits for that set, the background thread does not, so a message wakes only the
//! reader. The reader hands the set back before it returns to the program. A slow program therefore
//! never delays the node.

use std::io::{self, ErrorKind};
use std::os::fd::{AsFd as _, AsRawFd as _};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use mio::unix::SourceFd;
use mio::{Events, Interest, Poll, Registry, Token};

use crate::error::Error;
use crate::node::control::Control;
use crate::node::net::{Causes, Driver};
use crate::wait::event_loop::{EventLoop, Outcome};
use crate::wait::news::News;
use crate::wait::waker::{Sleep, Waker};

const SOCKETS: Token = Token(0);
const NEWS: Token = Token(1);

/// A driver that the background thread and one reader take turns to run.
#[derive(Debug)]
pub(crate) struct SharedLoop {
    state: Mutex<State>,
    /// Wakes the background thread.
    news: Arc<News>,
    /// The set of all sockets. Its descriptor is readable if any of them is ready.
    sockets: Registry,
    /// The set for which the background thread waits.
    background: Registry,
    has_reader: AtomicBool,
}

#[derive(Debug)]
struct State {
    /// The driver, or the reason why it has stopped.
    driver: Result<Driver, Error>,
    /// The time at which the background thread wakes up by itself.
    wakes_at: Instant,
}

impl SharedLoop {
    /// Returns the loop, and the argument for [`run`](SharedLoop::run). Fails if the process has
    /// too many open files.
    pub(crate) fn new(driver: Driver, news: Arc<News>) -> io::Result<(Self, Poll)> {
        let (poll, sockets) = (Poll::new()?, driver.registry().try_clone()?);
        let background = poll.registry().try_clone()?;
        background.register(&mut SourceFd(&sockets.as_raw_fd()), SOCKETS, Interest::READABLE)?;
        background.register(&mut SourceFd(&news.as_raw_fd()), NEWS, Interest::READABLE)?;
        let state = Mutex::new(State { driver: Ok(driver), wakes_at: Instant::now() });
        Ok((SharedLoop { state, news, sockets, background, has_reader: false.into() }, poll))
    }

    /// The background thread. It runs until the node is closed, and then closes all sockets.
    ///
    /// # Errors
    ///
    /// Fails if the host is closed, or if the host or the driver has panicked.
    pub(crate) fn run(&self, mut poll: Poll, control: &Control) -> Result<(), Error> {
        let (mut events, mut causes) = (Events::with_capacity(2), Causes::default());
        while !control.is_closing() {
            let mut state = self.state();
            state.wakes_at = state.turn(causes)?;
            let timeout = state.wakes_at.saturating_duration_since(Instant::now());
            drop(state);
            // Any error except an interruption by a signal is a bug. Sleep to avoid a busy loop.
            if let Err(error) = poll.poll(&mut events, Some(timeout))
                && error.kind() != ErrorKind::Interrupted
            {
                std::thread::sleep(Duration::from_millis(100));
            }
            let has = |token| events.iter().any(|event| event.token() == token);
            // Check the sockets at each deadline too, in case the reader is not running.
            causes = Causes { news: has(NEWS), sockets: has(SOCKETS) || events.is_empty() };
        }
        self.state().driver = Err(Error::Closed);
        Ok(())
    }

    fn state(&self) -> MutexGuard<'_, State> {
        // A turn catches its panics, so the lock is never poisoned.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Handles the ready sockets in a reader's thread. Returns whether the driver still runs.
    fn serve_sockets(&self) -> bool {
        let mut state = self.state();
        let next = state.turn(Causes { news: false, sockets: true });
        // The background thread must learn of an earlier deadline, and report an error.
        if next.as_ref().map_or(true, |due_at| *due_at < state.wakes_at) {
            drop(state);
            self.news.wake();
        }
        next.is_ok()
    }

    /// Sets whether the sockets wake the background thread.
    fn set_background_waits(&self, waits: bool) -> io::Result<()> {
        let sockets = &mut SourceFd(&self.sockets.as_raw_fd());
        // A set of sockets is never writable. Changing the interest is cheaper than removing it.
        let interest = if waits { Interest::READABLE } else { Interest::WRITABLE };
        self.background.reregister(sockets, SOCKETS, interest)
    }
}

impl State {
    /// Runs the driver once, and returns the time at which it is due again. An error stops it.
    fn turn(&mut self, causes: Causes) -> Result<Instant, Error> {
        let driver = self.driver.as_mut().map_err(|error| error.clone())?;
        let next = catch_unwind(AssertUnwindSafe(|| driver.turn(causes)));
        next.unwrap_or(Err(Error::Panicked)).inspect_err(|error| self.driver = Err(error.clone()))
    }
}

impl EventLoop for SharedLoop {
    fn run_until(&self, waker: &Waker, end: Option<Instant>) -> Outcome {
        if self.has_reader.swap(true, Ordering::Acquire) {
            return Outcome::Other;
        }
        let (mut outcome, mut is_running) =
            (Outcome::Other, self.set_background_waits(false).is_ok());
        while is_running && outcome == Outcome::Other {
            let left = end.map(|end| end.saturating_duration_since(Instant::now()));
            match waker.sleep_beside(self.sockets.as_fd(), left) {
                Sleep::OtherIsReadable if left != Some(Duration::ZERO) => {
                    if waker.catch(|| is_running = self.serve_sockets()) {
                        outcome = Outcome::Woken;
                    }
                }
                Sleep::Interrupted => outcome = Outcome::Interrupted,
                _ => break,
            }
        }
        // The descriptor is registered already, so this needs no resources and cannot fail.
        let _ = self.set_background_waits(true);
        self.has_reader.store(false, Ordering::Release);
        outcome
    }
}

#[cfg(test)]
mod tests;
