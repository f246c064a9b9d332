//! Reading and setting the state of one member.

use plasmid_core::{MemberState, Status};

use crate::error::{Error, InvalidOption};
use crate::host::Host;

impl Host {
    /// Returns the state of a member, or `None` if the participant is not present. The state comes
    /// from the host's node or gossiper, or from [`mark`](Host::mark).
    ///
    /// # Errors
    ///
    /// Same as [`get`](Host::get).
    pub fn member_state(&self, member: impl AsRef<[u8]>) -> Result<Option<MemberState>, Error> {
        self.read(|host| {
            let member = host.participant(member.as_ref())?;
            (member.status() == Status::Present).then(|| member.member_state())
        })
    }

    /// Sets the state of another member, for programs with a failure detector of their own. Live
    /// views and the change feed follow the state. It is neither gossiped nor stored.
    ///
    /// A member that starts a new generation is alive again. For the host itself, and for a
    /// participant that is not present, this does nothing.
    ///
    /// # Errors
    ///
    /// [`Error::Option`] if the host belongs to a node. Also [`Error::Closed`], [`Error::Forked`]
    /// and [`Error::Panicked`].
    pub fn mark(&self, member: impl AsRef<[u8]>, state: MemberState) -> Result<(), Error> {
        self.check_open()?;
        if self.read(plasmid_core::Host::has_node)? {
            let text = "a node detects failures by itself: `mark` needs a host without a node";
            return Err(InvalidOption(text.into()).into());
        }
        self.lock().write(|host| host.mark(member.as_ref(), state))?;
        // A wait for confirmations from all members ends if the last missing member has failed.
        self.wake_waiters();
        Ok(())
    }
}
