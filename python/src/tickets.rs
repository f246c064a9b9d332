//! The list through which the readers of one event loop wake it.

use std::sync::{Arc, Mutex, PoisonError};

use pyo3::exceptions::PyOSError;
use pyo3::prelude::*;

use crate::error::CallError;

/// The numbers of the waits that a host has signalled.
#[pyclass(frozen, weakref, name = "_Tickets", module = "plasmid._native")]
pub(crate) struct Tickets(pub(crate) Arc<plasmid::Tickets>);

#[pymethods]
impl Tickets {
    #[new]
    fn new() -> Self {
        Tickets(plasmid::Tickets::new())
    }

    /// Take the posted numbers. A forked child gets None, and must end all waits instead.
    fn take(&self) -> Option<Vec<u64>> {
        self.0.take()
    }

    /// Block until a number is posted. It can return earlier.
    fn wait(&self, py: Python<'_>) -> Result<(), CallError> {
        Ok(py.detach(|| self.0.wait())?)
    }

    /// Return a descriptor that is readable while a number is posted.
    fn descriptor(&self) -> PyResult<i32> {
        let descriptor = self.0.descriptor().map_err(CallError::from)?;
        descriptor.ok_or_else(|| PyOSError::new_err("this platform has no descriptors"))
    }
}

/// The handle of one reader, which an event loop can wait for.
pub(crate) struct Listener {
    pub(crate) news: plasmid::News,
    /// Keeps the descriptor of the event loop open between two waits.
    tickets: Mutex<Option<Py<Tickets>>>,
}

impl Listener {
    pub(crate) fn new(news: plasmid::News) -> Self {
        Listener { news, tickets: Mutex::default() }
    }

    pub(crate) fn post_when_signalled(&self, tickets: &Bound<'_, Tickets>, number: u64) {
        let kept = tickets.clone().unbind();
        let _earlier = self.tickets.lock().unwrap_or_else(PoisonError::into_inner).replace(kept);
        let waker = tickets.get().0.waker(number);
        // The first call can wait for the host's lock.
        tickets.py().detach(|| self.news.wake_when_signalled(&waker));
    }
}
