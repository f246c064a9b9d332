//! Conversion of errors to Python exceptions. The classes are defined in Python
//! (`plasmid/errors.py`), because some have a second base class such as `ValueError`.

use std::panic::{AssertUnwindSafe, catch_unwind};

use plasmid::{Error, ErrorKind, InvalidOption, core};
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
import_exception!(plasmid.errors, UnconfirmedError);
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

impl From<InvalidOption> for CallError {
    fn from(error: InvalidOption) -> Self {
        CallError::Host(error.into())
    }
}

impl From<CallError> for PyErr {
    fn from(error: CallError) -> Self {
        let CallError::Host(error) = error else {
            return BusyError::new_err("another thread is using this stream: use it in one thread");
        };
        let text = error.to_string();
        let os_error =
            |text| (error.os_code(), text, error.path().map(|path| path.as_os_str().to_owned()));
        match (error.kind(), &error) {
            (ErrorKind::Limit, _) => match error.limit() {
                Some(limit) => LimitError::new_err((text, limit.name, limit.value, limit.max)),
                None => LimitError::new_err((text, "", 0, 0)),
            },
            (_, &Error::Host(core::Error::BudgetTooSmall { needed })) => {
                BudgetError::new_err((text, needed))
            }
            (ErrorKind::InvalidArgument | ErrorKind::InvalidSecret, _) => {
                PyValueError::new_err(text)
            }
            (ErrorKind::UnknownParticipant, _) => UnknownParticipantError::new_err(text),
            (ErrorKind::OwnParticipant, _) => OwnParticipantError::new_err(text),
            (ErrorKind::Malformed, _) => DecodeError::new_err(text),
            (ErrorKind::Foreign, _) => ForeignError::new_err(text),
            (ErrorKind::Unsealed, _) => UnsealedError::new_err(text),
            (ErrorKind::UnknownSecret, _) => UnknownSecretError::new_err(text),
            (ErrorKind::Conflict, _) => ConflictError::new_err(text),
            (ErrorKind::Left, _) => LeftError::new_err(text),
            (ErrorKind::Closed, _) => ClosedError::new_err(text),
            (ErrorKind::Store, _) => StoreError::new_err(os_error(text)),
            (ErrorKind::InUse, _) => InUseError::new_err(os_error(text)),
            (ErrorKind::Damaged, _) => DamagedError::new_err(os_error(text)),
            (ErrorKind::Address, _) => AddressError::new_err(text),
            (ErrorKind::TimedOut, _) => TimedOutError::new_err(text),
            (ErrorKind::Unconfirmed, _) => UnconfirmedError::new_err(text),
            (ErrorKind::System, _) => PyOSError::new_err(text),
            _ => InternalError::new_err(text),
        }
    }
}

/// Converts a panic to an error. Otherwise PyO3 would raise a `PanicException`, which
/// `except Exception` does not catch.
pub(crate) fn catch_panic<R>(work: impl FnOnce() -> Result<R, CallError>) -> Result<R, CallError> {
    // Every call into the library passes here, before its result or error runs Python code.
    crate::sys::guard_this_thread();
    let result = catch_unwind(AssertUnwindSafe(work));
    crate::sys::stop_if_terminating();
    result.unwrap_or(Err(CallError::Host(Error::Panicked)))
}
