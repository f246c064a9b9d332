//! The wait for a host to change.

use pyo3::prelude::*;

use crate::duration::Seconds;
use crate::error::{CallError, catch_panic};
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
    pub(crate) fn of(host: HostHandle, news: plasmid::News) -> Self {
        News { host, listener: Listener::new(news) }
    }
}

#[pymethods]
impl News {
    #[new]
    fn new(host: &Bound<'_, Host>) -> Result<Self, CallError> {
        let host = host.get().host.clone();
        let news = catch_panic(|| Ok(host.inner().news()?))?;
        Ok(News::of(host, news))
    }

    /// Return a new handle for the same changes.
    fn another(&self) -> Result<Self, CallError> {
        let news = catch_panic(|| Ok(self.listener.news.another()?))?;
        Ok(News::of(self.host.clone(), news))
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
