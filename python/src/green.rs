//! Waits that let the other greenlets of gevent or eventlet run.
//!
//! These libraries run many greenlets in one thread, so a native wait would stop them all. Instead,
//! the greenlet waits for a ticket in their event loop, which they call the hub.

use std::time::Duration;

use pyo3::prelude::*;
use pyo3::sync::PyOnceLock;

use crate::error::CallError;
use crate::tickets::{Listener, Tickets};

/// The time between two checks of a wait that has no descriptor.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// The event loop of this thread's greenlets: a `plasmid._loops.green.Hub`.
pub(crate) struct Hub<'py>(Bound<'py, PyAny>);

impl<'py> Hub<'py> {
    /// Returns `None` if a native wait in this thread holds up no greenlet.
    pub(crate) fn current(py: Python<'py>) -> PyResult<Option<Self>> {
        static FIND: PyOnceLock<Py<PyAny>> = PyOnceLock::new();
        let hub = FIND.import(py, "plasmid._loops.green", "find_hub")?.call0()?;
        Ok((!hub.is_none()).then_some(Hub(hub)))
    }

    /// Sleeps until `listener` is signalled, for at most `timeout`. It can return earlier.
    pub(crate) fn sleep_until(&self, listener: &Listener, timeout: Duration) -> PyResult<()> {
        let (tickets, number): (Bound<'_, Tickets>, u64) =
            self.0.call_method0("next_ticket")?.extract()?;
        if tickets.get().0.descriptor().map_err(CallError::from)?.is_none() {
            return self.pause();
        }
        listener.post_when_signalled(&tickets, number);
        self.0.call_method1("wait", (tickets, number, timeout.as_secs_f64())).map(drop)
    }

    /// Sleeps for a short time.
    pub(crate) fn pause(&self) -> PyResult<()> {
        self.0.call_method1("sleep", (POLL_INTERVAL.as_secs_f64(),)).map(drop)
    }
}
