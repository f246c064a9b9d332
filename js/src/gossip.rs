//! Datagram rounds, waiting for acknowledgements, and message counters.

use std::time::Duration;

use napi::Result;
use napi::bindgen_prelude::{BufferSlice, Either};
use napi_derive::napi;
use plasmid::{Quorum, WaitSeen};

use crate::error::js_error;
use crate::freeable::Freeable;
use crate::handle::Handle;
use crate::host::Host;
use crate::promise::catch_panic;
use crate::value::{Count, Number, Raw};

#[napi(catch_unwind)]
pub fn initiate(host: Handle<Host>, budget: Number) -> Result<Raw> {
    host.host.initiate(budget.size()).map(Raw).map_err(js_error)
}

/// Handles a message and returns the answer, wrapped in an array if the peer has more updates.
#[napi(catch_unwind)]
pub fn receive(
    host: Handle<Host>,
    message: BufferSlice<'_>,
    budget: Number,
) -> Result<Either<Raw, Vec<Raw>>> {
    if message.is_empty() {
        // The last answer of a round is empty. Accepting it lets callers forward every answer.
        host.host.check_open().map_err(js_error)?;
        return Ok(Either::A(Raw(Vec::new())));
    }
    let answer = catch_panic(|| host.host.receive(&message, budget.size()))?;
    let message = Raw(answer.message.unwrap_or_default());
    Ok(if answer.again { Either::B(vec![message]) } else { Either::A(message) })
}

/// Starts a wait for `peers` hosts, or for `all`, to receive this host's own map up to `version`,
/// or its full state if `version` is `None`. Check the wait with [`is_seen`].
#[napi(catch_unwind)]
pub fn begin_wait_seen(
    host: Handle<Host>,
    version: Option<Number>,
    peers: Option<Number>,
    all: bool,
    machines: Number,
) -> Result<Handle<Freeable<WaitSeen>>> {
    let quorum = Quorum::default().machines(machines.0);
    let quorum = match peers {
        Some(count) => quorum.peers(count.0),
        None if all => quorum.all_peers(),
        None => quorum,
    };
    let version = version.map(|number| number.0);
    let wait = host.flush().begin_wait_seen_by(version, quorum).map_err(js_error)?;
    Ok(Handle::new(Freeable::new(wait)))
}

/// Returns whether enough peers have the state. If `is_last`, returns a timeout error instead of
/// `false`.
#[napi(catch_unwind)]
pub fn is_seen(wait: Handle<Freeable<WaitSeen>>, is_last: bool) -> Result<bool> {
    wait.with(|wait| match wait.wait_or_signal(Some(Duration::ZERO))? {
        false if is_last => Err(wait.timed_out()?),
        is_seen => Ok(is_seen),
    })
}

#[napi(catch_unwind)]
pub fn free_wait_seen(wait: Handle<Freeable<WaitSeen>>) {
    wait.free();
}

#[napi(catch_unwind)]
pub fn write_delay(host: Handle<Host>) -> Result<Count> {
    host.read(|host| Count(host.write_delay().as_millis() as u64))
}

/// The counters of a host.
#[napi(object, object_from_js = false)]
pub struct Counters {
    pub room_needed: Count,
    pub conflicts: Count,
    pub skipped: Count,
    pub forgotten: Count,
}

#[napi(catch_unwind)]
pub fn counters(host: Handle<Host>) -> Result<Counters> {
    host.read(|host| Counters {
        room_needed: Count(host.room_needed() as u64),
        conflicts: Count(host.conflicts()),
        skipped: Count(host.skipped()),
        forgotten: Count(host.view().forgotten()),
    })
}

/// The number of messages that a host has refused, by reason.
#[napi(object, object_from_js = false)]
pub struct RefusedMessages {
    pub malformed: Count,
    pub foreign: Count,
    pub too_large: Count,
    pub unsealed: Count,
    pub unknown_secret: Count,
}

#[napi(catch_unwind)]
pub fn refused_messages(host: Handle<Host>) -> Result<RefusedMessages> {
    let refused = host.read(|host| host.refused_messages())?;
    Ok(RefusedMessages {
        malformed: Count(refused.malformed),
        foreign: Count(refused.foreign),
        too_large: Count(refused.too_large),
        unsealed: Count(refused.unsealed),
        unknown_secret: Count(refused.unknown_secret),
    })
}
