//! The way in which a thread that waits for a host's changes can receive them itself, and in which
//! a writer can push its own.

use std::fmt::Debug;
use std::panic::RefUnwindSafe;

use crate::sys::Instant;
use crate::wait::waker::Waker;

/// The event loop that brings a host its changes. A waiting reader runs it, because a hand-over
/// from another thread would take longer than receiving the change.
pub(crate) trait EventLoop: Debug + Send + Sync + RefUnwindSafe {
    /// Runs the loop in this thread until `waker` is woken, `end` passes, or a signal handler has
    /// run. Returns at once if another reader runs it.
    fn run_until(&self, waker: &Waker, end: Option<Instant>) -> Outcome;

    /// Pushes the local writes in this thread, if that is quick. Returns `false` if the caller
    /// must wake the node's thread instead.
    fn push_writes(&self) -> bool;
}

/// The reason why [`EventLoop::run_until`] has returned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(not(feature = "node"), expect(dead_code, reason = "only nodes have a loop"))]
pub(crate) enum Outcome {
    /// The waker was woken, and that wakeup is taken.
    Woken,
    /// A signal handler has run in this thread.
    Interrupted,
    /// Any other reason. The caller must check its waker and its deadline.
    Other,
}
