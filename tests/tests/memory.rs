//! Checks that the limits of a host match its real heap usage, and that peers cannot inflate it.

mod limits;
mod messages;
mod peers;
