//! The functions for the map that all hosts of a cluster share.

use napi::Result;
use napi::bindgen_prelude::BigInt;
use napi_derive::napi;

use crate::handle::Handle;
use crate::host::Host;
use crate::value::{Bytes, Cell, Count, Data, Number};
use crate::write::{WritePromise, millis, write_later};

#[napi(catch_unwind)]
pub fn shared_set(
    host: Handle<Host>,
    key: Bytes,
    value: Bytes,
    ttl: Option<Number>,
) -> Result<BigInt> {
    let ttl = ttl.map(millis);
    host.change(|host| host.set_shared(&key, &value, ttl)).map(BigInt::from)
}

#[napi(catch_unwind)]
pub fn shared_delete(host: Handle<Host>, key: Bytes) -> Result<Option<BigInt>> {
    Ok(host.change(|host| host.delete_shared(&key))?.map(BigInt::from))
}

// The `_later` functions return promises, and wait for the disk on the libuv thread pool.

#[napi(catch_unwind)]
pub fn shared_set_later(
    host: Handle<Host>,
    key: Bytes,
    value: Bytes,
    ttl: Option<Number>,
) -> WritePromise {
    write_later(host, move |host| host.set_shared(&key, &value, ttl.map(millis)))
}

#[napi(catch_unwind)]
pub fn shared_delete_later(host: Handle<Host>, key: Bytes) -> WritePromise {
    write_later(host, move |host| host.delete_shared(&key))
}

#[napi(catch_unwind)]
pub fn shared_get(host: Handle<Host>, key: Bytes, is_text: bool) -> Result<Option<Data>> {
    host.read(|inner| {
        inner.view().get_shared(&key).map(|value| Data { bytes: value.into(), is_text })
    })
}

#[napi(catch_unwind)]
pub fn shared_has(host: Handle<Host>, key: Bytes) -> Result<bool> {
    host.read(|host| host.view().get_shared(&key).is_some())
}

#[napi(catch_unwind)]
pub fn shared_ttl(host: Handle<Host>, key: Bytes) -> Result<Option<Count>> {
    host.read(|host| host.view().shared_ttl_ms(&key).flatten().map(Count))
}

#[napi(catch_unwind)]
pub fn shared_entries(host: Handle<Host>) -> Result<Vec<Cell>> {
    host.read(|inner| host.rows(inner.view().shared_entries(), true))
}

#[napi(catch_unwind)]
pub fn shared_size(host: Handle<Host>) -> Result<Count> {
    host.read(|host| Count(host.shared_len() as u64))
}

#[napi(catch_unwind)]
pub fn shared_dropped(host: Handle<Host>) -> Result<Count> {
    host.read(|host| Count(host.shared_dropped()))
}

#[napi(catch_unwind)]
pub fn shared_refusals(host: Handle<Host>) -> Result<Count> {
    host.read(|host| Count(host.shared_refusals()))
}

#[napi(catch_unwind)]
pub fn last_shared_refusal(host: Handle<Host>) -> Result<Option<String>> {
    host.read(|host| host.last_shared_refusal().map(ToString::to_string))
}
