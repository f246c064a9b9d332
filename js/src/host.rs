//! Opening and closing a host. The other host functions are in [`write`](crate::write),
//! [`read`](crate::read), [`gossip`](crate::gossip) and [`shared`](crate::shared).

use std::sync::{Mutex, PoisonError};

use napi::Result;
use napi::bindgen_prelude::Object;
use napi_derive::napi;
use plasmid::{Throttle, core};

use crate::error::js_error;
use crate::handle::Handle;
use crate::options;
use crate::queue::Queue;
use crate::sys::{keep_loaded, now};
use crate::value::{Bytes, Data, Name, Raw};

/// A host (standalone or part of a node) with its JavaScript-specific state.
pub struct Host {
    pub(crate) host: plasmid::Host,
    /// Whether ids, keys and values go to JavaScript as strings.
    pub(crate) is_text: bool,
    pub(crate) queue: Queue,
    warnings: Mutex<Throttle>,
}

impl Host {
    pub(crate) fn new(host: plasmid::Host, is_text: bool) -> Self {
        keep_loaded();
        Host { host, is_text, queue: Queue::default(), warnings: Mutex::default() }
    }

    /// Applies all queued asynchronous writes, and returns the host.
    pub(crate) fn flush(&self) -> &plasmid::Host {
        self.queue.flush(&self.host);
        &self.host
    }

    pub(crate) fn data(&self, bytes: &[u8]) -> Data {
        Data { bytes: bytes.into(), is_text: self.is_text }
    }

    pub(crate) fn name(&self, bytes: &[u8]) -> Name {
        Name(self.data(bytes))
    }

    pub(crate) fn read<R>(&self, work: impl FnOnce(&core::Host) -> R) -> Result<R> {
        self.host.read(work).map_err(js_error)
    }

    pub(crate) fn change<R>(
        &self,
        work: impl FnOnce(&mut core::Host) -> std::result::Result<R, core::Error>,
    ) -> Result<R> {
        self.flush().change(work).map_err(js_error)?.map_err(js_error)
    }
}

/// Creates a host in memory, or opens the file at the option `path`.
#[napi(catch_unwind)]
pub fn open_host(id: Bytes, given: Object<'_>, is_text: bool) -> Result<Handle<Host>> {
    let host = options::read(&given)?.create_host(&*id).map_err(js_error)?;
    Ok(Handle::new(Host::new(host, is_text)))
}

#[napi(catch_unwind)]
pub fn restore_host(snapshot: Bytes, given: Object<'_>, is_text: bool) -> Result<Handle<Host>> {
    let host = options::read(&given)?.restore_host(&snapshot).map_err(js_error)?;
    Ok(Handle::new(Host::new(host, is_text)))
}

/// Whether a warning about `subject` is due. A host allows one a minute for each subject.
#[napi(catch_unwind)]
pub fn may_warn(host: Handle<Host>, subject: String) -> bool {
    host.warnings.lock().unwrap_or_else(PoisonError::into_inner).allows(&subject, now())
}

/// Keeps the host's warnings from the standard error, for [`take_warning`].
#[napi(catch_unwind)]
pub fn keep_warnings(host: Handle<Host>) {
    host.host.keep_warnings();
}

#[napi(catch_unwind)]
pub fn take_warning(host: Handle<Host>) -> Result<Option<String>> {
    host.host.take_warning().map_err(js_error)
}

#[napi(catch_unwind)]
pub fn close(host: Handle<Host>) -> Result<()> {
    host.flush().close().map_err(js_error)
}

#[napi(catch_unwind)]
pub fn is_open(host: Handle<Host>) -> bool {
    host.host.check_open().is_ok()
}

#[napi(catch_unwind)]
pub fn snapshot(host: Handle<Host>) -> Result<Raw> {
    host.host.snapshot().map(Raw).map_err(js_error)
}

#[napi(catch_unwind)]
pub fn set_secrets(host: Handle<Host>, secrets: Vec<Bytes>) -> Result<()> {
    host.host.set_secrets(options::secrets(&secrets)?).map_err(js_error)
}

#[napi(catch_unwind)]
pub fn set_secrets_file(host: Handle<Host>, path: String) -> Result<()> {
    host.host.set_secrets_file(path).map_err(js_error)
}

#[napi(catch_unwind)]
pub fn new_secret() -> Result<String> {
    plasmid::new_secret().map_err(js_error)
}
