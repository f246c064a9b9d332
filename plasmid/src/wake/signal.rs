//! The flag of one waiter. It stays set until it is taken, and needs no descriptor of its own.
//!
//! A waiter first adds the bit for its way to wait, and then looks at the flag. [`Signal::set`]
//! first sets the flag, and then takes those bits. Both change one word, so one of them comes
//! second: either the waiter sees the flag, or the setter sees the waiter.

use std::sync::{Arc, OnceLock, PoisonError};
use std::task;
use std::time::Duration;

use crate::error::Error;
use crate::sys::sync::Ordering::{AcqRel, Acquire};
use crate::sys::sync::{AtomicU32, Mutex};
use crate::sys::{CAN_PARK, Parking, Pipe, Sleep};

/// The flag itself.
const SET: u32 = 1;
/// The signal has a pipe of its own, and keeps it. From then on, a byte in that pipe is the flag,
/// because an event loop may drain the pipe itself.
const PIPED: u32 = 2;

/// Threads sleep in `parking`.
const PARKED: u32 = 4;
/// A thread sleeps in a poll of `shared_pipe`, and of something else.
const POLLING: u32 = 8;
/// The `task` waits.
const AWAITED: u32 = 16;
const WAITERS: u32 = PARKED | POLLING | AWAITED;

/// A pipe that several signals use in turns. Its first user opens it.
pub(crate) type SharedPipe = Arc<OnceLock<Pipe>>;

#[derive(Debug, Default)]
pub(crate) struct Signal {
    state: AtomicU32,
    parking: Parking,
    own_pipe: OnceLock<Pipe>,
    shared_pipe: SharedPipe,
    task: Mutex<Option<task::Waker>>,
}

impl Signal {
    pub(crate) fn sharing(shared_pipe: SharedPipe) -> Self {
        Signal { shared_pipe, ..Signal::default() }
    }

    /// Sets the flag, and wakes its waiters. It never blocks. Unless a task waits, it takes no lock
    /// on Unix, so a signal handler can call it.
    pub(crate) fn set(&self) {
        let before = self.state.fetch_or(SET, AcqRel);
        if let Some(pipe) = self.pipe_in(before) {
            pipe.write();
        }
        self.rouse_waiters();
    }

    /// Clears the flag, and returns whether it was set.
    pub(crate) fn take(&self) -> bool {
        let before = self.state.fetch_and(!SET, AcqRel);
        match self.pipe_in(before) {
            Some(pipe) => pipe.drain(),
            None => before & SET != 0,
        }
    }

    /// Blocks until the flag is set, or `timeout` passes. It can return earlier.
    ///
    /// # Errors
    ///
    /// [`Error::Descriptors`] if the platform needs a pipe for that, and has none left.
    /// [`Error::TimedOut`] if the platform cannot block.
    pub(crate) fn sleep(&self, timeout: Option<Duration>) -> Result<Sleep, Error> {
        if !CAN_PARK {
            return Ok(self.pipe()?.sleep(timeout));
        }
        if let Some(pipe) = self.pipe_in(self.state.load(Acquire)) {
            return Ok(pipe.sleep(timeout));
        }
        let state = self.state.fetch_or(PARKED, AcqRel) | PARKED;
        if state & (SET | PIPED) != 0 {
            return Ok(Sleep::Over);
        }
        self.parking.sleep(&self.state, state, timeout).map_err(|why| Error::TimedOut(why.into()))
    }

    /// Like [`sleep`](Signal::sleep), but blocks in `poll`. That gets a pipe which becomes readable
    /// when the flag is set. Only one thread at a time may call this for the signals that share the
    /// pipe. Returns `None` if this signal cannot sleep so.
    pub(crate) fn sleep_in(&self, poll: impl FnOnce(&Pipe) -> Option<Sleep>) -> Option<Sleep> {
        let pipe = open(&self.shared_pipe).ok()?;
        let before = self.state.fetch_or(POLLING, AcqRel);
        let sleep = if before & PIPED != 0 {
            None
        } else if before & SET != 0 {
            Some(Sleep::Over)
        } else {
            poll(pipe)
        };
        self.state.fetch_and(!POLLING, AcqRel);
        if sleep == Some(Sleep::Over) {
            pipe.drain();
        }
        sleep
    }

    /// Wakes `task` once, as soon as the flag is set. It replaces any earlier task.
    pub(crate) fn wake_when_set(&self, task: &task::Waker) {
        let _earlier = self.replace_task(Some(task.clone()));
        let before = self.state.fetch_or(AWAITED, AcqRel);
        let is_set = match self.pipe_in(before) {
            Some(pipe) => pipe.is_readable(),
            None => before & SET != 0,
        };
        if is_set {
            self.wake_task();
        }
    }

    /// Returns a pipe that is readable while the flag is set. The first call opens it.
    pub(crate) fn pipe(&self) -> Result<&Pipe, Error> {
        let pipe = open(&self.own_pipe)?;
        let before = self.state.fetch_or(PIPED, AcqRel);
        if before & (PIPED | SET) == SET {
            // The flag moves into the pipe. A task that has just looked there has missed it.
            self.set();
        }
        Ok(pipe)
    }

    fn pipe_in(&self, state: u32) -> Option<&Pipe> {
        if state & PIPED != 0 { self.own_pipe.get() } else { None }
    }

    fn rouse_waiters(&self) {
        let before = self.state.fetch_and(!WAITERS, AcqRel);
        if before & PARKED != 0 {
            self.parking.wake_all(&self.state);
        }
        if before & POLLING != 0
            && let Some(pipe) = self.shared_pipe.get()
        {
            pipe.write();
        }
        if before & AWAITED != 0 {
            self.wake_task();
        }
    }

    fn wake_task(&self) {
        if let Some(task) = self.replace_task(None) {
            task.wake();
        }
    }

    fn replace_task(&self, new: Option<task::Waker>) -> Option<task::Waker> {
        let mut task = self.task.lock().unwrap_or_else(PoisonError::into_inner);
        std::mem::replace(&mut task, new)
    }
}

fn open(cell: &OnceLock<Pipe>) -> Result<&Pipe, Error> {
    if let Some(pipe) = cell.get() {
        return Ok(pipe);
    }
    let pipe = Pipe::new().map_err(|_| Error::Descriptors)?;
    Ok(cell.get_or_init(|| pipe))
}
