//! Linux, macOS and the other Unix systems.

pub(crate) mod files;
#[cfg(all(feature = "node", target_os = "linux"))]
mod mapping;
#[cfg(all(feature = "node", target_os = "linux"))]
pub(crate) mod memory;
#[cfg(feature = "node")]
pub(crate) mod net;
mod parking;
mod pipe;
#[cfg(feature = "node")]
mod spawn;
#[cfg(feature = "node")]
mod stderr;
#[cfg(all(feature = "node", target_os = "linux"))]
pub(crate) mod users;

pub(crate) use self::parking::{CAN_PARK, Parking};
pub(crate) use self::pipe::{EndedPipe, HAS_PIPES, Pipe};
#[cfg(feature = "node")]
pub(crate) use self::spawn::spawn;
#[cfg(feature = "node")]
pub use self::spawn::thread_builder;
#[cfg(feature = "node")]
pub use self::stderr::try_warn;
