//! Blocking waits: for a host to change, and for peers to receive its updates.

use std::time::{Duration, Instant};

use pyo3::prelude::*;

use crate::argument::{Seconds, Unsigned};
use crate::error::CallError;
use crate::host::Host;
use crate::threads::{HostHandle, catch_panic};

/// The maximum time between two checks for signals such as Ctrl-C. It is only a fallback: on Linux,
/// a signal wakes the main thread immediately.
const FALLBACK_SIGNAL_INTERVAL: Duration = Duration::from_millis(500);

/// Wakes a `plasmid.Changes` when its host has new changes.
#[pyclass(frozen, name = "_News", module = "plasmid._native")]
pub(crate) struct News {
    /// Keeps the host open. Dropping the last `HostHandle` closes the host, with the GIL released.
    _host: HostHandle,
    pub(crate) news: plasmid::News,
}

#[pymethods]
impl News {
    #[new]
    fn new(host: &Bound<'_, Host>) -> Result<Self, CallError> {
        let host = host.get().host.clone();
        let news = catch_panic(|| Ok(host.inner().news()?))?;
        Ok(News { _host: host, news })
    }

    /// Wait until the host has new changes. Returns False if the timeout expires first.
    #[pyo3(signature = (timeout=None))]
    fn wait(&self, py: Python<'_>, timeout: Option<Seconds>) -> PyResult<bool> {
        wait(py, timeout, |timeout| self.news.wait_or_signal(Some(timeout)))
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
    /// shared keys. Only rounds on streams can confirm that. If this host created the stream, the
    /// mode must be `"push-pull"`, and a round is confirmed by the peer's next message.
    ///
    /// `peers` is the number of peers to wait for. The default is three, or all live peers if there
    /// are fewer, but at least one.
    ///
    /// Raises `TimedOutError`, a `TimeoutError`, after `timeout` seconds (None: never). Its message
    /// names a peer that has not confirmed. Raises `ClosedError` if the host is closed before or
    /// during the call.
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
        if wait(py, timeout, |timeout| waiting.wait_or_signal(Some(timeout)))? {
            return Ok(());
        }
        Err(CallError::from(waiting.timed_out().unwrap_or_else(|error| error)).into())
    }
}

/// Calls `wait` without the GIL until it returns `true` or the timeout expires. Python's signal
/// handlers run between the calls. Returns `false` on timeout.
pub(crate) fn wait(
    py: Python<'_>,
    timeout: Option<Seconds>,
    wait: impl Fn(Duration) -> Result<bool, plasmid::Error> + Sync,
) -> PyResult<bool> {
    let deadline = timeout.and_then(|timeout| Instant::now().checked_add(timeout.0));
    loop {
        let left =
            deadline.map_or(Duration::MAX, |end| end.saturating_duration_since(Instant::now()));
        if py.detach(|| catch_panic(|| Ok(wait(left.min(FALLBACK_SIGNAL_INTERVAL))?)))? {
            return Ok(true);
        }
        py.check_signals()?;
        if left.is_zero() {
            return Ok(false);
        }
    }
}
