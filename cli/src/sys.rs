//! Everything that differs between platforms. The module `unix` documents each item.

#[cfg(unix)]
mod unix;
#[cfg(unix)]
mod unix_child;
#[cfg(windows)]
mod windows;
#[cfg(windows)]
mod windows_child;

#[cfg(unix)]
pub(crate) use self::{unix::*, unix_child::*};
#[cfg(windows)]
pub(crate) use self::{windows::*, windows_child::*};
