//! The wait for a host to change.

use pyo3::prelude::*;

use crate::duration::Seconds;
use crate::error::CallError;
use crate::host::Host;
use crate::threads::HostHandle;
use crate::tickets::{Listener, Tickets};
use crate::wait::{Cause, wait};

/// Wakes a `plasmid.Changes` when its host has new changes.
#[pyclass(frozen, name = "_News", module = "plasmid._native")]
pub(crate) struct News {
    /// Keeps the host open. Dropping the last `HostHandle` closes the host, with the GIL released.
    host: HostHandle,
    listener: Listener,
}

impl News {
    pub(crate) fn of(host: HostHandle) -> Result<Self, CallError> {
        let listener = Listener::of(host.inner())?;
        Ok(News { host, listener })
    }
}

#[pymethods]
impl News {
    #[new]
    fn new(host: &Bound<'_, Host>) -> Result<Self, CallError> {
        News::of(host.get().host.clone())
    }

    /// Return a new handle of the same host.
    fn another(&self) -> Result<Self, CallError> {
        News::of(self.host.clone())
    }

    /// Post `number` once, as soon as the host has new changes.
    fn post_when_signalled(&self, tickets: &Bound<'_, Tickets>, number: u64) {
        self.listener.post_when_signalled(tickets, number);
    }

    /// End the current or the next wait.
    fn wake(&self) {
        self.listener.news.wake();
    }

    /// Wait until the host has new changes. Returns False if the timeout expires first.
    #[pyo3(signature = (timeout=None))]
    fn wait(&self, py: Python<'_>, timeout: Option<Seconds>) -> PyResult<bool> {
        let news = &self.listener.news;
        wait(py, Cause::Own(&self.listener), timeout, |timeout| news.wait_or_signal(Some(timeout)))
    }
}
