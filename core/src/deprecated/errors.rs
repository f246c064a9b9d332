//! Constants that stand in for former variants. They work in expressions and in patterns.

#![allow(non_upper_case_globals)]

use crate::error::{Error, Limit};

impl Error {
    /// No call returns this error. The feed answers an unusable cursor with
    /// [`Change::Reset`](crate::Change::Reset).
    #[deprecated(note = "handle `Change::Reset`: no call returns this error")]
    pub const Cursor: Error = Error::Malformed("this is not a cursor of this host's changes");
}

impl Limit {
    /// Equals [`Limit::ChangeRecords`], the only limit on what a host remembers for readers.
    #[deprecated(note = "use `Limit::ChangeRecords`")]
    pub const RememberedDeletes: Limit = Limit::ChangeRecords;
}
