//! Conversion of errors to Python exceptions. The classes are defined in Python
//! (`plasmid/errors.py`), because some have a second base class such as `ValueError`.

use std::path::PathBuf;

use plasmid::{Error, FileError, core};
use pyo3::exceptions::{PyOSError, PyValueError};
use pyo3::import_exception;
use pyo3::prelude::*;

import_exception!(plasmid.errors, AddressError);
import_exception!(plasmid.errors, BudgetError);
import_exception!(plasmid.errors, BusyError);
import_exception!(plasmid.errors, ClosedError);
import_exception!(plasmid.errors, ConflictError);
import_exception!(plasmid.errors, DamagedError);
import_exception!(plasmid.errors, DecodeError);
import_exception!(plasmid.errors, ForeignError);
import_exception!(plasmid.errors, InUseError);
import_exception!(plasmid.errors, InternalError);
import_exception!(plasmid.errors, LeftError);
import_exception!(plasmid.errors, LimitError);
import_exception!(plasmid.errors, OwnParticipantError);
import_exception!(plasmid.errors, StoreError);
import_exception!(plasmid.errors, TimedOutError);
import_exception!(plasmid.errors, UnknownParticipantError);
import_exception!(plasmid.errors, UnknownSecretError);
import_exception!(plasmid.errors, UnsealedError);

/// The error of a call, before its conversion to an exception. It can be used without the GIL.
pub(crate) enum CallError {
    Host(Error),
    /// Another thread is using the same stream.
    Busy,
}

impl From<Error> for CallError {
    fn from(error: Error) -> Self {
        CallError::Host(error)
    }
}

impl From<core::Error> for CallError {
    fn from(error: core::Error) -> Self {
        CallError::Host(error.into())
    }
}

impl From<CallError> for PyErr {
    fn from(error: CallError) -> Self {
        let error = match error {
            CallError::Host(Error::Host(error)) => return core_exception(error),
            CallError::Host(error) => error,
            CallError::Busy => {
                return BusyError::new_err(
                    "another thread is using this stream: use it in one thread",
                );
            }
        };
        let text = error.to_string();
        match error {
            Error::File { path, error } => {
                let path = path.map(PathBuf::into_os_string);
                match error {
                    FileError::Io { code, .. } => StoreError::new_err((code, text, path)),
                    FileError::InUse => InUseError::new_err((None::<i32>, text, path)),
                    FileError::Foreign => ForeignError::new_err(text),
                    _ => DamagedError::new_err((None::<i32>, text, path)),
                }
            }
            Error::Forked => ConflictError::new_err(text),
            Error::Closed => ClosedError::new_err(text),
            Error::Entropy | Error::Descriptors | Error::Threads => PyOSError::new_err(text),
            Error::Address(_) => AddressError::new_err(text),
            Error::TimedOut(_) => TimedOutError::new_err(text),
            _ => InternalError::new_err(text),
        }
    }
}

fn core_exception(error: core::Error) -> PyErr {
    let text = error.to_string();
    match error {
        core::Error::Malformed(_) => DecodeError::new_err(text),
        core::Error::Foreign => ForeignError::new_err(text),
        core::Error::Unsealed => UnsealedError::new_err(text),
        core::Error::UnknownSecret => UnknownSecretError::new_err(text),
        core::Error::InvalidSecret | core::Error::NoSecret => PyValueError::new_err(text),
        core::Error::Limit { limit, value, max } => {
            LimitError::new_err((text, limit.name(), value, max))
        }
        core::Error::BudgetTooSmall { needed } => BudgetError::new_err((text, needed)),
        core::Error::Conflict => ConflictError::new_err(text),
        core::Error::Left => LeftError::new_err(text),
        core::Error::UnknownParticipant => UnknownParticipantError::new_err(text),
        core::Error::OwnParticipant => OwnParticipantError::new_err(text),
        core::Error::Store => StoreError::new_err(text),
        _ => InternalError::new_err(text),
    }
}
