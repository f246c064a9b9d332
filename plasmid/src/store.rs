//! The state file of a durable host: its format, its disk, and when it is written. Also the data
//! directory, in which nodes keep the shared keys.

pub(crate) mod committer;
#[cfg(all(feature = "node", unix))]
pub(crate) mod data_dir;
pub(crate) mod disk;
pub(crate) mod durable_state;
mod file;
#[cfg(all(feature = "node", unix))]
mod keys_file;
mod lock_file;
pub(crate) mod open_store;
pub(crate) mod paths;
