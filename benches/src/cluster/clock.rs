//! Wall-clock timestamps, which can be compared between processes.

use std::time::{SystemTime, UNIX_EPOCH};

/// The nanoseconds since 1970.
pub(crate) fn now() -> u128 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_nanos()
}

/// Returns the nanoseconds since `time`, a [`now`] value in decimal. Invalid text is read as 0.
pub(crate) fn age(time: &[u8]) -> u128 {
    let time = str::from_utf8(time).ok().and_then(|time| time.parse().ok());
    now().saturating_sub(time.unwrap_or_default())
}
