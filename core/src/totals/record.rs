//! The records of totals, which are counters that expire. A record is a *share* (one writer's part
//! of the sum) or a *clear* (a reset). Records travel in shared keys, the *packs*.
//!
//! A record never changes. A newer version of it is another record, with another id. Each
//! [pack](super::packs) lists the ids of its records, and [`records`](super::records) tells which
//! of them the host still needs.

use alloc::sync::Arc;

use crate::totals::share::Share;

/// Hosts keep a record for this long after its `keep_ms`. If two hosts start a total concurrently,
/// the earlier share must be kept until the later one ends. If the starts are at most this far
/// apart, that needs no further write.
pub(super) const GRACE_MS: u64 = 2_000;

/// The prefix and the name of a total. Only the two together identify it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Name<'a> {
    pub(super) whole: &'a [u8],
    pub(super) prefix_len: usize,
}

impl<'a> Name<'a> {
    pub(super) fn prefix(&self) -> &'a [u8] {
        &self.whole[..self.prefix_len]
    }
}

/// Which totals a clear ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Reach {
    Name,
    /// All totals that start with the name.
    Prefix,
}

/// Resets totals: it ends their time windows whose stamps (logical start times) are below `before`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Clear {
    pub(super) reach: Reach,
    pub(super) before: u64,
    /// Hosts keep the clear until then, so that an old copy of a cleared share cannot count again.
    pub(super) keep_ms: u64,
}

/// What a record says about its total.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fact {
    Share(Share),
    Clear(Clear),
}

impl Fact {
    /// The time at which hosts forget the fact.
    pub(super) const fn expiry_ms(&self) -> u64 {
        let (Fact::Share(Share { keep_ms, .. }) | Fact::Clear(Clear { keep_ms, .. })) = self;
        keep_ms.saturating_add(GRACE_MS)
    }
}

/// Names a record within one process, which never uses the number again.
pub(super) type RecordId = u64;

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct TotalRecord {
    pub(super) whole: Arc<[u8]>,
    pub(super) prefix_len: usize,
    pub(super) fact: Fact,
    pub(super) id: RecordId,
}

impl TotalRecord {
    pub(super) fn name(&self) -> Name<'_> {
        Name { whole: &self.whole, prefix_len: self.prefix_len }
    }

    pub(super) const fn share(&self) -> Option<&Share> {
        if let Fact::Share(share) = &self.fact { Some(share) } else { None }
    }

    pub(super) const fn clear(&self) -> Option<Clear> {
        if let Fact::Clear(clear) = self.fact { Some(clear) } else { None }
    }
}

/// How many times a record with this name counts towards the limit on shares.
pub(super) const fn weight(name: &[u8]) -> usize {
    1 + name.len() / 128
}
