//! `plasmid_exchange`: the responder's end of a byte stream.

use std::ffi::c_void;
use std::sync::Mutex;

use plasmid::{Exchange, Rounds};

use crate::boundary::{Buffer, Input, Out, from_c};
use crate::handle::{Inner, Ref, free, impl_handle};
use crate::host::plasmid_host;
use crate::status::plasmid_status;
use crate::stream::{check_push, rounds};

/// The responder's end of a connection. The other end is a `plasmid_stream`.
///
/// Each connection needs its own exchange. Only one thread at a time can use an exchange. A
/// concurrent call returns `PLASMID_BUSY`.
pub struct plasmid_exchange {
    inner: Inner<Mutex<ExchangeState>>,
}
impl_handle!(plasmid_exchange, Mutex<ExchangeState>);

pub(crate) struct ExchangeState {
    exchange: Exchange,
    rounds: Rounds,
}

/// Create the responder's end of a connection. If `one_round` is 1, the exchange answers a single
/// round. If it is 0, the exchange answers any number of rounds. The initiator must pass the same
/// value to `plasmid_stream_new`.
///
/// Free `*exchange` with `plasmid_exchange_free`. An exchange can outlive its host.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_exchange_new(
    host: *mut plasmid_host,
    one_round: u32,
    exchange: *mut *mut plasmid_exchange,
) -> plasmid_status {
    from_c!(Ref(host), Out(exchange));
    host.create(exchange, |host| {
        let rounds = rounds(one_round)?;
        Ok(Mutex::new(ExchangeState { exchange: host.exchange(rounds)?, rounds }))
    })
}

/// Like `plasmid_exchange_new`, for an initiator that may read the whole state but is not trusted.
/// None of its messages changes the host's data, generation, participants or acknowledgements, or
/// records a conflict. Its updates are dropped, and its stream changes to `PLASMID_PULL`.
///
/// A short request can fetch the whole state, so limit the rate of the initiator's messages.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_exchange_new_read_only(
    host: *mut plasmid_host,
    one_round: u32,
    exchange: *mut *mut plasmid_exchange,
) -> plasmid_status {
    from_c!(Ref(host), Out(exchange));
    host.create(exchange, |host| {
        let rounds = rounds(one_round)?;
        Ok(Mutex::new(ExchangeState { exchange: host.read_only_exchange(rounds)?, rounds }))
    })
}

/// Free an exchange. NULL is allowed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_exchange_free(exchange: *mut plasmid_exchange) {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { free(exchange) };
}

/// Copy the exchange's latest error text for `status` to `out`. See `plasmid_host_error`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_exchange_error(
    exchange: *const plasmid_exchange,
    status: plasmid_status,
    out: *mut c_void,
    out_cap: usize,
    out_len: *mut usize,
) -> plasmid_status {
    from_c!(Ref(exchange), Buffer(out, out_cap, out_len));
    exchange.copy_error(status, out)
}

/// Let this end send and receive pushes. See `plasmid_stream_enable_push`, also for the errors.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_exchange_enable_push(
    exchange: *mut plasmid_exchange,
) -> plasmid_status {
    from_c!(Ref(exchange));
    exchange.call(|mut state| {
        check_push(state.rounds)?;
        Ok(state.exchange.enable_push()?)
    })
}

/// Process bytes that were read from the connection. They can arrive in chunks of any size.
///
/// Errors: as for `plasmid_stream_receive`. The call also fails if the initiator is another process
/// with this host's id. In that case, the host records a conflict: see `plasmid_host_conflicts`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_exchange_receive(
    exchange: *mut plasmid_exchange,
    data: *const c_void,
    data_len: usize,
) -> plasmid_status {
    from_c!(Ref(exchange), Input(data, data_len));
    exchange.call(|mut state| Ok(state.exchange.receive(data.bytes()?)?))
}

/// Copy pending outgoing bytes to `out`. See `plasmid_stream_transmit`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_exchange_transmit(
    exchange: *mut plasmid_exchange,
    out: *mut c_void,
    out_cap: usize,
    out_len: *mut usize,
) -> plasmid_status {
    from_c!(Ref(exchange), Buffer(out, out_cap, out_len));
    exchange.call(|mut state| {
        let out = out.check()?;
        let bytes = state.exchange.transmit(out.capacity)?;
        out.put(&bytes)
    })
}

/// Set `*flag` to 1 if a one-round exchange has completed its round and has nothing left to
/// transmit, and to 0 otherwise. An exchange with `one_round` 0 never finishes: use
/// `plasmid_exchange_rounds` instead.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_exchange_is_finished(
    exchange: *const plasmid_exchange,
    flag: *mut u32,
) -> plasmid_status {
    from_c!(Ref(exchange), Out(flag));
    exchange.get(flag, |state| Ok(state.exchange.is_finished().into()))
}

/// Get the number of rounds that the exchange has completed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_exchange_rounds(
    exchange: *const plasmid_exchange,
    rounds: *mut u64,
) -> plasmid_status {
    from_c!(Ref(exchange), Out(rounds));
    exchange.get(rounds, |state| Ok(state.exchange.rounds()))
}
