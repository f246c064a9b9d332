//! Error encoding. `../lib/errors.js` decodes each error into a `PlasmidError`.

use plasmid::{Error, Limit, core};

use crate::sys::node_errno;

/// Converts an error for JavaScript. The first line of the message holds the error code and any
/// `name=value` properties. The remaining lines are the human-readable text.
pub(crate) fn js_error(error: impl Into<Error>) -> napi::Error {
    let error = error.into();
    let properties = if let Some(limit) = error.limit() {
        format!(" limit={} max={}", limit_name(limit.name), limit.max)
    } else if let Error::Host(core::Error::BudgetTooSmall { needed }) = error {
        format!(" needed={needed}")
    } else if let Some(code) = error.os_code() {
        format!(" errno={}", node_errno(code))
    } else {
        String::new()
    };
    let text = error.text_with_limit_names(limit_name);
    napi::Error::from_reason(format!("{}{properties}\n{text}", error.kind().code()))
}

/// Spells the name of a limit like its option: `key_bytes` becomes `keyBytes`.
fn limit_name(mut name: &str) -> String {
    // The options of a gossiper have no unit.
    if name == Limit::Interval.name() || name == Limit::FailureTimeout.name() {
        name = name.trim_end_matches("_ms");
    }
    let mut result = String::new();
    let mut starts_word = false;
    for letter in name.chars() {
        if letter != '_' {
            result.push(if starts_word { letter.to_ascii_uppercase() } else { letter });
        }
        starts_word = letter == '_';
    }
    result
}
