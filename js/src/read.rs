//! The functions that read the maps of a host. All of them work on closed hosts.

use std::time::Duration;

use napi::Result;
use napi::bindgen_prelude::BigInt;
use napi_derive::napi;
use plasmid::{Participant, Status, Update};

use crate::error::js_error;
use crate::handle::Handle;
use crate::host::Host;
use crate::options::position;
use crate::promise::catch_panic;
use crate::value::{Bytes, Cell, Count, Data, Name, Number, Raw};

impl Host {
    /// Calls `work` with a participant (by default, the host's own). Returns `None` if the
    /// participant is unknown.
    fn with_participant<R>(
        &self,
        participant: Option<Bytes>,
        work: impl FnOnce(Participant<'_>) -> R,
    ) -> Result<Option<R>> {
        self.read(|host| {
            host.participant(participant.as_deref().unwrap_or_else(|| host.id())).map(work)
        })
    }

    /// The version, the key and the value of each update. A delete has no value.
    pub(crate) fn rows<'a>(
        &self,
        updates: impl IntoIterator<Item = Update<'a>>,
        is_shared: bool,
    ) -> Vec<Cell> {
        let cells = |Update { version, key, value }: Update<'_>| {
            let value = value.map_or(Cell::None, |value| Cell::Data(self.data(value)));
            [Cell::version(version, is_shared), Cell::Name(self.name(key)), value]
        };
        updates.into_iter().flat_map(cells).collect()
    }
}

#[napi(catch_unwind)]
pub fn id(host: Handle<Host>) -> Result<Name> {
    host.read(|inner| host.name(inner.id()))
}

/// Returns the newest value of a key as a string, or as a `Buffer` if it is not valid UTF-8.
#[napi(catch_unwind)]
pub fn get(host: Handle<Host>, key: Bytes) -> Result<Option<Data>> {
    let value = catch_panic(|| host.host.read(|host| host.get(&key).map(Bytes::from)))?;
    Ok(value.map(|bytes| Data { bytes, is_text: true }))
}

#[napi(catch_unwind)]
pub fn get_from(host: Handle<Host>, participant: Bytes, key: Bytes) -> Result<Option<Data>> {
    let value = host.read(|host| host.participant(&participant)?.get(&key).map(Bytes::from))?;
    Ok(value.map(|bytes| Data { bytes, is_text: true }))
}

/// Returns the newest value of a key as bytes.
#[napi(catch_unwind)]
pub fn get_raw(host: Handle<Host>, key: Bytes, participant: Option<Bytes>) -> Result<Option<Raw>> {
    let value = catch_panic(|| match participant {
        None => host.host.get(&*key),
        Some(id) => host.host.get_from(&*id, &*key),
    })?;
    Ok(value.map(Raw))
}

/// Returns the id and the value of each participant that has `key`.
#[napi(catch_unwind)]
pub fn get_from_all(host: Handle<Host>, key: Bytes, only_alive: bool) -> Result<Vec<(Name, Data)>> {
    let all =
        if only_alive { host.host.get_from_alive(&*key) } else { host.host.get_from_all(&*key) };
    let all = all.map_err(js_error)?;
    Ok(all.iter().map(|(id, value)| (host.name(id), host.data(value))).collect())
}

#[napi(catch_unwind)]
pub fn history(host: Handle<Host>, key: Bytes, participant: Option<Bytes>) -> Result<Vec<Cell>> {
    let rows = host.with_participant(participant, |one| host.rows(one.history(&key), false))?;
    Ok(rows.unwrap_or_default())
}

#[napi(catch_unwind)]
pub fn entries(host: Handle<Host>, participant: Option<Bytes>) -> Result<Vec<Cell>> {
    let rows = host.with_participant(participant, |one| host.rows(one.entries(), false))?;
    Ok(rows.unwrap_or_default())
}

#[napi(catch_unwind)]
pub fn updates(host: Handle<Host>, participant: Option<Bytes>) -> Result<Vec<Cell>> {
    let rows = host.with_participant(participant, |one| host.rows(one.updates(), false))?;
    Ok(rows.unwrap_or_default())
}

/// Returns the ids of the participants with `status`, or all ids if `status` is `None`.
#[napi(catch_unwind)]
pub fn participants(host: Handle<Host>, status: Option<String>) -> Result<Vec<Name>> {
    let all = [Status::Present, Status::Left, Status::Evicted];
    let names = all.map(Status::name);
    let wanted = status.map(|name| position("status", &names, &name)).transpose()?;
    host.read(|inner| {
        let mut found = inner.view().participants();
        found.retain(|one| wanted.is_none_or(|at| one.status().name() == names[at]));
        found.iter().map(|one| host.name(one.id())).collect()
    })
}

#[napi(catch_unwind)]
pub fn status(host: Handle<Host>, participant: Option<Bytes>) -> Result<Option<&'static str>> {
    host.with_participant(participant, |one| one.status().name())
}

#[napi(catch_unwind)]
pub fn max_version(host: Handle<Host>, participant: Option<Bytes>) -> Result<Count> {
    Ok(Count(host.with_participant(participant, |one| one.max_version())?.unwrap_or(0)))
}

#[napi(catch_unwind)]
pub fn gc_version(host: Handle<Host>, participant: Option<Bytes>) -> Result<Option<Count>> {
    host.with_participant(participant, |one| Count(one.gc_version()))
}

#[napi(catch_unwind)]
pub fn generation(host: Handle<Host>, participant: Option<Bytes>) -> Result<Option<BigInt>> {
    host.with_participant(participant, |one| one.generation().into())
}

#[napi(catch_unwind)]
pub fn last_heard(host: Handle<Host>, participant: Option<Bytes>) -> Result<Option<Count>> {
    Ok(host.with_participant(participant, |one| one.last_heard().map(in_millis))?.flatten())
}

#[napi(catch_unwind)]
pub fn staleness(host: Handle<Host>, participant: Option<Bytes>) -> Result<Option<Count>> {
    Ok(host.with_participant(participant, |one| one.staleness().map(in_millis))?.flatten())
}

#[napi(catch_unwind)]
pub fn acked_version(host: Handle<Host>, peer: Bytes) -> Result<Option<Count>> {
    host.read(|host| host.acked_version(&peer).map(Count))
}

#[napi(catch_unwind)]
pub fn acked_by(host: Handle<Host>, version: Number) -> Result<Count> {
    host.read(|host| Count(host.acked_by(version.0)))
}

fn in_millis(duration: Duration) -> Count {
    Count(u64::try_from(duration.as_millis()).unwrap_or(u64::MAX))
}
