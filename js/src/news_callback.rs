//! The callback through which a node's thread signals new changes, where no pipe does that.

use std::sync::Arc;
use std::task::{Wake, Waker};
use std::time::Duration;

use napi::bindgen_prelude::Function;
use napi::threadsafe_function::{ThreadsafeFunction, ThreadsafeFunctionCallMode};
use napi::{Result, Status};
use napi_derive::napi;
use plasmid::News;

use crate::error::js_error;
use crate::freeable::Freeable;
use crate::handle::Handle;
use crate::host::Host;

/// A JavaScript function that any thread can schedule. It does not keep the process running.
struct Callback(ThreadsafeFunction<(), (), (), Status, false, true>);

impl Wake for Callback {
    fn wake(self: Arc<Self>) {
        // This fails only if the event loop has ended.
        self.0.call((), ThreadsafeFunctionCallMode::NonBlocking);
    }
}

pub struct Signal {
    news: News,
    callback: Waker,
}

/// Calls `callback` soon, and then once after each call of [`rearm_news`].
#[napi(catch_unwind)]
pub fn news_callback(
    host: Handle<Host>,
    callback: Function<'_, (), ()>,
) -> Result<Handle<Freeable<Signal>>> {
    let news = host.host.news().map_err(js_error)?;
    let callback = Callback(callback.build_threadsafe_function().weak::<true>().build()?);
    let callback = Waker::from(Arc::new(callback));
    news.wake_when_signalled(&callback);
    Ok(Handle::new(Freeable::new(Signal { news, callback })))
}

/// Resets the signal, and asks for a call of the callback at the next one.
#[napi(catch_unwind)]
pub fn rearm_news(signal: Handle<Freeable<Signal>>) -> Result<()> {
    signal.with(|Signal { news, callback }| {
        // The readers get any error from the host itself.
        let _ = news.wait(Some(Duration::ZERO));
        news.wake_when_signalled(callback);
        Ok(())
    })
}

#[napi(catch_unwind)]
pub fn free_callback(signal: Handle<Freeable<Signal>>) {
    signal.free();
}
