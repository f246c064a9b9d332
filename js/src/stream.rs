//! The two ends of a connection. `../lib/streams.js` wraps them in Node.js streams.

use napi::Result;
use napi::bindgen_prelude::BufferSlice;
use napi_derive::napi;

use crate::error::js_error;
use crate::freeable::Freeable;
use crate::handle::Handle;
use crate::host::Host;
use crate::options::{check_push, mode, rounds};
use crate::value::{Count, Raw};

/// The initiator's or the responder's end of a connection.
pub enum End {
    Initiator(plasmid::Stream),
    Responder(plasmid::Exchange),
}

#[napi(catch_unwind)]
pub fn create_stream(
    host: Handle<Host>,
    one_round: bool,
    name: String,
    push: bool,
) -> Result<Handle<Freeable<End>>> {
    check_push(push, one_round)?;
    let mut stream = host.host.create_stream(rounds(one_round), mode(&name)?).map_err(js_error)?;
    if push {
        stream.enable_push().map_err(js_error)?;
    }
    Ok(Handle::new(Freeable::new(End::Initiator(stream))))
}

#[napi(catch_unwind)]
pub fn exchange(
    host: Handle<Host>,
    one_round: bool,
    push: bool,
    read_only: bool,
) -> Result<Handle<Freeable<End>>> {
    check_push(push, one_round)?;
    let create =
        if read_only { plasmid::Host::read_only_exchange } else { plasmid::Host::exchange };
    let mut exchange = create(&host.host, rounds(one_round)).map_err(js_error)?;
    if push {
        exchange.enable_push().map_err(js_error)?;
    }
    Ok(Handle::new(Freeable::new(End::Responder(exchange))))
}

/// Requests a new round. Does nothing on the responder's end.
#[napi(catch_unwind)]
pub fn end_gossip(end: Handle<Freeable<End>>) -> Result<()> {
    end.with(|end| {
        if let End::Initiator(stream) = end {
            stream.gossip();
        }
        Ok(())
    })
}

#[napi(catch_unwind)]
pub fn end_receive(end: Handle<Freeable<End>>, bytes: BufferSlice<'_>) -> Result<()> {
    end.with(|end| match end {
        End::Initiator(stream) => stream.receive(&bytes),
        End::Responder(exchange) => exchange.receive(&bytes),
    })
}

/// Returns up to `max` bytes to send to the peer. The result is empty if no output is pending.
#[napi(catch_unwind)]
pub fn end_transmit(end: Handle<Freeable<End>>, max: u32) -> Result<Raw> {
    end.with(|end| match end {
        End::Initiator(stream) => stream.transmit(max as usize).map(Raw),
        End::Responder(exchange) => exchange.transmit(max as usize).map(Raw),
    })
}

#[napi(catch_unwind)]
pub fn end_is_finished(end: Handle<Freeable<End>>) -> Result<bool> {
    end.with(|end| match end {
        End::Initiator(stream) => Ok(stream.is_finished()),
        End::Responder(exchange) => Ok(exchange.is_finished()),
    })
}

#[napi(catch_unwind)]
pub fn end_rounds(end: Handle<Freeable<End>>) -> Result<Count> {
    end.with(|end| match end {
        End::Initiator(stream) => Ok(Count(stream.rounds())),
        End::Responder(exchange) => Ok(Count(exchange.rounds())),
    })
}

#[napi(catch_unwind)]
pub fn end_free(end: Handle<Freeable<End>>) {
    end.free();
}
