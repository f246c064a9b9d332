//! Adds a piece of an update to the copy of a participant, or to a shared key.

use alloc::sync::Arc;

use crate::config::Config;
use crate::replica::copy::Replica;
use crate::replica::fragments::{self, PARTIAL_UPDATE_COST, PartialUpdate};
use crate::replica::state::OtherUsage;
use crate::wire::delta::Piece;

/// The result of applying the updates of one participant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    /// They were applied, or they are not news.
    Complete,
    /// Some of them are new and cannot be applied.
    Skipped,
    /// The piece of an update has found no room. Everything else was applied.
    FragmentLimit,
    /// The host knows as many participants as it may, and not this one.
    ParticipantLimit,
}

/// Add a piece of the next update of a copy. Returns the update if it is whole then. `Err`: the
/// piece has found no room.
pub(super) fn add_fragment(
    copy: &mut Replica,
    piece: &Piece<'_>,
    config: &Config,
    others: &OtherUsage,
) -> Result<Option<Arc<PartialUpdate>>, Outcome> {
    // Of two writes of a shared key with equal versions, each can be the one that wins.
    if piece.version < copy.max_version || piece.version == copy.max_version && !copy.is_shared {
        return Ok(None);
    }
    let limits = &config.limits;
    let max_len = limits.fragment_bytes.saturating_sub(PARTIAL_UPDATE_COST as u64);
    let space = fragments::Capacity {
        free_bytes: max_len.saturating_sub(others.fragment_bytes as u64),
        max_update_bytes: limits.message_bytes.min(max_len),
        refusals: others.refusals,
    };
    match copy.extras.change(|extras| fragments::add(&mut extras.partial, piece, space)) {
        fragments::Outcome::Full => return Err(Outcome::FragmentLimit),
        fragments::Outcome::TooLarge => return Err(Outcome::Skipped),
        fragments::Outcome::Ignored => return Ok(None),
        fragments::Outcome::Added => {}
    }
    let is_whole = |partial: &Arc<PartialUpdate>| partial.whole().is_some();
    if !copy.extras.partial.as_ref().is_some_and(is_whole) {
        return Ok(None);
    }
    Ok(copy.extras.change(|extras| extras.partial.take()))
}
