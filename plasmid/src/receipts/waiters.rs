//! The registry of pending *waits*: calls that block until peers confirm this host's data.
//!
//! A wait that has timed out or was cancelled is *detached*: it stays pending for a while without a
//! caller. So the peers are still asked, and the next call can resume it. Otherwise each of many
//! short calls would ask anew, and would end before the answer arrives.

use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::receipts::goal::Goal;

/// For how long a wait stays detached.
const MAX_DETACHED_TIME: Duration = Duration::from_secs(10);

/// The maximum number of detached waits. A further one ends the oldest.
const MAX_DETACHED_WAITS: usize = 64;

/// The pending waits of one host.
#[derive(Debug, Default)]
pub(crate) struct Waiters {
    /// The number of waits that have ever begun. A wait's sequence number is its *ticket*.
    tickets: AtomicU64,
    /// The number of the program's calls that write. One that changes nothing counts too, because
    /// the peers may still lack the state that has made it needless.
    writes: AtomicU64,
    /// The length of `waiting`.
    len: AtomicUsize,
    waiting: Mutex<Vec<Arc<Goal>>>,
    /// Oldest first. Their goals are also in `waiting`. Lock this first, if both are needed.
    detached: Mutex<Vec<DetachedWait>>,
}

#[derive(Debug)]
struct DetachedWait {
    goal: Arc<Goal>,
    /// The time of the first tick without a caller.
    since: Option<Duration>,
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

    /// Call this when peers can get the result of a write, and before its call returns.
    #[inline]
    pub(crate) fn on_write(&self) {
        self.writes.fetch_add(1, Ordering::Release);
    }

    pub(crate) fn writes(&self) -> u64 {
        self.writes.load(Ordering::Acquire)
    }

    /// Keeps a wait pending, although its caller is gone.
    pub(crate) fn detach(&self, goal: Arc<Goal>) {
        let mut detached = self.detached();
        if detached.len() == MAX_DETACHED_WAITS {
            self.unregister(&detached.remove(0).goal);
        }
        detached.push(DetachedWait { goal, since: None });
    }

    /// Takes over a detached wait that covers all that `wanted` needs.
    pub(crate) fn resume(&self, wanted: &Goal) -> Option<Arc<Goal>> {
        let mut detached = self.detached();
        let position = detached.iter().position(|wait| wait.goal.is_repeated_by(wanted))?;
        Some(detached.remove(position).goal)
    }

    /// Ends the waits that have been detached for too long. Returns whether there were any.
    pub(crate) fn end_old_detached(&self, now: Duration) -> bool {
        let mut detached = self.detached();
        let count = detached.len();
        detached.retain_mut(|wait| {
            let since = *wait.since.get_or_insert(now);
            let is_over = now.abs_diff(since) >= MAX_DETACHED_TIME;
            if is_over {
                self.unregister(&wait.goal);
            }
            !is_over
        });
        detached.len() < count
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

    fn detached(&self) -> MutexGuard<'_, Vec<DetachedWait>> {
        self.detached.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
