//! The wait for a host to change.

use std::sync::{Mutex, PoisonError};

use pyo3::prelude::*;

use crate::duration::Seconds;
use crate::error::{CallError, catch_panic};
use crate::host::Host;
use crate::threads::HostHandle;
use crate::tickets::Tickets;
use crate::wait::{Cause, wait};

/// Wakes a `plasmid.Changes` when its host has new changes.
#[pyclass(frozen, name = "_News", module = "plasmid._native")]
pub(crate) struct News {
    /// Keeps the host open. Dropping the last `HostHandle` closes the host, with the GIL released.
    host: HostHandle,
    pub(crate) news: plasmid::News,
    /// Keeps the descriptor of the event loop open between two waits.
    tickets: Mutex<Option<Py<Tickets>>>,
}

impl News {
    pub(crate) fn of(host: HostHandle) -> Result<Self, CallError> {
        let news = catch_panic(|| Ok(host.inner().news()?))?;
        Ok(News { host, news, tickets: Mutex::default() })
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
    fn post_when_signalled(&self, py: Python<'_>, tickets: Py<Tickets>, number: u64) {
        let waker = tickets.get().0.waker(number);
        let _earlier = self.tickets.lock().unwrap_or_else(PoisonError::into_inner).replace(tickets);
        // The first call can wait for the host's lock.
        py.detach(|| self.news.wake_when_signalled(&waker));
    }

    /// End the current or the next wait.
    fn wake(&self) {
        self.news.wake();
    }

    /// Wait until the host has new changes. Returns False if the timeout expires first.
    #[pyo3(signature = (timeout=None))]
    fn wait(&self, py: Python<'_>, timeout: Option<Seconds>) -> PyResult<bool> {
        wait(py, Cause::Own(&self.news), timeout, |timeout| self.news.wait_or_signal(Some(timeout)))
    }
}
