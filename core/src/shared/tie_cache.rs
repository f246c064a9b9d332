//! Caches the tie-breaker of a shared key: a hash that decides between writes of equal version.
//! Listing the keys for a peer needs every tie-breaker, and computing one hashes the whole value.

use core::sync::atomic::{AtomicU16, Ordering};

/// The tie-breaker plus one, or 0 until it is first needed. Read-only views can fill it.
#[derive(Debug, Default)]
pub(crate) struct TieCache(AtomicU16);

impl TieCache {
    /// Returns the tie-breaker. `compute` must return it, and it must have at most 15 bits.
    pub(crate) fn get_or(&self, compute: impl FnOnce() -> u64) -> u64 {
        if let Some(tie) = self.0.load(Ordering::Relaxed).checked_sub(1) {
            return tie.into();
        }
        let tie = compute();
        self.0.store(tie as u16 + 1, Ordering::Relaxed);
        tie
    }
}

impl Clone for TieCache {
    fn clone(&self) -> Self {
        TieCache(self.0.load(Ordering::Relaxed).into())
    }
}
