//! Iterators over participants, over the entries of one participant, and over the values of a key.

use std::collections::BTreeMap;
use std::ffi::c_void;
use std::ops::Range;
use std::sync::Mutex;

use plasmid::{Participant, Update};

use crate::boundary::{Input, Out, from_c};
use crate::handle::{Inner, Ref, free, impl_handle};
use crate::host::plasmid_host;
use crate::participant::{millis, presence_filter, presence_of};
use crate::read::{UNKNOWN_PARTICIPANT, or_not_found};
use crate::rows::Rows;
use crate::slice::plasmid_slice;
use crate::status::{Failure, Outcome, plasmid_status};

/// For `plasmid_host_entries`: the current value of each key, sorted by key.
pub const PLASMID_BY_KEY: u32 = 0;

/// For `plasmid_host_entries`: all stored changes, including replaced values and deletions, oldest
/// first. The changes of a batch share one version, and are sorted by key.
pub const PLASMID_BY_VERSION: u32 = 1;

/// An iterator over participants. Later changes to the host do not affect it.
pub struct plasmid_participants {
    inner: Inner<Mutex<Rows<ParticipantRow>>>,
}
impl_handle!(plasmid_participants, Mutex<Rows<ParticipantRow>>);

pub(crate) struct ParticipantRow {
    id: Range<usize>,
    presence: u32,
    last_heard_ms: u64,
}

/// An iterator over each participant's value for one key. Later changes to the host do not affect
/// it.
pub struct plasmid_values {
    inner: Inner<Mutex<Rows<[Range<usize>; 2]>>>,
}
impl_handle!(plasmid_values, Mutex<Rows<[Range<usize>; 2]>>);

/// An iterator over entries of one participant or of the shared map. Later changes to the host do
/// not affect it.
pub struct plasmid_entries {
    inner: Inner<Mutex<Rows<EntryRow>>>,
}
impl_handle!(plasmid_entries, Mutex<Rows<EntryRow>>);

pub(crate) struct EntryRow {
    key: Range<usize>,
    /// `None` if the key was deleted.
    value: Option<Range<usize>>,
    version: u64,
}

/// One participant, as returned by `plasmid_participants_next`.
#[repr(C)]
pub struct plasmid_participant {
    /// The id of the participant.
    pub id: plasmid_slice,
    /// `PLASMID_PARTICIPANT_PRESENT`, `PLASMID_PARTICIPANT_LEFT` or `PLASMID_PARTICIPANT_EVICTED`.
    /// Treat an unknown value as not present.
    pub presence: u32,
    /// The milliseconds since the participant was last known to be alive, or `UINT64_MAX` if
    /// unknown. See `plasmid_host_last_heard`.
    pub last_heard_ms: u64,
}

/// One participant's value for a key, as returned by `plasmid_values_next`.
#[repr(C)]
pub struct plasmid_value {
    /// The id of the participant.
    pub participant: plasmid_slice,
    /// The value.
    pub value: plasmid_slice,
}

/// One value or deletion of a key, as returned by `plasmid_entries_next`.
#[repr(C)]
pub struct plasmid_entry {
    /// The key.
    pub key: plasmid_slice,
    /// The value. If the key was deleted, `value.data` is NULL.
    pub value: plasmid_slice,
    /// The version of this change.
    pub version: u64,
}

/// Create an iterator over the known participants, including the host's own, sorted bytewise by id.
/// A host discovers another participant through gossip, and only after that participant's first
/// write.
///
/// `presence` filters the result: `PLASMID_PARTICIPANT_PRESENT` (the usual choice),
/// `PLASMID_PARTICIPANT_LEFT`, `PLASMID_PARTICIPANT_EVICTED` or `PLASMID_PARTICIPANT_ANY`.
///
/// Free `*participants` with `plasmid_participants_free`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_participants(
    host: *const plasmid_host,
    presence: u32,
    participants: *mut *mut plasmid_participants,
) -> plasmid_status {
    from_c!(Ref(host), Out(participants));
    host.create(participants, |host| {
        let presence = presence_filter(presence)?;
        let mut rows = Rows::new();
        for participant in host.view()?.participants() {
            if presence.is_none_or(|presence| presence == participant.status()) {
                let id = rows.copy(participant.id());
                let last_heard_ms = participant.last_heard().map_or(u64::MAX, millis);
                rows.push(ParticipantRow { id, presence: presence_of(participant), last_heard_ms });
            }
        }
        Ok(Mutex::new(rows))
    })
}

/// Get the next participant. Its id stays valid until the next call on this iterator.
///
/// Returns `PLASMID_NOT_FOUND` at the end.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_participants_next(
    participants: *mut plasmid_participants,
    participant: *mut plasmid_participant,
) -> plasmid_status {
    from_c!(Ref(participants), Out(participant));
    participants.get(participant, |mut participants| {
        let (next, bytes) = participants.next().ok_or_else(exhausted)?;
        Ok(plasmid_participant {
            id: plasmid_slice::lend(Some(&bytes[next.id.clone()])),
            presence: next.presence,
            last_heard_ms: next.last_heard_ms,
        })
    })
}

/// Free an iterator over participants. NULL is allowed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_participants_free(participants: *mut plasmid_participants) {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { free(participants) };
}

/// Create an iterator over the current value of `key` in every participant's map, sorted by
/// participant id. Participants without the key are skipped. The host's own map is included. So are
/// the maps of failed participants, until they are evicted (`plasmid_config_set_evict_after_ms`).
///
/// Free `*values` with `plasmid_values_free`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_get_from_all(
    host: *const plasmid_host,
    key: *const c_void,
    key_len: usize,
    values: *mut *mut plasmid_values,
) -> plasmid_status {
    from_c!(Ref(host), Input(key, key_len), Out(values));
    host.create(values, |host| Ok(value_rows(host.get_from_all(key.bytes()?)?)))
}

