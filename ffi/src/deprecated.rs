//! The names of the first release that have been replaced. They stay exported, so that programs
//! keep working. New programs do not need them.

use std::ffi::c_void;

use crate::boundary::{Out, from_c};
use crate::changes::plasmid_changes;
use crate::config::{plasmid_config, plasmid_config_set_compression};
use crate::handle::Ref;
use crate::host::plasmid_host;
use crate::iterate::{
    plasmid_entries, plasmid_host_entries, plasmid_host_history, plasmid_host_participants,
    plasmid_participants,
};
use crate::limits;
use crate::participant::{
    plasmid_host_compacted_version, plasmid_host_key_count, plasmid_host_presence,
};
use crate::read::plasmid_host_max_message_bytes;
use crate::status::plasmid_status;

/// Deprecated: use `plasmid_config_set_compression`.
#[deprecated(note = "use plasmid_config_set_compression")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_compress(
    config: *mut plasmid_config,
    compress: u32,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { plasmid_config_set_compression(config, compress) }
}

/// Deprecated: use `plasmid_config_set_max_key_bytes`.
#[deprecated(note = "use plasmid_config_set_max_key_bytes")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_key_bytes(
    config: *mut plasmid_config,
    limit: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { limits::plasmid_config_set_max_key_bytes(config, limit) }
}

/// Deprecated: use `plasmid_config_set_max_value_bytes`.
#[deprecated(note = "use plasmid_config_set_max_value_bytes")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_value_bytes(
    config: *mut plasmid_config,
    limit: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { limits::plasmid_config_set_max_value_bytes(config, limit) }
}

/// Deprecated: use `plasmid_config_set_max_message_bytes`.
#[deprecated(note = "use plasmid_config_set_max_message_bytes")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_message_bytes(
    config: *mut plasmid_config,
    limit: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { limits::plasmid_config_set_max_message_bytes(config, limit) }
}

/// Deprecated: use `plasmid_config_set_max_participants`.
#[deprecated(note = "use plasmid_config_set_max_participants")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_participants(
    config: *mut plasmid_config,
    limit: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { limits::plasmid_config_set_max_participants(config, limit) }
}

/// Deprecated: use `plasmid_config_set_max_keys_per_participant`.
#[deprecated(note = "use plasmid_config_set_max_keys_per_participant")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_keys_per_participant(
    config: *mut plasmid_config,
    limit: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { limits::plasmid_config_set_max_keys_per_participant(config, limit) }
}

/// Deprecated: use `plasmid_config_set_max_participant_bytes`.
#[deprecated(note = "use plasmid_config_set_max_participant_bytes")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_participant_bytes(
    config: *mut plasmid_config,
    limit: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { limits::plasmid_config_set_max_participant_bytes(config, limit) }
}

/// Deprecated: use `plasmid_config_set_max_state_bytes`.
#[deprecated(note = "use plasmid_config_set_max_state_bytes")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_state_bytes(
    config: *mut plasmid_config,
    limit: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { limits::plasmid_config_set_max_state_bytes(config, limit) }
}

/// Deprecated: use `plasmid_config_set_max_departed`.
#[deprecated(note = "use plasmid_config_set_max_departed")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_departed(
    config: *mut plasmid_config,
    limit: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { limits::plasmid_config_set_max_departed(config, limit) }
}

/// Deprecated: use `plasmid_config_set_max_fragment_bytes`.
#[deprecated(note = "use plasmid_config_set_max_fragment_bytes")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_fragment_bytes(
    config: *mut plasmid_config,
    limit: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { limits::plasmid_config_set_max_fragment_bytes(config, limit) }
}

/// Deprecated: use `plasmid_config_set_max_change_records`.
#[deprecated(note = "use plasmid_config_set_max_change_records")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_change_records(
    config: *mut plasmid_config,
    limit: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { limits::plasmid_config_set_max_change_records(config, limit) }
}

