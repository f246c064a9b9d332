//! Decides which thread runs a node's driver: its background thread, a waiting reader, or a
//! writer.
//!
//! The background thread waits for deadlines, for local writes, and for the set of all sockets.
//! While a reader waits for that set, the background thread does not, so a message wakes only the
//! reader. If the reader stays away, the background thread [takes the set back](super::loan).
//!
//! A writer pushes its own change if that takes about as long as waking the background thread. It
//! leaves a burst of writes to that thread, which combines them. If the driver is running, the
//! writer leaves its change to the thread that runs it.
//!
//! On a platform that cannot lend the set, only the background thread runs the driver.

use std::io::{self, ErrorKind};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicBool, Ordering, fence};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use crate::error::Error;
use crate::host::Host;
use crate::node::engine::io::{Ending, Note};
use crate::node::mailbox::Mailbox;
use crate::node::net::Driver;
use crate::node::net::loan::Loans;
use crate::sys::poll::Background;
use crate::sys::{Causes, Sleep, show_warning, wall_clock};
use crate::wait::event_loop::{EventLoop, Outcome};
use crate::wait::news::News;
use crate::wait::waker::Waker;

/// A write that follows a push within this time is part of a burst.
const BURST: Duration = Duration::from_micros(50);

/// The pause of the background thread beside a writer in a tight loop, whom each turn would stop. A
/// write that follows the thread's last push within this time shows such a loop.
const PAUSE: Duration = Duration::from_micros(10);

/// A driver that the background thread and one reader take turns to run.
#[derive(Debug)]
pub(crate) struct SharedLoop {
    state: Mutex<State>,
    /// Wakes the background thread.
    news: Arc<News>,
    loans: Loans,
    /// Whether a write awaits its push. The thread that unlocks `state` next takes care of it.
    has_writes: AtomicBool,
}

#[derive(Debug)]
struct State {
    /// The driver, or the reason why it has stopped.
    driver: Result<Driver, Error>,
    /// The time at which the background thread wakes up by itself.
    wakes_at: Instant,
    /// The end of the last turn for local writes.
    pushed_at: Instant,
}

impl SharedLoop {
    /// Returns the loop, and the argument for [`run`](SharedLoop::run). Fails if the process has
    /// too many open files.
    pub(crate) fn new(driver: Driver, news: Arc<News>) -> io::Result<(Self, Background)> {
        let (background, lender) = Background::new(&driver.poll, news.flag())?;
        let state = Mutex::new(State {
            driver: Ok(driver),
            wakes_at: Instant::now(),
            pushed_at: Instant::now(),
        });
        let loans = Loans::new(lender, Instant::now());
        Ok((SharedLoop { state, news, loans, has_writes: false.into() }, background))
    }

    /// The background thread. It runs until the engine has finished, and then closes the host.
    pub(crate) fn run(&self, background: Background, host: &Host, mailbox: &Mailbox) {
        let run = || self.drive(background, host).map(|ending| finish(ending, host, mailbox));
        match catch_unwind(AssertUnwindSafe(run)).unwrap_or(Err(Error::Panicked)) {
            Ok(errors) => mailbox.end(Error::Closed, errors),
            Err(error) => {
                let note = Note::from(format!("the node has stopped: {error}"));
                let lines = mailbox.publish(None, vec![note], wall_clock());
                mailbox.end(error.clone(), (None, Some(error)));
                lines.iter().for_each(|line| log::warn!(target: "plasmid", "{line}"));
            }
        }
    }

