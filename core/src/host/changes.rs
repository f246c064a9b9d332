//! The change feed. It reports each key that changed since a cursor once, with its newest value.
//!
//! The host queues nothing for readers. A reader holds a cursor, and the host finds the changes in
//! its copies. If they no longer contain what the reader has missed, the reader gets all keys of
//! that participant again.

use crate::feed::Changes;
use crate::feed::change::Filter;
use crate::host::Host;

impl Host {
    /// Returns a page of up to about `limit` changes since `cursor`. Without a cursor, the feed
    /// starts with the host's whole state. Each key appears once, with its newest value or as
    /// deleted.
    ///
    /// Call again with the returned cursor: immediately if `more` is set, otherwise when the host
    /// may have changed. The host keeps no state per reader, so there can be any number of readers.
    /// A reader that falls too far behind gets [`Change::Replace`] and all keys of the participant.
    /// If the cursor is unusable, or the reader may have missed a shared key with a TTL, it gets
    /// [`Change::Reset`] and the whole state. A change made between two pages may be reported
    /// twice, mainly while a whole map is being reported.
    ///
    /// A page can be longer than `limit`, because batches are never split.
    ///
    /// ```
    /// # use plasmid_core::{Change, Config, Filter, Host, Process};
    /// # fn main() -> Result<(), plasmid_core::Error> {
    /// let process = Process { generation: 1, nonce: 1, seed: 1 };
    /// let mut host = Host::new(b"a", process, Config::default())?;
    /// let cursor = host.changes(None, 100, Filter::default()).cursor;
    /// host.set(b"color", b"red")?;
    /// host.set(b"color", b"blue")?;
    /// let changes = host.changes(Some(&cursor), 100, Filter::default());
    /// assert!(matches!(changes.list[..], [Change::Set { key: b"color", value: b"blue", .. }]));
    /// # Ok(())
    /// # }
    /// ```
    pub fn changes(
        &mut self,
        cursor: Option<&[u8]>,
        limit: usize,
        filter: Filter<'_>,
    ) -> Changes<'_> {
        // On a node, the time passes between two ticks too.
        let shared_ms = self.data.shared.report_expiries(&mut self.data.state);
        if let Some(clock) = self.view().deadlines().and_then(|_| self.view().current_clock()) {
            self.data.writer().delete_expired(clock.now_ms);
        }
        self.feed.read(&mut self.data.state, shared_ms, cursor, limit, filter)
    }

    /// A number that grows with every change that [`changes`](Host::changes) reports. While it
    /// stays the same, readers have nothing new to read.
    pub const fn change_count(&self) -> u64 {
        self.data.state.journal.changes()
    }

    /// The part of [`change_count`](Host::change_count) that was received from peers or caused by
    /// [`mark`](Host::mark). The host need not push these changes to its peers immediately.
    pub const fn learned_count(&self) -> u64 {
        self.learned
    }

    /// The part of [`change_count`](Host::change_count) that this host has caused itself.
    pub const fn written_count(&self) -> u64 {
        self.change_count() - self.learned
    }
}
