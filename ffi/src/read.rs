//! Reading the values and counters of a host.

use std::ffi::c_void;

use plasmid::core;

use crate::boundary::{Buffer, Input, Out, from_c};
use crate::handle::Ref;
use crate::host::plasmid_host;
use crate::snapshot::plasmid_bytes;
use crate::status::{Failure, Outcome, plasmid_status};

/// Copy the value of a key in the host's own map to `out`.
///
/// Returns `PLASMID_NOT_FOUND` if the key has no value.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_get(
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
        out.put(or_not_found(host.get(key.bytes()?), NO_VALUE)?)
    })
}

/// Copy the value of a participant's key to `out`. This reads the host's local copy, which can lag
/// behind the owner. `participant` may be the host's own id. For values of unknown length, see
/// `plasmid_host_get_bytes_from`.
///
/// Returns `PLASMID_NOT_FOUND` if the participant is unknown, or if the key has no value.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_get_from(
    host: *const plasmid_host,
    participant: *const c_void,
    participant_len: usize,
    key: *const c_void,
    key_len: usize,
    out: *mut c_void,
    out_cap: usize,
    out_len: *mut usize,
) -> plasmid_status {
    from_c!(Ref(host), Input(participant, participant_len), Input(key, key_len));
    from_c!(Buffer(out, out_cap, out_len));
    host.read(|host| {
        let out = out.check()?;
        let participant = participant.bytes()?;
        let key = key.bytes()?;
        let participant = or_not_found(host.participant(participant), UNKNOWN_PARTICIPANT)?;
        out.put(or_not_found(participant.get(key), NO_VALUE)?)
    })
}

/// Like `plasmid_host_get_from`, but copy the value to a buffer that the library allocates, so that
/// you need not know its length in advance.
///
/// Access `*value` with `plasmid_bytes_data`, and free it with `plasmid_bytes_free`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_get_bytes_from(
    host: *const plasmid_host,
    participant: *const c_void,
    participant_len: usize,
    key: *const c_void,
    key_len: usize,
    value: *mut *mut plasmid_bytes,
) -> plasmid_status {
    from_c!(Ref(host), Input(participant, participant_len), Input(key, key_len), Out(value));
    host.create(value, |host| {
        or_not_found(
            host.get_from(participant.bytes()?, key.bytes()?)?,
            "the host knows no such participant or key",
        )
    })
}

/// Copy the id of the host's own participant to `out`.
///
/// A node's default id can gain a suffix until `plasmid_node_wait_ready` returns. Later, it changes
/// only if a running member turns out to have the same one.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_id(
    host: *const plasmid_host,
    out: *mut c_void,
    out_cap: usize,
    out_len: *mut usize,
) -> plasmid_status {
    from_c!(Ref(host), Buffer(out, out_cap, out_len));
    host.read(|host| out.check()?.put(host.id()))
}

/// Get the generation of the host's own participant.
///
/// It increases after `plasmid_host_renew`, after another host has evicted the participant, and
/// when the host detects that another process has written under its id.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_generation(
    host: *const plasmid_host,
    generation: *mut u64,
) -> plasmid_status {
    // SAFETY: the C program passes valid pointers, as the header requires.
    unsafe { read_number(host, Out::new("generation", generation), core::Host::generation) }
}

/// Get the maximum length of a message, in bytes (`plasmid_config_set_max_message_bytes`). Larger
/// budgets are capped to this length.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_max_message_bytes(
    host: *const plasmid_host,
    bytes: *mut u64,
) -> plasmid_status {
    // SAFETY: the C program passes valid pointers, as the header requires.
    unsafe {
        read_number(host, Out::new("bytes", bytes), |host| host.config().limits.message_bytes)
    }
}

/// Get the budget that the host's latest answer would have needed to carry its largest update
/// whole, or 0 if no update exceeded the budget. An update that exceeds the budget is sent in
/// fragments over several rounds.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_room_needed(
    host: *const plasmid_host,
    bytes: *mut usize,
) -> plasmid_status {
    // SAFETY: the C program passes valid pointers, as the header requires.
    unsafe { read_number(host, Out::new("bytes", bytes), core::Host::room_needed) }
}

/// Get the milliseconds to wait before the next write, so that rounds in datagrams keep up. They
/// count from the last `plasmid_host_tick`. This is only advice: the host refuses no write.
///
/// The result is 0 unless the option `writes_per_minute` has turned on flow control.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_write_delay(
    host: *const plasmid_host,
    ms: *mut u64,
) -> plasmid_status {
    // SAFETY: the C program passes valid pointers, as the header requires.
    unsafe { read_number(host, Out::new("ms", ms), |host| host.write_delay().as_millis() as u64) }
}

/// Get the number of received messages that revealed another process using this host's id.
///
/// A few can be caused by an earlier process with the same id. If the count keeps growing, two
/// running processes share the id, and writes fail with `PLASMID_CONFLICT` in one of them.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_conflicts(
    host: *const plasmid_host,
    count: *mut u64,
) -> plasmid_status {
    // SAFETY: the C program passes valid pointers, as the header requires.
    unsafe { read_number(host, Out::new("count", count), core::Host::conflicts) }
}

/// Get the number of peers that have acknowledged this host's own map up to at least `version`,
/// such as a version from `plasmid_host_set` or `plasmid_host_leave`.
///
/// Acknowledgements travel in the peers' messages to this host, so they lag one round behind the
/// change. Peers that have left or were evicted do not count.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_acked_by(
    host: *const plasmid_host,
    version: u64,
    count: *mut u64,
) -> plasmid_status {
    // SAFETY: the C program passes valid pointers, as the header requires.
    unsafe { read_number(host, Out::new("count", count), |host| host.acked_by(version)) }
}

/// Get the number of times that the host could not apply received updates, of a participant or of
/// the shared map, because earlier updates were missing or a limit was reached. The host requests
/// skipped updates again.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_skipped(
    host: *const plasmid_host,
    count: *mut u64,
) -> plasmid_status {
    // SAFETY: the C program passes valid pointers, as the header requires.
    unsafe { read_number(host, Out::new("count", count), core::Host::skipped) }
}

/// Get the number of departed (left or evicted) participants that the host has forgotten to stay
/// within `plasmid_config_set_max_departed`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_forgotten(
    host: *const plasmid_host,
    count: *mut u64,
) -> plasmid_status {
    // SAFETY: the C program passes valid pointers, as the header requires.
    unsafe { read_number(host, Out::new("count", count), |host| host.view().forgotten()) }
}

pub(crate) const NO_VALUE: &str = "the key has no value";
pub(crate) const UNKNOWN_PARTICIPANT: &str = "the host does not know this participant";

/// Converts `None` into `PLASMID_NOT_FOUND` with the error text `otherwise`.
pub(crate) fn or_not_found<T>(value: Option<T>, otherwise: &'static str) -> Outcome<T> {
    value.ok_or_else(|| Failure::not_found(otherwise))
}

/// Calls the getter `read` on the host, and writes the result to `out`.
///
/// # Safety
///
/// `host` must meet the requirements of [`Ref::new`].
pub(crate) unsafe fn read_number<T>(
    host: *const plasmid_host,
    out: Out<T>,
    read: impl FnOnce(&core::Host) -> T,
) -> plasmid_status {
    // SAFETY: the caller guarantees that `host` is NULL or a valid handle.
    let host = unsafe { Ref::new(host) };
    host.read(|host| {
        out.required()?.put(read(host));
        Ok(())
    })
}
