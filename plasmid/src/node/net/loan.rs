//! Decides whether the sockets wake the background thread, or are lent to a reader.
//!
//! A reader returns the sockets before it returns to the program, which may be slow. But a busy
//! reader is back within microseconds, and each message in between would wake a second thread. So
//! it keeps the sockets, and the background thread looks after them once in each [`TERM`].

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use crate::sys::poll::Lender;
use crate::sys::{Flag, Sleep};

/// The longest time for which nobody serves the sockets if a busy reader stays away.
const TERM: Duration = Duration::from_millis(4);

/// A reader is busy if it has borrowed the sockets this often in a term.
const BUSY: u32 = 4;

#[derive(Debug)]
pub(super) struct Loans {
    lender: Lender,
    state: Mutex<State>,
}

#[derive(Debug)]
struct State {
    is_lent: bool,
    has_reader: bool,
    /// The start of the term, and the number of loans since then.
    term: (Instant, u32),
    /// Whether the background thread wakes up at the end of the term.
    is_watched: bool,
}

/// A reader's right to wait for the sockets.
pub(super) struct Loan<'a>(&'a Loans);

impl Loans {
    pub(super) const fn new(lender: Lender, now: Instant) -> Self {
        let state = State { is_lent: false, has_reader: false, term: (now, 0), is_watched: false };
        Loans { lender, state: Mutex::new(state) }
    }

    /// Lends the sockets. Returns `None` if another reader has them, or if the platform cannot.
    #[inline]
    pub(super) fn borrow(&self) -> Option<Loan<'_>> {
        let mut state = self.state();
        if state.has_reader || !state.is_lent && !self.lender.lend() {
            return None;
        }
        (state.is_lent, state.has_reader) = (true, true);
        state.term.1 = state.term.1.saturating_add(1);
        Some(Loan(self))
    }

    /// Takes the sockets back from an absent reader, and starts the next term if it is due. The
    /// background thread calls this before it sleeps, and must wake up by the returned time.
    pub(super) fn review(&self, now: Instant) -> Option<Instant> {
        let mut state = self.state();
        let (start, loans) = state.term;
        if start + TERM <= now {
            state.is_watched = TERM * loans >= (now - start) * BUSY;
            state.term = (now, 0);
        }
        self.take_back(&mut state);
        state.is_watched.then(|| state.term.0 + TERM)
    }

    #[inline]
    fn take_back(&self, state: &mut State) {
        if !state.has_reader && std::mem::take(&mut state.is_lent) {
            self.lender.take_back();
        }
    }

    #[inline]
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Loan<'_> {
    /// Blocks until `flag` is set, a socket is ready, or `timeout` passes.
    #[inline]
    pub(super) fn sleep(&self, flag: &Flag, timeout: Option<Duration>) -> Sleep {
        self.0.lender.sleep(flag, timeout)
    }
}

impl Drop for Loan<'_> {
    #[inline]
    fn drop(&mut self) {
        let mut state = self.0.state();
        state.has_reader = false;
        if !state.is_watched {
            self.0.take_back(&mut state);
        }
    }
}

#[cfg(test)]
mod tests;
