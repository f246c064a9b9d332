//! Everything that differs between platforms, except that `lib.rs` leaves out the entry points
//! that a platform lacks. This module imports nothing from the rest of the crate.

#[cfg(target_family = "wasm")]
mod wasm;

#[cfg(target_family = "wasm")]
pub(crate) use self::wasm::now;

pub(crate) const IS_WASM: bool = cfg!(target_family = "wasm");

/// The time since the Unix epoch.
#[cfg(not(target_family = "wasm"))]
pub(crate) fn now() -> std::time::Duration {
    std::time::UNIX_EPOCH.elapsed().unwrap_or_default()
}

/// Duplicates a descriptor. The caller must close the result.
#[cfg(unix)]
pub(crate) fn duplicate(source: &impl std::os::fd::AsFd) -> std::io::Result<i32> {
    source.as_fd().try_clone_to_owned().map(std::os::fd::IntoRawFd::into_raw_fd)
}

/// Keeps the addon in memory until the process exits. `../build.rs` explains why.
pub(crate) fn keep_loaded() {
    #[cfg(not(any(target_os = "linux", target_family = "wasm")))]
    napi::bindgen_prelude::retain_current_module_for_unload_safety();
}

/// Node.js uses the numbers of libuv, which differ from those of the C library on Windows.
pub(crate) const fn node_errno(errno: i32) -> i32 {
    match errno {
        _ if !cfg!(windows) => errno,
        2 => 4058,  // ENOENT
        12 => 4057, // ENOMEM
        13 => 4092, // EACCES
        16 => 4082, // EBUSY
        17 => 4075, // EEXIST
        20 => 4052, // ENOTDIR
        21 => 4068, // EISDIR
        22 => 4071, // EINVAL
        27 => 4036, // EFBIG
        28 => 4055, // ENOSPC
        30 => 4043, // EROFS
        _ => 4070,  // EIO
    }
}
