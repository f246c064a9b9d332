//! The state file of a durable host: its format, its disk, and when it is written.

pub(crate) mod committer;
pub(crate) mod disk;
pub(crate) mod durable_state;
mod file;
mod lock_file;
pub(crate) mod open_store;
pub(crate) mod paths;