    /// Runs the driver until the engine has finished. Then ends its sockets and workers.
    ///
    /// # Errors
    ///
    /// Fails if the host is closed, or if the host or the driver has panicked.
    fn drive(&self, mut background: Background, host: &Host) -> Result<Ending, Error> {
        let mut causes = Causes::default();
        loop {
            let mut state = self.state();
            state.wakes_at = state.run(|driver| driver.turn(causes))?;
            if causes.flag {
                state.pushed_at = Instant::now();
            }
            if let Some(ending) = state.driver.as_mut().ok().and_then(|it| it.ending.take()) {
                let driver = std::mem::replace(&mut state.driver, Err(Error::Closed))?;
                drop(state);
                driver.into_workers().finish();
                return Ok(ending);
            }
            let (due_at, pushed_at) = (state.wakes_at, state.pushed_at);
            self.end_turn(state);
            let now = Instant::now();
            let wakes_at = self.loans.review(now).map_or(due_at, |at| at.min(due_at));
            let timeout = wakes_at.saturating_duration_since(now);
            causes = background.wait(timeout).unwrap_or_else(|error| {
                // Any error except an interruption by a signal is a bug. Do not spin on it.
                if error.kind() != ErrorKind::Interrupted {
                    std::thread::sleep(Duration::from_millis(100));
                }
                Causes::default()
            });
            if causes.flag && pushed_at.elapsed() < PAUSE && !host.waiters().is_any() {
                background.pause(PAUSE);
            }
            // A writer does not wake many siblings itself. Do that before the next turn.
            self.end_turn(self.state());
            // Check the sockets at each deadline too, in case the reader is not running.
            causes.sockets |= !causes.flag;
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        // A turn catches its panics, so the lock is never poisoned.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Handles the ready sockets in a reader's thread. Returns whether the driver still runs.
    fn serve_sockets(&self) -> bool {
        let mut state = self.state();
        let next = state.run(|driver| driver.turn(Causes { flag: false, sockets: true }));
        // The background thread must learn of an earlier deadline, and report an error.
        let has_news = next.as_ref().map_or(true, |due_at| *due_at < state.wakes_at);
        self.end_turn(state);
        if has_news {
            self.news.wake();
        }
        next.is_ok()
    }

    /// Ends a turn, and pushes what was written meanwhile.
    #[inline]
    fn end_turn(&self, state: MutexGuard<'_, State>) {
        if self.unlock(state) && !self.push_writes() {
            self.news.wake();
        }
    }

    /// Unlocks the driver, and wakes the readers of its pushes. Returns whether a write awaits its
    /// push.
    #[inline]
    fn unlock(&self, mut state: MutexGuard<'_, State>) -> bool {
        let bell = state.driver.as_mut().ok().and_then(|driver| driver.bell.take());
        drop(state);
        bell.iter().for_each(|bell| bell.wake_readers());
        // Either a writer gets the lock, or this thread sees its mark.
        fence(Ordering::SeqCst);
        self.has_writes.load(Ordering::Relaxed)
    }
}

impl EventLoop for SharedLoop {
    fn run_until(&self, waker: &Waker, end: Option<Instant>) -> Outcome {
        let Some(loan) = self.loans.borrow() else { return Outcome::Other };
        let mut is_running = true;
        while is_running {
            let left = end.map(|end| end.saturating_duration_since(Instant::now()));
            match loan.sleep(&waker.flag, left) {
                Sleep::SocketIsReady if left != Some(Duration::ZERO) => {
                    if waker.catch(|| is_running = self.serve_sockets()) {
                        return Outcome::Woken;
                    }
                }
                Sleep::Interrupted => return Outcome::Interrupted,
                _ => break,
            }
        }
        Outcome::Other
    }

    fn push_writes(&self) -> bool {
        self.has_writes.store(true, Ordering::Relaxed);
        fence(Ordering::SeqCst);
        let Ok(mut state) = self.state.try_lock() else { return true };
        self.has_writes.store(false, Ordering::Relaxed);
        let is_quick = state.driver.as_ref().is_ok_and(|driver| driver.engine.is_push_quick());
        if !is_quick || state.pushed_at.elapsed() < BURST || self.news.arm().is_err() {
            return false;
        }
        let next = state.run(Driver::push_writes);
        state.pushed_at = Instant::now();
        // Readers that are awake see the push already. The background thread wakes a crowd.
        if state.driver.as_ref().is_ok_and(|it| it.bell.is_some() && !it.engine.has_few_readers()) {
            return false;
        }
        let is_done = next.is_ok_and(|due_at| state.wakes_at <= due_at);
        !self.unlock(state) && is_done
    }
}

/// Logs the last warnings, and closes the host. Returns the errors of that, and of leaving.
fn finish(ending: Ending, host: &Host, mailbox: &Mailbox) -> (Option<Error>, Option<Error>) {
    let notes = ending.warnings.into_iter().map(Note::from).collect();
    for line in mailbox.publish(None, notes, wall_clock()) {
        if !mailbox.has_listener() && !log::log_enabled!(target: "plasmid", log::Level::Warn) {
            // Nobody reads the events of this node, and this is the last chance to be heard.
            show_warning(&line);
        }
        log::warn!(target: "plasmid", "{line}");
    }
    (host.close().err(), ending.unconfirmed)
}

impl State {
    /// Runs the driver once, and returns the time at which it is due again. An error stops it.
    fn run(
        &mut self,
        turn: impl FnOnce(&mut Driver) -> Result<Instant, Error>,
    ) -> Result<Instant, Error> {
        let driver = self.driver.as_mut().map_err(|error| error.clone())?;
        let next = catch_unwind(AssertUnwindSafe(|| turn(driver)));
        next.unwrap_or(Err(Error::Panicked)).inspect_err(|error| self.driver = Err(error.clone()))
    }
}

#[cfg(test)]
mod tests;
