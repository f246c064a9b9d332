//! The calls that wait until other hosts have something.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::error::Error;
use crate::waker::Waker;

/// All calls that wait at one host.
#[derive(Debug)]
pub(crate) struct Waiters {
    /// The number of calls so far, and how many of them have ended.
    started: AtomicU64,
    ended: AtomicU64,
    waiting: Mutex<Vec<Arc<Waiter>>>,
}

/// One call that waits.
#[derive(Debug)]
pub(crate) struct Waiter {
    number: u64,
    pub(crate) waker: Waker,
    /// The hosts that have everything that this host held when the call began.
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

    pub(crate) fn register(&self) -> Result<Arc<Waiter>, Error> {
        let waker = Waker::new()?;
        let mut waiting = self.waiting();
        let number = self.started.fetch_add(1, Ordering::SeqCst) + 1;
        let waiter = Arc::new(Waiter { number, waker, holders: Mutex::default() });
        waiting.push(waiter.clone());
        Ok(waiter)
    }

    pub(crate) fn unregister(&self, waiter: &Waiter) {
        self.waiting().retain(|other| other.number != waiter.number);
        self.ended.fetch_add(1, Ordering::SeqCst);
    }

    /// Whether any call waits. Every message asks this, so it must be quick.
    pub(crate) fn is_any(&self) -> bool {
        self.started.load(Ordering::SeqCst) != self.ended.load(Ordering::SeqCst)
    }

    /// The number of calls so far. A round that begins now concerns all of them.
    pub(crate) fn started(&self) -> u64 {
        self.started.load(Ordering::SeqCst)
    }

    /// A peer has received everything that this host held after the first `begun` calls had begun.
    pub(crate) fn add_holder(&self, peer: &[u8], started: u64) {
        if !self.is_any() {
            return;
        }
        for waiter in self.waiting().iter().filter(|waiter| waiter.number <= started) {
            waiter.holders().insert(peer.to_vec());
            waiter.waker.wake();
        }
    }

    /// Let all calls look again, because the host has learned something about a peer.
    pub(crate) fn wake(&self) {
        if self.is_any() {
            self.waiting().iter().for_each(|waiter| waiter.waker.wake());
        }
    }

    fn waiting(&self) -> MutexGuard<'_, Vec<Arc<Waiter>>> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Waiter {
    pub(crate) fn holders(&self) -> MutexGuard<'_, BTreeSet<Vec<u8>>> {
        self.holders.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
