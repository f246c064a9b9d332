//! A wakeup flag that only threads can wait for.

use std::io;
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

#[derive(Debug, Default)]
pub(crate) struct Flag {
    is_woken: Mutex<bool>,
    changed: Condvar,
}

impl Flag {
    pub(crate) fn new() -> io::Result<Self> {
        Ok(Flag::default())
    }

    pub(crate) fn wake(&self) {
        *self.is_woken() = true;
        self.changed.notify_all();
    }

    pub(crate) fn take(&self) -> bool {
        std::mem::take(&mut *self.is_woken())
    }

    pub(crate) fn sleep(&self, timeout: Option<Duration>) -> Result<bool, &'static str> {
        let timeout = timeout.unwrap_or(Duration::MAX);
        let _ = self.changed.wait_timeout_while(self.is_woken(), timeout, |woken| !*woken);
        Ok(false)
    }

    fn is_woken(&self) -> MutexGuard<'_, bool> {
        self.is_woken.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
