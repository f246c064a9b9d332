//! Queries about one participant: its presence, generation, versions and liveness.

use std::ffi::c_void;
use std::time::Duration;

use plasmid::{Participant, Status};

use crate::boundary::{Input, Out, from_c};
use crate::handle::Ref;
use crate::host::plasmid_host;
use crate::read::{UNKNOWN_PARTICIPANT, or_not_found};
use crate::status::{Failure, Outcome, plasmid_status};

/// For `plasmid_host_participants`: all known participants, whether present or not.
pub const PLASMID_PARTICIPANT_ANY: u32 = 0;

/// The participant is present: it has neither left nor been evicted.
pub const PLASMID_PARTICIPANT_PRESENT: u32 = 1;

/// The participant has left (`plasmid_host_leave`), and its keys are gone.
pub const PLASMID_PARTICIPANT_LEFT: u32 = 2;

/// The participant was evicted (`plasmid_host_evict`), and its keys are gone.
pub const PLASMID_PARTICIPANT_EVICTED: u32 = 3;

/// Get the presence of a participant: `PLASMID_PARTICIPANT_PRESENT`, `PLASMID_PARTICIPANT_LEFT` or
/// `PLASMID_PARTICIPANT_EVICTED`. Treat an unknown value as not present.
///
/// Returns `PLASMID_NOT_FOUND` if the participant is unknown.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_presence(
    host: *const plasmid_host,
    participant: *const c_void,
    participant_len: usize,
    presence: *mut u32,
) -> plasmid_status {
    from_c!(Ref(host), Input(participant, participant_len), Out(presence));
    read(host, participant, presence, |participant| Ok(presence_of(participant)))
}

/// Returns the participant's status as a `PLASMID_PARTICIPANT_*` constant.
pub(crate) const fn presence_of(participant: Participant<'_>) -> u32 {
    match participant.presence() {
        Status::Present => PLASMID_PARTICIPANT_PRESENT,
        Status::Left => PLASMID_PARTICIPANT_LEFT,
        Status::Evicted => PLASMID_PARTICIPANT_EVICTED,
    }
}

/// Converts a `PLASMID_PARTICIPANT_*` constant into a filter. `None` matches every status.
pub(crate) fn presence_filter(presence: u32) -> Outcome<Option<Status>> {
    match presence {
        PLASMID_PARTICIPANT_ANY => Ok(None),
        PLASMID_PARTICIPANT_PRESENT => Ok(Some(Status::Present)),
        PLASMID_PARTICIPANT_LEFT => Ok(Some(Status::Left)),
        PLASMID_PARTICIPANT_EVICTED => Ok(Some(Status::Evicted)),
        _ => Err(Failure::invalid(format!(
            "presence is {presence}, but must be a PLASMID_PARTICIPANT_* constant"
        ))),
    }
}

/// Get the generation of a participant.
///
/// Returns `PLASMID_NOT_FOUND` if the participant is unknown.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_generation_of(
    host: *const plasmid_host,
    participant: *const c_void,
    participant_len: usize,
    generation: *mut u64,
) -> plasmid_status {
    from_c!(Ref(host), Input(participant, participant_len), Out(generation));
    read(host, participant, generation, |participant| Ok(participant.generation()))
}

/// Get the latest version in the host's copy of a participant's map. It is 0 if the participant has
/// not written anything, or was evicted.
///
/// Returns `PLASMID_NOT_FOUND` if the participant is unknown.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_max_version(
    host: *const plasmid_host,
    participant: *const c_void,
    participant_len: usize,
    version: *mut u64,
) -> plasmid_status {
    from_c!(Ref(host), Input(participant, participant_len), Out(version));
    read(host, participant, version, |participant| Ok(participant.max_version()))
}

/// Get the version up to which the host's copy of a participant's map is compacted. Replaced values
/// and tombstones up to that version have been removed.
///
/// Returns `PLASMID_NOT_FOUND` if the participant is unknown.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_compacted_version(
    host: *const plasmid_host,
    participant: *const c_void,
    participant_len: usize,
    version: *mut u64,
) -> plasmid_status {
    from_c!(Ref(host), Input(participant, participant_len), Out(version));
    read(host, participant, version, |participant| Ok(participant.compacted_version()))
}

/// Get the number of keys in a participant's map, not counting deleted keys.
///
/// Returns `PLASMID_NOT_FOUND` if the participant is unknown.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_key_count(
    host: *const plasmid_host,
    participant: *const c_void,
    participant_len: usize,
    count: *mut usize,
) -> plasmid_status {
    from_c!(Ref(host), Input(participant, participant_len), Out(count));
    read(host, participant, count, |participant| Ok(participant.len()))
}

/// Get the milliseconds since a participant was last known to be alive. The evidence is a message
/// from the participant, either to this host or to another host that reported it. The result is 0
/// for the host's own participant. Time advances only with `plasmid_host_tick`.
///
/// Such reports take several rounds to spread. In a cluster of N hosts, a live participant can
/// appear silent for up to N/2 rounds, and a new one may have no evidence at first.
///
/// Returns `PLASMID_NOT_FOUND` if the participant is unknown, has left or was evicted, if there is
/// no evidence yet, or if the host's clock has not been set.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_last_heard(
    host: *const plasmid_host,
    participant: *const c_void,
    participant_len: usize,
    ms: *mut u64,
) -> plasmid_status {
    from_c!(Ref(host), Input(participant, participant_len), Out(ms));
    read(host, participant, ms, |participant| {
        let heard = participant.last_heard().map(millis);
        or_not_found(heard, "there is no evidence that this participant is alive")
    })
}

/// Get the staleness of the host's copy of a participant's map: the milliseconds since the copy was
/// last known to be complete. Reads from the copy are out of date by at most this time. The result
/// is 0 for the host's own participant.
///
/// Returns `PLASMID_NOT_FOUND` if the participant is unknown, if the copy was never known to be
/// complete, or if the host's clock has not been set (`plasmid_host_tick`).
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_staleness(
    host: *const plasmid_host,
    participant: *const c_void,
    participant_len: usize,
    ms: *mut u64,
) -> plasmid_status {
    from_c!(Ref(host), Input(participant, participant_len), Out(ms));
    read(host, participant, ms, |participant| {
        let staleness = participant.staleness().map(millis);
        or_not_found(staleness, "this copy was never known to be complete")
    })
}

/// Get the version of this host's own map that `peer` has acknowledged. The peer has a change if
/// this is at least the version that `plasmid_host_set` returned for the change.
///
/// Acknowledgements travel in the peer's messages to this host, so they lag one round behind the
/// change.
///
/// Returns `PLASMID_NOT_FOUND` if the peer has not acknowledged any version since it last started.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_acked_version(
    host: *const plasmid_host,
    peer: *const c_void,
    peer_len: usize,
    version: *mut u64,
) -> plasmid_status {
    from_c!(Ref(host), Input(peer, peer_len), Out(version));
    host.read(|host| {
        let version = version.required()?;
        let acked = host.acked_version(peer.bytes()?);
        version.put(or_not_found(acked, "this peer has not acknowledged any version")?);
        Ok(())
    })
}

pub(crate) fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

/// Looks up `participant`, and writes the result of `read` to `out`.
fn read<T>(
    host: Ref<'_, plasmid_host>,
    participant: Input<'_>,
    out: Out<T>,
    read: impl FnOnce(Participant<'_>) -> Outcome<T>,
) -> plasmid_status {
    host.read(|host| {
        let out = out.required()?;
        out.put(read(or_not_found(host.participant(participant.bytes()?), UNKNOWN_PARTICIPANT)?)?);
        Ok(())
    })
}
