//! Error encoding. `../lib/errors.js` decodes each error into a `PlasmidError`.

use plasmid::{Error, core};

use crate::sys::node_errno;

/// Converts an error for JavaScript. The first line of the message holds the error code and any
/// `name=value` properties. The remaining lines are the human-readable text.
pub(crate) fn js_error(error: impl Into<Error>) -> napi::Error {
    let error = error.into();
    let properties = match error {
        Error::Host(core::Error::Limit { limit, max, .. }) => {
            format!(" limit={} max={max}", limit.name())
        }
        Error::Host(core::Error::Overflow) => format!(" limit=total max={}", i64::MAX),
        Error::Refused { limit: Some((limit, _, max)), .. } => format!(" limit={limit} max={max}"),
        Error::Host(core::Error::BudgetTooSmall { needed }) => format!(" needed={needed}"),
        _ => error.os_code().map_or(String::new(), |code| format!(" errno={}", node_errno(code))),
    };
    napi::Error::from_reason(format!("{}{properties}\n{error}", error.kind().code()))
}
