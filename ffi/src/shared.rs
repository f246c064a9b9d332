//! The shared map: the keys that every host can write.

use std::ffi::c_void;
use std::time::Duration;

use plasmid::core;

use crate::boundary::{Buffer, Input, Out, from_c};
use crate::handle::Ref;
use crate::host::plasmid_host;
use crate::iterate::{entry_rows, plasmid_entries};
use crate::read::{or_not_found, read_number};
use crate::status::{Outcome, plasmid_status};
use crate::write::change;

/// Set a key in the shared map. Every host can write every shared key, and a value remains after
/// its writer leaves. Use the shared map for data that belongs to no single process, such as
/// feature flags.
///
/// `key` must be 1 to 128 bytes long. `version` may be NULL. It receives the version of this write.
/// If the host has a file, the call blocks on disk I/O like `plasmid_host_set`.
///
/// The last writer wins, according to the hosts' clocks. A write always wins over the writes that
/// its host has already seen. After concurrent writes, all hosts agree on the same winner. There
/// are no locks and no compare-and-set.
///
/// A host without a file starts with an empty shared map, until it has synced with a peer. So do
/// not write default values at startup: they would overwrite the cluster's current values.
///
/// Errors:
/// - `PLASMID_LIMIT`: the key is empty, or a limit such as `plasmid_config_set_max_shared_keys`
///   would be exceeded.
/// - `PLASMID_CLOSED`, `PLASMID_STORE`: as for `plasmid_host_set`.
#[must_use]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_shared_set(
    host: *mut plasmid_host,
    key: *const c_void,
    key_len: usize,
    value: *const c_void,
    value_len: usize,
    version: *mut u64,
) -> plasmid_status {
    from_c!(Ref(host), Input(key, key_len), Input(value, value_len), Out(version));
    change(host, version, |host| Ok(host.set_shared(key.bytes()?, value.bytes()?, None)?))
}

/// Set a key in the shared map that expires after `ttl_ms` milliseconds. Use this for short-lived
/// keys. Each host hides the value when its own clock reaches the deadline. A later write to the
/// key replaces both the value and the deadline.
///
/// `version` and errors: as for `plasmid_shared_set`.
#[must_use]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_shared_set_expiring(
    host: *mut plasmid_host,
    key: *const c_void,
    key_len: usize,
    value: *const c_void,
    value_len: usize,
    ttl_ms: u64,
    version: *mut u64,
) -> plasmid_status {
    let ttl = Some(Duration::from_millis(ttl_ms));
    from_c!(Ref(host), Input(key, key_len), Input(value, value_len), Out(version));
    change(host, version, |host| Ok(host.set_shared(key.bytes()?, value.bytes()?, ttl)?))
}

/// Delete a key from the shared map, at all hosts. The host of a node writes the deletion even if
/// the key has no value here, because the value may not have arrived yet. Another host then changes
/// nothing.
///
/// A host that returns with a value whose deletion it has missed hides that value. See "Old state"
/// in docs/keys.md.
///
/// `version` may be NULL. It receives the version of the deletion, or 0 if the key had no value.
///
/// Errors: as for `plasmid_shared_set`.
#[must_use]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_shared_delete(
    host: *mut plasmid_host,
    key: *const c_void,
    key_len: usize,
    version: *mut u64,
) -> plasmid_status {
    from_c!(Ref(host), Input(key, key_len), Out(version));
    change(host, version, |host| Ok(host.delete_shared(key.bytes()?)?.unwrap_or(0)))
}

/// Copy the value of a key in the shared map to `out`.
///
/// Returns `PLASMID_NOT_FOUND` if the key has no value.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_shared_get(
    host: *const plasmid_host,
    key: *const c_void,
    key_len: usize,
    out: *mut c_void,
    out_cap: usize,
    out_len: *mut usize,
) -> plasmid_status {
    from_c!(Ref(host), Input(key, key_len), Buffer(out, out_cap, out_len));
    host.read(|host| {
        let out = out.check()?;
        out.put(or_not_found(host.view().get_shared(key.bytes()?), NO_SHARED_VALUE)?)
    })
}

/// Get the milliseconds until the value of a shared key expires, or `UINT64_MAX` if it has no TTL.
///
/// Returns `PLASMID_NOT_FOUND` if the key has no value.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_shared_ttl(
    host: *const plasmid_host,
    key: *const c_void,
    key_len: usize,
    ttl_ms: *mut u64,
) -> plasmid_status {
    from_c!(Ref(host), Input(key, key_len), Out(ttl_ms));
    host.read(|host| {
        let ttl_ms = ttl_ms.required()?;
        let found = host.view().shared_ttl_ms(key.bytes()?);
        ttl_ms.put(or_not_found(found, NO_SHARED_VALUE)?.unwrap_or(u64::MAX));
        Ok(())
    })
}

pub(crate) const NO_SHARED_VALUE: &str = "the shared key has no value";

/// Create an iterator over the keys and values of the shared map, sorted by key.
///
/// Like `plasmid_host_entries`, this copies the entries. Read them with `plasmid_entries_next`, and
/// free `*entries` with `plasmid_entries_free`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_shared_entries(
    host: *const plasmid_host,
    entries: *mut *mut plasmid_entries,
) -> plasmid_status {
    from_c!(Ref(host), Out(entries));
    // Copying can be slow, so read from a view instead of holding the host's lock.
    host.create(entries, |host| Ok(entry_rows(host.view()?.shared_entries())))
}

/// Get the number of keys in the shared map, not counting deleted or expired keys.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_shared_key_count(
    host: *const plasmid_host,
    count: *mut usize,
) -> plasmid_status {
    from_c!(Ref(host), Out(count));
    host.get(count, |host| Ok(host.shared().len()?))
}

/// Get the number of live keys that this host has forgotten, because 65,536 writes from a clock
/// that is ahead have ended their TTLs.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_shared_dropped(
    host: *const plasmid_host,
    count: *mut u64,
) -> plasmid_status {
    // SAFETY: the C program passes valid pointers, as the header requires.
    unsafe { read_number(host, Out::new("count", count), core::Host::shared_dropped) }
}

/// Get the number of times that a write to the shared map was refused because the writer's clock
/// was too far ahead. This counts both writes that this host refused and writes of this host that a
/// peer refused. One write can be counted several times.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_shared_refusals(
    host: *const plasmid_host,
    count: *mut u64,
) -> plasmid_status {
    // SAFETY: the C program passes valid pointers, as the header requires.
    unsafe { read_number(host, Out::new("count", count), core::Host::shared_refusals) }
}

/// Copy a description of the latest refused write to `out` (see `plasmid_shared_refusals`). It
/// names the writer whose clock is wrong, and explains how to fix the problem.
///
/// Returns `PLASMID_NOT_FOUND` if no write has been refused.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_shared_last_refusal(
    host: *const plasmid_host,
    out: *mut c_void,
    out_cap: usize,
    out_len: *mut usize,
) -> plasmid_status {
    from_c!(Ref(host), Buffer(out, out_cap, out_len));
    host.read(|host| out.check()?.put(last_refusal(host)?.as_bytes()))
}

pub(crate) fn last_refusal(host: &core::Host) -> Outcome<String> {
    let refusal = or_not_found(host.last_shared_refusal(), "no write of a shared key was refused")?;
    Ok(refusal.to_string())
}
