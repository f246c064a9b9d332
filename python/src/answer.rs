//! The answer to a message: `plasmid.Answer`, a subclass of `bytes`.

use pyo3::prelude::*;
use pyo3::sync::PyOnceLock;
use pyo3::types::{PyBytes, PyType};

/// Creates a `plasmid.Answer`. The class is defined in Python (`plasmid/_answer.py`), because a
/// PyO3 class cannot be a subclass of `bytes`.
pub(crate) fn answer(py: Python<'_>, answer: plasmid::Answer) -> PyResult<Bound<'_, PyAny>> {
    static ANSWER: PyOnceLock<Py<PyType>> = PyOnceLock::new();
    static AGAIN: PyOnceLock<Py<PyType>> = PyOnceLock::new();
    let (class, name) = if answer.again { (&AGAIN, "AnswerAgain") } else { (&ANSWER, "Answer") };
    let message = PyBytes::new(py, answer.message.as_deref().unwrap_or_default());
    // The class copies the message again. Free the original first, so that the copy can reuse its
    // memory. New pages cost more than the copy itself.
    drop(answer);
    class.import(py, "plasmid._answer", name)?.call1((message,))
}
