//! A fair read-write lock around the core host.
//!
//! The standard library's locks are not fair: a thread can release and reacquire one before a
//! waiting thread wakes up, and so starve it. This lock makes contending threads queue.
//!
//! The generic methods are compiled again for each of several hundred closures. So they call the
//! closure in only one place, and their slow paths are not generic.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{
    Arc, LockResult, Mutex, OnceLock, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard,
    TryLockError, Weak,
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

/// The host under the write lock. Pass it to [`Lock::end_write`], which wakes the listeners.
pub(crate) struct Writing<'a> {
    pub(crate) host: RwLockWriteGuard<'a, Host>,
    /// The host's counts of changes and of local writes, when it was locked.
    changes: u64,
    writes: u64,
}

impl<'a> Writing<'a> {
    #[inline]
    fn new(host: RwLockWriteGuard<'a, Host>) -> Self {
        Writing { changes: host.change_count(), writes: host.written_count(), host }
    }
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
        Ok(work(&*self.begin_read()?))
    }

    /// Takes the read lock.
    #[inline]
    pub(crate) fn begin_read(&self) -> Result<RwLockReadGuard<'_, Host>, Error> {
        // `try_read` fails if a writer holds the lock or is waiting for it.
        self.host.try_read().ok().map_or_else(|| self.wait_to_read(), Ok)
    }

    /// Runs `work` under the write lock. A panic in `work` poisons the lock, so all later calls
    /// fail.
    pub(crate) fn write<R>(&self, work: impl FnOnce(&mut Host) -> R) -> Result<R, Error> {
        Ok(self.run(self.begin_write()?, work))
    }

    fn run<R>(&self, mut writing: Writing<'_>, work: impl FnOnce(&mut Host) -> R) -> R {
        let result = work(&mut writing.host);
        self.end_write(writing);
        result
    }

    /// Takes the write lock.
    #[inline(always)]
    pub(crate) fn begin_write(&self) -> Result<Writing<'_>, Error> {
        let free = if self.is_contended() { None } else { self.host.try_write().ok() };
        Ok(Writing::new(match free {
            Some(host) => host,
            None => self.wait_to_write()?,
        }))
    }

    /// Releases the write lock, and wakes the armed listeners if the host has changed.
    #[inline(always)]
    pub(crate) fn end_write(&self, Writing { host, changes, writes }: Writing<'_>) {
        let is_news = host.change_count() != changes && self.changes.disarm();
        let is_written = host.written_count() != writes && self.writes.disarm();
        drop(host);
        if is_written {
            self.on_written();
        }
        if is_news {
            self.changes.wake();
        }
    }

    /// Takes the read lock, or returns `None` instead of blocking.
    #[inline]
    pub(crate) fn try_begin_read(&self) -> Result<Option<RwLockReadGuard<'_, Host>>, Error> {
        match self.host.try_read() {
            Ok(host) => Ok(Some(host)),
            Err(TryLockError::WouldBlock) => Ok(None),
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
            Ok(host) if is_ready(&host) => Ok(Ok(self.run(Writing::new(host), work))),
            Ok(_) | Err(TryLockError::WouldBlock) => Ok(Err(work)),
            Err(TryLockError::Poisoned(_)) => Err(Error::Panicked),
        }
    }

    #[cold]
    fn wait_to_read(&self) -> Result<RwLockReadGuard<'_, Host>, Error> {
        self.wait(|| self.host.read())
    }

    #[cold]
    fn wait_to_write(&self) -> Result<RwLockWriteGuard<'_, Host>, Error> {
        self.wait(|| self.host.write())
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

    #[inline]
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
