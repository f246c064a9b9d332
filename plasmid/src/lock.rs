//! A fair read-write lock around the core host.
//!
//! The standard library's locks are not fair: a thread can release and reacquire one before a
//! waiting thread wakes up, and so starve it. This lock makes contending threads queue.
//!
//! The generic methods are compiled again for each of several hundred closures. So they call the
//! closure in only one place, and their slow paths are not generic.

use std::fmt::Debug;
use std::ops::{Deref, DerefMut};
use std::panic::RefUnwindSafe;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{
    Arc, LockResult, Mutex, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard, TryLockError,
};
use std::thread;
use std::time::Duration;

use plasmid_core::Host;

use crate::error::Error;
use crate::sys::{Bell, Pipe, Sleep, forks};
use crate::wake::interests::Interests;
use crate::wake::wakeups::{SiblingWrites, Wakeups};

/// The *siblings* of a node: the other nodes of its machine, which exchange writes with it through
/// shared memory. A writer wakes the others with a signal, the *bell*.
pub(crate) trait SiblingRing: Debug + Send + Sync + RefUnwindSafe {
    /// Whether a sibling has written something that the host lacks.
    fn has_news(&self) -> bool;

    /// Applies the siblings' new writes to the host, which must not be locked.
    fn pull(&self, lock: &Lock) -> Result<(), Error>;

    /// Gives the siblings the host's changes. Returns the argument for [`wake`](SiblingRing::wake).
    fn push(&self, host: &mut Host, is_about_members: bool) -> Option<Bell>;

    fn wake(&self, bell: Bell);

    /// Makes a sibling's next write ring the bell. Returns whether unread writes exist already.
    fn request_wakeup(&self) -> bool;

    /// Blocks until a sibling writes, `pipe` is readable, or `timeout` passes. Returns `None` if a
    /// system call for the wait fails.
    fn sleep(&self, pipe: &Pipe, timeout: Option<Duration>) -> Option<Sleep>;
}

/// The host and its siblings, which one lock guards.
#[derive(Debug)]
pub(crate) struct Guarded {
    host: Host,
    siblings: Option<Arc<dyn SiblingRing>>,
}

impl Guarded {
    /// Whether the host lacks writes of its siblings.
    #[inline]
    pub(crate) fn is_behind(&self) -> bool {
        self.siblings.as_ref().is_some_and(|siblings| siblings.has_news())
    }
}

impl Deref for Guarded {
    type Target = Host;

    #[inline]
    fn deref(&self) -> &Host {
        &self.host
    }
}

impl DerefMut for Guarded {
    #[inline]
    fn deref_mut(&mut self) -> &mut Host {
        &mut self.host
    }
}

/// A core host behind a fair read-write lock. Changes to the host go to its siblings, and to its
/// [`Wakeups`].
#[derive(Debug)]
pub(crate) struct Lock {
    host: RwLock<Guarded>,
    /// The number of threads that are waiting for the lock.
    waiting: AtomicUsize,
    /// The number of writers among them. A reader need not queue behind other readers.
    waiting_writers: AtomicUsize,
    /// Held by the first waiting thread until it has locked `host`, so that it cannot be overtaken.
    next: Mutex<()>,
    pub(crate) wakeups: Wakeups,
    interests: Mutex<Interests>,
    /// The value of [`forks`] when the lock was created. It differs in a forked child.
    forks: u64,
}

/// The host under the write lock. Pass it to [`Lock::end_write`], which wakes those who wait.
pub(crate) struct Writing<'a> {
    pub(crate) host: RwLockWriteGuard<'a, Guarded>,
    /// The host's counts of changes, of local writes and of changes of members, when it was locked.
    changes: u64,
    writes: u64,
    members: u64,
}

impl<'a> Writing<'a> {
    #[inline]
    fn new(host: RwLockWriteGuard<'a, Guarded>) -> Self {
        let members = host.all_member_change_count();
        Writing { changes: host.news_count(), writes: host.written_count(), members, host }
    }
}

