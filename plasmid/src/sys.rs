//! Everything that differs between platforms.

#[cfg(not(all(target_family = "wasm", target_os = "unknown")))]
mod native;
#[cfg(unix)]
mod unix;
#[cfg(all(target_family = "wasm", target_os = "unknown"))]
mod wasm;
#[cfg(not(any(unix, all(target_family = "wasm", target_os = "unknown"))))]
mod windows;

#[cfg(not(all(target_family = "wasm", target_os = "unknown")))]
pub(crate) use self::native::*;
#[cfg(unix)]
pub(crate) use self::unix::*;
#[cfg(all(target_family = "wasm", target_os = "unknown"))]
pub(crate) use self::wasm::*;
#[cfg(not(any(unix, all(target_family = "wasm", target_os = "unknown"))))]
pub(crate) use self::windows::*;
