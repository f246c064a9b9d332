//! Chooses the version of a shared write, and so decides which writes it wins over.
//!
//! The high bits of a version are its time in milliseconds. A host whose clock only `tick` sets
//! fills the low bits with a hash of the write. A host with a time source reads the clock for each
//! write, and puts the microseconds there too. Otherwise the hash would decide between two writes
//! in one millisecond. And a key that is written often would gain a millisecond with each write,
//! and outrun the clock.

use core::ops::Range;
use core::time::Duration;

use crate::config::millis;
use crate::error::{Error, Limit};
use crate::shared::key::SharedKey;
use crate::shared::losses::FIRST_REAL_MS;
use crate::shared::view::SharedRef;
use crate::wire::bounds::MAX_VERSION;
use crate::wire::shared::{HASH_BITS, Stamp, time_of};

/// The number of hash bits that fit between the versions of two microseconds.
const MICROSECOND_BITS: u32 = 8;

/// The number of hash bits in a version that is raised above the write of another host. They keep
/// apart the hosts that raise at the same time. The mean step is 31 µs, which is less than a
/// message takes.
const STEP_BITS: u32 = 14;

/// Replaces `STEP_BITS` above a write of this host, and for a delete. The mean step is 32 ns, which
/// is less than a write takes.
const SMALL_STEP_BITS: u32 = 4;

/// A host without a time source raises a version by whole milliseconds to beat the held write. If
/// that is its own write and leads the clock by a time in this range, a burst is outrunning the
/// clock, so the host takes small steps. A greater lead comes from another host's clock.
const BURST_LEAD_MS: Range<u64> = 10..1000;

/// The versions of defaults count down to this time, in 2109. They all lie in the year 1970.
const LAST_DEFAULT_MS: u64 = 1 << 42;

/// The lowest version of a write at the time `now`.
pub(super) fn version_at(now: Duration) -> u64 {
    let fraction = (u64::from(now.subsec_micros() % 1000) << HASH_BITS) / 1000;
    millis(now).saturating_mul(1 << HASH_BITS).saturating_add(fraction)
}

/// Stamps a write at the time `now` that replaces `held`, and must exceed the version `floor`.
pub(super) fn stamp(
    map: SharedRef<'_>,
    own_id: &[u8],
    now: Duration,
    held: Option<&SharedKey<'_>>,
    floor: u64,
    is_delete: bool,
) -> Result<Stamp, Error> {
    // A write always wins over the one that its writer has seen, even if that is from a host
    // whose clock is ahead.
    let held = held.filter(|held| map.too_far_ahead(held.version).is_none());
    let seen = held.map_or(0, |held| held.version);
    let is_own = held.and_then(SharedKey::write).is_some_and(|held| held.writer == own_id);
    let is_burst = is_own && BURST_LEAD_MS.contains(&time_of(seen).saturating_sub(millis(now)));
    let exact = version_at(now);
    let (lowest, bits) = if floor >= exact || map.env.time_source().is_none() && !is_burst {
        let time_ms = millis(now).max(time_of(seen.max(floor)) + 1);
        (version_at(Duration::from_millis(time_ms)), map.env.config.hash_bits)
    } else if exact > seen {
        (exact.max(1 << HASH_BITS), MICROSECOND_BITS)
    } else {
        (seen + 1, if is_own || is_delete { SMALL_STEP_BITS } else { STEP_BITS })
    };
    let highest = lowest.saturating_add((1 << bits) - 1);
    Limit::Version.check(time_of(highest), 1, time_of(MAX_VERSION))?;
    Ok(Stamp { lowest, bits })
}

/// Stamps a default so that it loses to each write that the host has not seen, and to each earlier
/// default. It must exceed `held` and the version `floor`.
pub(super) fn stamp_default(map: SharedRef<'_>, held: Option<&SharedKey<'_>>, floor: u64) -> Stamp {
    let held = held.filter(|held| map.too_far_ahead(held.version).is_none());
    let seen = held.map_or(0, |held| held.version).max(floor);
    if seen > 0 {
        return Stamp { lowest: seen + 1, bits: MICROSECOND_BITS };
    }
    let now_ms = map.env.current_clock().map_or(0, |clock| clock.wall_ms);
    let countdown = if now_ms > FIRST_REAL_MS { LAST_DEFAULT_MS.saturating_sub(now_ms) } else { 0 };
    Stamp { lowest: (1 << HASH_BITS) + (countdown << MICROSECOND_BITS), bits: MICROSECOND_BITS }
}
