//! `plasmid_host`: creating a host, and exchanging messages with peers.

use std::ffi::c_void;

use plasmid::{Answer, Error, Host, core};

use crate::boundary::{Buffer, CheckedBuffer, Input, Out, from_c};
use crate::config::{create_from_config, plasmid_config};
use crate::handle::{Concurrent, Inner, Ref, free, impl_handle, status_of};
use crate::status::{Outcome, plasmid_status};

/// The minimum budget (size limit) of a message, in bytes. A host with secrets needs 33 more.
pub const PLASMID_MIN_BUDGET: usize = 512;

/// The maximum length of a participant's id, in bytes.
pub const PLASMID_MAX_ID_BYTES: usize = 128;

// cbindgen cannot resolve constants from other crates, so the values above are literals.
const _: () = assert!(PLASMID_MIN_BUDGET == plasmid::MIN_BUDGET);
const _: () = assert!(PLASMID_MAX_ID_BYTES == plasmid::MAX_ID_BYTES);

/// The recommended budget (size limit) for datagrams, in bytes. Many networks drop larger ones. If
/// all hosts use this budget, it is also a sufficient size for receive buffers.
pub const PLASMID_DATAGRAM_BYTES: usize = 1200;

/// The state of one participant: its own map, copies of the maps of all other participants, and the
/// shared map. Only this host can write its own map. Every host can write the shared map.
///
/// A host is thread-safe. Reads run concurrently, except for `plasmid_changes_next`. An incoming
/// message locks the host only while its updates are applied. Handles that were created from a
/// host, such as streams, can outlive it.
pub struct plasmid_host {
    inner: Inner<Host>,
}
impl_handle!(plasmid_host, Host);

impl Concurrent for Host {}

impl Ref<'_, plasmid_host> {
    /// Runs `work` under the host's read lock. `work` must be quick, because it blocks writers.
    pub(crate) fn read(self, work: impl FnOnce(&core::Host) -> Outcome) -> plasmid_status {
        status_of(&self.try_compute(|host| host.read(work)?))
    }
}

/// Create a host without a node.
///
/// `id` identifies the host's participant. It must be 1 to `PLASMID_MAX_ID_BYTES` bytes long, and
/// unique in the cluster. `config` may be NULL, which selects the default options. If the config
/// has the path of an existing file (`plasmid_config_set_path`), this call reads the whole file and
/// resumes the host stored in it.
///
/// Free `*host` with `plasmid_host_free`, even on failure. `plasmid_host_error` has the error text.
///
/// Errors, none of which changes the file:
/// - The error of the first setter that failed on `config`, if any.
/// - `PLASMID_INVALID_ARGUMENT`: the config has an option of nodes or gossipers, such as `seeds`.
///   See `plasmid_gossiper_from_config`.
/// - `PLASMID_LIMIT`: the id or an option is out of range.
/// - `PLASMID_IN_USE`: another host has the file open.
/// - `PLASMID_STORE`: the file cannot be read or written.
/// - `PLASMID_FOREIGN`: the file belongs to another cluster or participant.
/// - `PLASMID_MALFORMED`: the file is corrupt, has a newer format, or is not a plasmid file.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_new(
    id: *const c_void,
    id_len: usize,
    config: *const plasmid_config,
    host: *mut *mut plasmid_host,
) -> plasmid_status {
    from_c!(Input(id, id_len), Ref(config), Out(host));
    create_from_config(config, host, |settings| Ok(settings.create_host(id.bytes()?)?))
}

/// Free a host. NULL is allowed.
///
/// This closes the host's file like `plasmid_host_close`, but ignores errors. If a node, stream,
/// exchange, gossiper, batch, receipt, notifier or reader of changes still refers to the host, the
/// file stays open until the last of them is freed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_free(host: *mut plasmid_host) {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { free(host) };
}