impl Lock {
    pub(crate) fn new(host: Host) -> Self {
        Lock {
            host: RwLock::new(Guarded { host, siblings: None }),
            waiting: AtomicUsize::new(0),
            waiting_writers: AtomicUsize::new(0),
            next: Mutex::new(()),
            wakeups: Wakeups::default(),
            interests: Mutex::default(),
            forks: forks(),
        }
    }

    #[inline]
    pub(crate) fn is_inherited(&self) -> bool {
        self.forks != forks()
    }

    pub(crate) fn siblings(&self) -> Result<Option<Arc<dyn SiblingRing>>, Error> {
        Ok(self.begin_read()?.siblings.clone())
    }

    /// Replaces the siblings, and wakes the readers that wait for the earlier ones.
    pub(crate) fn set_siblings(&self, siblings: Option<Arc<dyn SiblingRing>>) {
        let mut guarded = self.host.write().unwrap_or_else(PoisonError::into_inner);
        let earlier = std::mem::replace(&mut guarded.siblings, siblings);
        drop(guarded);
        if earlier.is_some() {
            self.wakeups.wake_all();
        }
    }

    /// Runs `work` on the selective readers. It must not lock the host.
    pub(crate) fn with_interests<R>(&self, work: impl FnOnce(&mut Interests) -> R) -> R {
        let mut interests = self.interests.lock().unwrap_or_else(PoisonError::into_inner);
        let result = work(&mut interests);
        self.wakeups.set_some_armed(interests.has_sleepers());
        result
    }

    /// Like [`begin_read`](Lock::begin_read), but the host has all writes that its siblings have
    /// made before this call.
    #[inline]
    pub(crate) fn begin_fresh_read(&self) -> Result<RwLockReadGuard<'_, Guarded>, Error> {
        let guarded = self.begin_read()?;
        if !guarded.is_behind() {
            return Ok(guarded);
        }
        self.unlock_and_pull(guarded.siblings.clone(), guarded)?;
        self.begin_read()
    }

    /// Like [`begin_write`](Lock::begin_write), but first applies the siblings' writes. A write to
    /// a shared key then wins over their earlier writes to that key.
    #[inline(always)]
    pub(crate) fn begin_fresh_write(&self) -> Result<Writing<'_>, Error> {
        let writing = self.begin_write()?;
        if writing.host.is_behind() { self.pull_and_write(writing) } else { Ok(writing) }
    }

    #[inline(never)]
    fn pull_and_write(&self, writing: Writing<'_>) -> Result<Writing<'_>, Error> {
        self.unlock_and_pull(writing.host.siblings.clone(), writing)?;
        self.begin_write()
    }

    #[inline(never)]
    fn unlock_and_pull(
        &self,
        siblings: Option<Arc<dyn SiblingRing>>,
        guard: impl Sized,
    ) -> Result<(), Error> {
        drop(guard);
        siblings.map_or(Ok(()), |siblings| siblings.pull(self))
    }

    /// Runs `work` under the read lock.
    pub(crate) fn read<R>(&self, work: impl FnOnce(&Host) -> R) -> Result<R, Error> {
        Ok(work(&*self.begin_read()?))
    }

    /// Takes the read lock.
    #[inline]
    pub(crate) fn begin_read(&self) -> Result<RwLockReadGuard<'_, Guarded>, Error> {
        match self.try_begin_read()? {
            Some(host) => Ok(host),
            None => self.wait_to_read(),
        }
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

    /// Releases the write lock. If the host has changed, tells its siblings and waiting readers.
    #[inline(always)]
    pub(crate) fn end_write(&self, writing: Writing<'_>) {
        // In a forked child, a read can expire keys. But the siblings and readers are the parent's.
        if writing.host.news_count() == writing.changes || self.is_inherited() {
            return;
        }
        if self.wakeups.are_some_armed() { self.review(writing) } else { self.announce(writing) }
    }

    /// Like [`announce`](Lock::announce), and wakes the selective readers that it concerns.
    #[inline(never)]
    fn review(&self, mut writing: Writing<'_>) {
        let signals = self.with_interests(|interests| interests.review(&mut writing.host));
        self.announce(writing);
        self.wakeups.wake_some(&signals);
    }

    /// Releases the write lock after a change.
    #[inline(always)]
    fn announce(&self, Writing { host, writes, members, .. }: Writing<'_>) {
        let due = self.wakeups.on_change(host.written_count() != writes);
        if host.siblings.is_some() {
            push(host, members)
        } else {
            drop(host)
        }
        self.wakeups.wake(due);
    }

    /// Takes the read lock, or returns `None` instead of blocking.
    #[inline]
    pub(crate) fn try_begin_read(&self) -> Result<Option<RwLockReadGuard<'_, Guarded>>, Error> {
        // `try_read` alone would let readers overtake a writer that was woken, but has yet to run.
        if self.waiting_writers.load(Ordering::Relaxed) > 0 {
            return Ok(None);
        }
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
        is_ready: impl FnOnce(&Guarded) -> bool,
        work: W,
    ) -> Result<Result<R, W>, Error> {
        match self.host.try_write() {
            Ok(host) if is_ready(&host) => Ok(Ok(self.run(Writing::new(host), work))),
            Ok(_) | Err(TryLockError::WouldBlock) => Ok(Err(work)),
            Err(TryLockError::Poisoned(_)) => Err(Error::Panicked),
        }
    }

    #[cold]
    fn wait_to_read(&self) -> Result<RwLockReadGuard<'_, Guarded>, Error> {
        self.wait(|| self.host.read())
    }

    #[cold]
    fn wait_to_write(&self) -> Result<RwLockWriteGuard<'_, Guarded>, Error> {
        self.waiting_writers.fetch_add(1, Ordering::Relaxed);
        let host = self.wait(|| self.host.write());
        self.waiting_writers.fetch_sub(1, Ordering::Relaxed);
        host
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

