//! JSON in the form of JavaScript's `JSON.stringify`: UTF-8, without spaces.

use pyo3::exceptions::{PyRecursionError, PyStopIteration, PyValueError};
use pyo3::intern;
use pyo3::prelude::*;
use pyo3::sync::PyOnceLock;
use pyo3::types::{IntoPyDict, PyBool, PyDict, PyFloat, PyInt, PyList, PyString, PyTuple};
use serde_json::value::RawValue;

use crate::argument::{Bytes, number, type_error};

/// The deepest nesting of a written value. This also stops a list that contains itself.
const MAX_DEPTH: usize = 128;

/// Encodes a value. Unlike `json.dumps`, this refuses a `dict` whose keys would change their type.
pub(crate) fn encode(value: &Bound<'_, PyAny>) -> PyResult<Vec<u8>> {
    crate::sys::guard_this_thread();
    let mut json = Vec::new();
    write(value, 0, &mut json)?;
    Ok(json)
}

fn write(value: &Bound<'_, PyAny>, depth: usize, json: &mut Vec<u8>) -> PyResult<()> {
    if depth > MAX_DEPTH {
        let text = format!("the value contains itself, or has more than {MAX_DEPTH} levels");
        return Err(PyValueError::new_err(text));
    }
    if value.is_none() {
        json.extend(b"null");
    } else if let Ok(flag) = value.cast::<PyBool>() {
        serde_json::to_writer(json, &flag.is_true()).map_err(invalid)?;
    } else if value.is_instance_of::<PyInt>() {
        match value.extract::<i64>() {
            Ok(small) => serde_json::to_writer(json, &small).map_err(invalid)?,
            Err(_) => json.extend(&*number::<PyInt>(value)?),
        }
    } else if let Ok(float) = value.cast::<PyFloat>() {
        if !float.value().is_finite() {
            return Err(PyValueError::new_err(format!("JSON has no number {float}")));
        }
        json.extend(&*number::<PyFloat>(value)?);
    } else if let Ok(text) = value.cast::<PyString>() {
        write_string(text, json)?;
    } else if value.is_instance_of::<PyList>() || value.is_instance_of::<PyTuple>() {
        json.push(b'[');
        for (at, item) in value.try_iter()?.enumerate() {
            json.extend((at > 0).then_some(b','));
            write(&item?, depth + 1, json)?;
        }
        json.push(b']');
    } else if value.is_instance_of::<PyDict>() {
        json.push(b'{');
        for (at, pair) in value.call_method0(intern!(value.py(), "items"))?.try_iter()?.enumerate()
        {
            let (key, item): (Bound<'_, PyAny>, Bound<'_, PyAny>) = pair?.extract()?;
            let Ok(key) = key.cast::<PyString>() else {
                return Err(type_error(&key, "str as the key of a dict in JSON"));
            };
            json.extend((at > 0).then_some(b','));
            write_string(key, json)?;
            json.push(b':');
            write(&item, depth + 1, json)?;
        }
        json.push(b'}');
    } else {
        return Err(type_error(value, "None, bool, int, float, str, list or dict for JSON"));
    }
    Ok(())
}

fn write_string(text: &Bound<'_, PyString>, json: &mut Vec<u8>) -> PyResult<()> {
    if let Ok(text) = text.to_str() {
        return serde_json::to_writer(json, text).map_err(invalid);
    }
    static QUOTE: PyOnceLock<Py<PyAny>> = PyOnceLock::new();
    let quoted = QUOTE.import(text.py(), "json.encoder", "encode_basestring")?.call1((text,))?;
    // UTF-8 has no lone surrogates. They become escapes such as `\ud800`, which JSON has too.
    json.extend(
        &*quoted.call_method1("encode", ("utf-8", "backslashreplace"))?.extract::<Bytes>()?,
    );
    Ok(())
}

fn invalid(error: serde_json::Error) -> PyErr {
    PyValueError::new_err(error.to_string())
}

/// Whether the bytes are JSON.
pub(crate) fn is_valid(json: &[u8]) -> bool {
    serde_json::from_slice::<&RawValue>(json).is_ok()
}

/// Decodes a value. The inner error says why the bytes are not JSON.
pub(crate) fn decode<'py>(
    py: Python<'py>,
    json: &[u8],
) -> PyResult<Result<Bound<'py, PyAny>, String>> {
    static SCAN: PyOnceLock<Py<PyAny>> = PyOnceLock::new();
    let scan = SCAN.get_or_try_init(py, || {
        let options = [("parse_constant", wrap_pyfunction!(refuse_constant, py)?)];
        let class = py.import("json")?.getattr("JSONDecoder")?;
        class.call((), Some(&options.into_py_dict(py)?))?.getattr("scan_once").map(Bound::unbind)
    })?;
    let Ok(text) = str::from_utf8(json) else { return Ok(Err("it is not UTF-8".into())) };
    let text = text.trim_matches([' ', '\t', '\r', '\n']);
    Ok(match scan.bind(py).call1((text, 0)) {
        Ok(result) => match result.extract::<(Bound<'py, PyAny>, usize)>()? {
            (value, end) if end == text.chars().count() => Ok(value),
            _ => Err("more text follows the value".into()),
        },
        Err(error) if error.is_instance_of::<PyStopIteration>(py) => {
            Err("a value is missing, or a string has no quotes".into())
        }
        Err(error) if error.is_instance_of::<PyRecursionError>(py) => {
            Err("it has too many levels".into())
        }
        Err(error) if error.is_instance_of::<PyValueError>(py) => Err(error.value(py).to_string()),
        Err(error) => return Err(error),
    })
}

/// Refuses `NaN` and `Infinity`, which Python would read although JavaScript does not.
#[pyfunction]
fn refuse_constant(name: &str) -> PyResult<()> {
    Err(PyValueError::new_err(format!("JSON has no number {name}")))
}
