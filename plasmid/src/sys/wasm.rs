//! WebAssembly without an operating system: one thread that cannot block, and no files.
//!
//! The standard library panics here when it is asked for the time, the process id or the
//! environment. The program supplies the time and random numbers instead.

use std::ffi::OsString;
use std::sync::atomic::AtomicU32;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use crc::{CRC_32_ISCSI, Crc};
use plasmid_core::Compression;

use crate::sys::wakeup::Sleep;

pub(crate) const HAS_FILES: bool = false;

pub(crate) const COMPRESSION: Option<Compression> = None;

pub(crate) const NO_ENTROPY: &str =
    "WebAssembly has no clock and no random numbers: call plasmid::set_platform first";

#[derive(Clone, Copy)]
struct Platform {
    now: fn() -> Duration,
    fill_random: fn(&mut [u8]),
    warn: fn(&str),
}

static PLATFORM: Mutex<Option<Platform>> = Mutex::new(None);

/// Supplies the clock, the random numbers and the output that WebAssembly lacks. Call this before
/// you create a host or a secret. A later call replaces all three functions.
///
/// `now` returns the time since the Unix epoch, like `Date.now`. `fill_random` fills its argument
/// with random bytes that are fit for secrets, like `crypto.getRandomValues`. `warn` shows a
/// warning, like `console.warn`.
///
/// This function exists only on `wasm32-unknown-unknown`.
pub fn set_platform(now: fn() -> Duration, fill_random: fn(&mut [u8]), warn: fn(&str)) {
    let platform = Platform { now, fill_random, warn };
    *PLATFORM.lock().unwrap_or_else(PoisonError::into_inner) = Some(platform);
}

fn platform() -> Option<Platform> {
    *PLATFORM.lock().unwrap_or_else(PoisonError::into_inner)
}

pub(crate) fn has_clock() -> bool {
    platform().is_some()
}

pub(crate) fn wall_clock() -> Duration {
    platform().map_or(Duration::ZERO, |platform| (platform.now)())
}

pub(crate) fn fill_random(bytes: &mut [u8]) -> Option<()> {
    platform().map(|platform| (platform.fill_random)(bytes))
}

pub(crate) fn show_warning(text: &str) {
    if let Some(platform) = platform() {
        (platform.warn)(text);
    }
}

pub(crate) fn variables(_: impl Iterator<Item = String>) -> Option<Vec<(OsString, OsString)>> {
    None
}

pub(crate) fn crc32c(parts: &[&[u8]]) -> u32 {
    static TABLE: Crc<u32> = Crc::<u32>::new(&CRC_32_ISCSI);
    let mut digest = TABLE.digest();
    parts.iter().for_each(|part| digest.update(part));
    digest.finalize()
}

/// A point on the clock that times waits. It stands still, because no wait takes any time.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Instant(Duration);

impl Instant {
    pub(crate) const fn now() -> Self {
        Instant(Duration::ZERO)
    }

    pub(crate) fn checked_add(self, time: Duration) -> Option<Self> {
        self.0.checked_add(time).map(Instant)
    }

    pub(crate) const fn saturating_duration_since(self, earlier: Self) -> Duration {
        self.0.saturating_sub(earlier.0)
    }
}

pub(crate) const CAN_PARK: bool = true;

#[derive(Debug, Default)]
pub(crate) struct Parking {}

impl Parking {
    /// Fails, because nothing else could run during the sleep and end it.
    pub(crate) const fn sleep(
        &self,
        _: &AtomicU32,
        _: u32,
        _: Option<Duration>,
    ) -> Result<Sleep, &'static str> {
        Err("WebAssembly cannot block: use a timeout of zero, and try again after a message")
    }

    pub(crate) const fn wake_all(&self, _: &AtomicU32) {}
}
