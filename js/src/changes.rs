//! The change feed.

use napi::Result;
use napi::bindgen_prelude::{BigInt, BufferSlice};
use napi_derive::napi;
use plasmid::Filter;

use crate::error::js_error;
use crate::handle::Handle;
use crate::host::Host;
use crate::value::{Bytes, Data, Name, Number, Raw, Version, version};

/// An item of the change feed. `../lib/changes.js` documents the fields.
#[napi(object, object_from_js = false)]
pub struct Change {
    pub kind: &'static str,
    pub participant: Name,
    pub key: Option<Name>,
    pub value: Option<Data>,
    pub version: Version,
    pub generation: BigInt,
    pub shared: bool,
}

#[napi(object, object_from_js = false)]
pub struct Page {
    pub changes: Vec<Change>,
    pub cursor: Raw,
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
    let change = |change: plasmid::Change<'_>| {
        let origin = change.origin();
        Change {
            kind: change.name(),
            participant: host.name(origin.participant),
            key: change.key().map(|key| host.name(key)),
            value: change.value().map(|value| host.data(value)),
            version: version(origin.version, origin.is_shared),
            generation: origin.generation.into(),
            shared: origin.is_shared,
        }
    };
    Ok(Page { changes: page.iter().map(change).collect(), cursor: Raw(page.cursor) })
}

/// Returns a cursor at the end of the change feed, from which only future changes are read.
/// Without an earlier `cursor`, this takes time in proportion to the size of the state.
#[napi(catch_unwind)]
pub fn latest_cursor(host: Handle<Host>, cursor: Option<BufferSlice<'_>>) -> Result<Raw> {
    // No participant has an empty id, so this selects nothing.
    let nothing = Filter { participant: Some(&[]), ..Filter::default() };
    let end = host.host.next_changes(cursor.as_deref(), usize::MAX, nothing).map_err(js_error)?;
    Ok(Raw(end.cursor))
}
