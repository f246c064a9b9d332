//! Lets a thread sleep until a word changes. The module `unix` documents each function.

use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::sys::wakeup::Sleep;

pub(crate) const CAN_PARK: bool = true;

#[derive(Debug, Default)]
pub(crate) struct Parking {
    /// A sleeper holds this from its look at the word until it sleeps.
    mutex: Mutex<()>,
    changed: Condvar,
}

impl Parking {
    pub(crate) fn sleep(
        &self,
        word: &AtomicU32,
        expected: u32,
        timeout: Option<Duration>,
    ) -> Result<Sleep, &'static str> {
        let guard = self.lock();
        if word.load(Ordering::Acquire) == expected {
            let _ = self.changed.wait_timeout(guard, timeout.unwrap_or(Duration::MAX));
        }
        Ok(Sleep::Over)
    }

    pub(crate) fn wake_all(&self, _: &AtomicU32) {
        drop(self.lock());
        self.changed.notify_all();
    }

    fn lock(&self) -> MutexGuard<'_, ()> {
        self.mutex.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
