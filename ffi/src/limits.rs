//! The setters for the resource limits in `plasmid_config`.

use crate::config::{plasmid_config, set};
use crate::status::plasmid_status;

/// Set the maximum length of a key, in bytes: 1 to 65,535. Default: 1,024.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_max_key_bytes(
    config: *mut plasmid_config,
    limit: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { set(config, "key_bytes", limit) }
}

/// Set the maximum length of a value, in bytes: up to 256 MiB. Default: 1 MiB.
///
/// A value that does not fit in one message is sent in fragments.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_max_value_bytes(
    config: *mut plasmid_config,
    limit: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { set(config, "value_bytes", limit) }
}

/// Set the maximum length of a message, in bytes: 512 to 256 MiB. Default: 16 MiB.
///
/// This bounds the memory that one message from a peer can use. It does not apply to messages on
/// streams. It is also the maximum size of an update, where a batch counts as one update.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_max_message_bytes(
    config: *mut plasmid_config,
    limit: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { set(config, "message_bytes", limit) }
}

/// Set the maximum number of present participants, including this host: 1 to 2^32 - 1.
/// Default: 65,536.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_max_participants(
    config: *mut plasmid_config,
    limit: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { set(config, "participants", limit) }
}

/// Set the maximum number of keys per participant: 1 to 2^31 - 1. Default: 131,072.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_max_keys_per_participant(
    config: *mut plasmid_config,
    limit: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { set(config, "keys_per_participant", limit) }
}

/// Set the maximum memory for one participant's updates, including replaced values, in bytes: up to
/// 1 GiB. Default: 256 MiB.
///
/// An update uses about 35 bytes in addition to its key and value. Deleting an existing key is
/// allowed even at the limit.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_max_participant_bytes(
    config: *mut plasmid_config,
    limit: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { set(config, "participant_bytes", limit) }
}

/// Set the maximum total memory for the copies of other participants' maps and the shared map, in
/// bytes. Default: 1 GiB.
///
/// The host's own map does not count, so peers cannot use up the space for the host's own writes.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_max_state_bytes(
    config: *mut plasmid_config,
    limit: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { set(config, "state_bytes", limit) }
}

/// Set the maximum number of departed (left or evicted) participants that the host remembers: up to
/// 2^32 - 1. Default: 16,384.
///
/// While the host remembers a departure, a peer with an outdated copy cannot bring the participant
/// back. Beyond the limit, the host forgets the participants with the lowest generations: see
/// `plasmid_host_forgotten`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_max_departed(
    config: *mut plasmid_config,
    limit: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { set(config, "departed", limit) }
}

/// Set the maximum total memory for reassembling updates that arrive in fragments, in bytes.
/// Default: 64 MiB.
///
/// A fragment that would exceed the limit is dropped, counted in `plasmid_host_skipped`, and sent
/// again later.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_max_fragment_bytes(
    config: *mut plasmid_config,
    limit: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { set(config, "fragment_bytes", limit) }
}

/// Set the maximum number of keys in the shared map, not counting expiring keys. Default: 65,536.
///
/// Every host stores the whole shared map, so a program that keeps adding keys could otherwise
/// exhaust the memory of all hosts.
///
/// The limit only stops this host from adding keys. Existing keys can still be set, and keys from
/// other hosts are accepted up to `plasmid_config_set_max_state_bytes`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_max_shared_keys(
    config: *mut plasmid_config,
    limit: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { set(config, "shared_keys", limit) }
}

/// Set the number of recent changes that the host tracks for `plasmid_host_changes`: up to
/// 2^32 - 1. Each uses about 40 bytes. Default: 65,536.
///
/// A reader that falls further behind gets `PLASMID_CHANGE_REPLACE`, followed by all keys, for each
/// participant that has changed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_max_change_records(
    config: *mut plasmid_config,
    limit: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { set(config, "change_records", limit) }
}
