//! Counts the messages that a host has refused.

use crate::error::Error;

/// The number of messages that a host has refused, by reason.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct RefusedMessages {
    /// Damaged or forged messages: [`Error::Malformed`].
    pub malformed: u64,
    /// Messages of another cluster: [`Error::Foreign`].
    pub foreign: u64,
    /// Messages that were too large: [`Error::Limit`].
    pub too_large: u64,
    /// Messages that were not sealed, at a host with secrets: [`Error::Unsealed`].
    pub unsealed: u64,
    /// Messages that were sealed with a secret that is not in the keyring:
    /// [`Error::UnknownSecret`].
    pub unknown_secret: u64,
}

impl RefusedMessages {
    /// Counts a message that was refused with this error.
    pub(crate) fn count(&mut self, error: &Error) {
        let count = match error {
            Error::Malformed(_) => &mut self.malformed,
            Error::Foreign => &mut self.foreign,
            Error::Limit { .. } => &mut self.too_large,
            Error::Unsealed => &mut self.unsealed,
            Error::UnknownSecret => &mut self.unknown_secret,
            _ => return,
        };
        *count += 1;
    }
}
