//! Detects forks with `pthread_atfork`.

use std::sync::Once;

/// Registers the fork handler, once per process.
pub(crate) fn register_once() {
    static ONCE: Once = Once::new();
    ONCE.call_once(register);
}

#[cfg(unix)]
fn register() {
    extern "C" fn forked() {
        plasmid::was_forked();
    }
    // SAFETY: `forked` lives as long as the library. It only updates atomics and closes file
    // descriptors, both of which are async-signal-safe.
    //
    // The result is ignored. Registration fails only if memory is exhausted. Forks then go
    // undetected, so nothing stops a child from writing to its parent's hosts.
    unsafe { libc::pthread_atfork(None, None, Some(forked)) };
}

#[cfg(not(unix))]
fn register() {}
