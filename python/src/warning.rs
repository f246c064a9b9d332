//! Warnings for the logger `plasmid`. `plasmid/_log.py` writes and rate-limits them.

use pyo3::prelude::*;
use pyo3::sync::PyOnceLock;

use crate::text::OutputType;

/// Logs a warning about the host with this id.
///
/// The caller must not hold a lock, because a log handler can call the host.
pub(crate) fn warn(py: Python<'_>, id: &[u8], text: &str) {
    static WARN: PyOnceLock<Py<PyAny>> = PyOnceLock::new();
    let write = || {
        let warn = WARN.get_or_try_init(py, || {
            PyResult::Ok(py.import("plasmid._log")?.getattr("warn")?.unbind())
        })?;
        warn.call1(py, (OutputType::Text.object(py, id)?, text))
    };
    if let Err(error) = write() {
        // A failure to log must not replace the result of the call that caused the warning.
        error.write_unraisable(py, None);
    }
}
