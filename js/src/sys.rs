//! Everything that differs between platforms, except that WebAssembly has no module `node`.

#[cfg(not(target_family = "wasm"))]
mod news_callback;
#[cfg(unix)]
mod news_pipe;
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
