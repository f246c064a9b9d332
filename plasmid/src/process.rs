//! The numbers that distinguish this process from others, and the number of forks.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{SystemTime, UNIX_EPOCH};

use plasmid_core::Process;

use crate::error::Error;

/// Draw the numbers of a new host from the system.
///
/// The generation is the milliseconds since 1970 × 2¹⁶, plus 16 random bits. So it grows from start
/// to start, and two starts within one millisecond still differ.
///
/// [`Host::new`](crate::Host::new) does this by itself. Programs need it only to choose one of the
/// numbers.
///
/// # Errors
///
/// [`Error::Entropy`] if the system has no random numbers.
pub fn new_process() -> Result<Process, Error> {
    let random = || getrandom::u64().map_err(|_| Error::Entropy);
    // If the clock is before 1970, only the random bits are left.
    let since_1970 = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let millis = u64::try_from(since_1970.as_millis()).unwrap_or(0);
    let generation = (millis << 16 | random()? & 0xffff) & (u64::MAX >> 1);
    Ok(Process { generation, nonce: random()?, seed: random()? })
}

/// The number of forks that led from the first process with this library to the present one.
/// Reading it costs much less than asking the system for the id of the process.
static FORKS: AtomicU64 = AtomicU64::new(0);

/// Tell the library that this process was just forked. From then on, the hosts of the parent
/// process refuse to write here ([`Error::Forked`]): two processes that write under one id would
/// overwrite each other. The sockets of the parent's nodes are closed here.
///
/// Call this in the child of every fork, before anything uses a host. The C library and the Python
/// package do so by themselves.
pub fn was_forked() {
    FORKS.fetch_add(1, Ordering::Relaxed);
    #[cfg(all(feature = "node", unix))]
    crate::node::close_on_fork::close_all();
}

/// The number of forks so far. It differs between a process and its child.
pub(crate) fn forks() -> u64 {
    FORKS.load(Ordering::Relaxed)
}
