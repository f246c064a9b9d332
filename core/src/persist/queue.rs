//! The pending changes of a host with a file, until they are on disk.
//!
//! Such a host keeps two copies of its own participant: the *written* one, and the *visible* one
//! that readers and peers see. A change is applied to the written copy immediately, and its record
//! is queued. It is applied to the visible copy only after the program has stored the record. So a
//! change that could still be lost is never visible, and the host is never locked during disk I/O.
//!
//! A *relaxed* host makes its changes visible immediately, and stores the records later. A crash
//! can lose changes that peers have seen, so the host then starts a new generation.

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::mem;

use crate::maps::change::OwnChange;
use crate::maps::copies::Copies;
use crate::maps::copy::Replica;
use crate::maps::expiry::Expiry;
use crate::persist::record::{Record, put_copy, put_spans};
use crate::shared::key::SharedKey;
use crate::state::State;
use crate::state::held::Held;
use crate::state::sink::Storage;
use crate::state::view::View;
use crate::wire::short::ShortId;

/// The queue of changes that are not stored yet, and the status of the store.
#[derive(Debug)]
pub(crate) struct Durable {
    /// The host's own state including unsaved changes. `None` if the host is relaxed, or if its
    /// file has failed.
    pub(crate) written: Option<Written>,
    /// Whether the `Start` record of the first tick is queued but not stored yet.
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

/// The host's own participant and its deadlines, including unsaved changes.
#[derive(Debug)]
pub(crate) struct Written {
    pub(crate) own: Replica,
    pub(crate) expiry: Arc<Expiry>,
}

impl Durable {
    pub(crate) const fn new(written: Option<Written>) -> Self {
        Durable {
            written,
            is_starting: false,
            waiting: Vec::new(),
            made: 0,
            stored: 0,
            is_storing: false,
            has_failed: false,
            has_ended: false,
        }
    }

    pub(crate) const fn is_relaxed(&self) -> bool {
        self.written.is_none()
    }

    /// Whether writes are permanently refused, because the file has failed or was closed.
    pub(crate) const fn is_read_only(&self) -> bool {
        self.has_failed || self.has_ended
    }

    /// Queues the record that `put` encodes.
    pub(crate) fn push(&mut self, put: impl FnOnce(&mut Vec<u8>)) {
        put(&mut self.waiting);
        self.made += 1;
    }

    pub(crate) const fn storage(&self) -> Storage {
        match self.is_relaxed() {
            _ if self.is_read_only() => Storage::Closed,
            true => Storage::Relaxed,
            false => Storage::Full,
        }
    }

    /// Queues a shared write, and the part of the ledger about the value in `view` that it replaces.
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

    /// Removes and returns the queued records.
    pub(crate) fn take_waiting(&mut self) -> Vec<u8> {
        mem::take(&mut self.waiting)
    }

    /// Returns records from [`take_waiting`](Durable::take_waiting) to the front of the queue.
    pub(crate) fn put_back(&mut self, mut records: Vec<u8>) {
        records.append(&mut self.waiting);
        self.waiting = records;
    }

    /// The size of the queued records, in bytes.
    pub(crate) fn waiting_len(&self) -> usize {
        self.waiting.len()
    }

    /// Returns the host's own participant, including unsaved changes.
    #[inline]
    pub(crate) fn own<'a>(durable: &'a Option<Box<Self>>, state: &'a State) -> &'a Replica {
        let written = durable.as_ref().and_then(|durable| durable.written.as_ref());
        written.map_or(state.own(), |written| &written.own)
    }

    /// Queues the record of a change, and applies the change to the written copy. A relaxed host
    /// applies it to the visible `state` instead.
    #[inline(never)]
    pub(crate) fn change_own(
        &mut self,
        state: &mut State,
        copies: &mut Copies,
        change: &OwnChange<'_>,
    ) {
        if self.is_read_only() {
            return;
        }
        self.push(|out| change.put(out));
        match &mut self.written {
            None => copies.apply_own(state, change),
            Some(Written { own, expiry }) => {
                self.is_starting |= matches!(change, OwnChange::Start { .. });
                change.apply_to_expiry(expiry, own, &state.hasher);
                change.apply(own, state.settings());
            }
        }
    }
}
