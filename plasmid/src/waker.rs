//! Wakes a blocked thread or an event loop.

use std::sync::atomic::{AtomicBool, AtomicU8, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::task;
use std::time::Duration;

use crate::error::Error;
use crate::sys::{Flag, Instant};

/// A wakeup flag that one thread sets and another waits for. It stays set until it is taken.
#[derive(Debug)]
pub(crate) struct Waker {
    pub(crate) flag: Flag,
    /// [`OFF`], or the state of a call of [`catch`](Waker::catch).
    catcher: AtomicU8,
    /// The task to wake when the flag is set next.
    task: Mutex<Option<task::Waker>>,
    /// Whether a task has ever waited. Until then, [`wake`](Waker::wake) does not lock `task`.
    has_tasks: AtomicBool,
}

const OFF: u8 = 0;
const CATCHING: u8 = 1;
const CAUGHT: u8 = 2;

impl Waker {
    /// Creates a waker with its flag cleared.
    ///
    /// # Errors
    ///
    /// [`Error::Descriptors`] if the process cannot open another pipe.
    pub(crate) fn new() -> Result<Self, Error> {
        let flag = Flag::new().map_err(|_| Error::Descriptors)?;
        let (task, has_tasks) = Default::default();
        Ok(Waker { flag, catcher: AtomicU8::new(OFF), task, has_tasks })
    }

    /// Sets the flag and wakes the waiting thread. Never blocks.
    pub(crate) fn wake(&self) {
        let before =
            self.catcher.compare_exchange(CATCHING, CAUGHT, Ordering::SeqCst, Ordering::SeqCst);
        if before == Err(OFF) {
            self.flag.wake();
            if self.has_tasks.load(Ordering::SeqCst) {
                self.wake_task();
            }
        }
    }

    /// Wakes `task` once, as soon as the flag is set. It replaces any earlier task.
    pub(crate) fn wake_when_set(&self, task: &task::Waker) {
        self.has_tasks.store(true, Ordering::SeqCst);
        let _earlier = self.task().replace(task.clone());
        if self.flag.is_set() {
            self.wake_task();
        }
    }

    fn wake_task(&self) {
        let task = self.task().take();
        if let Some(task) = task {
            task.wake();
        }
    }

    fn task(&self) -> MutexGuard<'_, Option<task::Waker>> {
        self.task.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs `work`, and returns whether the waker was woken meanwhile. Such a wakeup does not set
    /// the flag, which saves two system calls.
    pub(crate) fn catch(&self, work: impl FnOnce()) -> bool {
        self.catcher.store(CATCHING, Ordering::SeqCst);
        work();
        self.catcher.swap(OFF, Ordering::SeqCst) == CAUGHT
    }

    /// Clears the flag, and returns whether it was set.
    pub(crate) fn take(&self) -> bool {
        self.flag.take()
    }

    /// Blocks until `is_done` returns `true`, which is asked after each wakeup. Returns `false` on
    /// timeout. A `timeout` of `None` waits forever.
    ///
    /// With `until_signal`, this also returns `false` after a signal handler has run in this
    /// thread.
    pub(crate) fn wait(
        &self,
        timeout: Option<Duration>,
        until_signal: bool,
        mut is_done: impl FnMut() -> Result<bool, Error>,
    ) -> Result<bool, Error> {
        let end = timeout.and_then(|timeout| Instant::now().checked_add(timeout));
        let left = || end.map(|end| end.saturating_duration_since(Instant::now()));
        loop {
            let is_signal = self.flag.sleep(left()).map_err(|why| Error::TimedOut(why.into()))?;
            if is_done()? {
                return Ok(true);
            }
            if is_signal && until_signal || left() == Some(Duration::ZERO) {
                return Ok(false);
            }
        }
    }
}
