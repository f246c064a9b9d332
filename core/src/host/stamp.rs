//! Chooses the version of a shared write, and so decides which writes it wins over.
//!
//! The high bits of a version are its time in milliseconds. A host that only has ticks fills the
//! low bits with a hash of the write. A node reads its clock for each write, and puts the
//! microseconds there too. Otherwise the hash would decide between two writes in one millisecond.
//! And a key that is written often would gain a millisecond with each write, and outrun the clock.

use core::time::Duration;

use crate::config::millis;
use crate::error::{Error, Limit};
use crate::wire::bounds::MAX_VERSION;
use crate::wire::shared::{HASH_BITS, Stamp, time_of};

/// The number of hash bits that fit between the versions of two microseconds.
const MICROSECOND_BITS: u32 = 8;

/// The number of hash bits in a version that is raised above the write of another host. They keep
/// apart the hosts that raise at the same time. The mean step is 31 µs, which is less than a
/// message takes.
const STEP_BITS: u32 = 14;

/// Likewise, above a write of this host. The mean step is 32 ns, which is less than a write takes.
const OWN_STEP_BITS: u32 = 4;

/// The write of a key that its next write must win over.
#[derive(Clone, Copy)]
pub(super) struct Seen {
    /// The version, or 0 if the key has no write.
    pub(super) version: u64,
    pub(super) is_own: bool,
}

/// The lowest version of a node's write at the time `now`.
pub(super) fn version_at(now: Duration) -> u64 {
    let fraction = (u64::from(now.subsec_micros() % 1000) << HASH_BITS) / 1000;
    millis(now).saturating_mul(1 << HASH_BITS).saturating_add(fraction)
}

/// Stamps a write with a whole millisecond that is above the version `after`.
pub(super) fn coarse(now: Duration, after: u64, bits: u32) -> Result<Stamp, Error> {
    let time_ms = millis(now).max(time_of(after) + 1);
    Limit::Version.check(time_ms, 1, time_of(MAX_VERSION))?;
    Ok(Stamp { lowest: time_ms << HASH_BITS, bits })
}

/// Stamps a write with its microsecond, or else just above the write that its node has `seen`.
pub(super) fn exact(now: Duration, seen: Seen) -> Result<Stamp, Error> {
    let (lowest, bits) = match version_at(now).max(1 << HASH_BITS) {
        version if version > seen.version => (version, MICROSECOND_BITS),
        _ if seen.is_own => (seen.version + 1, OWN_STEP_BITS),
        _ => (seen.version + 1, STEP_BITS),
    };
    let highest = lowest.saturating_add((1 << bits) - 1);
    Limit::Version.check(time_of(highest), 1, time_of(MAX_VERSION))?;
    Ok(Stamp { lowest, bits })
}
