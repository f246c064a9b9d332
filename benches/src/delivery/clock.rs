//! The monotonic clock, which all processes of a machine share. Times are in nanoseconds.

use std::thread::sleep;
use std::time::Duration;

use nix::time::{ClockId, clock_gettime};

pub(super) const SECOND: u64 = 1_000_000_000;

pub(super) fn now() -> u64 {
    let time = clock_gettime(ClockId::CLOCK_MONOTONIC).expect("a monotonic clock");
    Duration::from(time).as_nanos() as u64
}

pub(super) fn sleep_until(time: u64) {
    sleep(Duration::from_nanos(time.saturating_sub(now())));
}
