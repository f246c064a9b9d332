//! The registry of pending `Host::wait_seen` calls.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use crate::error::Error;
use crate::wait::waker::Waker;

/// The pending `wait_seen` calls of one host.
#[derive(Debug)]
pub(crate) struct Waiters {
    /// The number of calls that have ever started. It equals `ended` if none is pending.
    started: AtomicU64,
    ended: AtomicU64,
    waiting: Mutex<Vec<Arc<Waiter>>>,
}

/// One pending `wait_seen` call.
#[derive(Debug)]
pub(crate) struct Waiter {
    number: u64,
    /// A waker costs descriptors, so a call gets one only when it first blocks.
    waker: OnceLock<Waker>,
    /// The ids of the peers that have received the state that this host had when the call started.
    holders: Mutex<BTreeSet<Vec<u8>>>,
}

impl Waiters {
    pub(crate) const fn new() -> Self {
        Waiters {
            started: AtomicU64::new(0),
            ended: AtomicU64::new(0),
            waiting: Mutex::new(Vec::new()),
        }
    }

    pub(crate) fn register(&self) -> Arc<Waiter> {
        let mut waiting = self.waiting();
        let number = self.started.fetch_add(1, Ordering::SeqCst) + 1;
        let waiter = Arc::new(Waiter { number, waker: OnceLock::new(), holders: Mutex::default() });
        waiting.push(waiter.clone());
        waiter
    }

    pub(crate) fn unregister(&self, waiter: &Waiter) {
        self.waiting().retain(|other| other.number != waiter.number);
        self.ended.fetch_add(1, Ordering::SeqCst);
    }

    /// Whether any call is pending. This runs for every message, so it takes no lock.
    pub(crate) fn is_any(&self) -> bool {
        self.started.load(Ordering::SeqCst) != self.ended.load(Ordering::SeqCst)
    }

    /// The number of calls that have ever started. A round that starts now counts for all of them.
    pub(crate) fn started(&self) -> u64 {
        self.started.load(Ordering::SeqCst)
    }

    /// Records that `peer` has confirmed a round, for the calls that preceded that round: those
    /// numbered up to `started`.
    pub(crate) fn add_holder(&self, peer: &[u8], started: u64) {
        if !self.is_any() {
            return;
        }
        for waiter in self.waiting().iter().filter(|waiter| waiter.number <= started) {
            waiter.holders().insert(peer.to_vec());
            waiter.wake();
        }
    }

    /// Wakes all pending calls, so that they recheck their conditions.
    pub(crate) fn wake(&self) {
        if self.is_any() {
            self.waiting().iter().for_each(|waiter| waiter.wake());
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

    fn wake(&self) {
        self.waker.get().inspect(|waker| waker.wake());
    }

    pub(crate) fn holders(&self) -> MutexGuard<'_, BTreeSet<Vec<u8>>> {
        self.holders.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
