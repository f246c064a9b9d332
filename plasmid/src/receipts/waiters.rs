//! The registry of pending *waits*: calls that block until peers confirm this host's data.

use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::receipts::goal::Goal;

/// The pending waits of one host.
#[derive(Debug, Default)]
pub(crate) struct Waiters {
    /// The number of waits that have ever begun. A wait's sequence number is its *ticket*.
    tickets: AtomicU64,
    /// The length of `waiting`.
    len: AtomicUsize,
    waiting: Mutex<Vec<Arc<Goal>>>,
}

impl Waiters {
    /// Adds a wait, and gives its goal the next ticket.
    pub(crate) fn register(&self, goal: Goal) -> Arc<Goal> {
        let mut waiting = self.waiting();
        let ticket = self.tickets.fetch_add(1, Ordering::SeqCst) + 1;
        let goal = Arc::new(Goal { ticket, ..goal });
        waiting.push(goal.clone());
        self.len.store(waiting.len(), Ordering::SeqCst);
        goal
    }

    pub(crate) fn unregister(&self, goal: &Goal) {
        let mut waiting = self.waiting();
        waiting.retain(|other| other.ticket != goal.ticket);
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
    pub(crate) fn all(&self) -> Vec<Arc<Goal>> {
        self.waiting().clone()
    }

    fn waiting(&self) -> MutexGuard<'_, Vec<Arc<Goal>>> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
