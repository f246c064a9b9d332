//! Opening and closing a host. The other host functions are in [`write`](crate::write),
//! [`read`](crate::read), [`gossip`](crate::gossip) and [`shared`](crate::shared).

use napi::Result;
use napi::bindgen_prelude::Object;
use napi_derive::napi;
use plasmid::{Config, DurableState, core};

use crate::error::js_error;
use crate::handle::Handle;
use crate::options;
use crate::queue::Queue;
use crate::value::{Bytes, Data, Name, Raw};

/// A host (standalone or part of a node) with its JavaScript-specific state.
pub struct Host {
    pub(crate) host: plasmid::Host,
    /// Whether ids, keys and values go to JavaScript as strings.
    pub(crate) is_text: bool,
    pub(crate) queue: Queue,
}

impl Host {
    pub(crate) fn new(host: plasmid::Host, is_text: bool) -> Self {
        Host { host, is_text, queue: Queue::default() }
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

/// Creates a host in memory, or opens the file at `path`.
#[napi(catch_unwind)]
pub fn open_host(
    id: Bytes,
    path: Option<String>,
    cluster: Bytes,
    secrets: Vec<Bytes>,
    is_text: bool,
    given: Object<'_>,
) -> Result<Handle<Host>> {
    let options = options::read(config(&cluster, &secrets)?, &given)?;
    let process = options.process().map_err(js_error)?;
    let host = match path {
        None => core::Host::new(&id, process, options.config).map_err(js_error)?.into(),
        Some(path) => {
            let state = DurableState::new(path).with_process(process);
            let state = if options.is_relaxed { state.relaxed() } else { state };
            plasmid::Host::open(&*id, options.config, state).map_err(js_error)?
        }
    };
    Ok(Handle::new(Host::new(host, is_text)))
}

#[napi(catch_unwind)]
pub fn restore_host(
    snapshot: Bytes,
    cluster: Bytes,
    secrets: Vec<Bytes>,
    is_text: bool,
    given: Object<'_>,
) -> Result<Handle<Host>> {
    let options = options::read(config(&cluster, &secrets)?, &given)?;
    let process = options.process().map_err(js_error)?;
    let host = core::Host::restore(&snapshot, process, options.config).map_err(js_error)?.into();
    Ok(Handle::new(Host::new(host, is_text)))
}

fn config(cluster: &Bytes, secrets: &[Bytes]) -> Result<Config> {
    let secrets = options::secrets(secrets)?;
    Ok(Config { cluster: cluster.to_vec(), secrets, ..Config::default() })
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
pub fn new_secret() -> Result<String> {
    plasmid::new_secret().map_err(js_error)
}
