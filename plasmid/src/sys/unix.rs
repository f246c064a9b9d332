//! Linux, macOS and the other Unix systems.

mod flag;
pub(crate) mod inherited;

pub(crate) use self::flag::Flag;
#[cfg(feature = "node")]
pub(crate) use self::flag::wait_readable;
