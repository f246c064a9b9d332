//! The changes that `Host.changes` returns. Their classes are defined in Python
//! (`plasmid/_change.py`), so that type checkers know which of them have a value.

use plasmid::Change;
use pyo3::prelude::*;
use pyo3::sync::PyOnceLock;
use pyo3::types::{PyString, PyTuple, PyType};

use crate::threads::HostHandle;

pub(crate) fn object<'py>(
    py: Python<'py>,
    host: &HostHandle,
    change: &Change<'_>,
) -> PyResult<Bound<'py, PyAny>> {
    static SET: PyOnceLock<Py<PyType>> = PyOnceLock::new();
    static DELETE: PyOnceLock<Py<PyType>> = PyOnceLock::new();
    static PARTICIPANT: PyOnceLock<Py<PyType>> = PyOnceLock::new();
    static NEW: PyOnceLock<Py<PyAny>> = PyOnceLock::new();
    let (class, name) = match change {
        Change::Set { .. } => (&SET, "SetChange"),
        Change::Delete { .. } => (&DELETE, "DeleteChange"),
        _ => (&PARTICIPANT, "ParticipantChange"),
    };
    let class = class.import(py, "plasmid._change", name)?;
    let origin = change.origin();
    let value = change.key().zip(change.value());
    let fields = (
        PyString::intern(py, change.name()),
        host.output.object(py, origin.participant)?,
        change.key().map(|key| host.output.copy(key)),
        value.map(|(key, value)| host.decode_or_mark(py, key, value)).transpose()?,
        origin.version,
        origin.generation,
        origin.is_shared,
    );
    // The classes are named tuples. `tuple.__new__` is faster than their own `__new__`, which is
    // written in Python.
    let new =
        NEW.get_or_try_init(py, || py.get_type::<PyTuple>().getattr("__new__").map(Bound::unbind))?;
    new.bind(py).call1((class, fields))
}
