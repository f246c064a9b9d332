//! The records of a host's own changes, until they are stored.

use alloc::vec::Vec;
use core::mem;

use crate::maps::change::OwnChange;
use crate::persist::record::{Record, put_copy, put_spans};
use crate::shared::key::SharedKey;
use crate::state::held::Held;
use crate::state::sink::Storage;
use crate::state::view::View;
use crate::wire::short::ShortId;

/// The queue of changes that are not stored yet, and the status of the store.
#[derive(Debug)]
pub(crate) struct Queue {
    /// Whether the changes in the queue are visible already.
    pub(super) is_relaxed: bool,
    /// Whether the `Start` record of the first tick is queued, and not visible yet.
    pub(super) is_starting: bool,
    /// The encoded records that the next `persist::unsaved` call returns.
    waiting: Vec<u8>,
    /// The number of changes queued so far. The first `stored` of them are stored.
    pub(super) made: u64,
    pub(super) stored: u64,
    /// Whether the program has taken records and not yet reported them as saved.
    pub(super) is_storing: bool,
    /// The file has failed. The host never writes again.
    pub(super) has_failed: bool,
    /// The host was closed.
    pub(super) has_ended: bool,
}

impl Queue {
    pub(super) const fn new(is_relaxed: bool) -> Self {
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

    /// Queues a shared write, and the part of the ledger about the value in `view` that it
    /// replaces.
    pub(crate) fn push_shared(&mut self, view: &View, short: ShortId, new: &SharedKey<'_>) {
        let old = view.shared.get(short).filter(|old| old.version < new.version);
        self.push(|out| {
            put_copy(out, Held::Key(*new));
            put_spans(out, view, old.and_then(|old| view.stored_succession(short, &old)));
        });
    }

    /// Queues the clock, and again the keys that are `ahead` of it. So a recovery withholds them.
    pub(crate) fn push_clock(&mut self, view: &View, ahead: &[ShortId]) {
        let Some(clock) = view.clock.filter(|_| self.storage() != Storage::Closed) else { return };
        self.push(|out| Record::Clock(clock).put(out));
        for key in ahead.iter().filter_map(|short| view.held(*short)) {
            self.push(|out| put_copy(out, key));
        }
    }

    /// Queues the record that `put` encodes.
    pub(super) fn push(&mut self, put: impl FnOnce(&mut Vec<u8>)) {
        put(&mut self.waiting);
        self.made += 1;
    }

    /// Removes and returns the queued records.
    pub(super) fn take_waiting(&mut self) -> Vec<u8> {
        mem::take(&mut self.waiting)
    }

    /// Returns records from [`take_waiting`](Queue::take_waiting) to the front of the queue.
    pub(super) fn put_back(&mut self, mut records: Vec<u8>) {
        records.append(&mut self.waiting);
        self.waiting = records;
    }

    /// The size of the queued records, in bytes.
    pub(super) fn waiting_len(&self) -> usize {
        self.waiting.len()
    }
}
