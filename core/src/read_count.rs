//! Counts the entries and the copies that a host reads, so that tests can compare the work that
//! messages cause. Only the tests of this crate count; otherwise this does nothing.

#[cfg(test)]
mod tests;

#[cfg(test)]
thread_local! {
    static READS: core::cell::Cell<usize> = const { core::cell::Cell::new(0) };
}

/// Add to the number of entries and copies.
#[inline(always)]
pub(crate) fn add(_count: usize) {
    #[cfg(test)]
    READS.set(READS.get() + _count);
}
