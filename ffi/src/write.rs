//! Functions that change a host: writes, compaction, leaving, eviction and clock ticks.

use std::ffi::c_void;
use std::time::{Duration, UNIX_EPOCH};

use plasmid::{Host, core};

use crate::boundary::{Input, Out, from_c};
use crate::handle::Ref;
use crate::host::plasmid_host;
use crate::status::{Failure, Outcome, plasmid_status};

/// For `plasmid_host_compact`: compact up to the latest version.
pub const PLASMID_ALL: u64 = u64::MAX;

/// Set a key in the host's own map.
///
/// `version` may be NULL. It receives the version of this change. Versions start at 1, and increase
/// by one with each change. Setting a key to its current value also counts as a change.
///
/// If the host has a file, the call blocks until the change is synced to disk, often for a few
/// milliseconds. Concurrent writers share one sync. To avoid the wait, see
/// `plasmid_config_set_relaxed`.
///
/// Errors:
/// - `PLASMID_LIMIT`: the key is empty, or a limit would be exceeded.
/// - `PLASMID_CONFLICT`: another process is using this host's id.
/// - `PLASMID_LEFT`: the host has left the cluster.
/// - `PLASMID_CLOSED`: the host is closed.
/// - `PLASMID_STORE`: the file cannot be written. Unlike with the other errors, the change may
///   still appear, when the host recovers or when the file is reopened.
#[must_use]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_set(
    host: *mut plasmid_host,
    key: *const c_void,
    key_len: usize,
    value: *const c_void,
    value_len: usize,
    version: *mut u64,
) -> plasmid_status {
    from_c!(Ref(host), Input(key, key_len), Input(value, value_len), Out(version));
    // This is the most frequent write, and it takes fewer instructions without `change`.
    host.call(|host| {
        version.put_if_wanted(host.set(key.bytes()?, value.bytes()?)?);
        Ok(())
    })
}

/// Set a key in the host's own map, and delete it automatically after `ttl_ms` milliseconds. Any
/// later change to the key cancels the expiry. It ends on time at every reader.
///
/// `version` and errors: as for `plasmid_host_set`.
#[must_use]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_set_expiring(
    host: *mut plasmid_host,
    key: *const c_void,
    key_len: usize,
    value: *const c_void,
    value_len: usize,
    ttl_ms: u64,
    version: *mut u64,
) -> plasmid_status {
    from_c!(Ref(host), Input(key, key_len), Input(value, value_len), Out(version));
    let ttl = Duration::from_millis(ttl_ms);
    change(host, version, |host| Ok(host.set_expiring(key.bytes()?, value.bytes()?, ttl)?))
}

/// Delete a key from the host's own map. The deletion spreads to all hosts. If the key has no
/// value, nothing changes.
///
/// `version` may be NULL. It receives the version of the deletion, or the map's current version if
/// nothing changed.
///
/// Errors: as for `plasmid_host_set`.
#[must_use]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_delete(
    host: *mut plasmid_host,
    key: *const c_void,
    key_len: usize,
    version: *mut u64,
) -> plasmid_status {
    from_c!(Ref(host), Input(key, key_len), Out(version));
    change(host, version, |host| Ok(host.delete(key.bytes()?)?))
}

/// Remove replaced values and tombstones (records of deleted keys) from the host's own map, up to
/// version `up_to`. Pass `PLASMID_ALL` to remove them all. Other hosts then compact their copies
/// too. Compaction is automatic unless `plasmid_config_set_auto_compact` is disabled.
///
/// `version` may be NULL. It receives the version up to which the map is now compacted. This can be
/// lower than `up_to`, because a batch is kept whole while any of its values is still current. With
/// `PLASMID_ALL`, the host first rewrites such values under new versions, so that their batches can
/// be removed.
///
/// Returns `PLASMID_LIMIT` if `up_to` exceeds the map's current version. Other errors: as for
/// `plasmid_host_set`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_compact(
    host: *mut plasmid_host,
    up_to: u64,
    version: *mut u64,
) -> plasmid_status {
    from_c!(Ref(host), Out(version));
    let up_to = Some(up_to).filter(|up_to| *up_to != PLASMID_ALL);
    change(host, version, |host| Ok(host.compact(up_to)?))
}

/// Leave the cluster. This empties the host's own map, and refuses writes to it until
/// `plasmid_host_renew`. The shared map is not affected.
///
/// `version` may be NULL. It receives the version of the departure. Other hosts learn of the
/// departure through gossip, so keep gossiping for a few seconds, until `plasmid_host_acked_by`
/// shows that some peers have this version.
///
/// Without a node, the departure persists across restarts. So do not leave if another process will
/// resume from this host's file.
///
/// A repeated call changes nothing, and succeeds with the same version. Other errors: as for
/// `plasmid_host_set`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_leave(
    host: *mut plasmid_host,
    version: *mut u64,
) -> plasmid_status {
    from_c!(Ref(host), Out(version));
    change(host, version, |host| Ok(host.leave()?))
}

