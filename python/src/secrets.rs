//! The secrets that the hosts of a cluster share.

use plasmid::Secret;
use pyo3::exceptions::PyValueError;
use pyo3::prelude::*;

use crate::argument::{Bytes, Key, items, type_error};
use crate::error::CallError;

/// A list of secrets.
pub(crate) struct Secrets(pub(crate) Vec<Secret>);

impl FromPyObject<'_, '_> for Secrets {
    type Error = PyErr;

    fn extract(object: Borrowed<'_, '_, PyAny>) -> PyResult<Self> {
        let secrets = items(&object, "a list of secrets")?.map(|secret| {
            let secret = secret?;
            let text = secret.extract().map(Key::Text);
            let bytes = text.or_else(|_| secret.extract::<Bytes>().map(Key::Bytes));
            let bytes = bytes.map_err(|_| type_error(&secret, "str or bytes as a secret"))?;
            parse(secret.py(), &bytes)
        });
        secrets.collect::<PyResult<_>>().map(Secrets)
    }
}

/// Parses a secret, and logs its warning if it has one.
fn parse(py: Python<'_>, bytes: &[u8]) -> PyResult<Secret> {
    let secret = Secret::parse(bytes).map_err(|error| PyValueError::new_err(error.to_string()))?;
    if let Some(warning) = secret.warning() {
        let logger = py.import("logging")?.call_method1("getLogger", ("plasmid",))?;
        logger.call_method1("warning", (warning,))?;
    }
    Ok(secret.without_warning())
}

/// Generate a secret of 64 hexadecimal digits. Do so once, and give it to all hosts of a cluster.
#[pyfunction]
pub(crate) fn new_secret() -> Result<String, CallError> {
    Ok(plasmid::new_secret()?)
}
