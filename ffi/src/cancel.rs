//! Lets a C program cancel a thread that calls the library.
//!
//! glibc cancels a thread by unwinding its stack, which Rust code cannot survive. So a call holds
//! cancellation back. A wait allows it between two slices, when its frames own nothing.

use std::time::{Duration, Instant};

use crate::status::{PLASMID_TIMED_OUT, plasmid_status};
use crate::sys;

/// The longest time for which a wait holds cancellation back.
const SLICE: Duration = Duration::from_millis(500);

/// Calls `wait_up_to` until it ends before its time, or `timeout_ms` has passed. `Copy` proves that
/// it owns nothing.
pub(crate) fn in_slices(
    timeout_ms: u64,
    wait_up_to: impl Fn(Duration) -> plasmid_status + Copy,
) -> plasmid_status {
    let mut rest = Duration::from_millis(timeout_ms);
    while rest > SLICE {
        sys::end_if_cancelled();
        let start = Instant::now();
        let status = wait_up_to(SLICE);
        if status != PLASMID_TIMED_OUT || start.elapsed() < SLICE {
            return status;
        }
        rest = rest.saturating_sub(start.elapsed());
    }
    if !rest.is_zero() {
        sys::end_if_cancelled();
    }
    wait_up_to(rest)
}
