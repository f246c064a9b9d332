//! The changes of a host with a file, until they are on the disk.
//!
//! Such a host has its own participant twice: as it was last written, and as readers and peers see
//! it. A change is made in the first one at once. Its record waits until the program has stored it.
//! Only then is the change made in the second one. So nobody ever sees a change that could still be
//! lost, and the host is never locked while the disk works.
//!
//! A *relaxed* host shows its changes at once, and its records are stored later. After a crash,
//! some of the changes that others have seen may be missing. So the host then takes a new
//! generation.

use alloc::boxed::Box;
use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::mem;

use crate::replica::change::OwnChange;
use crate::replica::copy::Replica;
use crate::replica::expiry::Expiry;
use crate::replica::state::State;

/// The changes of a host with a file.
#[derive(Debug)]
pub(crate) struct Durable {
    /// The host's own participant as it was last written. `None`: the host is relaxed, so readers
    /// see every change at once.
    pub(crate) written: Option<Written>,
    /// The clock was set for the first time, and the record of that is not stored yet.
    pub(crate) is_starting: bool,
    /// The records that the program has not taken yet.
    waiting: Vec<u8>,
    /// The shared keys that were written, and are not stored yet. Always empty if the host is
    /// relaxed.
    pub(crate) shared: BTreeMap<Box<[u8]>, Replica>,
    /// The number of changes that were made so far. The first `stored` of them are stored.
    pub(crate) made: u64,
    pub(crate) stored: u64,
    /// The program is storing records.
    pub(crate) is_storing: bool,
    /// The file has failed. The host never writes again.
    pub(crate) has_failed: bool,
    /// The host was closed.
    pub(crate) has_ended: bool,
}

/// The host's own participant and its deadlines, as they were last written.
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
            shared: BTreeMap::new(),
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

    /// Whether the host never writes again.
    pub(crate) const fn is_read_only(&self) -> bool {
        self.has_failed || self.has_ended
    }

    /// Add a record to those that wait to be stored.
    pub(crate) fn push(&mut self, put: impl FnOnce(&mut Vec<u8>)) {
        put(&mut self.waiting);
        self.made += 1;
    }

    /// Take the records that wait to be stored.
    pub(crate) fn take_waiting(&mut self) -> Vec<u8> {
        mem::take(&mut self.waiting)
    }

    /// The size of the records that wait to be stored, in bytes.
    pub(crate) fn waiting_len(&self) -> usize {
        self.waiting.len()
    }

    /// The host's own participant as it was last written.
    #[inline]
    pub(crate) fn own<'a>(durable: &'a Option<Box<Self>>, state: &'a State) -> &'a Replica {
        let written = durable.as_ref().and_then(|durable| durable.written.as_ref());
        written.map_or(state.own(), |written| &written.own)
    }

    /// Make a change of the host's own participant.
    #[inline(never)]
    pub(crate) fn change_own(&mut self, state: &mut State, change: &OwnChange<'_>) {
        if self.is_read_only() {
            return;
        }
        self.push(|out| change.put(out));
        match &mut self.written {
            None => state.apply_own(change),
            Some(Written { own, expiry }) => {
                self.is_starting |= matches!(change, OwnChange::Start { .. });
                change.apply_to_expiry(expiry, own, &state.hasher);
                change.apply(own, state.settings());
            }
        }
    }
}
