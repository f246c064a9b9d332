//! Counts the messages that a host refuses.

/// The number of messages that a host has refused, by reason.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct RefusedMessages {
    /// Damaged or forged messages: [`Error::Malformed`](crate::Error::Malformed).
    pub malformed: u64,
    /// Messages of another cluster: [`Error::Foreign`](crate::Error::Foreign).
    pub foreign: u64,
    /// Messages that were too large: [`Error::Limit`](crate::Error::Limit).
    pub too_large: u64,
    /// Messages that were not sealed, at a host with secrets:
    /// [`Error::Unsealed`](crate::Error::Unsealed).
    pub unsealed: u64,
    /// Messages that were sealed with a secret that is not in the keyring:
    /// [`Error::UnknownSecret`](crate::Error::UnknownSecret).
    pub unknown_secret: u64,
}
