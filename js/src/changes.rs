//! The change feed.

use napi::Result;
use napi::bindgen_prelude::BufferSlice;
use napi_derive::napi;
use plasmid::{Changes, Filter, Watch};

use crate::error::js_error;
use crate::freeable::Freeable;
use crate::handle::Handle;
use crate::host::Host;
use crate::tickets::{ReaderNews, news_of};
use crate::value::{Bytes, Cell, Number, Raw};

/// The cells of the changes, and the next cursor. `../lib/changes.js` documents the fields.
type Page = (Vec<Cell>, Raw);

fn convert(host: &Host, page: Changes) -> Page {
    let cells = |change: plasmid::Change<'_>| {
        let origin = change.origin();
        [
            Cell::Word(change.name()),
            Cell::Name(host.name(origin.participant)),
            change.key().map_or(Cell::None, |key| Cell::Name(host.name(key))),
            change.value().map_or(Cell::None, |value| Cell::Data(host.data(value))),
            Cell::version(origin.version, origin.is_shared),
            Cell::Big(origin.generation),
            Cell::Flag(origin.is_shared),
        ]
    };
    (page.iter().flat_map(cells).collect(), Raw(page.cursor))
}

#[napi(catch_unwind)]
pub fn changes(
    host: Handle<Host>,
    cursor: Option<BufferSlice<'_>>,
    limit: Number,
    prefix: Option<Bytes>,
    participant: Option<Bytes>,
) -> Result<Page> {
    let filter = Filter {
        prefix: prefix.as_deref().unwrap_or_default(),
        participant: participant.as_deref(),
    };
    let page = host.host.next_changes(cursor.as_deref(), limit.size(), filter).map_err(js_error)?;
    Ok(convert(&host, page))
}

/// Returns a cursor at the end of the change feed, from which only future changes are read.
#[napi(catch_unwind)]
pub fn latest_cursor(host: Handle<Host>) -> Result<Raw> {
    host.host.skip_changes().map(Raw).map_err(js_error)
}

#[napi(catch_unwind)]
pub fn watch(
    host: Handle<Host>,
    cursor: Option<BufferSlice<'_>>,
    prefix: Option<Bytes>,
    participant: Option<Bytes>,
) -> Handle<Freeable<Watch>> {
    let mut watch = host.host.watch().prefix(prefix.as_deref().unwrap_or_default());
    if let Some(cursor) = cursor {
        watch = watch.resume(&*cursor);
    }
    if let Some(id) = participant {
        watch = watch.participant(&*id);
    }
    Handle::new(Freeable::new(watch))
}

#[napi(catch_unwind)]
pub fn watch_news(watch: Handle<Freeable<Watch>>) -> Result<ReaderNews> {
    news_of(&watch, Watch::news)
}

/// Returns the next changes, or none. The caller finds out by itself whether the host is closed.
#[napi(catch_unwind)]
pub fn take_changes(host: Handle<Host>, watch: Handle<Freeable<Watch>>) -> Result<Page> {
    Ok(convert(&host, watch.with(Watch::next_page)?))
}

/// Returns the cursor after the last page, and after the changes that the watch has slept through.
#[napi(catch_unwind)]
pub fn watch_cursor(watch: Handle<Freeable<Watch>>) -> Option<Raw> {
    watch.with(|watch| Ok(watch.latest_cursor())).ok().flatten().map(Raw)
}

#[napi(catch_unwind)]
pub fn free_watch(watch: Handle<Freeable<Watch>>) {
    watch.free();
}
