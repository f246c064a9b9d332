//! One shared key. Every host may write it, and the newest write wins at every host.
//!
//! In messages and files, a shared key looks like a participant with a single entry. Its version
//! contains the time of the write.

use core::cmp::Ordering;
use core::sync::atomic::{AtomicU16, Ordering::Relaxed};

use crate::ground::memory::{COPY_COST, COPY_LEN, Cost, Size};
use crate::wire::entry::Entry;
use crate::wire::reader::Reader;
use crate::wire::shared::{SharedValue, TIE_BITS, tie};

/// The reason why a host stores a shared key, but does not gossip it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Withheld {
    /// The time of the write is too far ahead of the host's clock.
    Ahead,
    /// The value is *set aside* (kept but hidden), because a since forgotten write replaced it.
    Dead,
}

/// A shared key and its newest write. No history is kept, because each host sees other writes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SharedKey<'a> {
    pub(crate) key: &'a [u8],
    /// The encoded, validated write. It is empty while the key's first write arrives in fragments.
    pub(crate) bytes: &'a [u8],
    /// The version of that entry, or 0.
    pub(crate) version: u64,
    /// Set if the host treats the key as absent when it gossips.
    pub(crate) withheld: Option<Withheld>,
    /// Set for an *early* [stub](super::stubs). A stub is a write whose value was freed as expired.
    /// It is early if this host's clock says that the value is still live.
    pub(crate) is_early: bool,
    /// Set if readers see no value, although the host still gossips and stores it. The next write
    /// of the key ends that.
    pub(crate) is_hidden: bool,
    /// Set if this process has made the write. The writer's id does not tell, because an earlier
    /// process may have had the same id.
    pub(crate) is_written_here: bool,
    /// The position of the key's latest record in the journal, the log behind the change feed.
    pub(crate) changed_at: u64,
    pub(crate) tie: Option<&'a TieCache>,
}

impl<'a> SharedKey<'a> {
    #[inline]
    pub(crate) fn new(key: &'a [u8], bytes: &'a [u8]) -> Self {
        let version = Reader::new(bytes).varint().unwrap_or(0);
        SharedKey::unmarked(key, bytes, version)
    }

    pub(crate) const fn of(key: &'a [u8], entry: &Entry<'a>) -> Self {
        SharedKey::unmarked(key, entry.bytes, entry.version)
    }

    const fn unmarked(key: &'a [u8], bytes: &'a [u8], version: u64) -> Self {
        SharedKey {
            key,
            bytes,
            version,
            withheld: None,
            is_early: false,
            is_hidden: false,
            is_written_here: false,
            changed_at: 0,
            tie: None,
        }
    }

    pub(crate) const fn is_set_aside(&self) -> bool {
        matches!(self.withheld, Some(Withheld::Dead))
    }

    pub(crate) fn entry(&self) -> Option<Entry<'a>> {
        (self.version > 0).then(|| Entry::stored(self.bytes, 0))
    }

    /// The writer, the expiry time and the value.
    #[inline]
    pub(crate) fn write(&self) -> Option<SharedValue<'a>> {
        SharedValue::in_valid(self.bytes, self.version)
    }

    /// The (version, tie-breaker). Of two writes, the one with the greater pair wins.
    pub(crate) fn order(&self) -> (u64, u64) {
        let compute = || self.entry().map_or(0, |entry| tie(self.key, &entry));
        (self.version, self.tie.map_or_else(compute, |cache| cache.get_or(compute)))
    }

    /// The version that peers see: 0 if the key is withheld, and `version - 1` for an early stub.
    pub(crate) const fn gossiped_version(&self) -> u64 {
        if self.withheld.is_some() { 0 } else { self.version - self.is_early as u64 }
    }

    /// The [order](SharedKey::order) that peers see. An early stub ranks just below the full write,
    /// so that a peer which still has the value sends it.
    #[inline]
    pub(crate) fn gossiped_order(&self) -> (u64, u64) {
        match self.order() {
            (version, 0) if self.is_early => (version - 1, (1 << TIE_BITS) - 1),
            (version, tie) => (version, tie - u64::from(self.is_early)),
        }
    }

    /// Compares the [orders](SharedKey::order) of two writes of one key.
    pub(crate) fn cmp_writes(&self, other: &SharedKey<'_>) -> Ordering {
        // The tie-breakers are hashes of the whole values, and are rarely needed.
        let by_tie = || match self.bytes == other.bytes {
            true => Ordering::Equal,
            false => self.order().1.cmp(&other.order().1),
        };
        self.version.cmp(&other.version).then_with(by_tie)
    }

    /// Compares this shared key with a peer's. `theirs` is the peer's (tie-breaker, version), or
    /// `None` if the peer lacks the key. With `is_sketch`, only the versions are compared, because
    /// the peer has sent a sketch, a summary of its state that has no tie-breakers.
    pub(crate) fn compare(&self, theirs: Option<(u64, u64)>, is_sketch: bool) -> Ordering {
        match theirs {
            Some((tie, version))
                if (version == self.version || self.is_early)
                    && !is_sketch
                    && self.withheld.is_none() =>
            {
                self.gossiped_order().cmp(&(version, tie))
            }
            theirs => self.gossiped_version().cmp(&theirs.map_or(0, |(_, version)| version)),
        }
    }

    /// The size that counts towards the limits. It includes the overhead of a participant's copy,
    /// because 0.1.5 counts that, and all hosts must agree on what fits.
    pub(crate) fn cost(&self, write: Option<&SharedValue<'_>>) -> Cost {
        let stored = COPY_LEN + self.key.len() + self.bytes.len();
        // Deleted shared keys do not count towards `state_bytes`. A full host must still accept
        // them, or peers would resend them forever.
        if write.is_some_and(|write| write.value.is_none()) {
            return Cost { memory: 0, stored };
        }
        let entry = Size { len: self.bytes.len(), entries: 1, keys: 1, batches: 0 };
        Cost { memory: COPY_COST + self.key.len() + entry.memory(), stored }
    }
}

/// The tie-breaker of a key plus one, or 0 until it is first needed. Read-only views can fill it.
/// Listing the keys for a peer needs every tie-breaker, and computing one hashes the whole value.
#[derive(Debug, Default)]
pub(crate) struct TieCache(AtomicU16);

impl TieCache {
    /// Returns the tie-breaker. `compute` must return it, and it must have at most 15 bits.
    fn get_or(&self, compute: impl FnOnce() -> u64) -> u64 {
        if let Some(tie) = self.0.load(Relaxed).checked_sub(1) {
            return tie.into();
        }
        let tie = compute();
        self.0.store(tie as u16 + 1, Relaxed);
        tie
    }
}

impl Clone for TieCache {
    fn clone(&self) -> Self {
        TieCache(self.0.load(Relaxed).into())
    }
}
