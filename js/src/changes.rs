//! The changes of a host, and the news that there are some.

use std::os::fd::{AsFd, IntoRawFd};

use napi::Result;
use napi::bindgen_prelude::{BigInt, BufferSlice};
use napi_derive::napi;
use plasmid::{Error, Filter, News};

use crate::error::refused;
use crate::handle::Handle;
use crate::host::Host;
use crate::slot::Slot;
use crate::value::{Bytes, Data, Name, Number, Raw, Version, version};

/// Something that has changed. The JavaScript code describes the fields.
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
    let page = read(&host, cursor.as_deref(), limit.size(), filter)?;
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

/// The cursor after everything that the host holds now.
#[napi(catch_unwind)]
pub fn latest_cursor(host: Handle<Host>) -> Result<Raw> {
    // No participant has an empty id, so this selects nothing.
    let nothing = Filter { participant: Some(&[]), ..Filter::default() };
    Ok(Raw(read(&host, None, usize::MAX, nothing)?.cursor))
}

/// Read until there are changes, or no more of them. The filter can leave nothing of a page
/// although more changes follow.
fn read(
    host: &Host,
    cursor: Option<&[u8]>,
    limit: usize,
    filter: Filter<'_>,
) -> Result<plasmid::Changes> {
    let mut page = host.host.changes(cursor, limit, filter).map_err(refused)?;
    while page.is_empty() && page.more {
        page = host.host.changes(Some(&page.cursor), limit, filter).map_err(refused)?;
    }
    Ok(page)
}

/// Tells JavaScript when there is something to read.
#[napi(object, object_from_js = false)]
pub struct Feed {
    /// Is readable when there is news. JavaScript closes it.
    pub descriptor: i32,
    pub news: Handle<Slot<News>>,
}

#[napi(catch_unwind)]
pub fn news(host: Handle<Host>) -> Result<Feed> {
    let news = host.host.news().map_err(refused)?;
    let copy = news.as_fd().try_clone_to_owned().map_err(|_| refused(Error::Descriptors))?;
    Ok(Feed { descriptor: copy.into_raw_fd(), news: Handle::new(Slot::new(news)) })
}

/// Close the addon's own descriptors of the pipe.
#[napi(catch_unwind)]
pub fn free_news(news: Handle<Slot<News>>) {
    news.free();
}
