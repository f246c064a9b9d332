//! Error encoding. `../lib/errors.js` decodes each error into a `PlasmidError`.

use plasmid::{Error, FileError, core};

/// Converts an error for JavaScript. The first line of the message holds the error code and any
/// `name=value` properties. The remaining lines are the human-readable text.
pub(crate) fn js_error(error: impl Into<Error>) -> napi::Error {
    let error = error.into();
    napi::Error::from_reason(format!("{}\n{error}", code(&error)))
}

fn code(error: &Error) -> String {
    let code = match error {
        Error::Host(refusal) => return core_error_code(*refusal),
        Error::File { error: FileError::Io { code: Some(errno), .. }, .. } => {
            return format!("STORE errno={errno}");
        }
        Error::File { error, .. } => match error {
            FileError::Io { .. } => "STORE",
            FileError::InUse => "IN_USE",
            FileError::Foreign => "FOREIGN",
            _ => "DAMAGED",
        },
        Error::Forked => "CONFLICT",
        Error::Closed => "CLOSED",
        Error::Entropy | Error::Descriptors | Error::Threads => "SYSTEM",
        Error::Address(_) => "ADDRESS",
        Error::TimedOut(_) => "TIMED_OUT",
        _ => "INTERNAL",
    };
    code.to_owned()
}

fn core_error_code(error: core::Error) -> String {
    let code = match error {
        core::Error::Limit { limit, max, .. } => {
            return format!("LIMIT limit={} max={max}", limit.name());
        }
        core::Error::BudgetTooSmall { needed } => return format!("BUDGET needed={needed}"),
        core::Error::Malformed(_) => "MALFORMED",
        core::Error::Foreign => "FOREIGN",
        core::Error::Unsealed => "UNSEALED",
        core::Error::UnknownSecret => "UNKNOWN_SECRET",
        core::Error::InvalidSecret | core::Error::NoSecret => "INVALID_SECRET",
        core::Error::Conflict => "CONFLICT",
        core::Error::Left => "LEFT",
        core::Error::UnknownParticipant => "UNKNOWN_PARTICIPANT",
        core::Error::OwnParticipant => "OWN_PARTICIPANT",
        core::Error::Store => "STORE",
        _ => "INTERNAL",
    };
    code.to_owned()
}
