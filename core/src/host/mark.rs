//! Lets the program's failure detector record which participants are alive.

use crate::host::Host;
use crate::maps::member_state::MemberState;

impl Host {
    /// A number that grows with every change that concerns a failure detector: another participant
    /// joins, restarts, departs or writes its card, or one that is not marked as alive writes.
    pub const fn member_change_count(&self) -> u64 {
        self.data.copies.member_changes().0
    }

    /// Like [`member_change_count`](Host::member_change_count), but counts this host too.
    #[doc(hidden)]
    pub const fn all_member_change_count(&self) -> u64 {
        self.data.copies.member_changes().0 + self.data.copies.member_changes().1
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
        self.data.copies.mark(&mut self.data.state, participant, state);
        // A mark is not gossiped, so keep it out of `written_count`.
        self.learned += self.change_count() - before;
        self.pass_on();
    }
}
