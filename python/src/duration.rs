//! The arguments that are durations. Each takes a number in its own unit, or a `timedelta`.

use std::time::Duration;

use pyo3::exceptions::PyValueError;
use pyo3::prelude::*;
use pyo3::types::PyDelta;

use crate::argument::{Unsigned, is_int, type_error_with_hint};

/// A duration, from an `int` in milliseconds or a `timedelta`.
pub(crate) struct Millis(pub(crate) u64);

impl FromPyObject<'_, '_> for Millis {
    type Error = PyErr;

    fn extract(object: Borrowed<'_, '_, PyAny>) -> PyResult<Self> {
        if is_int(&object) {
            return Ok(Millis(object.extract::<Unsigned>()?.0));
        }
        let time = timedelta(&object, "int", ": pass whole milliseconds or a timedelta")?;
        // Round up, because 0 means "never" for several options.
        Ok(Millis(time.as_micros().div_ceil(1000).try_into().unwrap_or(u64::MAX)))
    }
}

/// A duration, from an `int` or a `float` in seconds, or a `timedelta`.
pub(crate) struct Seconds(pub(crate) Duration);

impl FromPyObject<'_, '_> for Seconds {
    type Error = PyErr;

    fn extract(object: Borrowed<'_, '_, PyAny>) -> PyResult<Self> {
        let Ok(seconds) = object.extract() else {
            return timedelta(&object, "seconds", ": pass a number or a timedelta").map(Seconds);
        };
        Duration::try_from_secs_f64(seconds)
            .map(Seconds)
            .map_err(|_| PyValueError::new_err("expected a non-negative number of seconds"))
    }
}

/// Converts a `timedelta`. `expected` and `hint` are for the error about any other type.
fn timedelta(object: &Bound<'_, PyAny>, expected: &str, hint: &str) -> PyResult<Duration> {
    crate::sys::guard_this_thread();
    if !object.is_instance_of::<PyDelta>() {
        return Err(type_error_with_hint(object, expected, hint));
    }
    object.extract().map_err(|_| PyValueError::new_err("expected a non-negative timedelta"))
}
