//! Windows. Without nodes, this also serves any other operating system that is no Unix.

#[cfg(feature = "node")]
pub(crate) mod net;
mod parking;
#[cfg(feature = "node")]
mod spawn;
#[cfg(feature = "node")]
mod stderr;

pub(crate) use self::parking::{CAN_PARK, Parking};
#[cfg(feature = "node")]
pub(crate) use self::spawn::spawn;
#[cfg(feature = "node")]
pub use self::spawn::thread_builder;
#[cfg(feature = "node")]
pub use self::stderr::try_warn;
