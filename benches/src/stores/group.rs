//! Group commit for single-threaded stores: one waiting thread writes the entries of all waiters.

use std::mem::take;
use std::sync::{Condvar, Mutex, PoisonError};

use super::{Entry, Outcome, Store, Writers};

/// Wraps a store so that concurrent writes share a commit.
pub(crate) struct Grouped<S> {
    group: Mutex<Group<S>>,
    committed: Condvar,
}

struct Group<S> {
    /// The store, or `None` while a thread has taken it to commit.
    store: Option<S>,
    waiting: Vec<Entry>,
    /// The sequence number of the commit that will include `waiting`.
    number: u64,
    /// The sequence number of the last durable commit.
    committed: u64,
}

impl<S: Store> Grouped<S> {
    pub(crate) fn new(store: S) -> Self {
        let group = Group { store: Some(store), waiting: Vec::new(), number: 1, committed: 0 };
        Grouped { group: Mutex::new(group), committed: Condvar::new() }
    }
}

impl<S: Store> Writers for Grouped<S> {
    fn put(&self, entry: Entry) -> Outcome<()> {
        let lock = || self.group.lock().unwrap_or_else(PoisonError::into_inner);
        let mut group = lock();
        group.waiting.push(entry);
        let number = group.number;
        while group.committed < number {
            let Some(mut store) = group.store.take() else {
                let waited = self.committed.wait(group);
                group = waited.unwrap_or_else(PoisonError::into_inner);
                continue;
            };
            let entries = take(&mut group.waiting);
            group.number += 1;
            drop(group);
            store.put(&entries, &[])?;
            group = lock();
            group.store = Some(store);
            group.committed = number;
            self.committed.notify_all();
        }
        Ok(())
    }
}
