//! `plasmid_stream`: the initiator's end of a byte stream.

use std::ffi::c_void;
use std::sync::Mutex;

use plasmid::{Host, Mode, Rounds, Stream};

use crate::boundary::{Buffer, Input, Out, from_c};
use crate::handle::{Inner, Ref, free, impl_handle};
use crate::host::plasmid_host;
use crate::status::{Failure, Outcome, plasmid_status};

/// One-way sync: only the initiator receives updates.
pub const PLASMID_PULL: u32 = 0;

/// Two-way sync: both hosts receive updates.
pub const PLASMID_PUSH_PULL: u32 = 1;

/// The initiator's end of a connection, such as a TCP connection. The other end is a
/// `plasmid_exchange`.
///
/// A round on a stream continues until the initiator has received all state that the responder had
/// when the round started. With `PLASMID_PUSH_PULL`, this applies in both directions.
///
/// A stream does no I/O. Write the output of `plasmid_stream_transmit` to the connection, and pass
/// incoming bytes to `plasmid_stream_receive`. Each connection needs its own stream. Only one
/// thread at a time can use a stream. A concurrent call returns `PLASMID_BUSY`.
pub struct plasmid_stream {
    inner: Inner<Mutex<StreamState>>,
}
impl_handle!(plasmid_stream, Mutex<StreamState>);

pub(crate) struct StreamState {
    pub(crate) host: Host,
    stream: Stream,
    rounds: Rounds,
    /// Whether the stream has been used, after which its mode cannot change.
    is_started: bool,
    /// Whether pushes are enabled. A change of the mode replaces `stream`, and must keep them.
    has_push: bool,
}

/// Converts the C argument `one_round`, which must be 0 or 1.
pub(crate) fn rounds(one_round: u32) -> Outcome<Rounds> {
    match one_round {
        0 => Ok(Rounds::Many),
        1 => Ok(Rounds::One),
        _ => Err(Failure::invalid(format!("one_round is {one_round}, but must be 0 or 1"))),
    }
}

/// Refuses pushes on a connection with one round, where they would have no effect.
pub(crate) fn check_push(rounds: Rounds) -> Outcome<()> {
    match rounds {
        Rounds::Many => Ok(()),
        Rounds::One => Err(Failure::invalid("pushes need many rounds, so one_round must be 0")),
    }
}

/// Create the initiator's end of a connection. If `one_round` is 1, the stream runs a single round,
/// which starts automatically. If it is 0, request each round with `plasmid_stream_gossip`. The
/// responder must pass the same value to `plasmid_exchange_new`.
///
/// Free `*stream` with `plasmid_stream_free`. A stream can outlive its host.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_stream_new(
    host: *mut plasmid_host,
    one_round: u32,
    stream: *mut *mut plasmid_stream,
) -> plasmid_status {
    from_c!(Ref(host), Out(stream));
    host.create(stream, |host| {
        let rounds = rounds(one_round)?;
        let stream = host.create_stream(rounds, Mode::Pull)?;
        let host = host.clone();
        Ok(Mutex::new(StreamState { host, stream, rounds, is_started: false, has_push: false }))
    })
}

/// Free a stream. NULL is allowed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_stream_free(stream: *mut plasmid_stream) {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { free(stream) };
}

/// Copy the stream's latest error text for `status` to `out`. See `plasmid_host_error`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_stream_error(
    stream: *const plasmid_stream,
    status: plasmid_status,
    out: *mut c_void,
    out_cap: usize,
    out_len: *mut usize,
) -> plasmid_status {
    from_c!(Ref(stream), Buffer(out, out_cap, out_len));
    stream.copy_error(status, out)
}

/// Set the direction of sync: `PLASMID_PULL` (default) or `PLASMID_PUSH_PULL`. Call this before any
/// other function on the stream.
///
/// Returns `PLASMID_INVALID_ARGUMENT` if the mode is unknown, or if the stream has already been
/// used.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_stream_set_mode(
    stream: *mut plasmid_stream,
    mode: u32,
) -> plasmid_status {
    from_c!(Ref(stream));
    stream.call(|mut state| {
        let mode = match mode {
            PLASMID_PULL => Mode::Pull,
            PLASMID_PUSH_PULL => Mode::PushPull,
            _ => {
                return Err(Failure::invalid(format!(
                    "mode is {mode}, but must be PLASMID_PULL or PLASMID_PUSH_PULL"
                )));
            }
        };
        if state.is_started {
            return Err(Failure::invalid("the stream has started, so its mode cannot change"));
        }
        let mut stream = state.host.create_stream(state.rounds, mode)?;
        if state.has_push {
            stream.enable_push()?;
        }
        state.stream = stream;
        Ok(())
    })
}

