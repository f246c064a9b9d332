//! The state file of a durable host: its format, its disk, and when it is written. Also the data
//! directory, in which nodes keep the shared keys.

pub(crate) mod committer;
#[cfg_attr(not(feature = "node"), expect(dead_code, reason = "only nodes use it"))]
pub(crate) mod data_dir;
pub(crate) mod disk;
pub(crate) mod durable_state;
mod file;
pub(crate) mod inspect;
mod keys_file;
mod lineage;
pub(crate) mod open_store;
mod slot;
