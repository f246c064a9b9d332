//! Linux, macOS and the other Unix systems.

pub(crate) mod files;
mod flag;
#[cfg(all(feature = "node", target_os = "linux"))]
mod mapping;
#[cfg(all(feature = "node", target_os = "linux"))]
pub(crate) mod memory;
#[cfg(feature = "node")]
pub(crate) mod net;
#[cfg(feature = "node")]
mod spawn;

pub(crate) use self::flag::Flag;
#[cfg(feature = "node")]
pub(crate) use self::spawn::spawn;
