//! Low-level reads and writes of the host's own participant, including its unsaved changes.

use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::data::Sinks;
use crate::error::{Error, Limit};
use crate::host::Host;
use crate::maps::change::OwnChange;
use crate::maps::copy::Replica;
use crate::maps::expiry::Expiry;
use crate::maps::status::Status;
use crate::persist::queue::Durable;
use crate::wire::bounds::MAX_VERSION;
use crate::wire::entry::{self, Entry, Op};

impl Host {
    /// The host's own participant, including unsaved changes that readers do not see yet.
    #[inline]
    pub(crate) fn own(&self) -> &Replica {
        Durable::own(&self.sinks.queue, &self.state)
    }

    /// The deadlines of the host's own values.
    pub(crate) fn own_expiry(&self) -> &Expiry {
        let written = self.sinks.queue.as_ref().and_then(|durable| durable.written.as_ref());
        written.map_or(&self.state.expiry, |written| &written.expiry)
    }

    /// Applies a change to the host's own participant. A host with a file also queues its record.
    pub(crate) fn change_own(&mut self, change: &OwnChange<'_>) {
        let Host { state, copies, sinks: Sinks { queue: durable, .. }, .. } = self;
        match durable {
            None => copies.apply_own(state, change),
            Some(durable) => durable.change_own(state, copies, change),
        }
    }

    /// Removes the deadline of the value with `version`, which no longer exists.
    pub(crate) fn cancel_deadline(&mut self, version: u64) {
        let written = self.sinks.queue.as_mut().and_then(|durable| durable.written.as_mut());
        let shown = &mut self.state.view_mut().expiry;
        let expiry = written.map_or(shown, |written| &mut written.expiry);
        Arc::make_mut(expiry).cancel(version);
    }

    /// Whether writes are permanently refused, because the file has failed or was closed.
    pub(crate) fn is_read_only(&self) -> bool {
        self.sinks.queue.as_ref().is_some_and(|durable| durable.is_read_only())
    }

    pub(crate) fn check_writable(&self) -> Result<(), Error> {
        if self.identity.is_fenced || self.own().status != Status::Present {
            return Err(self.why_not_writable());
        }
        Ok(())
    }

    #[cold]
    fn why_not_writable(&self) -> Error {
        if self.is_read_only() {
            Error::Store
        } else if self.identity.is_fenced {
            Error::Conflict
        } else {
            Error::Left
        }
    }

    pub(super) fn next_version(&self) -> Result<u64, Error> {
        let version = self.own().max_version + 1;
        Limit::Version.check(version, 1, MAX_VERSION)?;
        Ok(version)
    }

    /// Encodes changes with the next version into `scratch`. Returns the version.
    pub(super) fn encode(&mut self, ops: &[Op<'_>]) -> Result<u64, Error> {
        let version = self.next_version()?;
        self.scratch.clear();
        entry::put_ops(&mut self.scratch, version, ops);
        Ok(version)
    }

    /// Appends an entry that changes no key: a compaction, an eviction or a card. `put` receives
    /// the buffer and the next version, and encodes the entry. Returns that version.
    pub(super) fn append_control(
        &mut self,
        put: impl FnOnce(&mut Vec<u8>, u64),
    ) -> Result<u64, Error> {
        let version = self.next_version()?;
        self.scratch.clear();
        put(&mut self.scratch, version);
        self.append(version, &[])?;
        Ok(version)
    }

    /// Checks the limits, and appends the entry in `scratch`. `version` and `ops` must match that
    /// entry.
    pub(super) fn append(&mut self, version: u64, ops: &[Op<'_>]) -> Result<(), Error> {
        // Peers reassemble an update from fragments only up to `message_bytes`.
        let max_len = self.config().limits.message_bytes;
        Limit::MessageBytes.check(self.scratch.len() as u64, 0, max_len)?;
        let deadlines = self.own_expiry().memory();
        let Host { state, copies, scratch, sinks: Sinks { queue: durable, .. }, .. } = self;
        let entry = Entry::written(version, ops, scratch);
        Durable::own(durable, state).check_limits(&entry, state.settings(), u64::MAX, deadlines)?;
        match durable {
            None => copies.append(state, &entry),
            Some(durable) => durable.change_own(state, copies, &OwnChange::Entry(entry)),
        }
        if let Some(flow) = self.sinks.flow.as_mut().filter(|_| !ops.is_empty()) {
            flow.on_write(self.scratch.len());
        }
        Ok(())
    }
}
