//! Constants that stand in for former variants. They work in expressions and in patterns.

#![allow(non_upper_case_globals)]

use crate::error::Error;

impl Error {
    /// [`Error::Host`] with [`plasmid_core::Error::Foreign`].
    #[deprecated(note = "use `Error::Host(core::Error::Foreign)`")]
    pub const Foreign: Error = Error::Host(plasmid_core::Error::Foreign);

    /// [`Error::Host`] with [`plasmid_core::Error::Conflict`].
    #[deprecated(note = "use `Error::Host(core::Error::Conflict)`")]
    pub const Conflict: Error = Error::Host(plasmid_core::Error::Conflict);

    /// [`Error::Host`] with [`plasmid_core::Error::Left`].
    #[deprecated(note = "use `Error::Host(core::Error::Left)`")]
    pub const Left: Error = Error::Host(plasmid_core::Error::Left);

    /// [`Error::Host`] with [`plasmid_core::Error::Store`].
    #[deprecated(note = "use `Error::File` and `Error::Closed`, which a `Host` returns instead")]
    pub const Store: Error = Error::Host(plasmid_core::Error::Store);

    /// [`Error::Host`] with [`plasmid_core::Error::Cursor`].
    #[deprecated(note = "handle `Change::Reset`: no call returns this error")]
    pub const Cursor: Error = Error::Host(plasmid_core::Error::Cursor);

    /// [`Error::Host`] with [`plasmid_core::Error::UnknownParticipant`].
    #[deprecated(note = "use `Error::Host(core::Error::UnknownParticipant)`")]
    pub const UnknownParticipant: Error = Error::Host(plasmid_core::Error::UnknownParticipant);

    /// [`Error::Host`] with [`plasmid_core::Error::OwnParticipant`].
    #[deprecated(note = "use `Error::Host(core::Error::OwnParticipant)`")]
    pub const OwnParticipant: Error = Error::Host(plasmid_core::Error::OwnParticipant);
}
