//! Converts values in the encoding of their host.
//!
//! Peers can write any bytes, so with JSON a stored value can be invalid. A read of that one key
//! raises an error. A read of many keys skips or marks the value, and logs a warning.

use pyo3::prelude::*;
use pyo3::sync::PyOnceLock;
use pyo3::types::{PyDict, PyTuple, PyType};

use crate::argument::{Bytes, Key, Value, with_note};
use crate::error::DecodeError;
use crate::json;
use crate::text::OutputType;
use crate::threads::HostHandle;

/// An owned key or id, and a value as it is stored.
pub(crate) type Pair = (Vec<u8>, Vec<u8>);

impl HostHandle {
    /// Converts the argument named `argument` to the bytes that the host stores.
    pub(crate) fn encode(&self, argument: &str, value: &Bound<'_, PyAny>) -> PyResult<Value> {
        let encoded = match self.output {
            OutputType::Json => {
                json::encode(value).map(|all| Value(Key::Bytes(Bytes::Copied(all))))
            }
            OutputType::Text | OutputType::Bytes => value.extract(),
        };
        encoded.map_err(|error| with_note(value.py(), error, argument))
    }

    /// Converts the arguments of `dict.update` to the keys and values that the host stores.
    pub(crate) fn encode_pairs(
        &self,
        other: &Bound<'_, PyTuple>,
        more: Option<&Bound<'_, PyDict>>,
    ) -> PyResult<Vec<(Key, Value)>> {
        let all = PyDict::new(other.py());
        crate::sys::guard_this_thread();
        all.call_method("update", other, more)?;
        all.iter().map(|(key, value)| Ok((key.extract()?, self.encode("other", &value)?))).collect()
    }

    /// Decodes the value of `key`. Raises `DecodeError` if it is invalid.
    #[inline]
    pub(crate) fn decode<'py>(
        &self,
        py: Python<'py>,
        key: &[u8],
        raw: &[u8],
    ) -> PyResult<Bound<'py, PyAny>> {
        self.try_decode(py, key, raw)?.map_err(DecodeError::new_err)
    }

    /// Decodes the value of `key`. Returns `None` if it is invalid.
    pub(crate) fn decode_or_skip<'py>(
        &self,
        py: Python<'py>,
        key: &[u8],
        raw: &[u8],
    ) -> PyResult<Option<Bound<'py, PyAny>>> {
        Ok(self.try_decode(py, key, raw)?.inspect_err(|text| self.warn_invalid(py, text)).ok())
    }

    /// Decodes the value of `key`. Returns a `plasmid.InvalidValue` if it is invalid.
    pub(crate) fn decode_or_mark<'py>(
        &self,
        py: Python<'py>,
        key: &[u8],
        raw: &[u8],
    ) -> PyResult<Bound<'py, PyAny>> {
        static INVALID: PyOnceLock<Py<PyType>> = PyOnceLock::new();
        self.try_decode(py, key, raw)?.or_else(|text| {
            self.warn_invalid(py, &text);
            INVALID.import(py, "plasmid._value", "InvalidValue")?.call1((raw, text))
        })
    }

    /// Decodes the value of an update, which has none if it is a deletion.
    pub(crate) fn decode_update<'py>(
        &self,
        py: Python<'py>,
        key: &[u8],
        raw: Option<&[u8]>,
    ) -> PyResult<Option<Bound<'py, PyAny>>> {
        static DELETED: PyOnceLock<Py<PyAny>> = PyOnceLock::new();
        match (raw, self.output) {
            (Some(raw), _) => self.decode_or_mark(py, key, raw).map(Some),
            // `None` is the value `null`.
            (None, OutputType::Json) => {
                Ok(Some(DELETED.import(py, "plasmid._value", "DELETED")?.clone()))
            }
            (None, _) => Ok(None),
        }
    }

    /// The inner error is the message for an invalid value.
    fn try_decode<'py>(
        &self,
        py: Python<'py>,
        key: &[u8],
        raw: &[u8],
    ) -> PyResult<Result<Bound<'py, PyAny>, String>> {
        if self.output != OutputType::Json {
            return self.output.object(py, raw).map(Ok);
        }
        Ok(json::decode(py, raw)?.map_err(|cause| {
            let key = String::from_utf8_lossy(key);
            format!("a value of {key:?} is not JSON ({cause}): its writer must write JSON too")
        }))
    }

    /// All invalid values have one subject, because there can be thousands.
    fn warn_invalid(&self, py: Python<'_>, text: &str) {
        self.warn_about(py, "invalid JSON", text);
    }
}
