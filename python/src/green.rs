//! Waits that let the other greenlets of gevent or eventlet run.
//!
//! These libraries run many greenlets in one thread, so a native wait would stop them all. Instead,
//! the waiting greenlet hands a descriptor to their event loop, which they call the hub.

use std::time::Duration;

use pyo3::prelude::*;
use pyo3::sync::PyOnceLock;

use crate::sys;

/// The time between two checks of a wait that has no descriptor.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// The event loop of this thread's greenlets, as the function that sleeps in it.
pub(crate) struct Hub<'py>(Bound<'py, PyAny>);

impl<'py> Hub<'py> {
    /// Returns `None` if a native wait in this thread holds up no greenlet.
    pub(crate) fn current(py: Python<'py>) -> PyResult<Option<Self>> {
        static FIND: PyOnceLock<Py<PyAny>> = PyOnceLock::new();
        let sleep = FIND.import(py, "plasmid._green", "find_sleep")?.call0()?;
        Ok((!sleep.is_none()).then_some(Hub(sleep)))
    }

    /// Sleeps until `news` is signalled, for at most `timeout`. It can return earlier.
    pub(crate) fn sleep_until(&self, news: &plasmid::News, timeout: Duration) -> PyResult<()> {
        match sys::descriptor(news) {
            Some(descriptor) => self.0.call1((descriptor, timeout.as_secs_f64())).map(drop),
            None => self.pause(),
        }
    }

    /// Sleeps for a short time.
    pub(crate) fn pause(&self) -> PyResult<()> {
        self.0.call1((None::<i32>, POLL_INTERVAL.as_secs_f64())).map(drop)
    }
}