/// Deprecated: this has no effect, because a host does not remember deletions after compacting
/// them. A reader that missed such a deletion gets `PLASMID_CHANGE_REPLACE`.
#[deprecated(note = "remove the call: it has no effect")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_remembered_deletes(
    config: *mut plasmid_config,
    limit: u64,
) -> plasmid_status {
    let _ = limit;
    from_c!(Ref(config));
    config.set(|_| Ok(()))
}

/// Deprecated: use `plasmid_host_key_count`.
#[deprecated(note = "use plasmid_host_key_count")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_len(
    host: *const plasmid_host,
    participant: *const c_void,
    participant_len: usize,
    len: *mut usize,
) -> plasmid_status {
    // SAFETY: the C program passes valid pointers, as the header requires.
    unsafe { plasmid_host_key_count(host, participant, participant_len, len) }
}

/// Deprecated: use `plasmid_host_max_message_bytes`.
#[deprecated(note = "use plasmid_host_max_message_bytes")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_message_bytes(
    host: *const plasmid_host,
    bytes: *mut u64,
) -> plasmid_status {
    // SAFETY: the C program passes valid pointers, as the header requires.
    unsafe { plasmid_host_max_message_bytes(host, bytes) }
}

/// Deprecated: use `plasmid_host_presence`.
#[deprecated(note = "use plasmid_host_presence")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_status(
    host: *const plasmid_host,
    participant: *const c_void,
    participant_len: usize,
    status: *mut u32,
) -> plasmid_status {
    // SAFETY: the C program passes valid pointers, as the header requires.
    unsafe { plasmid_host_presence(host, participant, participant_len, status) }
}

/// Deprecated: use `plasmid_host_compacted_version`.
#[deprecated(note = "use plasmid_host_compacted_version")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_gc_version(
    host: *const plasmid_host,
    participant: *const c_void,
    participant_len: usize,
    version: *mut u64,
) -> plasmid_status {
    // SAFETY: the C program passes valid pointers, as the header requires.
    unsafe { plasmid_host_compacted_version(host, participant, participant_len, version) }
}

/// Deprecated: use `plasmid_host_participants`.
#[deprecated(note = "use plasmid_host_participants")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_participants_new(
    host: *const plasmid_host,
    status: u32,
    participants: *mut *mut plasmid_participants,
) -> plasmid_status {
    // SAFETY: the C program passes valid pointers, as the header requires.
    unsafe { plasmid_host_participants(host, status, participants) }
}

/// Deprecated: use `plasmid_host_entries`.
#[deprecated(note = "use plasmid_host_entries")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_entries_new(
    host: *const plasmid_host,
    participant: *const c_void,
    participant_len: usize,
    order: u32,
    entries: *mut *mut plasmid_entries,
) -> plasmid_status {
    // SAFETY: the C program passes valid pointers, as the header requires.
    unsafe { plasmid_host_entries(host, participant, participant_len, order, entries) }
}

/// Deprecated: use `plasmid_host_history`.
#[deprecated(note = "use plasmid_host_history")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_history_new(
    host: *const plasmid_host,
    participant: *const c_void,
    participant_len: usize,
    key: *const c_void,
    key_len: usize,
    entries: *mut *mut plasmid_entries,
) -> plasmid_status {
    // SAFETY: the C program passes valid pointers, as the header requires.
    unsafe { plasmid_host_history(host, participant, participant_len, key, key_len, entries) }
}

/// Deprecated: call `plasmid_changes_next` until it returns `PLASMID_NOT_FOUND`.
///
/// Set `*flag` to 1 if the reader has an unread change, and to 0 otherwise.
#[deprecated(note = "call plasmid_changes_next until it returns PLASMID_NOT_FOUND")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_changes_more(
    changes: *const plasmid_changes,
    flag: *mut u32,
) -> plasmid_status {
    from_c!(Ref(changes), Out(flag));
    changes.get(flag, |mut reader| Ok(reader.has_next()?.into()))
}
