//! The short commands.

pub(crate) mod bulk;
pub(crate) mod doctor;
pub(crate) mod inspect;
pub(crate) mod members;
pub(crate) mod messages;
pub(crate) mod read;
pub(crate) mod totals;
pub(crate) mod watch;
pub(crate) mod write;
