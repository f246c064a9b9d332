//! The secrets that the hosts of a cluster share.

use plasmid::Secret;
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
            Ok(Secret::new(&*bytes).map_err(CallError::from)?)
        });
        secrets.collect::<PyResult<_>>().map(Secrets)
    }
}

/// Generate a secret for a cluster: 64 hexadecimal digits. Generate it once, and give it to all
/// hosts, for example in an environment variable.
#[pyfunction]
pub(crate) fn new_secret() -> Result<String, CallError> {
    Ok(plasmid::new_secret()?)
}
