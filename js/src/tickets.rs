//! Tells JavaScript which of its waiting readers have something to read.

use std::sync::Arc;
use std::time::Duration;

use napi::Result;
use napi_derive::napi;
use plasmid::{Error, News, Tickets};

use crate::error::js_error;
use crate::freeable::Freeable;
use crate::handle::Handle;
use crate::value::{Count, Number};

pub(crate) type ReaderNews = Handle<Freeable<News>>;

/// Returns the handle that a reader has made for its own changes.
pub(crate) fn news_of<T>(
    reader: &Freeable<T>,
    news: fn(&mut T) -> std::result::Result<News, Error>,
) -> Result<ReaderNews> {
    Ok(Handle::new(Freeable::new(reader.with(news)?)))
}

#[napi(catch_unwind)]
pub fn new_tickets() -> Handle<Arc<Tickets>> {
    Handle::new(Tickets::new())
}

/// Resets the handle. Returns `true` if it was signalled, and otherwise posts `number` when it is.
#[napi(catch_unwind)]
pub fn post_when_signalled(
    news: Handle<Freeable<News>>,
    tickets: Handle<Arc<Tickets>>,
    number: Number,
) -> Result<bool> {
    news.with(|news| {
        // The reader gets any error from the host itself.
        let is_signalled = news.wait(Some(Duration::ZERO)) != Ok(false);
        if !is_signalled {
            news.wake_when_signalled(&tickets.waker(number.0));
        }
        Ok(is_signalled)
    })
}

#[napi(catch_unwind)]
pub fn take_tickets(tickets: Handle<Arc<Tickets>>) -> Result<Vec<Count>> {
    let numbers = tickets.take().ok_or(Error::Forked).map_err(js_error)?;
    Ok(numbers.into_iter().map(Count).collect())
}

/// Ends a handle, and closes the addon's own descriptors of its pipe.
#[napi(catch_unwind)]
pub fn free_news(news: Handle<Freeable<News>>) {
    news.free();
}
