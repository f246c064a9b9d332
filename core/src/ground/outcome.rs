//! The result of applying a peer's updates to a participant's map or to the shared map.

use crate::error::{Error, Limit};

/// The result of applying the updates of one participant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    /// The host does not need the updates again: it has applied them, or has no use for them.
    Complete,
    /// Some updates are new but cannot be applied.
    Skipped,
    /// Some updates are new, but applying them would exceed this limit.
    Exceeds(Limit),
    /// The host has no capacity left for the fragment. Everything else was applied.
    FragmentLimit,
    /// The participant is new, and the host has reached its participant limit.
    ParticipantLimit,
}

impl From<Error> for Outcome {
    fn from(error: Error) -> Self {
        match error {
            Error::Limit { limit, .. } => Outcome::Exceeds(limit),
            _ => Outcome::Skipped,
        }
    }
}
