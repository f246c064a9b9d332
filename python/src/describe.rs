//! The `repr` of objects whose state is behind a lock.

use crate::error::CallError;

/// Formats the `repr` of a `class`. If its `fields` could not be read, the text says why, because
/// debuggers and logs call `repr` just when something is wrong.
pub(crate) fn describe(class: &str, fields: Result<String, CallError>) -> String {
    let fields = match &fields {
        Ok(fields) => fields,
        Err(CallError::Busy) => "busy",
        Err(CallError::Host(plasmid::Error::Forked)) => "forked",
        Err(_) => "broken",
    };
    format!("plasmid.{class}({fields})")
}
