//! Windows. Without nodes, this also serves any other operating system that is no Unix.

#[cfg(feature = "node")]
pub(crate) mod net;
mod parking;
#[cfg(feature = "node")]
mod spawn;

pub(crate) use self::parking::{CAN_PARK, Parking};
#[cfg(feature = "node")]
pub(crate) use self::spawn::spawn;
