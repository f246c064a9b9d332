//! Ids, keys and values as Python objects.

use pyo3::prelude::*;
use pyo3::types::{PyBytes, PyString};

/// The type in which a host returns ids, keys and values.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum OutputType {
    /// `str`. Invalid UTF-8 is decoded with `surrogateescape`, like file names. So a peer's data
    /// can never cause an exception, and no byte is lost.
    Text,
    /// `bytes`.
    Bytes,
    /// Ids and keys as for `Text`. Values are JSON, which [`value`](crate::value) converts.
    Json,
}

/// An id or a key that is not yet converted to a Python object. It can be created without the GIL.
pub(crate) struct Text {
    output: OutputType,
    bytes: Vec<u8>,
}

impl OutputType {
    pub(crate) fn copy(self, bytes: &[u8]) -> Text {
        self.wrap(bytes.to_vec())
    }

    pub(crate) const fn wrap(self, bytes: Vec<u8>) -> Text {
        Text { output: self, bytes }
    }

    pub(crate) fn object<'py>(self, py: Python<'py>, bytes: &[u8]) -> PyResult<Bound<'py, PyAny>> {
        match self {
            OutputType::Text | OutputType::Json => decode(py, bytes),
            OutputType::Bytes => Ok(PyBytes::new(py, bytes).into_any()),
        }
    }
}

fn decode<'py>(py: Python<'py>, bytes: &[u8]) -> PyResult<Bound<'py, PyAny>> {
    let text = match str::from_utf8(bytes) {
        Ok(text) => PyString::new(py, text),
        Err(_) => {
            let encoding = Some(c"utf-8");
            let errors = Some(c"surrogateescape");
            PyString::from_encoded_object(&PyBytes::new(py, bytes), encoding, errors)?
        }
    };
    Ok(text.into_any())
}

impl<'py> IntoPyObject<'py> for Text {
    type Target = PyAny;
    type Output = Bound<'py, PyAny>;
    type Error = PyErr;

    fn into_pyobject(self, py: Python<'py>) -> PyResult<Bound<'py, PyAny>> {
        self.output.object(py, &self.bytes)
    }
}
