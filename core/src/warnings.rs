//! Tells the program of problems that no call returns as an error.
//!
//! * [`warning`] lists all warnings, with their wording.
//! * [`checks`] finds the warnings that follow from the state of a host.
//! * [`throttle`] lets one warning about each subject pass a minute.
//! * [`queue`] holds a host's warnings until the program takes them.
//!
//! The bindings only pass the texts on. So two steps add a warning to all languages:
//!
//! 1. Add a variant to `Warning`. The compiler then asks for its subject and its text.
//! 2. Add a check, and call it from `Checks::run`. If the host's state does not show the problem,
//!    call `add_warning` where it arises. A part of a node's engine asks for `Command::Log`.

pub(crate) mod checks;
pub(crate) mod queue;
pub(crate) mod throttle;
pub(crate) mod warning;
