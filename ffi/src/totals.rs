//! Totals that outlive their writers.

use std::ffi::c_void;
use std::time::Duration;

use crate::boundary::{Input, Out, from_c};
use crate::handle::Ref;
use crate::host::plasmid_host;
use crate::live::{items_of_keys, plasmid_items};
use crate::status::plasmid_status;

/// Add `amount` to a total. This never waits for a peer. The total ends `ttl_ms` milliseconds after
/// its first add, and the `ttl_ms` of later adds is unused. `total` can be NULL. Otherwise it gets
/// the total that this host knows.
///
/// Returns `PLASMID_LIMIT` for an overflow, if `ttl_ms` is 0, if the prefix, the name and 17 more
/// bytes exceed `key_bytes`, and if a new total finds no room. Other errors: as for
/// `plasmid_host_set`.
#[must_use]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_total_add(
    host: *mut plasmid_host,
    prefix: *const c_void,
    prefix_len: usize,
    name: *const c_void,
    name_len: usize,
    amount: i64,
    ttl_ms: u64,
    total: *mut i64,
) -> plasmid_status {
    from_c!(Ref(host), Input(prefix, prefix_len), Input(name, name_len), Out(total));
    let ttl = Duration::from_millis(ttl_ms);
    host.call(|host| {
        total.put_if_wanted(host.add_to_total(prefix.bytes()?, name.bytes()?, amount, ttl)?);
        Ok(())
    })
}

/// Get a total, and the milliseconds until it ends. Both are 0 if there is none. `ttl_ms` can be
/// NULL.
///
/// Returns `PLASMID_LIMIT` if the adds of several hosts together exceed 64 bits.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_total_get(
    host: *const plasmid_host,
    prefix: *const c_void,
    prefix_len: usize,
    name: *const c_void,
    name_len: usize,
    total: *mut i64,
    ttl_ms: *mut u64,
) -> plasmid_status {
    from_c!(Ref(host), Input(prefix, prefix_len), Input(name, name_len), Out(total), Out(ttl_ms));
    host.call(|host| {
        let prefix = prefix.bytes()?;
        let name = name.bytes()?;
        let total = total.required()?;
        let (value, ttl) = host.read(|it| (it.total(prefix, name), it.total_ttl(prefix, name)))?;
        total.put(value.map_err(plasmid::Error::from)?);
        ttl_ms.put_if_wanted(ttl.unwrap_or_default().as_millis().try_into().unwrap_or(u64::MAX));
        Ok(())
    })
}

/// List the totals with a prefix, sorted by name. Each item has only a `key`, which is the name
/// without the prefix. Read `*items` with `plasmid_items_next`, and free it with
/// `plasmid_items_free`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_total_names(
    host: *const plasmid_host,
    prefix: *const c_void,
    prefix_len: usize,
    items: *mut *mut plasmid_items,
) -> plasmid_status {
    from_c!(Ref(host), Input(prefix, prefix_len), Out(items));
    host.create(items, |host| Ok(items_of_keys(host.totals(prefix.bytes()?).names()?)))
}

/// End a total now, at all hosts. An add that races with this may count or not.
///
/// Errors: `PLASMID_TIMED_OUT` until the node or gossiper is ready, and as for `plasmid_host_set`.
#[must_use]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_total_clear(
    host: *mut plasmid_host,
    prefix: *const c_void,
    prefix_len: usize,
    name: *const c_void,
    name_len: usize,
) -> plasmid_status {
    from_c!(Ref(host), Input(prefix, prefix_len), Input(name, name_len));
    host.call(|host| Ok(host.totals(prefix.bytes()?).clear(name.bytes()?)?))
}

/// End all totals that start with `prefix`. That takes one write, however many they are.
///
/// Errors: `PLASMID_TIMED_OUT` until the node or gossiper is ready, and as for `plasmid_host_set`.
#[must_use]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_total_clear_all(
    host: *mut plasmid_host,
    prefix: *const c_void,
    prefix_len: usize,
) -> plasmid_status {
    from_c!(Ref(host), Input(prefix, prefix_len));
    host.call(|host| Ok(host.totals(prefix.bytes()?).clear_all()?))
}
