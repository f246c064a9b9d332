//! Marks the part of a workload whose instructions are counted.

use std::hint::black_box;

/// This function is never inlined, so that callgrind can restrict its count to it.
#[inline(never)]
pub(crate) fn counted<T>(work: impl FnOnce() -> T) -> T {
    black_box(work())
}
