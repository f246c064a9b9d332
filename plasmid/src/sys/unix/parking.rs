//! Lets a thread sleep until a word changes, without a descriptor.
//!
//! A condition variable would not do: a signal handler must be able to end the sleep, and to wake
//! another thread. Only Linux offers that, as a futex.

use std::sync::atomic::AtomicU32;
use std::time::Duration;

use crate::sys::wakeup::Sleep;

pub(crate) const CAN_PARK: bool = cfg!(target_os = "linux");

#[derive(Debug, Default)]
pub(crate) struct Parking {}

#[cfg(target_os = "linux")]
impl Parking {
    /// Blocks while `word` is `expected`, until `wake_all` or the timeout. It can return earlier.
    /// Only a platform that cannot block returns an error.
    pub(crate) fn sleep(
        &self,
        word: &AtomicU32,
        expected: u32,
        timeout: Option<Duration>,
    ) -> Result<Sleep, &'static str> {
        use rustix::thread::futex::{self, Flags, Timespec};

        /// Without a timeout, the kernel would resume the sleep after a signal handler.
        const LONGEST: Duration = Duration::from_secs(86_400);

        let timeout = Timespec::try_from(timeout.unwrap_or(LONGEST).min(LONGEST)).ok();
        match futex::wait(word, Flags::PRIVATE, expected, timeout.as_ref()) {
            Err(rustix::io::Errno::INTR) => Ok(Sleep::Interrupted),
            _ => Ok(Sleep::Over),
        }
    }

    /// Call this after a change of `word`.
    pub(crate) fn wake_all(&self, word: &AtomicU32) {
        use rustix::thread::futex::{self, Flags};

        // This fails only for an invalid address.
        let _ = futex::wake(word, Flags::PRIVATE, i32::MAX.unsigned_abs());
    }
}

#[cfg(not(target_os = "linux"))]
impl Parking {
    pub(crate) const fn sleep(
        &self,
        _: &AtomicU32,
        _: u32,
        _: Option<Duration>,
    ) -> Result<Sleep, &'static str> {
        Err("a thread of this platform sleeps on a pipe")
    }

    pub(crate) const fn wake_all(&self, _: &AtomicU32) {}
}
