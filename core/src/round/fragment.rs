//! Adds a fragment of a large update to those of a participant or of a shared key.

use alloc::sync::Arc;

use crate::config::Config;
use crate::error::{Error, Limit};
use crate::state::OtherUsage;
use crate::state::fragments::{self, PARTIAL_UPDATE_COST, PartialUpdate};
use crate::wire::delta::Fragment;

/// The result of applying the updates of one participant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    /// The updates were applied, or contained nothing new.
    Complete,
    /// Some updates are new but cannot be applied.
    Skipped,
    /// Likewise, because of this limit.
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

/// Adds a fragment of a new update. Returns the reassembled update once it is complete, or
/// `Err` if the fragment would exceed a limit.
pub(super) fn add_fragment(
    partial: &mut Option<Arc<PartialUpdate>>,
    fragment: &Fragment<'_>,
    config: &Config,
    others: &OtherUsage,
) -> Result<Option<Arc<PartialUpdate>>, Outcome> {
    let limits = &config.limits;
    let max_len = limits.fragment_bytes.saturating_sub(PARTIAL_UPDATE_COST as u64);
    let space = fragments::Capacity {
        free_bytes: max_len.saturating_sub(others.fragment_bytes as u64),
        max_update_bytes: limits.message_bytes.min(max_len),
        refusals: others.refusals,
    };
    match fragments::add(partial, fragment, space) {
        fragments::Reassembly::Full => return Err(Outcome::FragmentLimit),
        fragments::Reassembly::TooLarge => return Err(Outcome::Exceeds(Limit::MessageBytes)),
        fragments::Reassembly::Ignored => return Ok(None),
        fragments::Reassembly::Added => {}
    }
    Ok(partial.take_if(|partial| partial.whole().is_some()))
}
