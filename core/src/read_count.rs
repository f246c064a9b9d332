//! Counts the entries and copies that a host reads, so that tests can measure the work that a
//! message causes. Outside of this crate's unit tests, it compiles to nothing.

#[cfg(test)]
mod tests;

#[cfg(test)]
thread_local! {
    static READS: core::cell::Cell<usize> = const { core::cell::Cell::new(0) };
}

/// Records that `_count` entries or copies were read.
#[inline(always)]
pub(crate) fn add(_count: usize) {
    #[cfg(test)]
    READS.set(READS.get() + _count);
}
