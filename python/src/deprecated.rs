//! The deprecated arguments of the first release. The deprecated classes are defined in Python
//! (`plasmid/_deprecated.py` and `plasmid/aio/_deprecated.py`).

use std::ffi::CString;

use pyo3::exceptions::{PyDeprecationWarning, PyTypeError};
use pyo3::prelude::*;
use pyo3::pybacked::PyBackedStr;
use pyo3::types::{PyDict, PyTuple};

use crate::argument::{Key, Unsigned, given_twice, repr};
use crate::config::position;
use crate::error::{CallError, LimitError};

/// If `name` is a deprecated option of a host, applies it and returns `true`. `all` holds all
/// keyword arguments of the Python function named `call`.
pub(crate) fn set_option(
    call: &str,
    all: &Bound<'_, PyDict>,
    settings: &mut plasmid::Settings,
    name: &str,
    value: &Bound<'_, PyAny>,
) -> PyResult<bool> {
    let py = value.py();
    let (current, is_on) = match name {
        "compress" => ("compression", value.extract()?),
        "compaction" => ("auto_compact", is_automatic(&value.extract::<PyBackedStr>()?)?),
        "remembered_deletes" => {
            check_remembered_deletes(value.extract::<Unsigned>()?.0)?;
            warn(py, "remembered_deletes is deprecated, and has no effect: remove it")?;
            return Ok(true);
        }
        _ => return Ok(false),
    };
    if all.contains(current)? {
        return Err(given_twice(call, current, name));
    }
    let shown = repr(is_on);
    warn(py, &format!("{name} is deprecated: use {current}={shown}"))?;
    settings.set(current, is_on).map_err(CallError::from)?;
    Ok(true)
}

/// Parses the option `compaction`.
fn is_automatic(compaction: &str) -> PyResult<bool> {
    position("compaction", &["auto", "manual"], compaction)?;
    Ok(compaction == "auto")
}

fn check_remembered_deletes(count: u64) -> PyResult<()> {
    let max = u64::from(u32::MAX);
    if count <= max {
        return Ok(());
    }
    let text = format!("remembered_deletes is {count}, the limit is {max}");
    Err(LimitError::new_err((text, "remembered_deletes", count, max)))
}

/// Returns the participant of `Host.history`. `rest` holds the positional arguments after the key.
pub(crate) fn history_participant(
    rest: &Bound<'_, PyTuple>,
    by_name: Option<Key>,
) -> PyResult<Option<Key>> {
    match rest.len() {
        0 => Ok(by_name),
        1 if by_name.is_none() => {
            let participant = rest.get_item(0)?.extract()?;
            let text = "history(key, id) is deprecated: use history(key, participant=id)";
            warn(rest.py(), text)?;
            Ok(participant)
        }
        _ => Err(PyTypeError::new_err("Host.history() takes one key and at most one participant")),
    }
}

/// Issues a `DeprecationWarning` for the line of Python that has called the extension.
fn warn(py: Python<'_>, text: &str) -> PyResult<()> {
    PyErr::warn(py, &py.get_type::<PyDeprecationWarning>(), &CString::new(text)?, 1)
}
