//! Tells the program of problems that no call returns as an error.
//!
//! * [`warning`] lists all warnings, with their wording.
//! * [`checks`] finds the warnings that follow from the state of a host.
//! * [`throttle`] lets one warning about each subject pass a minute.
//! * [`queue`] holds a host's warnings until the program takes them.

pub(crate) mod checks;
pub(crate) mod queue;
pub(crate) mod throttle;
pub(crate) mod warning;