/// Copy the host's latest error text for `status` to `out`. Pass the status that the failed call
/// returned.
///
/// The text is one English sentence, and is not NUL-terminated. It is truncated if it does not fit;
/// 512 bytes are enough for most texts. It is empty if no call on this handle has returned
/// `status`.
///
/// The handle stores one text per status, so an error with a different status in another thread
/// does not overwrite it. Configs, nodes, batches, streams and exchanges have their own `_error`
/// functions.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_error(
    host: *const plasmid_host,
    status: plasmid_status,
    out: *mut c_void,
    out_cap: usize,
    out_len: *mut usize,
) -> plasmid_status {
    from_c!(Ref(host), Buffer(out, out_cap, out_len));
    host.copy_error(status, out)
}

/// Start a round by writing its first message to `out`. Send the message to any peer, which passes
/// it to `plasmid_host_receive` and sends the answer back. The host does not track the message, so
/// losing it is harmless.
///
/// `out_cap` is the budget: the maximum length of the message. Use `PLASMID_DATAGRAM_BYTES` for
/// datagrams. An update that exceeds the budget is sent in fragments over several rounds. For byte
/// streams such as TCP, use `plasmid_stream_new` instead.
///
/// Start a round with a random peer about once a second. To spread changes faster, also start
/// rounds with three random peers after every local or received change (`plasmid_host_changes`
/// reports both).
///
/// Errors:
/// - `PLASMID_BUFFER_TOO_SHORT`: the budget is below `PLASMID_MIN_BUDGET`.
/// - `PLASMID_CLOSED`: the host is closed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_initiate(
    host: *mut plasmid_host,
    out: *mut c_void,
    out_cap: usize,
    out_len: *mut usize,
) -> plasmid_status {
    from_c!(Ref(host), Buffer(out, out_cap, out_len));
    host.call(|host| {
        let out = out.check()?;
        let message = host.initiate(out.capacity);
        put_message(out, message)
    })
}

/// Process a message from a peer, and write the answer to `out`. If `*out_len` > 0, send the answer
/// back to that peer. Otherwise the round is over. A round has two to five messages, which may be
/// delayed, duplicated or reordered.
///
/// `out_cap` is the budget of the answer, as in `plasmid_host_initiate`. If it is 0, the host
/// applies the message without answering. `out` may overlap `data`. An empty message is ignored and
/// has no answer, so you can pass on every answer without checking its length.
///
/// `again` may be NULL. It receives 1 if the peer has more updates than fit in its message, and 0
/// otherwise. If it is 1, start another round with that peer immediately, and retry that round if
/// no answer arrives within a few round-trip times.
///
/// Errors, none of which changes the host's state:
/// - `PLASMID_MALFORMED`: `data` is not a valid message.
/// - `PLASMID_FOREIGN`: the message belongs to another cluster.
/// - `PLASMID_UNSEALED`, `PLASMID_UNKNOWN_SECRET`: the sender's secrets do not match.
/// - `PLASMID_LIMIT`: the message exceeds `plasmid_config_set_max_message_bytes`.
/// - `PLASMID_BUFFER_TOO_SHORT`: the budget is not 0, but below `PLASMID_MIN_BUDGET`.
/// - `PLASMID_CLOSED`: the host is closed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_receive(
    host: *mut plasmid_host,
    data: *const c_void,
    data_len: usize,
    out: *mut c_void,
    out_cap: usize,
    out_len: *mut usize,
    again: *mut u32,
) -> plasmid_status {
    from_c!(Ref(host), Input(data, data_len), Buffer(out, out_cap, out_len), Out(again));
    host.call(|host| {
        let out = out.check()?;
        let data = data.bytes()?;
        let answer =
            if data.is_empty() { Ok(Answer::default()) } else { host.receive(data, out.capacity) };
        let has_more = answer.as_ref().is_ok_and(|answer| answer.again);
        put_message(out, answer.map(|answer| answer.message.unwrap_or_default()))?;
        again.put_if_wanted(has_more.into());
        Ok(())
    })
}

/// Copies `message` to the buffer, or returns its error. A budget that is too small is reported as
/// a short buffer, with the required size in `*out_len`.
fn put_message(out: CheckedBuffer, message: Result<Vec<u8>, Error>) -> Outcome {
    match message {
        Ok(message) => out.put(&message),
        Err(Error::Host(core::Error::BudgetTooSmall { needed })) => Err(out.too_short(needed)),
        Err(error) => Err(error.into()),
    }
}
