//! Process identity and fork detection.

#[cfg(unix)]
pub(crate) mod inherited;

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use plasmid_core::Process;

use crate::error::Error;

/// Returns a fresh generation, nonce and random seed for a new host.
///
/// The generation is the Unix time in milliseconds × 2¹⁶, plus 16 random bits. It therefore
/// increases with each restart, and almost always differs between two starts in one millisecond.
///
/// [`Host::new`](crate::Host::new) calls this function. Call it directly only to override a field.
///
/// # Errors
///
/// [`Error::Entropy`] if the operating system cannot provide random numbers.
pub fn new_process() -> Result<Process, Error> {
    let random = || getrandom::u64().map_err(|_| Error::Entropy);
    // If the clock is before 1970, only the random bits are left.
    let millis = u64::try_from(wall_clock().as_millis()).unwrap_or(0);
    let generation = (millis << 16 | random()? & 0xffff) & (u64::MAX >> 1);
    Ok(Process { generation, nonce: random()?, seed: random()? })
}

/// The time since the Unix epoch, by the machine's clock.
pub(crate) fn wall_clock() -> Duration {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default()
}

/// A counter that is incremented in the child of each fork. Comparing it detects a fork much faster
/// than calling `getpid`.
static FORKS: AtomicU64 = AtomicU64::new(0);

/// Notifies the library that this process is the child of a fork.
///
/// Inherited hosts then refuse writes with [`Error::Forked`], because two processes with one id
/// would overwrite each other. The child's copies of all sockets and lock files are closed, so
/// that it does not block a restart of its parent.
///
/// Call this in the child of every fork, before any host is used. The C library and the Python
/// package do so automatically.
pub fn was_forked() {
    FORKS.fetch_add(1, Ordering::Relaxed);
    #[cfg(unix)]
    inherited::close_all();
}

/// The number of forks so far. It differs between a process and its child.
pub(crate) fn forks() -> u64 {
    FORKS.load(Ordering::Relaxed)
}
