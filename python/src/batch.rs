//! The class `Batch`: atomic changes, collected in a `with` block.

use pyo3::exceptions::PyRuntimeError;
use pyo3::prelude::*;

use crate::argument::Key;
use crate::describe::describe;
use crate::error::CallError;
use crate::threads::{HostHandle, Locked};

/// Changes to a host's own map that become visible atomically. `Host.batch` creates a batch.
///
/// The batch collects changes in its `with` block, and writes them when the block ends. If it
/// changes a key several times, the last change wins. A batch is thread-safe.
#[pyclass(frozen, module = "plasmid._native")]
pub(crate) struct Batch {
    host: HostHandle,
    block: Locked<Block>,
}

#[derive(Default)]
struct Block {
    phase: Phase,
    changes: plasmid::Batch,
    version: Option<u64>,
}

/// The position of the program relative to the batch's `with` block.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Phase {
    #[default]
    Before,
    Within,
    After,
}

impl Batch {
    pub(crate) fn new(host: HostHandle) -> Self {
        Batch { host, block: Locked::new(Block::default()) }
    }

    /// Runs `work` on the pending changes. Returns a `RuntimeError` outside the `with` block.
    fn add(&self, py: Python<'_>, work: impl FnOnce(&mut plasmid::Batch) + Send) -> PyResult<()> {
        let is_within = self.block.attached(py, |block| {
            let is_within = block.phase == Phase::Within;
            if is_within {
                work(&mut block.changes);
            }
            is_within
        })?;
        let text = "a batch can only be changed in its with block";
        if is_within { Ok(()) } else { Err(PyRuntimeError::new_err(text)) }
    }
}

#[pymethods]
impl Batch {
    /// Set one of the host's own keys when the block ends.
    ///
    /// Raises `RuntimeError` outside of the block. Limits are checked at the end of the block.
    fn set(&self, py: Python<'_>, key: Key, value: &Bound<'_, PyAny>) -> PyResult<()> {
        let value = self.host.encode("value", value)?;
        self.add(py, |changes| {
            changes.set(&*key, &*value);
        })
    }

    /// Delete one of the host's own keys when the block ends. If the key has no value then, this
    /// does nothing.
    ///
    /// Raises `RuntimeError` outside of the block.
    fn delete(&self, py: Python<'_>, key: Key) -> PyResult<()> {
        self.add(py, |changes| {
            changes.delete(&*key);
        })
    }

    /// The version that all changes of the batch share. If the batch changed nothing, this is the
    /// version of the host's previous change.
    ///
    /// Raises `RuntimeError` before the block has ended, and if the batch was not written.
    #[getter]
    fn version(&self, py: Python<'_>) -> PyResult<u64> {
        let version = self.block.attached(py, |block| block.version)?;
        version.ok_or_else(|| PyRuntimeError::new_err("this batch is not written"))
    }

    /// The number of keys that the batch changes.
    fn __len__(&self, py: Python<'_>) -> Result<usize, CallError> {
        self.block.attached(py, |block| block.changes.len())
    }

    fn __enter__(slf: Bound<'_, Self>) -> PyResult<Bound<'_, Self>> {
        let is_new = slf.get().block.attached(slf.py(), |block| {
            let is_new = block.phase == Phase::Before;
            if is_new {
                block.phase = Phase::Within;
            }
            is_new
        })?;
        let text = "a batch has only one with block: create another batch";
        if is_new { Ok(slf) } else { Err(PyRuntimeError::new_err(text)) }
    }

    /// Write the changes, unless the block ends with an exception.
    ///
    /// Raises the errors of `Host.set`. After a `StoreError`, the file may contain the changes.
    /// After any other error, nothing was written.
    #[pyo3(signature = (kind, _error, _traceback, /))]
    fn __exit__(
        &self,
        py: Python<'_>,
        kind: &Bound<'_, PyAny>,
        _error: &Bound<'_, PyAny>,
        _traceback: &Bound<'_, PyAny>,
    ) -> Result<(), CallError> {
        let has_failed = !kind.is_none();
        let written = self.block.detached(py, |block| {
            if block.phase == Phase::Within {
                block.phase = Phase::After;
                if !has_failed {
                    block.version = Some(self.host.inner().commit(&block.changes)?);
                }
            }
            Ok(())
        });
        self.host.log_if_error(py, written)
    }

    fn __repr__(&self, py: Python<'_>) -> String {
        // The batch is locked while its write waits for the disk.
        let fields = self.block.try_detached(py, |block| {
            let version = block.version.map_or_else(|| "None".into(), |it| it.to_string());
            Ok(format!("keys={}, version={version}", block.changes.len()))
        });
        describe("Batch", fields)
    }
}
