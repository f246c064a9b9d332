//! The records of a host's own changes, until they are stored.

use alloc::vec::Vec;
use core::mem;

use crate::ground::clock::Clock;
use crate::ground::sink::Storage;
use crate::maps::change::OwnChange;
use crate::records::record::{Record, put_copy, put_spans};
use crate::shared::key::SharedKey;
use crate::shared::view::SharedRef;
use crate::state::held::Held;
use crate::wire::short::ShortId;

/// The queue of changes that are not stored yet, and the status of the store.
#[derive(Debug)]
pub(crate) struct Queue {
    /// Whether the changes in the queue are visible already.
    pub(crate) is_relaxed: bool,
    /// Whether the `Start` record of the first tick is queued, and not visible yet.
    pub(crate) is_starting: bool,
    /// The encoded records that the next `persist::unsaved` call returns.
    waiting: Vec<u8>,
    /// The number of changes queued so far. The first `stored` of them are stored.
    pub(crate) made: u64,
    pub(crate) stored: u64,
    /// Whether the program has taken records and not yet reported them as saved.
    pub(crate) is_storing: bool,
    /// The file has failed. The host never writes again.
    pub(crate) has_failed: bool,
    /// The host was closed.
    pub(crate) has_ended: bool,
}

impl Queue {
    pub(crate) const fn new(is_relaxed: bool) -> Self {
        Queue {
            is_relaxed,
            is_starting: false,
            waiting: Vec::new(),
            made: 0,
            stored: 0,
            is_storing: false,
            has_failed: false,
            has_ended: false,
        }
    }

    pub(crate) const fn storage(&self) -> Storage {
        if self.has_failed || self.has_ended {
            Storage::Closed
        } else if self.is_relaxed {
            Storage::Relaxed
        } else {
            Storage::Full
        }
    }

    /// Queues a change of the host's own participant.
    pub(crate) fn push_own(&mut self, change: &OwnChange<'_>) {
        self.is_starting |= !self.is_relaxed && matches!(change, OwnChange::Start { .. });
        self.push(|out| change.put(out));
    }

    /// Queues a shared write, and the part of the ledger about the value in `map` that it replaces.
    pub(crate) fn push_shared(&mut self, map: SharedRef<'_>, short: ShortId, new: &SharedKey<'_>) {
        self.push(|out| {
            put_copy(out, Held::Key(*new));
            put_spans(out, map, map.stored_succession(short, new));
        });
    }

    /// Queues the clock after a jump.
    pub(crate) fn push_clock(&mut self, clock: Clock) {
        if self.storage() != Storage::Closed {
            self.push(|out| Record::Clock(clock).put(out));
        }
    }

    /// Queues a key again that is too far ahead of that clock. So a recovery withholds it too.
    pub(crate) fn push_key_ahead(&mut self, key: SharedKey<'_>) {
        if self.storage() != Storage::Closed {
            self.push(|out| put_copy(out, Held::Key(key)));
        }
    }

    /// Queues the record that `put` encodes.
    pub(crate) fn push(&mut self, put: impl FnOnce(&mut Vec<u8>)) {
        put(&mut self.waiting);
        self.made += 1;
    }

    /// Removes and returns the queued records.
    pub(crate) fn take_waiting(&mut self) -> Vec<u8> {
        mem::take(&mut self.waiting)
    }

    /// Returns records from [`take_waiting`](Queue::take_waiting) to the front of the queue.
    pub(crate) fn put_back(&mut self, mut records: Vec<u8>) {
        records.append(&mut self.waiting);
        self.waiting = records;
    }

    /// The size of the queued records, in bytes.
    pub(crate) fn waiting_len(&self) -> usize {
        self.waiting.len()
    }
}
