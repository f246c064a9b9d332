//! A fair read-write lock around the core host.
//!
//! The standard library's locks are not fair: a thread can release and reacquire one before a
//! waiting thread wakes up, and so starve it. This lock makes contending threads queue.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{
    Arc, LockResult, Mutex, OnceLock, PoisonError, RwLock, RwLockWriteGuard, TryLockError, Weak,
};
use std::thread;

use plasmid_core::Host;

use crate::error::Error;
use crate::wait::event_loop::EventLoop;
use crate::wait::listeners::Listeners;

/// A core host behind a fair read-write lock. Changes to the host wake its listeners.
#[derive(Debug)]
pub(crate) struct Lock {
    host: RwLock<Host>,
    /// The number of threads that are waiting for the lock.
    waiting: AtomicUsize,
    /// Held by the first waiting thread until it has locked `host`, so that it cannot be overtaken.
    next: Mutex<()>,
    /// Woken by any change, including those received from peers.
    pub(crate) changes: Listeners,
    /// Woken only by local writes.
    pub(crate) writes: Listeners,
    /// The loop of the host's node, which readers and writers can run themselves.
    pub(crate) event_loop: OnceLock<Weak<dyn EventLoop>>,
}

impl Lock {
    pub(crate) const fn new(host: Host) -> Self {
        Lock {
            host: RwLock::new(host),
            waiting: AtomicUsize::new(0),
            next: Mutex::new(()),
            changes: Listeners::new(),
            writes: Listeners::new(),
            event_loop: OnceLock::new(),
        }
    }

    /// The node's event loop, while it runs.
    pub(crate) fn event_loop(&self) -> Option<Arc<dyn EventLoop>> {
        self.event_loop.get()?.upgrade()
    }

    #[inline(never)]
    fn on_written(&self) {
        // A push needs the lock again, and the caller must not wait for it.
        if self.is_contended()
            || !self.event_loop().is_some_and(|event_loop| event_loop.push_writes())
        {
            self.writes.wake();
        }
    }

    /// Wakes all listeners unconditionally.
    pub(crate) fn wake(&self) {
        self.changes.wake();
        self.writes.wake();
    }

    /// Runs `work` under the read lock.
    pub(crate) fn read<R>(&self, work: impl FnOnce(&Host) -> R) -> Result<R, Error> {
        // `try_read` fails if a writer holds the lock or is waiting for it.
        let host = match self.host.try_read() {
            Ok(host) => host,
            Err(_) => self.wait(|| self.host.read())?,
        };
        Ok(work(&host))
    }

    /// Runs `work` under the write lock. A panic in `work` poisons the lock, so all later calls
    /// fail.
    pub(crate) fn write<R>(&self, work: impl FnOnce(&mut Host) -> R) -> Result<R, Error> {
        let free = if self.is_contended() { None } else { self.host.try_write().ok() };
        let host = match free {
            Some(host) => host,
            None => self.wait(|| self.host.write())?,
        };
        Ok(self.run(host, work))
    }

    /// Runs `work`, releases the lock, and wakes the armed listeners if the host has changed.
    fn run<R>(&self, mut host: RwLockWriteGuard<'_, Host>, work: impl FnOnce(&mut Host) -> R) -> R {
        let counts = |host: &Host| (host.change_count(), host.written_count());
        let before = counts(&host);
        let result = work(&mut host);
        let after = counts(&host);
        let is_news = after.0 != before.0 && self.changes.disarm();
        let is_written = after.1 != before.1 && self.writes.disarm();
        drop(host);
        if is_written {
            self.on_written();
        }
        if is_news {
            self.changes.wake();
        }
        result
    }

    /// Like [`read`](Lock::read), but returns `Ok(Err(work))` instead of blocking.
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

    /// Like [`write`](Lock::write), but returns `Ok(Err(work))` if the lock is held or `is_ready`
    /// returns `false`.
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

    /// Queues behind the other waiting threads, and then calls `lock`.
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

    /// Yields the processor if another thread is waiting for the lock. Otherwise a thread that
    /// handles messages in a loop could keep the waiting thread from being scheduled.
    pub(crate) fn yield_if_contended(&self) {
        if self.is_contended() {
            thread::yield_now();
        }
    }
}