/// Let this end send and receive pushes: messages that deliver a write at once, without a round.
/// Pushes start after the next complete round, if the other end has enabled them too. With
/// `PLASMID_PULL`, the initiator only receives them.
///
/// `plasmid_stream_transmit` then also produces the host's new own and shared writes. So call it
/// after each write and each `plasmid_host_tick`, or whenever you have read the changes that a
/// `plasmid_news` announced. While the connection is busy, do not call it, but keep receiving. The
/// writes then wait in the host's state, and need no extra memory.
///
/// Keep requesting a round now and then, because only rounds carry the changes of other
/// participants.
///
/// Errors:
/// - `PLASMID_INVALID_ARGUMENT`: the stream was created with `one_round` 1.
/// - `PLASMID_CLOSED`: the host is closed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_stream_enable_push(stream: *mut plasmid_stream) -> plasmid_status {
    from_c!(Ref(stream));
    stream.call(|mut state| {
        check_push(state.rounds)?;
        state.stream.enable_push()?;
        state.has_push = true;
        Ok(())
    })
}

/// Request a round. It starts at the next `plasmid_stream_transmit`, or after the current round if
/// one is in progress. A one-round stream does not need this call.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_stream_gossip(stream: *mut plasmid_stream) -> plasmid_status {
    from_c!(Ref(stream));
    stream.call(|mut state| {
        state.is_started = true;
        state.stream.gossip();
        Ok(())
    })
}

/// Process bytes that were read from the connection. They can arrive in chunks of any size.
///
/// Errors:
/// - `PLASMID_MALFORMED`, `PLASMID_FOREIGN`, `PLASMID_LIMIT`, `PLASMID_UNSEALED`,
///   `PLASMID_UNKNOWN_SECRET`: the host refused a message, and applied none of it. Close the
///   connection: from now on, this function returns the same error, and `plasmid_stream_transmit`
///   produces no more bytes.
/// - `PLASMID_CLOSED`: the host is closed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_stream_receive(
    stream: *mut plasmid_stream,
    data: *const c_void,
    data_len: usize,
) -> plasmid_status {
    from_c!(Ref(stream), Input(data, data_len));
    stream.call(|mut state| {
        let bytes = data.bytes()?;
        state.is_started = true;
        Ok(state.stream.receive(bytes)?)
    })
}

/// Copy pending outgoing bytes to `out`, for you to write to the connection. `*out_len` is 0 if
/// nothing is pending. The buffer can have any capacity: if it is filled, call again for the rest.
///
/// Returns `PLASMID_CLOSED` if the host is closed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_stream_transmit(
    stream: *mut plasmid_stream,
    out: *mut c_void,
    out_cap: usize,
    out_len: *mut usize,
) -> plasmid_status {
    from_c!(Ref(stream), Buffer(out, out_cap, out_len));
    stream.call(|mut state| {
        let out = out.check()?;
        state.is_started = true;
        let bytes = state.stream.transmit(out.capacity)?;
        out.put(&bytes)
    })
}

/// Set `*flag` to 1 if a one-round stream has completed its round and has nothing left to transmit,
/// and to 0 otherwise. A stream with `one_round` 0 never finishes: use `plasmid_stream_rounds`
/// instead.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_stream_is_finished(
    stream: *const plasmid_stream,
    flag: *mut u32,
) -> plasmid_status {
    from_c!(Ref(stream), Out(flag));
    stream.get(flag, |state| Ok(state.stream.is_finished().into()))
}

/// Get the number of rounds that the stream has completed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_stream_rounds(
    stream: *const plasmid_stream,
    rounds: *mut u64,
) -> plasmid_status {
    from_c!(Ref(stream), Out(rounds));
    stream.get(rounds, |state| Ok(state.stream.rounds()))
}
