//! The host of the core behind a lock.
//!
//! Readers share the lock. A thread that waits gets its turn soon, even if another one takes the
//! lock again and again. The locks of the standard library alone do not ensure that: a thread that
//! has just released such a lock can take it again before a waiting thread wakes up.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{LockResult, Mutex, PoisonError, RwLock, RwLockWriteGuard, TryLockError};
use std::thread;

use plasmid_core::Host;

use crate::error::Error;
use crate::listeners::Listeners;

/// A host that threads share.
#[derive(Debug)]
pub(crate) struct Lock {
    host: RwLock<Host>,
    /// The number of threads that wait for the host.
    waiting: AtomicUsize,
    /// The thread that gets the host next holds this until it has the host. So no other thread can
    /// overtake it.
    next: Mutex<()>,
    /// The listeners that every change wakes.
    pub(crate) changes: Listeners,
    /// The listeners that only wait for the changes of this host itself.
    pub(crate) writes: Listeners,
}

impl Lock {
    pub(crate) const fn new(host: Host) -> Self {
        Lock {
            host: RwLock::new(host),
            waiting: AtomicUsize::new(0),
            next: Mutex::new(()),
            changes: Listeners::new(),
            writes: Listeners::new(),
        }
    }

    /// Wake all listeners, although nothing has changed.
    pub(crate) fn wake(&self) {
        self.changes.wake();
        self.writes.wake();
    }

    /// Run `work` on the host, at the same time as other readers.
    pub(crate) fn read<R>(&self, work: impl FnOnce(&Host) -> R) -> Result<R, Error> {
        // This fails if a thread writes, or waits to write.
        let host = match self.host.try_read() {
            Ok(host) => host,
            Err(_) => self.wait(|| self.host.read())?,
        };
        Ok(work(&host))
    }

    /// Run `work` on the host while no other thread uses it. If `work` panics, the host may be
    /// inconsistent, and refuses every later call.
    pub(crate) fn write<R>(&self, work: impl FnOnce(&mut Host) -> R) -> Result<R, Error> {
        let free = if self.is_contended() { None } else { self.host.try_write().ok() };
        let host = match free {
            Some(host) => host,
            None => self.wait(|| self.host.write())?,
        };
        Ok(self.run(host, work))
    }

    /// Run `work` on the locked host, and unlock it. If that has changed something, the listeners
    /// are told.
    fn run<R>(&self, mut host: RwLockWriteGuard<'_, Host>, work: impl FnOnce(&mut Host) -> R) -> R {
        let counts = |host: &Host| (host.change_count(), host.written_count());
        let before = counts(&host);
        let result = work(&mut host);
        let after = counts(&host);
        let is_news = after.0 != before.0 && self.changes.disarm();
        let is_written = after.1 != before.1 && self.writes.disarm();
        drop(host);
        if is_written {
            self.writes.wake();
        }
        if is_news {
            self.changes.wake();
        }
        result
    }

    /// Like [`read`](Lock::read). But if the thread would have to wait, this returns `work`
    /// instead.
    pub(crate) fn try_read<R, W: FnOnce(&Host) -> R>(
        &self,
        work: W,
    ) -> Result<Result<R, W>, Error> {
        match self.host.try_read() {
            Ok(host) => Ok(Ok(work(&host))),
            Err(TryLockError::WouldBlock) => Ok(Err(work)),
            Err(TryLockError::Poisoned(_)) => Err(Error::Panicked),
        }
    }

    /// Like [`write`](Lock::write). But if the thread would have to wait, or if `is_ready` returns
    /// `false`, this returns `work` instead.
    pub(crate) fn try_write<R, W: FnOnce(&mut Host) -> R>(
        &self,
        is_ready: impl FnOnce(&Host) -> bool,
        work: W,
    ) -> Result<Result<R, W>, Error> {
        match self.host.try_write() {
            Ok(host) if is_ready(&host) => Ok(Ok(self.run(host, work))),
            Ok(_) | Err(TryLockError::WouldBlock) => Ok(Err(work)),
            Err(TryLockError::Poisoned(_)) => Err(Error::Panicked),
        }
    }

    /// Wait until it is this thread's turn, and lock the host.
    fn wait<G>(&self, lock: impl FnOnce() -> LockResult<G>) -> Result<G, Error> {
        self.waiting.fetch_add(1, Ordering::Relaxed);
        let next = self.next.lock().unwrap_or_else(PoisonError::into_inner);
        let host = lock();
        drop(next);
        self.waiting.fetch_sub(1, Ordering::Relaxed);
        host.map_err(|_| Error::Panicked)
    }

    fn is_contended(&self) -> bool {
        self.waiting.load(Ordering::Relaxed) > 0
    }

    /// Let the next thread run, if one waits for the host. Otherwise a thread that handles one
    /// message after the other could keep the processor, and the waiting thread would not notice
    /// that the host is free.
    pub(crate) fn yield_if_contended(&self) {
        if self.is_contended() {
            thread::yield_now();
        }
    }
}
