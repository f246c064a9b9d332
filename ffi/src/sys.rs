//! All code that depends on the platform.

#[cfg(unix)]
pub(crate) use unix::*;
#[cfg(not(unix))]
pub(crate) use without_unix::*;

#[cfg(unix)]
mod unix {
    use std::ffi::OsStr;
    use std::os::fd::AsRawFd;
    use std::os::unix::ffi::OsStrExt;
    use std::sync::Once;

    use plasmid::News;

    /// Converts bytes into a string of the operating system. Unix allows any bytes.
    pub(crate) fn os_str(bytes: &[u8]) -> Option<&OsStr> {
        Some(OsStr::from_bytes(bytes))
    }

    /// Returns the descriptor that is readable while `news` is signalled.
    pub(crate) fn descriptor(news: &News) -> Option<i32> {
        Some(news.as_raw_fd())
    }

    /// Registers a fork handler, once per process.
    pub(crate) fn detect_forks() {
        extern "C" fn forked() {
            plasmid::was_forked();
        }
        static ONCE: Once = Once::new();
        ONCE.call_once(|| {
            // SAFETY: `forked` lives as long as the library. It only updates atomics and closes
            // file descriptors, both of which are async-signal-safe.
            //
            // The result is ignored. Registration fails only if memory is exhausted. Forks then go
            // undetected, so nothing stops a child from writing to its parent's hosts.
            unsafe { libc::pthread_atfork(None, None, Some(forked)) };
        });
    }
}

#[cfg(not(unix))]
mod without_unix {
    use std::ffi::OsStr;

    use plasmid::News;

    /// Converts bytes into a string of the operating system, if they are UTF-8.
    pub(crate) fn os_str(bytes: &[u8]) -> Option<&OsStr> {
        std::str::from_utf8(bytes).ok().map(OsStr::new)
    }

    /// There are no file descriptors.
    pub(crate) const fn descriptor(_: &News) -> Option<i32> {
        None
    }

    /// There are no forks.
    pub(crate) const fn detect_forks() {}
}