/// Start a new generation, higher than any that the host has seen for its id. The host keeps its
/// entries and their versions.
///
/// This clears `PLASMID_CONFLICT` and `PLASMID_LEFT`, so the host accepts writes again. A conflict
/// also clears automatically once the other process has been silent for a minute. Call this to skip
/// the wait if you know that the other process has stopped. After `plasmid_host_leave`, the host
/// rejoins with an empty map.
///
/// `generation` may be NULL. It receives the new generation.
///
/// Errors:
/// - `PLASMID_LIMIT`: there is no higher generation.
/// - `PLASMID_CLOSED`, `PLASMID_STORE`: as for `plasmid_host_set`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_renew(
    host: *mut plasmid_host,
    generation: *mut u64,
) -> plasmid_status {
    from_c!(Ref(host), Out(generation));
    change(host, generation, |host| Ok(host.renew()?))
}

/// Evict a participant that is permanently gone. All hosts drop its map within a minute. If the
/// participant is in fact still running, it rejoins automatically with a new generation.
///
/// An eviction counts as a change to this host's own map. `version` may be NULL. It receives the
/// version of that change, or the map's current version if the participant was already evicted.
///
/// Errors:
/// - `PLASMID_NOT_FOUND`: the participant is unknown.
/// - `PLASMID_INVALID_ARGUMENT`: `participant` is the host's own id.
/// - The errors of `plasmid_host_set`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_evict(
    host: *mut plasmid_host,
    participant: *const c_void,
    participant_len: usize,
    version: *mut u64,
) -> plasmid_status {
    from_c!(Ref(host), Input(participant, participant_len), Out(version));
    change(host, version, |host| Ok(host.evict(participant.bytes()?)?))
}

/// Run periodic maintenance at `now_ms`, the Unix time in milliseconds. Call this about once a
/// second.
///
/// A host follows the system's clock, as long as `now_ms` lies in the last second of that clock.
/// Any other `now_ms` is a time of your own, and the host's time then stands still until the next
/// tick. So start the fake clock of a test at a fixed date.
///
/// Maintenance deletes expired keys, compacts the map, and evicts silent participants. A host with
/// a file also saves its copies of other maps periodically.
///
/// Use wall-clock time. With the time since boot, the host would refuse the shared keys of other
/// hosts as too far ahead (`plasmid_config_set_generation_ahead_ms`). If `now_ms` jumps backwards,
/// the host's clock continues from its previous value.
///
/// If the host has a file, the call can block on disk I/O, often for a few milliseconds. A relaxed
/// host blocks whenever it has changed since the last tick. If your program must not block, tick
/// from a separate thread.
///
/// Errors:
/// - `PLASMID_INVALID_ARGUMENT`: `now_ms` looks like seconds.
/// - `PLASMID_STORE`: this or an earlier write to the file failed. The clock is still set.
/// - `PLASMID_CLOSED`: the host is closed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_tick(host: *mut plasmid_host, now_ms: u64) -> plasmid_status {
    from_c!(Ref(host));
    host.call(|host| match own_time(host, now_ms)? {
        Some(now) => Ok(host.tick_at(now)?),
        None => Ok(host.tick()?),
    })
}

/// Converts the argument `now_ms`. Returns `None` if it is the time of the system.
pub(crate) fn own_time(host: &Host, now_ms: u64) -> Outcome<Option<Duration>> {
    let now = Duration::from_millis(now_ms);
    let system = UNIX_EPOCH.elapsed().unwrap_or_default();
    if system.checked_sub(now).is_some_and(|age| age <= Duration::from_secs(1)) {
        return Ok(None);
    }
    // A program may have another time base, so this refuses only today's time in seconds.
    if system.as_secs().abs_diff(now_ms) < 24 * 3600 && host.read(|host| host.is_too_early(now))? {
        let text = format!("now_ms is {now_ms}, which looks like seconds: pass milliseconds");
        return Err(Failure::invalid(text));
    }
    Ok(Some(now))
}

/// Runs `work` with write access to the host. Writes the resulting version or generation to `out`,
/// unless `out` is NULL.
pub(crate) fn change(
    host: Ref<'_, plasmid_host>,
    out: Out<u64>,
    work: impl FnOnce(&mut core::Host) -> Outcome<u64>,
) -> plasmid_status {
    host.call(|host| {
        let number = host.change(work)??;
        out.put_if_wanted(number);
        Ok(())
    })
}
