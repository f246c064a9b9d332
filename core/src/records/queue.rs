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
#[derive(Debug, Default)]
pub(crate) struct Queue {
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

impl Queue {
    pub(crate) fn new(is_relaxed: bool) -> Self {
        Queue { is_relaxed, ..Queue::default() }
    }

    /// Whether readers and peers see changes before they are stored.
    pub(crate) const fn is_relaxed(&self) -> bool {
        self.is_relaxed
    }

    /// Whether the `Start` record, which first sets the host's clock, is queued but not applied.
    pub(crate) const fn is_starting(&self) -> bool {
        self.is_starting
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

    /// Queues a write of a shared key. If needed, adds a record that its old value was replaced.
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

    /// Queues a shared key again whose write time lies too far in the future after a clock jump.
    /// The host has stopped gossiping that key, and a recovered host must not gossip it either.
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
