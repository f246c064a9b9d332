//! Everything that differs between platforms: forks, the ends of processes and threads, and the
//! methods of `_News` that wake an event loop. Only `../python/plasmid/_sys.py` calls those.

#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod glibc;
#[cfg(unix)]
mod news_descriptor;
#[cfg(windows)]
mod news_tickets;
#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

#[cfg(all(target_os = "linux", target_env = "gnu"))]
pub(crate) use self::glibc::guard_this_thread;
#[cfg(unix)]
pub(crate) use self::unix::*;
#[cfg(windows)]
pub(crate) use self::windows::*;

/// Other C libraries end a thread without unwinding its stack, which is harmless.
#[cfg(not(all(target_os = "linux", target_env = "gnu")))]
pub(crate) const fn guard_this_thread() {}
