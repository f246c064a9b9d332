//! The ways in which the processes of a machine wake each other.

#![cfg_attr(
    not(all(feature = "node", target_os = "linux")),
    allow(dead_code, reason = "only nodes on Linux share memory")
)]

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Bell {
    /// Wakes the readers that have requested a wakeup. The value counts their requests so far.
    Waiters(u64),
    /// Wakes the threads of all nodes.
    Alarm,
}

/// The reason why a reader has woken up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sleep {
    /// The reader's signal is set, or the time has passed.
    Over,
    /// Another node of this machine has written to the shared memory.
    Rung,
    /// A signal handler has run in this thread.
    Interrupted,
}
