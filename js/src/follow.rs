//! Publishers and followers. `../lib/publish.js` and `../lib/follow.js` connect them to WebSockets.

use std::time::Duration;

use napi::Result;
use napi::bindgen_prelude::BufferSlice;
use napi_derive::napi;
use plasmid::{Follower, Publisher, Subscription};

use crate::error::js_error;
use crate::freeable::Freeable;
use crate::handle::Handle;
use crate::host::Host;
use crate::value::{Bytes, Count, Data, Name, Number, Raw};

/// The limits of a connection. Times are in milliseconds.
#[napi(object, object_from_js = false)]
pub struct FollowLimits {
    pub message_bytes: Count,
    pub message_interval: f64,
    pub heartbeat: f64,
    pub timeout: f64,
}

#[napi(catch_unwind)]
pub fn follow_limits() -> FollowLimits {
    let millis = |time: Duration| time.as_secs_f64() * 1000.0;
    FollowLimits {
        message_bytes: Count(Subscription::MAX_MESSAGE_BYTES as u64),
        message_interval: millis(Subscription::MESSAGE_INTERVAL),
        heartbeat: millis(Subscription::HEARTBEAT),
        timeout: millis(Follower::TIMEOUT),
    }
}

#[napi(catch_unwind)]
pub fn publish(host: Handle<Host>, prefix: Bytes) -> Result<Handle<Freeable<Publisher>>> {
    let publisher = Publisher::new(&host.host, &*prefix).map_err(js_error)?;
    Ok(Handle::new(Freeable::new(publisher)))
}

/// Returns whether a published key has changed, and a warning if there is one.
#[napi(catch_unwind)]
pub fn publisher_update(publisher: Handle<Freeable<Publisher>>) -> Result<(bool, Option<String>)> {
    publisher.with(|publisher| Ok((publisher.update()?, publisher.take_warning())))
}

#[napi(catch_unwind)]
pub fn publisher_accept(
    publisher: Handle<Freeable<Publisher>>,
) -> Result<Handle<Freeable<Subscription>>> {
    publisher.with(|publisher| Ok(Handle::new(Freeable::new(publisher.accept()?))))
}

#[napi(catch_unwind)]
pub fn publisher_free(publisher: Handle<Freeable<Publisher>>) {
    publisher.free();
}

#[napi(catch_unwind)]
pub fn subscription_receive(
    subscription: Handle<Freeable<Subscription>>,
    message: BufferSlice<'_>,
) -> Result<()> {
    subscription.with(|subscription| subscription.receive(&message))
}

/// Returns the next messages for the follower. If they have `enough` bytes, more may be pending.
/// `now` is in milliseconds.
#[napi(catch_unwind)]
pub fn subscription_transmit(
    subscription: Handle<Freeable<Subscription>>,
    now: Number,
    enough: u32,
) -> Result<Vec<Raw>> {
    subscription.with(|subscription| {
        let mut messages = Vec::new();
        let mut size = 0;
        while size < enough as usize {
            let message = subscription.transmit(Duration::from_millis(now.0))?;
            if message.is_empty() {
                break;
            }
            size += message.len();
            messages.push(Raw(message));
        }
        Ok(messages)
    })
}

#[napi(catch_unwind)]
pub fn subscription_is_throttled(subscription: Handle<Freeable<Subscription>>) -> Result<bool> {
    subscription.with(|subscription| Ok(subscription.is_throttled()))
}

#[napi(catch_unwind)]
pub fn subscription_free(subscription: Handle<Freeable<Subscription>>) {
    subscription.free();
}

/// A follower, with the form in which JavaScript reads it.
pub struct Following {
    follower: Freeable<Follower>,
    /// Whether keys and values go to JavaScript as strings.
    is_text: bool,
}

/// A key, and its value unless the key is gone.
type Entry = (Name, Option<Data>);

impl Following {
    fn data(&self, bytes: &[u8]) -> Data {
        Data { bytes: bytes.into(), is_text: self.is_text }
    }

    fn entry(&self, key: &[u8], value: Option<&[u8]>) -> Entry {
        (Name(self.data(key)), value.map(|value| self.data(value)))
    }
}

#[napi(catch_unwind)]
pub fn follow(is_text: bool) -> Handle<Following> {
    Handle::new(Following { follower: Freeable::new(Follower::new()), is_text })
}

/// Handles one message. Returns the answer, whether the follower is synced, and the changed keys.
#[napi(catch_unwind)]
pub fn follower_receive(
    following: Handle<Following>,
    message: BufferSlice<'_>,
) -> Result<(Raw, bool, Vec<Entry>)> {
    following.follower.with(|follower| {
        let keys = follower.receive(&message)?;
        let changed = keys.iter().map(|key| following.entry(key, follower.get(key))).collect();
        Ok((Raw(follower.transmit()), follower.is_synced(), changed))
    })
}

#[napi(catch_unwind)]
pub fn follower_disconnect(following: Handle<Following>) -> Result<()> {
    following.follower.with(|follower| {
        follower.disconnect();
        Ok(())
    })
}

#[napi(catch_unwind)]
pub fn follower_get(
    following: Handle<Following>,
    key: Bytes,
    is_text: bool,
) -> Result<Option<Data>> {
    let data = |value: &[u8]| Data { bytes: value.into(), is_text };
    following.follower.with(|follower| Ok(follower.get(&*key).map(data)))
}

#[napi(catch_unwind)]
pub fn follower_size(following: Handle<Following>) -> Result<Count> {
    following.follower.with(|follower| Ok(Count(follower.entries().len() as u64)))
}

#[napi(catch_unwind)]
pub fn follower_entries(following: Handle<Following>) -> Result<Vec<Entry>> {
    following.follower.with(|follower| {
        Ok(follower.entries().map(|(key, value)| following.entry(key, Some(value))).collect())
    })
}
