//! Wakes waiting readers at the first change after a reader has caught up with the change feed.
//!
//! Other nodes of the machine (*siblings*) write through shared memory, and then ring a *bell*. A
//! blocked thread can wait for that bell itself. An event loop depends on the node's thread.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError, Weak};

use crate::waker::Waker;

/// The wakers to notify when a host changes.
#[derive(Debug)]
pub(crate) struct Listeners {
    /// Whether the next change must wake the listeners. While it is false, a write only reads this
    /// flag and needs no system call.
    is_armed: AtomicBool,
    wakers: Mutex<Vec<Weak<Waker>>>,
    /// The number of listeners that do not hear the bell of the host's siblings themselves.
    dependents: AtomicUsize,
    /// Whether the node's thread waits for the bell, and so can wake the `dependents`.
    pub(crate) is_bell_heard: AtomicBool,
}

impl Listeners {
    pub(crate) const fn new() -> Self {
        Listeners {
            is_armed: AtomicBool::new(false),
            wakers: Mutex::new(Vec::new()),
            dependents: AtomicUsize::new(0),
            is_bell_heard: AtomicBool::new(false),
        }
    }

    pub(crate) fn add_dependent(&self) {
        self.dependents.fetch_add(1, Ordering::SeqCst);
    }

    pub(crate) fn remove_dependent(&self) {
        self.dependents.fetch_sub(1, Ordering::SeqCst);
    }

    pub(crate) fn is_armed(&self) -> bool {
        self.is_armed.load(Ordering::SeqCst)
    }

    /// Whether some listener relies on the node's thread for the next change of a sibling.
    pub(crate) fn needs_node(&self) -> bool {
        self.is_armed() && self.dependents.load(Ordering::SeqCst) > 0
    }

    /// Adds a listener. It is removed after the waker is dropped.
    pub(crate) fn add(&self, waker: Weak<Waker>) {
        self.wakers.lock().unwrap_or_else(PoisonError::into_inner).push(waker);
    }

    /// Makes the next change wake the listeners. The caller must hold the host's lock, so that no
    /// change is missed.
    pub(crate) fn arm(&self) {
        self.is_armed.store(true, Ordering::SeqCst);
    }

    /// Clears the armed flag, and returns whether it was set. The caller must hold the host's write
    /// lock.
    #[inline]
    pub(crate) fn disarm(&self) -> bool {
        let is_armed = self.is_armed.load(Ordering::Relaxed);
        if is_armed {
            self.is_armed.store(false, Ordering::Relaxed);
        }
        is_armed
    }

    /// Wakes all listeners, and removes those that were dropped.
    pub(crate) fn wake(&self) {
        let mut wakers = self.wakers.lock().unwrap_or_else(PoisonError::into_inner);
        wakers.retain(|waker| waker.upgrade().inspect(|waker| waker.wake()).is_some());
    }
}
