//! Chooses the [slots](crate::messages::envelope::slot_key) for a host's messages.
//!
//! A steady sender replaces its old messages, and so writes no tombstones.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use crate::messages::envelope::Stamp;

/// A message stays for at least this long, unless the host needs its space.
pub(super) const KEPT_MS: u64 = 20_000;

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
    /// The stamp of the last message.
    pub(super) last: Stamp,
    /// The oldest comes first.
    kept: VecDeque<Kept>,
    bytes: usize,
    /// The empty slots, except for those that were never used.
    free: Vec<u32>,
}

impl Slots {
    pub(super) fn is_empty(&self) -> bool {
        self.kept.is_empty()
    }

    /// Returns the slot for a new message, and the number of oldest messages that must go so that
    /// all fit into `max_bytes`. The slot is that of the first of those, if there is one.
    pub(super) fn choose(&self, bytes: usize, max_bytes: usize, now_ms: u64) -> (u32, usize) {
        let mut needed = self.bytes + bytes;
        let is_needed = |it: &&Kept| {
            let is_over = needed > max_bytes;
            needed -= it.bytes;
            is_over
        };
        let dropped = self.kept.iter().take_while(is_needed).count();
        let is_full = dropped > 0 || self.kept.len() == MAX_MESSAGES;
        match self.kept.front().filter(|it| is_full || it.sent_ms + KEPT_MS <= now_ms) {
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

    /// Frees all memory.
    pub(super) fn clear(&mut self) {
        *self = Slots { last: self.last, ..Slots::default() };
    }
}
