//! Group commit: stores the changes of many threads with one fsync.
//!
//! A thread that has made a change blocks until the change is stored. One of the blocked threads
//! acquires the store, writes all pending changes, and wakes the other threads. Changes made during
//! that write form the next group.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};

use crate::error::Error;
use crate::lock::Lock;
use crate::store::open_store::Store;

/// Gives one thread at a time access to a host's [`Store`].
#[derive(Debug)]
pub(crate) struct Committer {
    state: Mutex<CommitState>,
    is_free: Condvar,
    /// Whether `state` has a failure. Each write reads this, without locking `state`.
    has_failure: AtomicBool,
}

#[derive(Debug)]
struct CommitState {
    /// `None` while a thread has acquired the store.
    store: Option<Store>,
    /// The number of stored changes.
    stored: u64,
    /// Whether a thread panicked while it used the store.
    is_poisoned: bool,
    /// The result of [`Store::failure`] after the last use of the store.
    failure: Option<Error>,
    /// The result of [`Store::postponed_by`] after the last use of the store.
    postponed_by: Option<Error>,
}

impl Committer {
    pub(crate) const fn new(store: Store) -> Self {
        let state = CommitState {
            store: Some(store),
            stored: 0,
            is_poisoned: false,
            failure: None,
            postponed_by: None,
        };
        Committer {
            state: Mutex::new(state),
            is_free: Condvar::new(),
            has_failure: AtomicBool::new(false),
        }
    }

    /// Whether the last attempt to write has failed.
    pub(crate) fn has_failure(&self) -> bool {
        self.has_failure.load(Ordering::Acquire)
    }

    /// Describes the current problem of the file, if any. Does not wait for the disk.
    pub(crate) fn problem(&self) -> Option<String> {
        let state = self.state();
        let postponed = |error| format!("the state file grows until it can be rewritten: {error}");
        state.failure.as_ref().map(Error::to_string).or(state.postponed_by.as_ref().map(postponed))
    }

    /// Stores the host's first `count` changes, or waits until another thread has stored them.
    pub(crate) fn commit(&self, host: &Lock, count: u64) -> Result<(), Error> {
        match self.acquire(Some(count))? {
            Some(mut guard) => guard.with(host, Store::commit),
            None => Ok(()),
        }
    }

    /// Like [`commit`](Committer::commit), but does nothing if another thread is using the store.
    pub(crate) fn try_commit(&self, host: &Lock, count: u64) -> Result<(), Error> {
        let guard = self.try_acquire(&mut self.state(), Some(count))?;
        guard.map_or(Ok(()), |mut guard| guard.with(host, Store::commit))
    }

    /// Waits for exclusive access to the store, and runs `work` on it.
    pub(crate) fn with(
        &self,
        host: &Lock,
        work: impl FnOnce(&mut Store, &Lock) -> Result<(), Error>,
    ) -> Result<(), Error> {
        self.acquire(None)?.map_or(Ok(()), |mut guard| guard.with(host, work))
    }

    /// Waits for exclusive access to the store. Returns `None` if `count` is given and that many
    /// changes have been stored in the meantime.
    fn acquire(&self, count: Option<u64>) -> Result<Option<StoreGuard<'_>>, Error> {
        let mut state = self.state();
        loop {
            if let Some(guard) = self.try_acquire(&mut state, count)? {
                return Ok(Some(guard));
            }
            if state.has_stored(count) {
                return Ok(None);
            }
            state = self.is_free.wait(state).unwrap_or_else(PoisonError::into_inner);
        }
    }

    /// Acquires the store without waiting. Returns `None` if it is in use, or if `count` changes
    /// are already stored.
    fn try_acquire(
        &self,
        state: &mut CommitState,
        count: Option<u64>,
    ) -> Result<Option<StoreGuard<'_>>, Error> {
        if state.is_poisoned {
            return Err(Error::Panicked);
        }
        let store = if state.has_stored(count) { None } else { state.store.take() };
        let stored = state.stored;
        Ok(store.map(|store| StoreGuard { committer: self, store: Some(store), stored }))
    }

    /// Locks the state. Poisoning is ignored because no code panics while holding this mutex.
    fn state(&self) -> MutexGuard<'_, CommitState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl CommitState {
    fn has_stored(&self, count: Option<u64>) -> bool {
        count.is_some_and(|count| self.stored >= count)
    }
}

/// Exclusive access to the store. Dropping the guard returns the store and wakes the waiting
/// threads.
struct StoreGuard<'a> {
    committer: &'a Committer,
    /// `None` after a panic.
    store: Option<Store>,
    stored: u64,
}

impl StoreGuard<'_> {
    fn with(
        &mut self,
        host: &Lock,
        work: impl FnOnce(&mut Store, &Lock) -> Result<(), Error>,
    ) -> Result<(), Error> {
        // If `work` panics, `self.store` stays `None`, which poisons the committer.
        let mut store = self.store.take().ok_or(Error::Panicked)?;
        let result = work(&mut store, host);
        self.store = Some(store);
        self.stored = host.read(plasmid_core::persist::stored)?;
        result
    }
}

impl Drop for StoreGuard<'_> {
    fn drop(&mut self) {
        let mut state = self.committer.state();
        state.is_poisoned |= self.store.is_none();
        state.stored = state.stored.max(self.stored);
        if let Some(store) = &self.store {
            state.failure = store.failure().cloned();
            state.postponed_by = store.postponed_by().cloned();
            self.committer.has_failure.store(state.failure.is_some(), Ordering::Release);
        }
        state.store = self.store.take();
        drop(state);
        self.committer.is_free.notify_all();
    }
}
