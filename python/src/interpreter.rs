//! Ties the extension to the first interpreter that imports it.
//!
//! The extension keeps Python objects in static variables, such as the classes of its errors. They
//! belong to one interpreter. Another one could not catch these errors, and would use the objects
//! after their interpreter has ended.

use pyo3::exceptions::PyImportError;
use pyo3::prelude::*;
use pyo3::sync::PyOnceLock;

const REFUSAL: &str = "another Python interpreter has imported plasmid in this process, and \
    plasmid supports only one: import it in a single interpreter, and restart the process instead \
    of the interpreter. With mod_wsgi, give each application its own WSGIDaemonProcess, and set \
    WSGIApplicationGroup %{GLOBAL}";

/// Raises `ImportError` unless this interpreter is the first one to call this function.
pub(crate) fn claim(py: Python<'_>) -> PyResult<()> {
    // The module `sys` identifies an interpreter. Its id does not, because a restart keeps the id.
    static FIRST_SYS: PyOnceLock<Py<PyModule>> = PyOnceLock::new();
    let sys = py.import("sys")?;
    let first = FIRST_SYS.get_or_init(py, || sys.clone().unbind());
    if first.is(&sys) { Ok(()) } else { Err(PyImportError::new_err(REFUSAL)) }
}
