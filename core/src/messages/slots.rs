//! Chooses the [slots](crate::messages::envelope::slot_key) for a host's messages.
//!
//! A steady sender replaces its old messages, and so writes no tombstones.

use alloc::collections::{BTreeSet, VecDeque};
use alloc::vec::Vec;

/// Earlier releases count the slots as keys, and by default accept 131,072 of a participant.
const MAX_MESSAGES: usize = 110_000;

#[derive(Debug)]
struct Kept {
    slot: u32,
    bytes: usize,
    sent_ms: u64,
}

#[derive(Debug, Default)]
pub(super) struct Slots {
    /// The oldest comes first.
    kept: VecDeque<Kept>,
    bytes: usize,
    /// The empty slots, except for those that were never used.
    free: Vec<u32>,
}

impl Slots {
    /// Continues with stored messages. Each has a slot, a size and a time.
    pub(super) fn of(stored: impl Iterator<Item = (u32, usize, u64)>) -> Self {
        let stored = stored.filter(|(slot, ..)| (*slot as usize) < MAX_MESSAGES);
        let kept =
            VecDeque::from_iter(stored.map(|(slot, bytes, sent_ms)| Kept { slot, bytes, sent_ms }));
        let used = BTreeSet::from_iter(kept.iter().map(|it| it.slot));
        let free = (0..used.last().map_or(0, |last| *last)).filter(|it| !used.contains(it));
        Slots { bytes: kept.iter().map(|it| it.bytes).sum(), kept, free: free.collect() }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.kept.is_empty()
    }

    /// Returns the slot for a new message, and the number of oldest messages that must go so that
    /// all fit into `max_bytes`. The slot is that of the first of those, if there is one. A
    /// message from the time `old_ms` or before can go anyway.
    pub(super) fn choose(
        &self,
        bytes: usize,
        max_bytes: usize,
        old_ms: Option<u64>,
    ) -> (u32, usize) {
        let mut needed = self.bytes + bytes;
        let is_needed = |it: &&Kept| {
            let is_over = needed > max_bytes;
            needed -= it.bytes;
            is_over
        };
        let dropped = self.kept.iter().take_while(is_needed).count();
        let is_full = dropped > 0 || self.kept.len() == MAX_MESSAGES;
        match self.kept.front().filter(|it| is_full || Some(it.sent_ms) <= old_ms) {
            Some(oldest) => (oldest.slot, dropped.max(1)),
            None => (self.free.last().copied().unwrap_or(self.kept.len() as u32), 0),
        }
    }

    /// Records a message in the slot that [`choose`](Slots::choose) has returned.
    pub(super) fn fill(&mut self, slot: u32, bytes: usize, now_ms: u64) {
        if self.kept.front().is_some_and(|oldest| oldest.slot == slot) {
            self.drop_oldest();
        }
        self.free.pop();
        self.bytes += bytes;
        self.kept.push_back(Kept { slot, bytes, sent_ms: now_ms });
    }

    /// Frees the slot of the oldest message, and returns it.
    pub(super) fn drop_oldest(&mut self) -> Option<u32> {
        let Kept { slot, bytes, .. } = self.kept.pop_front()?;
        self.bytes -= bytes;
        self.free.push(slot);
        Some(slot)
    }

    /// The number of messages that were sent by this time, and whether those are all.
    pub(super) fn sent_by(&self, time_ms: u64) -> (usize, bool) {
        let count = self.kept.partition_point(|it| it.sent_ms <= time_ms);
        (count, count == self.kept.len())
    }
}
