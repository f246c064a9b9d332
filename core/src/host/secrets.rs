//! The secrets of a host, and the messages that it has refused.

use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::config::Config;
use crate::error::Error;
use crate::host::Host;
use crate::host::refused::RefusedMessages;
use crate::seal::Secret;

impl Host {
    /// Replaces the [secrets](Config::secrets) while the host runs. From now on, the host refuses
    /// unsealed messages, even if it has accepted them until now.
    ///
    /// To replace an old secret by a new one, call this three times on every host, with `[old,
    /// new]`, `[new, old]` and `[new]`. Finish each step on all hosts before you start the next
    /// one.
    ///
    /// # Errors
    ///
    /// [`Error::NoSecret`] if `secrets` is empty. [`Error::Limit`] if `message_bytes` is below 545,
    /// the minimum for sealed messages.
    pub fn set_secrets(&mut self, secrets: Vec<Secret>) -> Result<(), Error> {
        if secrets.is_empty() {
            return Err(Error::NoSecret);
        }
        let config = Config { secrets, accept_unsealed: false, ..self.config().clone() };
        config.validate()?;
        self.data.state.view.config = Arc::new(config);
        Ok(())
    }

    /// The number of messages that the host has refused, by reason.
    pub const fn refused_messages(&self) -> RefusedMessages {
        self.refused
    }

    /// Counts a message that was refused with this error. [`Host::receive`] does so automatically.
    /// This is for programs that handle a message in [steps](Host::apply).
    pub fn note_refused(&mut self, error: &Error) {
        self.refused.count(error);
    }
}
