//! Live views. `../lib/live.js` documents them.

use napi::Result;
use napi_derive::napi;
use plasmid::{Diffs, Error, Live, LiveEntry};

use crate::error::js_error;
use crate::freeable::Freeable;
use crate::handle::Handle;
use crate::host::Host;
use crate::tickets::{ReaderNews, news_of};
use crate::value::{Bytes, Data, Name, Number};

#[napi(object, object_from_js = false)]
pub struct Item {
    pub member: Option<Name>,
    pub key: Name,
    pub value: Data,
    pub old_value: Option<Data>,
}

#[napi(object, object_from_js = false)]
pub struct Diff {
    pub added: Vec<Item>,
    pub changed: Vec<Item>,
    pub removed: Vec<Item>,
}

fn item(host: &Host, entry: &LiveEntry, old: Option<&LiveEntry>) -> Item {
    Item {
        member: (!entry.member.is_empty()).then(|| host.name(&entry.member)),
        key: host.name(&entry.key),
        value: host.data(&entry.value),
        old_value: old.map(|old| host.data(&old.value)),
    }
}

fn items(host: &Host, entries: &[LiveEntry]) -> Vec<Item> {
    entries.iter().map(|entry| item(host, entry, None)).collect()
}

#[napi(catch_unwind)]
pub fn live(host: Handle<Host>, prefix: Bytes, is_shared: bool) -> Result<Handle<Live>> {
    let live = if is_shared { host.host.shared().live(&*prefix) } else { host.host.live(&*prefix) };
    live.map(Handle::new).map_err(js_error)
}

#[napi(catch_unwind)]
pub fn live_entries(host: Handle<Host>, live: Handle<Live>) -> Result<Vec<Item>> {
    Ok(items(&host, &live.entries().map_err(js_error)?))
}

#[napi(catch_unwind)]
pub fn live_get(
    host: Handle<Host>,
    live: Handle<Live>,
    member: Bytes,
    key: Bytes,
) -> Result<Option<Data>> {
    Ok(live.get_from(&*member, &*key).map_err(js_error)?.map(|value| host.data(&value)))
}

#[napi(catch_unwind)]
pub fn live_owners(
    host: Handle<Host>,
    live: Handle<Live>,
    key: Bytes,
    count: Number,
) -> Result<Vec<Name>> {
    let owners = live.owners(&*key, count.size()).map_err(js_error)?;
    Ok(owners.iter().map(|id| host.name(id)).collect())
}

#[napi(catch_unwind)]
pub fn live_diffs(live: Handle<Live>) -> Result<Handle<Freeable<Diffs>>> {
    Ok(Handle::new(Freeable::new(live.diffs().map_err(js_error)?)))
}

#[napi(catch_unwind)]
pub fn diffs_news(diffs: Handle<Freeable<Diffs>>) -> Result<ReaderNews> {
    news_of(&diffs, Diffs::news)
}

#[napi(catch_unwind)]
pub fn free_diffs(diffs: Handle<Freeable<Diffs>>) {
    diffs.free();
}

/// Returns one difference or none. The caller finds out by itself whether the host is closed.
#[napi(catch_unwind)]
pub fn take_diffs(host: Handle<Host>, diffs: Handle<Freeable<Diffs>>) -> Result<Vec<Diff>> {
    let next = diffs.with(|diffs| match diffs.try_next() {
        Err(Error::Closed) => Ok(None),
        next => next,
    })?;
    Ok(Vec::from_iter(next.map(|diff| Diff {
        added: items(&host, &diff.added),
        changed: diff.changed.iter().map(|(old, new)| item(&host, new, Some(old))).collect(),
        removed: items(&host, &diff.removed),
    })))
}
