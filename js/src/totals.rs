//! Totals that outlive their writers. `../lib/totals.js` documents them.

use std::time::Duration;

use napi::Result;
use napi::bindgen_prelude::BigInt;
use napi_derive::napi;
use plasmid::core;

use crate::error::js_error;
use crate::handle::Handle;
use crate::host::Host;
use crate::value::{Bytes, Count, Name, Number};

#[napi(catch_unwind)]
pub fn total_add(
    host: Handle<Host>,
    prefix: Bytes,
    name: Bytes,
    amount: BigInt,
    ttl: Number,
) -> Result<BigInt> {
    let (amount, true) = amount.get_i64() else {
        return Err(js_error(core::Error::Overflow));
    };
    let total = host.flush().add_to_total(&prefix, &name, amount, Duration::from_millis(ttl.0));
    total.map(BigInt::from).map_err(js_error)
}

#[napi(catch_unwind)]
pub fn total_get(host: Handle<Host>, prefix: Bytes, name: Bytes) -> Result<BigInt> {
    host.host.totals(&*prefix).get(&*name).map(BigInt::from).map_err(js_error)
}

#[napi(catch_unwind)]
pub fn total_ttl(host: Handle<Host>, prefix: Bytes, name: Bytes) -> Result<Option<Count>> {
    let ttl = host.read(|host| host.total_ttl(&prefix, &name))?;
    Ok(ttl.map(|ttl| Count(ttl.as_millis().try_into().unwrap_or(u64::MAX))))
}

#[napi(catch_unwind)]
pub fn total_names(host: Handle<Host>, prefix: Bytes) -> Result<Vec<Name>> {
    host.read(|it| it.total_names(&prefix).into_iter().map(|name| host.name(name)).collect())
}

#[napi(catch_unwind)]
pub fn total_clear(host: Handle<Host>, prefix: Bytes, name: Bytes) -> Result<()> {
    host.change(|host| host.clear_total(&prefix, &name))
}

#[napi(catch_unwind)]
pub fn total_clear_all(host: Handle<Host>, prefix: Bytes) -> Result<()> {
    host.change(|host| host.clear_totals(&prefix))
}
