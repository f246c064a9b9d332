//! Messages between members. `../lib/messages.js` documents them.

use napi::Result;
use napi_derive::napi;
use plasmid::{Error, MessageKind, Messages};

use crate::error::js_error;
use crate::freeable::Freeable;
use crate::handle::Handle;
use crate::host::Host;
use crate::tickets::{ReaderNews, news_of};
use crate::value::{Bytes, Data, Name};

#[napi(object, object_from_js = false)]
pub struct Message {
    pub kind: &'static str,
    pub sender: Name,
    pub topic: Option<Name>,
    pub value: Option<Data>,
}

#[napi(catch_unwind)]
pub fn broadcast(host: Handle<Host>, topic: Bytes, value: Bytes) -> Result<()> {
    host.change(|host| host.broadcast(&topic, &value))
}

#[napi(catch_unwind)]
pub fn send(host: Handle<Host>, member: Bytes, topic: Bytes, value: Bytes) -> Result<()> {
    host.change(|host| host.send(&member, &topic, &value))
}

#[napi(catch_unwind)]
pub fn messages(host: Handle<Host>, prefix: Bytes) -> Result<Handle<Freeable<Messages>>> {
    Ok(Handle::new(Freeable::new(host.host.messages(&*prefix).map_err(js_error)?)))
}

#[napi(catch_unwind)]
pub fn messages_news(messages: Handle<Freeable<Messages>>) -> Result<ReaderNews> {
    news_of(&messages, Messages::news)
}

/// Returns the next messages, or none. The caller finds out by itself whether the host is closed.
#[napi(catch_unwind)]
pub fn take_messages(
    host: Handle<Host>,
    messages: Handle<Freeable<Messages>>,
) -> Result<Vec<Message>> {
    let page = messages.with(|messages| match messages.next_page() {
        Err(Error::Closed) => Ok(Vec::new()),
        page => page,
    })?;
    let convert = |it: plasmid::Message| {
        let is_message = it.kind() == MessageKind::Message;
        Message {
            kind: it.kind().name(),
            sender: host.name(it.sender()),
            topic: is_message.then(|| host.name(it.topic())),
            value: is_message.then(|| host.data(it.value())),
        }
    };
    Ok(page.into_iter().map(convert).collect())
}

#[napi(catch_unwind)]
pub fn free_messages(messages: Handle<Freeable<Messages>>) {
    messages.free();
}
