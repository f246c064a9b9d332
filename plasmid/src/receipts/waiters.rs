//! The registry of pending *waits*: calls that block until peers confirm this host's data.

use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use crate::error::Error;
use crate::receipts::goal::Goal;
use crate::waker::Waker;

/// The pending waits of one host.
#[derive(Debug, Default)]
pub(crate) struct Waiters {
    /// The number of waits that have ever begun. A wait's sequence number is its *ticket*.
    tickets: AtomicU64,
    /// The length of `waiting`.
    len: AtomicUsize,
    waiting: Mutex<Vec<Arc<Waiter>>>,
}

/// One pending wait.
#[derive(Debug)]
pub(crate) struct Waiter {
    pub(crate) goal: Goal,
    /// A waker costs descriptors, so a wait gets one only when it first blocks.
    waker: OnceLock<Waker>,
}

impl Waiters {
    /// Adds a wait, and gives its goal the next ticket.
    pub(crate) fn register(&self, goal: Goal) -> Arc<Waiter> {
        let mut waiting = self.waiting();
        let ticket = self.tickets.fetch_add(1, Ordering::SeqCst) + 1;
        let waiter = Arc::new(Waiter { goal: Goal { ticket, ..goal }, waker: OnceLock::new() });
        waiting.push(waiter.clone());
        self.len.store(waiting.len(), Ordering::SeqCst);
        waiter
    }

    pub(crate) fn unregister(&self, waiter: &Waiter) {
        let mut waiting = self.waiting();
        waiting.retain(|other| other.goal.ticket != waiter.goal.ticket);
        self.len.store(waiting.len(), Ordering::SeqCst);
    }

    /// Whether any wait is pending. This runs for every gossip message, so it takes no lock.
    pub(crate) fn is_any(&self) -> bool {
        self.len.load(Ordering::SeqCst) > 0
    }

    /// The last ticket. A gossip round that starts now can confirm all waits up to it.
    pub(crate) fn ticket(&self) -> u64 {
        self.tickets.load(Ordering::SeqCst)
    }

    /// The pending waits, oldest first.
    pub(crate) fn all(&self) -> Vec<Arc<Waiter>> {
        self.waiting().clone()
    }

    /// Wakes all pending waits, so that they recheck their goals.
    pub(crate) fn wake(&self) {
        if self.is_any() {
            let waiting = self.waiting();
            waiting.iter().filter_map(|waiter| waiter.waker.get()).for_each(Waker::wake);
        }
    }

    fn waiting(&self) -> MutexGuard<'_, Vec<Arc<Waiter>>> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Waiter {
    /// Returns the waker. The caller must then check its condition, before it blocks.
    pub(crate) fn waker(&self) -> Result<&Waker, Error> {
        if let Some(waker) = self.waker.get() {
            return Ok(waker);
        }
        let waker = Waker::new()?;
        Ok(self.waker.get_or_init(|| waker))
    }
}
