//! A wakeup flag for a thread, which waits on a condition variable or in a poll of sockets.

use std::io;
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

#[derive(Debug, Default)]
pub(crate) struct Flag {
    is_woken: Mutex<bool>,
    changed: Condvar,
    /// Ends the poll in which a node's background thread waits for this flag.
    #[cfg(feature = "node")]
    poll: std::sync::OnceLock<mio::Waker>,
}

impl Flag {
    pub(crate) fn new() -> io::Result<Self> {
        Ok(Flag::default())
    }

    pub(crate) fn wake(&self) {
        *self.is_woken() = true;
        self.changed.notify_all();
        #[cfg(feature = "node")]
        if let Some(poll) = self.poll.get() {
            // If the system has no memory for this, the thread wakes up at its next deadline.
            let _ = poll.wake();
        }
    }

    /// Makes the poll of `registry` report `token` whenever the flag is woken.
    #[cfg(feature = "node")]
    pub(crate) fn register(&self, registry: &mio::Registry, token: mio::Token) -> io::Result<()> {
        let waker = mio::Waker::new(registry, token)?;
        let waker = self.poll.get_or_init(|| waker);
        if self.is_set() { waker.wake() } else { Ok(()) }
    }

    pub(crate) fn take(&self) -> bool {
        std::mem::take(&mut *self.is_woken())
    }

    pub(crate) fn is_set(&self) -> bool {
        *self.is_woken()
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
