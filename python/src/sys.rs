//! Everything that differs between platforms: forks, and the ends of processes and
//! threads. This module imports nothing from the rest of the crate.

#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod glibc;
#[cfg(unix)]
mod origin;
#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

#[cfg(all(target_os = "linux", target_env = "gnu"))]
pub(crate) use self::glibc::guard_this_thread;
#[cfg(unix)]
pub(crate) use self::origin::is_forked;
#[cfg(unix)]
pub(crate) use self::unix::*;
#[cfg(windows)]
pub(crate) use self::windows::*;

/// Other C libraries end a thread without unwinding its stack, which is harmless.
#[cfg(not(all(target_os = "linux", target_env = "gnu")))]
pub(crate) const fn guard_this_thread() {}
