//! Blocking waits: for a host to change, and for peers to receive its updates.

use pyo3::prelude::*;

use crate::argument::{Seconds, Unsigned};
use crate::error::{CallError, catch_panic};
use crate::host::Host;
use crate::threads::HostHandle;
use crate::wait::{Cause, wait};

/// Wakes a `plasmid.Changes` when its host has new changes.
#[pyclass(frozen, name = "_News", module = "plasmid._native")]
pub(crate) struct News {
    /// Keeps the host open. Dropping the last `HostHandle` closes the host, with the GIL released.
    _host: HostHandle,
    pub(crate) news: plasmid::News,
}

impl News {
    pub(crate) fn of(host: HostHandle) -> Result<Self, CallError> {
        let news = catch_panic(|| Ok(host.inner().news()?))?;
        Ok(News { _host: host, news })
    }
}

#[pymethods]
impl News {
    #[new]
    fn new(host: &Bound<'_, Host>) -> Result<Self, CallError> {
        News::of(host.get().host.clone())
    }

    /// Wait until the host has new changes. Returns False if the timeout expires first.
    #[pyo3(signature = (timeout=None))]
    fn wait(&self, py: Python<'_>, timeout: Option<Seconds>) -> PyResult<bool> {
        wait(py, Cause::Own(&self.news), timeout, |timeout| self.news.wait_or_signal(Some(timeout)))
    }
}

#[pymethods]
impl Host {
    /// Wait until peers have received this host's state, so that it survives this process. A node
    /// or another thread must gossip meanwhile.
    ///
    /// With a `version` that `set` has returned, this waits for the host's own map up to that
    /// version.
    ///
    /// Without one, it waits for everything that the host held at the start of the call, including
    /// shared keys. Without a node, only rounds on streams can confirm that. If this host created
    /// the stream, the mode must be `"push-pull"`. It can take two rounds.
    ///
    /// `peers` is the number of peers to wait for. The default is three, or all live peers if there
    /// are fewer, but at least one.
    ///
    /// Raises `TimedOutError`, a `TimeoutError`, after `timeout` seconds (None: never). Its message
    /// names a peer that has not confirmed. Raises `LimitError` if peers refuse a write, and too
    /// few others are left. Raises `ClosedError` if the host is closed before or during the call.
    #[pyo3(signature = (version=None, peers=None, timeout=None))]
    pub(crate) fn wait_seen(
        &self,
        py: Python<'_>,
        version: Option<Unsigned>,
        peers: Option<Unsigned>,
        timeout: Option<Seconds>,
    ) -> PyResult<()> {
        let (version, peers) = (version.map(|version| version.0), peers.map(|peers| peers.0));
        let waiting = self.host.detached(py, |host| Ok(host.begin_wait_seen(version, peers)?))?;
        if wait(py, Cause::Of(self.host.inner()), timeout, |timeout| {
            waiting.wait_or_signal(Some(timeout))
        })? {
            return Ok(());
        }
        Err(CallError::from(waiting.timed_out().unwrap_or_else(|error| error)).into())
    }
}
