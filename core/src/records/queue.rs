//! The records of a host's own changes, until they are stored.

use alloc::vec::Vec;
use core::mem;

use crate::ground::sink::Storage;
use crate::maps::change::OwnChange;
use crate::records::record::Record;

/// The queue of changes that are not stored yet, and the status of the store.
#[derive(Debug, Default)]
pub(crate) struct UnsavedQueue {
    is_relaxed: bool,
    is_starting: bool,
    /// The encoded records that the program has yet to take.
    waiting: Vec<u8>,
    made: u64,
    stored: u64,
    /// Whether the program has taken records and not yet reported them as saved.
    is_storing: bool,
    /// The file has failed. The host never writes again.
    has_failed: bool,
    /// The host was closed.
    has_ended: bool,
}

impl UnsavedQueue {
    pub(crate) fn new(is_relaxed: bool) -> Self {
        UnsavedQueue { is_relaxed, ..UnsavedQueue::default() }
    }

    /// Whether readers and peers see changes before they are stored.
    pub(crate) const fn is_relaxed(&self) -> bool {
        self.is_relaxed
    }

    /// Whether the `Start` record, which first sets the host's clock, is queued but not applied.
    pub(crate) const fn is_starting(&self) -> bool {
        self.is_starting
    }

    /// Whether the record of a clean shutdown is stored. Until then, it has yet to be appended, and
    /// nothing may follow it.
    pub(crate) const fn has_stored_end(&self) -> bool {
        self.has_ended && self.stored == self.made
    }

    /// The number of changes queued so far.
    pub(crate) const fn made(&self) -> u64 {
        self.made
    }

    /// The number of changes stored so far.
    pub(crate) const fn stored(&self) -> u64 {
        self.stored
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

    /// Queues the record that `put` encodes.
    pub(crate) fn push(&mut self, put: impl FnOnce(&mut Vec<u8>)) {
        put(&mut self.waiting);
        self.made += 1;
    }

    /// Takes the queued records, unless earlier ones are being stored or the store has failed.
    pub(crate) fn start_storing(&mut self) -> Option<Vec<u8>> {
        if self.is_storing || self.has_failed || self.waiting.is_empty() {
            return None;
        }
        self.is_storing = true;
        Some(mem::take(&mut self.waiting))
    }

    /// Notes that the taken records are stored, and with them the first `count` changes.
    pub(crate) const fn on_stored(&mut self, count: u64) {
        self.is_storing = false;
        self.stored = count;
    }

    /// Returns the taken records to the front of the queue.
    pub(crate) fn put_back(&mut self, mut records: Vec<u8>) {
        self.is_storing = false;
        records.append(&mut self.waiting);
        self.waiting = records;
    }

    pub(crate) const fn on_started(&mut self) {
        self.is_starting = false;
    }

    /// Drops the queued records, because a checkpoint has their changes.
    pub(crate) fn on_checkpoint(&mut self) {
        self.waiting = Vec::new();
        self.stored = self.made;
    }

    pub(crate) fn fail(&mut self) {
        self.has_failed = true;
        // No change waits to become visible any more.
        self.is_relaxed = true;
        self.waiting = Vec::new();
    }

    /// Queues the record of a clean shutdown.
    pub(crate) fn end(&mut self) {
        self.push(|out| Record::End.put(out));
        self.has_ended = true;
    }

    /// The size of the queued records, in bytes.
    pub(crate) fn waiting_len(&self) -> usize {
        self.waiting.len()
    }
}