/// Like `plasmid_host_get_from_all`, but skip the members that are suspect, failed or stopped.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_get_from_alive(
    host: *const plasmid_host,
    key: *const c_void,
    key_len: usize,
    values: *mut *mut plasmid_values,
) -> plasmid_status {
    from_c!(Ref(host), Input(key, key_len), Out(values));
    host.create(values, |host| Ok(value_rows(host.get_from_alive(key.bytes()?)?)))
}

/// Copies ids and values into the rows of a `plasmid_values` iterator.
fn value_rows(values: BTreeMap<Vec<u8>, Vec<u8>>) -> Mutex<Rows<[Range<usize>; 2]>> {
    let mut rows = Rows::new();
    for (participant, value) in values {
        let row = [rows.copy(&participant), rows.copy(&value)];
        rows.push(row);
    }
    Mutex::new(rows)
}

/// Get the next value, and the id of its participant. Both stay valid until the next call on this
/// iterator.
///
/// Returns `PLASMID_NOT_FOUND` at the end.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_values_next(
    values: *mut plasmid_values,
    value: *mut plasmid_value,
) -> plasmid_status {
    from_c!(Ref(values), Out(value));
    values.get(value, |mut values| {
        let (next, bytes) = values.next().ok_or_else(exhausted)?;
        let [participant, value] =
            next.clone().map(|range| plasmid_slice::lend(Some(&bytes[range])));
        Ok(plasmid_value { participant, value })
    })
}

/// Free an iterator over values. NULL is allowed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_values_free(values: *mut plasmid_values) {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { free(values) };
}

/// Create an iterator over a participant's entries. `order` is `PLASMID_BY_KEY` or
/// `PLASMID_BY_VERSION`. Free `*entries` with `plasmid_entries_free`.
///
/// This copies the entries, which takes about a millisecond per 10,000 keys but does not block
/// other threads. To read only the changed keys, use `plasmid_host_changes`.
///
/// Returns `PLASMID_NOT_FOUND` if the participant is unknown.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_entries(
    host: *const plasmid_host,
    participant: *const c_void,
    participant_len: usize,
    order: u32,
    entries: *mut *mut plasmid_entries,
) -> plasmid_status {
    from_c!(Ref(host), Input(participant, participant_len), Out(entries));
    iterate(host, participant, entries, |participant| match order {
        PLASMID_BY_KEY => Ok(participant.entries()),
        PLASMID_BY_VERSION => Ok(participant.updates().collect()),
        _ => Err(Failure::invalid(format!(
            "order is {order}, but must be PLASMID_BY_KEY or PLASMID_BY_VERSION"
        ))),
    })
}

/// Create an iterator over all stored values and deletions of a participant's key, newest first.
/// The iterator is empty if there are none. Free `*entries` with `plasmid_entries_free`.
///
/// Returns `PLASMID_NOT_FOUND` if the participant is unknown.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_history(
    host: *const plasmid_host,
    participant: *const c_void,
    participant_len: usize,
    key: *const c_void,
    key_len: usize,
    entries: *mut *mut plasmid_entries,
) -> plasmid_status {
    from_c!(Ref(host), Input(participant, participant_len), Input(key, key_len), Out(entries));
    iterate(host, participant, entries, |participant| Ok(participant.history(key.bytes()?)))
}

/// Get the next entry. Its bytes stay valid until the next call on this iterator.
///
/// Returns `PLASMID_NOT_FOUND` at the end.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_entries_next(
    entries: *mut plasmid_entries,
    entry: *mut plasmid_entry,
) -> plasmid_status {
    from_c!(Ref(entries), Out(entry));
    entries.get(entry, |mut entries| {
        let (next, bytes) = entries.next().ok_or_else(exhausted)?;
        Ok(plasmid_entry {
            key: plasmid_slice::lend(Some(&bytes[next.key.clone()])),
            value: plasmid_slice::lend(next.value.clone().map(|value| &bytes[value])),
            version: next.version,
        })
    })
}

/// Free an iterator over entries. NULL is allowed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_entries_free(entries: *mut plasmid_entries) {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { free(entries) };
}

/// Looks up `participant`, and creates an iterator over the updates that `read` selects from it.
fn iterate(
    host: Ref<'_, plasmid_host>,
    participant: Input<'_>,
    out: Out<*mut plasmid_entries>,
    read: impl for<'a> FnOnce(Participant<'a>) -> Outcome<Vec<Update<'a>>>,
) -> plasmid_status {
    host.create(out, |host| {
        // Copying can be slow, so read from a view instead of holding the host's lock.
        let view = host.view()?;
        let participant =
            or_not_found(view.participant(participant.bytes()?), UNKNOWN_PARTICIPANT)?;
        Ok(entry_rows(read(participant)?))
    })
}

/// Copies `updates` into the rows of a `plasmid_entries` iterator.
pub(crate) fn entry_rows(updates: Vec<Update<'_>>) -> Mutex<Rows<EntryRow>> {
    let mut entries = Rows::new();
    for Update { key, value, version, .. } in updates {
        let key = entries.copy(key);
        let value = value.map(|value| entries.copy(value));
        entries.push(EntryRow { key, value, version });
    }
    Mutex::new(entries)
}

/// The error that an exhausted iterator returns.
pub(crate) fn exhausted() -> Failure {
    Failure::not_found("there are no more items")
}
