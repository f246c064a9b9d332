//! Windows. Without nodes, this also serves any other operating system that is no Unix.

mod flag;
#[cfg(feature = "node")]
pub(crate) mod net;
#[cfg(feature = "node")]
mod spawn;

pub(crate) use self::flag::Flag;
#[cfg(feature = "node")]
pub(crate) use self::spawn::spawn;
