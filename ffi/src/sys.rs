//! All code that depends on the platform.

#[cfg(unix)]
pub(crate) use unix::*;
#[cfg(not(unix))]
pub(crate) use without_unix::*;

#[cfg(target_os = "linux")]
pub(crate) use cancellation::*;
#[cfg(not(target_os = "linux"))]
pub(crate) use without_cancellation::*;

/// cbindgen:ignore
#[cfg(target_os = "linux")]
mod cancellation {
    use std::ffi::c_int;

    const PTHREAD_CANCEL_DISABLE: c_int = 1;

    unsafe extern "C-unwind" {
        fn pthread_setcancelstate(state: c_int, before: *mut c_int) -> c_int;
        fn pthread_testcancel();
    }

    /// Runs `work`, which must not panic. A cancellation of the thread stays pending meanwhile.
    #[inline]
    pub(crate) fn uncancelled<T>(work: impl FnOnce() -> T) -> T {
        let mut state = 0;
        // SAFETY: the pointer is valid, and the call only changes a flag of this thread.
        unsafe { pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &raw mut state) };
        let result = work();
        // SAFETY: the same. A deferred cancellation does not take effect here.
        unsafe { pthread_setcancelstate(state, &raw mut state) };
        result
    }

    /// Ends the thread if it is cancelled. No Rust frame of the caller may own anything.
    pub(crate) fn end_if_cancelled() {
        // SAFETY: the unwinding passes only frames without destructors, and no `catch_unwind`.
        unsafe { pthread_testcancel() };
    }
}

#[cfg(not(target_os = "linux"))]
mod without_cancellation {
    pub(crate) fn uncancelled<T>(work: impl FnOnce() -> T) -> T {
        work()
    }

    pub(crate) const fn end_if_cancelled() {}
}

#[cfg(unix)]
mod unix {
    use std::ffi::OsStr;
    use std::os::unix::ffi::OsStrExt;
    use std::sync::Once;

    /// Converts bytes into a string of the operating system. Unix allows any bytes.
    pub(crate) fn os_str(bytes: &[u8]) -> Option<&OsStr> {
        Some(OsStr::from_bytes(bytes))
    }

    /// Makes `exit` call a function. This fails only if memory is exhausted.
    pub(crate) const RUN_AT_EXIT: Option<fn(extern "C" fn())> = Some(|hook| {
        // SAFETY: the hook is a function of this library, which stays loaded.
        unsafe { libc::atexit(hook) };
    });

    /// Runs when the library is loaded, so before any fork: see [`plasmid::thread_builder`].
    #[cfg(target_os = "linux")]
    #[used]
    // SAFETY: the section holds functions without a result, and this one only reads the headers of
    // the loaded objects.
    #[unsafe(link_section = ".init_array")]
    static MEASURE_STACK: extern "C" fn() = {
        extern "C" fn measure() {
            drop(plasmid::thread_builder());
        }
        measure
    };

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

    /// Keeps the shared object that contains this code in memory, whatever the program unloads.
    pub(crate) fn stay_loaded() {
        static ONCE: Once = Once::new();
        // SAFETY: `dladdr` fills `info` with a name that lives as long as this code. With
        // `RTLD_NOLOAD`, `dlopen` runs no constructor. Both fail if the code is in the program
        // itself, which nobody can unload.
        ONCE.call_once(|| unsafe {
            let mut info: libc::Dl_info = std::mem::zeroed();
            let flags = libc::RTLD_LAZY | libc::RTLD_NOLOAD | libc::RTLD_NODELETE;
            if libc::dladdr((&raw const ONCE).cast(), &raw mut info) != 0
                && libc::dlopen(info.dli_fname, flags).is_null()
            {
                // The program must not find this error later.
                libc::dlerror();
            }
        });
    }
}

#[cfg(not(unix))]
mod without_unix {
    use std::ffi::OsStr;

    /// Converts bytes into a string of the operating system, if they are UTF-8.
    pub(crate) fn os_str(bytes: &[u8]) -> Option<&OsStr> {
        std::str::from_utf8(bytes).ok().map(OsStr::new)
    }

    /// Such a hook would run when all other threads have ended.
    pub(crate) const RUN_AT_EXIT: Option<fn(extern "C" fn())> = None;

    /// There are no forks.
    pub(crate) const fn detect_forks() {}

    /// Keeps the DLL that contains this code in memory, whatever the program unloads.
    pub(crate) fn stay_loaded() {
        const PIN_BY_ADDRESS: u32 = 0x1 | 0x4;
        static HERE: u16 = 0;
        #[link(name = "kernel32")]
        unsafe extern "system" {
            fn GetModuleHandleExW(flags: u32, address: *const u16, module: *mut usize) -> i32;
        }
        let mut module = 0;
        // SAFETY: with these flags, the call only compares the address, and writes one handle.
        unsafe { GetModuleHandleExW(PIN_BY_ADDRESS, &raw const HERE, &raw mut module) };
    }
}
