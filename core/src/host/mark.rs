//! Lets the program's failure detector record which participants are alive.

use crate::host::Host;
use crate::maps::member_state::MemberState;
use crate::maps::status::Status;

impl Host {
    /// A number that grows with every change that concerns a failure detector: another participant
    /// joins, restarts, departs or writes its card, or one that is not marked as alive writes.
    pub const fn member_change_count(&self) -> u64 {
        self.state.member_changes
    }

    /// Like [`member_change_count`](Host::member_change_count), but counts this host too.
    #[doc(hidden)]
    pub const fn all_member_change_count(&self) -> u64 {
        self.state.member_changes + self.state.own_member_changes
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
        let copy = self.state.copy(participant).filter(|copy| copy.status == Status::Present);
        let is_news = copy.is_some_and(|copy| copy.extras.member_state != state);
        if is_news && *participant != *self.id() {
            let (short, before) = (self.state.short(participant), self.change_count());
            self.state.change(short, |copy, _, _| {
                copy.extras.change(|extras| extras.member_state = state);
            });
            // A mark is not gossiped, so keep it out of `written_count`.
            self.learned += self.change_count() - before;
        }
    }
}
