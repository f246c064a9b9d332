//! The methods for the change feed, and for the member states that it reports.

use crate::feed::Changes;
use crate::feed::change::Filter;
use crate::ground::membership::MemberState;
use crate::host::Host;

impl Host {
    /// Returns a page of up to about `limit` changes since `cursor`. Without a cursor, the feed
    /// starts with the host's whole state. Each key appears once, with its newest value or as
    /// deleted.
    ///
    /// Call again with the returned cursor: immediately if `more` is set, otherwise when the host
    /// may have changed. The host keeps no state per reader, so there can be any number of readers.
    /// A reader that falls too far behind gets [`Change::Replace`](crate::Change::Replace) and all
    /// keys of the participant. If the cursor is unusable, or the reader may have missed a shared
    /// key with a TTL, it gets [`Change::Reset`](crate::Change::Reset) and the whole state. A
    /// change made between two pages may be reported twice, mainly while a whole map is being
    /// reported.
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
        self.report_expired();
        let shared_ms = self.data.expire_between_ticks();
        self.feed.read(&mut self.data.state, shared_ms, cursor, limit, filter)
    }

    /// Adds the ends of other participants' values to the feed. They are not gossiped.
    pub(crate) fn report_expired(&mut self) {
        let before = self.change_count();
        self.data.state.copies_mut().report_expired();
        self.learned += self.change_count() - before;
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

    /// A number that grows with every change that concerns a failure detector: another participant
    /// joins, restarts, departs or writes its metadata, or one not marked as alive writes.
    pub const fn member_change_count(&self) -> u64 {
        self.data.state.view.copies.member_changes().0
    }

    /// Sets the member state of another participant. It appears in
    /// [`Participant::member_state`](crate::Participant::member_state) and in the change feed. It
    /// is local to this host: it is neither gossiped nor stored.
    ///
    /// A participant that starts a new generation, or comes back after it left, is alive again. For
    /// the host itself, and for participants that are not present, this does nothing.
    ///
    /// ```
    /// # use plasmid_core::{Change, Config, Filter, Host, MemberState, Process};
    /// # fn main() -> Result<(), plasmid_core::Error> {
    /// # let process = |nonce| Process { generation: 1, nonce, seed: 1 };
    /// let mut host = Host::new(b"a", process(1), Config::default())?;
    /// # let mut other = Host::new(b"b", process(2), Config::default())?;
    /// # other.set(b"color", b"red")?;
    /// # let syn = host.initiate(1400)?;
    /// # let answer = other.receive(&syn, 1400)?.message.unwrap_or_default();
    /// # host.receive(&answer, 1400)?;
    /// let cursor = host.changes(None, 100, Filter::default()).cursor;
    /// host.mark(b"b", MemberState::Failed);
    /// let changes = host.changes(Some(&cursor), 100, Filter::default());
    /// assert!(matches!(changes.list[..], [Change::Fail(_)]));
    /// # Ok(())
    /// # }
    /// ```
    pub fn mark(&mut self, participant: &[u8], state: MemberState) {
        let before = self.change_count();
        self.data.state.copies_mut().mark(participant, state);
        // A mark is not gossiped, so keep it out of `written_count`.
        self.learned += self.change_count() - before;
        self.pass_on();
    }
}
