//! The list through which the readers of one event loop wake it.

use std::sync::Arc;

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

    /// Take the posted numbers.
    fn take(&self) -> Vec<u64> {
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
