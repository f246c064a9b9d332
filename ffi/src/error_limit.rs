//! The details of an error about a limit.

use std::ffi::c_void;

use crate::boundary::{Out, from_c};
use crate::handle;
use crate::slice::plasmid_slice;
use crate::status::{
    PLASMID_INVALID_ARGUMENT, PLASMID_LIMIT, PLASMID_NOT_FOUND, PLASMID_OK, plasmid_status,
};

/// Get the limit of the latest `PLASMID_LIMIT` from a handle of any type. As with
/// `plasmid_error_text`, two threads that get this status from one handle may both read the later
/// limit.
///
/// `*name` is the name of the limit, such as `key_bytes`, or `total` if a total has overflowed. Its
/// bytes are static. `*value` is the refused value, or 0 if the host does not know it. `*max` is
/// the nearest allowed value: the maximum, or the minimum if the value is too small. Each of the
/// three may be NULL.
///
/// Returns `PLASMID_NOT_FOUND` if no call on this handle has returned `PLASMID_LIMIT`, or if peers
/// refuse a write for an unknown reason. This function changes no error text.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_error_limit(
    handle: *const c_void,
    name: *mut plasmid_slice,
    value: *mut u64,
    max: *mut u64,
) -> plasmid_status {
    from_c!(Out(name), Out(value), Out(max));
    // SAFETY: the C program passes a valid handle, as the header requires.
    let Ok(failure) = (unsafe { handle::latest_failure(handle, PLASMID_LIMIT) }) else {
        return PLASMID_INVALID_ARGUMENT;
    };
    let Some(limit) = failure.and_then(|failure| failure.limit) else {
        return PLASMID_NOT_FOUND;
    };
    name.put_if_wanted(plasmid_slice::lend(Some(limit.name.as_bytes())));
    value.put_if_wanted(limit.value);
    max.put_if_wanted(limit.max);
    PLASMID_OK
}
