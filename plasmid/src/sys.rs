//! Everything that differs between platforms. No other module asks which platform it runs on.
//!
//! Each platform gives the same names to the rest of the crate:
//!
//! | Subject | Unix | Windows | WebAssembly |
//! |---|---|---|---|
//! | clocks, entropy, environment, checksum, compression | `native` | `native` | `wasm` |
//! | `Parking`, where a thread sleeps | `unix` | `windows` | `wasm` |
//! | `files` and `Pipe` | `unix` | `portable` | `portable` |
//! | `net`, `spawn` and `try_warn`, for nodes | `unix` | `windows` | none |
//! | `memory`, for nodes | Linux: `unix::memory`. Others: `no_memory` | `no_memory` | none |
//! | `users`, for nodes | Linux: `unix::users`. Others: `no_users` | `no_users` | none |
//!
//! Each descriptor that outlasts a call is [`Owned`], which knows about forks.
//!
//! The store reaches `files` through the interface in [`file_system`].
//!
//! A constant such as `HAS_FILES` states what a platform lacks. So all platforms compile the same
//! callers, and the linker drops the code that one of them cannot reach.
//!
//! Platform-specific optimisations are enabled only on Linux, because the tests run only there.
//!
//! This module imports nothing from the rest of the crate.

#[cfg(all(feature = "node", not(any(unix, windows))))]
compile_error!("the feature `node` needs the sockets and threads of Unix or Windows");

#[cfg(all(test, feature = "node"))]
pub(crate) mod fake_disk;
pub(crate) mod file_system;
#[cfg(not(all(target_family = "wasm", target_os = "unknown")))]
mod native;
#[cfg(all(feature = "node", not(target_os = "linux")))]
pub(crate) mod no_memory;
#[cfg(all(feature = "node", not(target_os = "linux")))]
pub(crate) mod no_users;
mod owned;
#[cfg(not(unix))]
mod portable;
pub(crate) mod real_files;
#[cfg(unix)]
mod unix;
mod wakeup;
#[cfg(all(target_family = "wasm", target_os = "unknown"))]
mod wasm;
#[cfg(not(any(unix, all(target_family = "wasm", target_os = "unknown"))))]
mod windows;

#[cfg(not(all(target_family = "wasm", target_os = "unknown")))]
pub(crate) use self::native::*;
#[cfg(all(feature = "node", not(target_os = "linux")))]
pub(crate) use self::no_memory as memory;
#[cfg(all(feature = "node", not(target_os = "linux")))]
pub(crate) use self::no_users as users;
#[cfg(feature = "node")]
pub(crate) use self::owned::Owned;
pub(crate) use self::owned::{forks, on_fork};
#[cfg(not(unix))]
pub(crate) use self::portable::*;
#[cfg(unix)]
pub(crate) use self::unix::*;
pub(crate) use self::wakeup::{Bell, Sleep};
#[cfg(all(target_family = "wasm", target_os = "unknown"))]
pub(crate) use self::wasm::*;
#[cfg(not(any(unix, all(target_family = "wasm", target_os = "unknown"))))]
pub(crate) use self::windows::*;

/// Whether a socket reports new bytes only after a read has failed with `WouldBlock`. That is all
/// that `mio` promises. On Windows, only such a failure asks for the next event.
#[cfg(feature = "node")]
pub(crate) const MUST_READ_UNTIL_BLOCKED: bool = !cfg!(target_os = "linux");

/// The types with which threads wake each other. The model in `tests/loom` replaces them.
pub(crate) mod sync {
    pub(crate) use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
    pub(crate) use std::sync::{Mutex, MutexGuard};
}

/// The public items that only some platforms have.
pub(crate) mod exports {
    #[cfg(not(all(target_family = "wasm", target_os = "unknown")))]
    pub use crate::sys::native::ZSTD;
    #[cfg(all(feature = "node", unix))]
    pub use crate::sys::unix::{thread_builder, try_warn};
    #[cfg(all(target_family = "wasm", target_os = "unknown"))]
    pub use crate::sys::wasm::set_platform;
    #[cfg(all(feature = "node", windows))]
    pub use crate::sys::windows::{thread_builder, try_warn};
}
