//! Process identity and fork detection.

use std::sync::atomic::{AtomicU64, Ordering};

use plasmid_core::Process;

use crate::error::Error;
use crate::sys::{self, wall_clock};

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
    // If the clock is before 1970, only the random bits are left.
    let millis = u64::try_from(wall_clock().as_millis()).unwrap_or(0);
    let generation = (millis << 16 | random()? & 0xffff) & (u64::MAX >> 1);
    Ok(Process { generation, nonce: random()?, seed: random()? })
}

/// Returns a number that nobody can predict.
pub(crate) fn random() -> Result<u64, Error> {
    let mut bytes = [0; 8];
    sys::fill_random(&mut bytes).ok_or(Error::Entropy)?;
    Ok(u64::from_ne_bytes(bytes))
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
    sys::fork::close_all();
}

/// The number of forks so far. It differs between a process and its child.
pub(crate) fn forks() -> u64 {
    FORKS.load(Ordering::Relaxed)
}
