//! A host sends a program's message by writing it under a reserved key of its own map. This module
//! chooses that key. The keys are numbered from 0.
//!
//! A host that keeps sending overwrites its old messages, so it need not delete them.

use alloc::collections::{BTreeSet, VecDeque};
use alloc::vec::Vec;

/// The maximum number of kept messages.
const MAX_MESSAGES: usize = 110_000;

/// A message in the host's own map.
#[derive(Debug)]
pub(super) struct Kept {
    /// The number of its key.
    pub(super) index: u32,
    pub(super) bytes: usize,
    pub(super) sent_ms: u64,
}

#[derive(Debug, Default)]
pub(super) struct MessageKeys {
    /// The oldest comes first.
    kept: VecDeque<Kept>,
    bytes: usize,
    /// The empty keys, except for those that were never used.
    free: Vec<u32>,
}

impl MessageKeys {
    /// Rebuilds the state from the messages in a restored map.
    pub(super) fn of(stored: impl Iterator<Item = Kept>) -> Self {
        let kept = VecDeque::from_iter(stored.filter(|it| (it.index as usize) < MAX_MESSAGES));
        let used = BTreeSet::from_iter(kept.iter().map(|it| it.index));
        let free = (0..used.last().map_or(0, |last| *last)).filter(|it| !used.contains(it));
        MessageKeys { bytes: kept.iter().map(|it| it.bytes).sum(), kept, free: free.collect() }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.kept.is_empty()
    }

    /// Returns the key for a new message, and the number of oldest messages to drop so that all fit
    /// into `max_bytes`. The oldest message is also dropped if it was sent at `old_ms` or before.
    /// If any message is dropped, the new message reuses the key of the oldest.
    pub(super) fn choose(
        &self,
        bytes: usize,
        max_bytes: usize,
        old_ms: Option<u64>,
    ) -> (u32, usize) {
        let mut needed = self.bytes + bytes;
        let mut dropped = 0;
        while needed > max_bytes
            && let Some(next) = self.kept.get(dropped)
        {
            needed -= next.bytes;
            dropped += 1;
        }
        let is_full = dropped > 0 || self.kept.len() == MAX_MESSAGES;
        if let Some(oldest) = self.kept.front()
            && (is_full || old_ms.is_some_and(|old_ms| oldest.sent_ms <= old_ms))
        {
            return (oldest.index, dropped.max(1));
        }
        (self.free.last().copied().unwrap_or(self.kept.len() as u32), 0)
    }

    /// Records a message under the key that [`choose`](MessageKeys::choose) has returned.
    pub(super) fn fill(&mut self, index: u32, bytes: usize, now_ms: u64) {
        if self.kept.front().is_some_and(|oldest| oldest.index == index) {
            self.drop_oldest();
        }
        self.free.pop();
        self.bytes += bytes;
        self.kept.push_back(Kept { index, bytes, sent_ms: now_ms });
    }

    /// Frees the key of the oldest message, and returns it.
    pub(super) fn drop_oldest(&mut self) -> Option<u32> {
        let Kept { index, bytes, .. } = self.kept.pop_front()?;
        self.bytes -= bytes;
        self.free.push(index);
        Some(index)
    }

    /// The number of messages that were sent by this time, and whether those are all.
    pub(super) fn sent_by(&self, time_ms: u64) -> (usize, bool) {
        let count = self.kept.partition_point(|it| it.sent_ms <= time_ms);
        (count, count == self.kept.len())
    }
}
