//! Decides who is woken, and how. [`Wakeups`](wakeups::Wakeups) has the rules, and each waiter has
//! a [`Signal`](signal::Signal). `tests/loom` runs both files in all orders of their threads.

pub(crate) mod interests;
pub(crate) mod signal;
pub(crate) mod tickets;
pub(crate) mod wakeups;
