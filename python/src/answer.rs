//! The answer to a message: `plasmid.Answer`, a subclass of `bytes`.

use pyo3::prelude::*;
use pyo3::sync::PyOnceLock;
use pyo3::types::{PyBytes, PyType};

/// Creates a `plasmid.Answer`. The class is defined in Python (`plasmid/_answer.py`), because a
/// PyO3 class cannot be a subclass of `bytes`.
pub(crate) fn answer<'py>(
    py: Python<'py>,
    answer: &plasmid::Answer,
) -> PyResult<Bound<'py, PyAny>> {
    static ANSWER: PyOnceLock<Py<PyType>> = PyOnceLock::new();
    static AGAIN: PyOnceLock<Py<PyType>> = PyOnceLock::new();
    let (class, name) = if answer.again { (&AGAIN, "AnswerAgain") } else { (&ANSWER, "Answer") };
    let message = answer.message.as_deref().unwrap_or_default();
    class.import(py, "plasmid._answer", name)?.call1((PyBytes::new(py, message),))
}
