//! Stores the changes of many threads together.
//!
//! A thread that has made a change waits until the change is stored. One of the waiting threads
//! uses the file, and stores the changes of all of them. Then it wakes the others. So one write to
//! the disk is enough for all changes that were made during the last one.

use std::sync::{Condvar, Mutex, MutexGuard, OnceLock, PoisonError};

use crate::error::Error;
use crate::lock::Lock;
use crate::store::Store;

/// The file of a host, used by one thread at a time.
#[derive(Debug)]
pub(crate) struct Committer {
    slot: Mutex<Slot>,
    is_free: Condvar,
    failure: OnceLock<Error>,
}

#[derive(Debug)]
struct Slot {
    /// `None` while a thread uses the file.
    store: Option<Store>,
    /// The number of stored changes.
    stored: u64,
    /// A thread has panicked while it used the file.
    is_poisoned: bool,
}

impl Committer {
    pub(crate) const fn new(store: Store) -> Self {
        let slot = Slot { store: Some(store), stored: 0, is_poisoned: false };
        Committer { slot: Mutex::new(slot), is_free: Condvar::new(), failure: OnceLock::new() }
    }

    /// The error after which the host was not stored any more. `None`: there was no such error.
    pub(crate) fn failure(&self) -> Option<&Error> {
        self.failure.get()
    }

    /// Store the first `made` changes, or wait until another thread has stored them.
    pub(crate) fn commit(&self, host: &Lock, count: u64) -> Result<(), Error> {
        match self.acquire(Some(count))? {
            Some(mut guard) => guard.with(host, Store::commit),
            None => Ok(()),
        }
    }

    /// Store the first `made` changes, unless another thread uses the file.
    pub(crate) fn try_commit(&self, host: &Lock, count: u64) -> Result<(), Error> {
        let guard = self.try_acquire(&mut self.slot(), Some(count))?;
        guard.map_or(Ok(()), |mut guard| guard.with(host, Store::commit))
    }

    /// Run `work` with the file, as soon as no other thread uses it.
    pub(crate) fn with(
        &self,
        host: &Lock,
        work: impl FnOnce(&mut Store, &Lock) -> Result<(), Error>,
    ) -> Result<(), Error> {
        self.acquire(None)?.map_or(Ok(()), |mut guard| guard.with(host, work))
    }

    /// Wait for the file. `None`: the first `made` changes are stored by now.
    fn acquire(&self, count: Option<u64>) -> Result<Option<StoreGuard<'_>>, Error> {
        let mut slot = self.slot();
        loop {
            if let Some(guard) = self.try_acquire(&mut slot, count)? {
                return Ok(Some(guard));
            }
            if slot.has_stored(count) {
                return Ok(None);
            }
            slot = self.is_free.wait(slot).unwrap_or_else(PoisonError::into_inner);
        }
    }

    /// The file, if no thread uses it and if it lacks some of the first `made` changes.
    fn try_acquire(
        &self,
        slot: &mut Slot,
        count: Option<u64>,
    ) -> Result<Option<StoreGuard<'_>>, Error> {
        if slot.is_poisoned {
            return Err(Error::Panicked);
        }
        let store = if slot.has_stored(count) { None } else { slot.store.take() };
        let stored = slot.stored;
        Ok(store.map(|store| StoreGuard { committer: self, store: Some(store), stored }))
    }

    /// Nothing panics while it holds this.
    fn slot(&self) -> MutexGuard<'_, Slot> {
        self.slot.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Slot {
    fn has_stored(&self, count: Option<u64>) -> bool {
        count.is_some_and(|count| self.stored >= count)
    }
}

/// The file while a thread uses it. When this is dropped, the next thread can use the file.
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
        // If `work` panics, no thread uses the file again.
        let mut store = self.store.take().ok_or(Error::Panicked)?;
        let result = work(&mut store, host);
        if let Some(failure) = store.failure() {
            let _ = self.committer.failure.set(failure.clone());
        }
        self.store = Some(store);
        self.stored = host.read(plasmid_core::persist::stored)?;
        result
    }
}

impl Drop for StoreGuard<'_> {
    fn drop(&mut self) {
        let mut slot = self.committer.slot();
        slot.is_poisoned |= self.store.is_none();
        slot.stored = slot.stored.max(self.stored);
        slot.store = self.store.take();
        drop(slot);
        self.committer.is_free.notify_all();
    }
}
