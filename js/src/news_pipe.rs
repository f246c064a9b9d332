//! The pipe through which a node's thread signals new changes.

use napi::Result;
use napi_derive::napi;
use plasmid::{Error, News};

use crate::error::js_error;
use crate::freeable::Freeable;
use crate::handle::Handle;
use crate::host::Host;
use crate::sys;

/// A pipe that wakes the event loop when the host has new changes.
#[napi(object, object_from_js = false)]
pub struct NewsPipe {
    /// A duplicate of the pipe's read end. JavaScript owns it and must close it.
    pub descriptor: i32,
    pub news: Handle<Freeable<News>>,
}

#[napi(catch_unwind)]
pub fn news(host: Handle<Host>) -> Result<NewsPipe> {
    let news = host.host.news().map_err(js_error)?;
    news.descriptor().map_err(js_error)?;
    let descriptor = sys::duplicate(&news).map_err(|_| js_error(Error::Descriptors))?;
    Ok(NewsPipe { descriptor, news: Handle::new(Freeable::new(news)) })
}
