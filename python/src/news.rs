//! The wait for a host to change.
//!
//! The methods that wake an event loop differ between platforms. Only `../python/plasmid/_sys.py`
//! calls them.

#[cfg(windows)]
mod tickets;

use pyo3::prelude::*;

use crate::duration::Seconds;
use crate::error::{CallError, catch_panic};
use crate::host::Host;
use crate::threads::HostHandle;
use crate::wait::{Cause, wait};

/// Wakes a `plasmid.Changes` when its host has new changes.
#[pyclass(frozen, name = "_News", module = "plasmid._native")]
pub(crate) struct News {
    /// Keeps the host open. Dropping the last `HostHandle` closes the host, with the GIL released.
    host: HostHandle,
    pub(crate) news: plasmid::News,
}

impl News {
    pub(crate) fn of(host: HostHandle) -> Result<Self, CallError> {
        let news = catch_panic(|| Ok(host.inner().news()?))?;
        Ok(News { host, news })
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

    #[cfg(unix)]
    fn fileno(&self) -> i32 {
        std::os::fd::AsRawFd::as_raw_fd(&self.news)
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
