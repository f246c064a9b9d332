//! The crate's iterator over changes. `plasmid.Changes` adds Python's two ways to wait.

use pyo3::prelude::*;
use pyo3::types::PyString;

use crate::argument::{BYTES, Bytes, Key, type_error_with_hint};
use crate::change;
use crate::error::CallError;
use crate::host::Host;
use crate::news::News;
use crate::threads::{HostHandle, Locked};

pub(crate) const NO_CURSOR: &str =
    "the first argument of changes is a cursor, but this is text: to filter keys, pass prefix=";

/// The argument `cursor`. It stands where other methods have their prefix.
pub(crate) struct Cursor(pub(crate) Bytes);

impl FromPyObject<'_, '_> for Cursor {
    type Error = PyErr;

    fn extract(object: Borrowed<'_, '_, PyAny>) -> PyResult<Self> {
        if object.is_instance_of::<PyString>() {
            return Err(type_error_with_hint(&object, BYTES, ": to filter keys, pass prefix="));
        }
        object.extract().map(Cursor)
    }
}

/// Whether these bytes are printable, which no cursor is.
pub(crate) fn is_text(cursor: &[u8]) -> bool {
    str::from_utf8(cursor).is_ok_and(|text| !text.is_empty() && !text.contains(char::is_control))
}

/// Reads the changes of a host for a `plasmid.Changes`, without waiting.
#[pyclass(frozen, generic, name = "_Watch", module = "plasmid._native")]
pub(crate) struct Watch {
    host: HostHandle,
    watch: Locked<plasmid::Watch>,
}

#[pymethods]
impl Watch {
    #[new]
    fn new(
        py: Python<'_>,
        host: &Host,
        cursor: Option<Cursor>,
        prefix: Option<Key>,
        participant: Option<Key>,
    ) -> Self {
        let mut watch = host.host.inner().watch().prefix(prefix.as_deref().unwrap_or_default());
        if let Some(Cursor(cursor)) = cursor {
            if is_text(&cursor) {
                host.host.warn(py, NO_CURSOR);
            }
            watch = watch.resume(&*cursor);
        }
        if let Some(id) = participant {
            watch = watch.participant(&*id);
        }
        Watch { host: host.host.clone(), watch: Locked::new(watch) }
    }

    /// Return a handle that only the changes for this reader signal.
    fn news(&self, py: Python<'_>) -> Result<News, CallError> {
        let news = self.watch.detached(py, |watch| Ok(watch.news()?))?;
        Ok(News::of(self.host.clone(), news))
    }

    /// Return the next change, or None if there is none now. Raises `ClosedError` at the end.
    fn try_next<'py>(&self, py: Python<'py>) -> PyResult<Option<Bound<'py, PyAny>>> {
        // Release the GIL only to read from the host, which can be locked.
        let buffered =
            |watch: &mut plasmid::Watch| (watch.buffered() > 0).then(|| watch.try_next());
        let item = match self.watch.attached(py, buffered)? {
            Some(item) => item.map_err(CallError::from)?,
            None => self.watch.detached(py, |watch| Ok(watch.try_next()?))?,
        };
        item.map(|item| change::object(py, &self.host, &item.change())).transpose()
    }

    #[getter]
    fn buffered(&self, py: Python<'_>) -> Result<usize, CallError> {
        self.watch.attached(py, |watch| watch.buffered())
    }

    #[getter]
    fn cursor(&self, py: Python<'_>) -> Result<Option<Vec<u8>>, CallError> {
        self.watch.attached(py, |watch| watch.latest_cursor())
    }
}