// These ignore the error of a host that has panicked, because every other call reports it.
impl SiblingWrites for Lock {
    fn request_bell(&self) -> bool {
        matches!(self.siblings(), Ok(Some(siblings)) if siblings.request_wakeup())
    }

    fn pull(&self) {
        drop(self.begin_fresh_read());
    }

    fn listen(&self, pipe: &Pipe, timeout: Option<Duration>) -> Option<Sleep> {
        self.siblings().ok()??.sleep(pipe, timeout)
    }

    fn exist(&self) -> bool {
        self.begin_read().is_ok_and(|guarded| guarded.siblings.is_some())
    }
}

/// Gives the siblings the changes, and releases the lock. `members` is the host's count of
/// membership changes when it was locked.
#[inline(never)]
fn push(mut guarded: RwLockWriteGuard<'_, Guarded>, members: u64) {
    let Guarded { host, siblings: Some(siblings) } = &mut *guarded else { return };
    let Some(bell) = siblings.push(host, host.all_member_change_count() != members) else { return };
    // A woken reader often takes over the processor, so unlock first.
    let siblings = siblings.clone();
    drop(guarded);
    siblings.wake(bell);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::process::new_process;

    #[test]
    fn a_change_in_a_forked_child_wakes_nobody() -> Result<(), Error> {
        for is_child in [false, true] {
            let mut lock = Lock::new(Host::new(b"a", new_process()?, Default::default())?);
            lock.forks += u64::from(is_child);
            let signal = lock.wakeups.add_reader();
            signal.take();
            lock.wakeups.arm_readers();
            lock.write(|host| host.set(b"key", b"value"))??;
            assert_eq!(signal.take(), !is_child);
        }
        Ok(())
    }
}
