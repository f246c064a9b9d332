//! Counts the heap memory of each thread separately, because other tests run at the same time.

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;

thread_local! {
    static LIVE: Cell<isize> = const { Cell::new(0) };
    static PEAK: Cell<isize> = const { Cell::new(0) };
}

/// A wrapper around the system allocator that counts the allocated bytes.
pub struct Counted;

fn count(bytes: isize) {
    // An exiting thread may free memory after its thread-locals have been destroyed.
    let _ = LIVE.try_with(|live| {
        live.set(live.get() + bytes);
        PEAK.try_with(|peak| peak.set(peak.get().max(live.get())))
    });
}

// SAFETY: every call is forwarded to the system allocator.
unsafe impl GlobalAlloc for Counted {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        count(layout.size() as isize);
        // SAFETY: the caller upholds the contract of `alloc`.
        unsafe { System.alloc(layout) }
    }

    unsafe fn dealloc(&self, data: *mut u8, layout: Layout) {
        count(-(layout.size() as isize));
        // SAFETY: the caller upholds the contract of `dealloc`.
        unsafe { System.dealloc(data, layout) }
    }
}

/// Returns the number of bytes that this thread has allocated and not freed.
pub fn live() -> isize {
    LIVE.get()
}

/// Returns the result of `call`, and its peak heap usage in bytes.
pub fn measure<R>(call: impl FnOnce() -> R) -> (R, usize) {
    let before = live();
    PEAK.set(before);
    let result = call();
    (result, usize::try_from(PEAK.get() - before).unwrap_or(0))
}
