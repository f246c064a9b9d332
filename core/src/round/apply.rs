//! Applies a message's updates to the copies of participants' maps and to the shared map.
//!
//! The message has already been validated, but a participant delta in it can still be outdated or
//! impossible to apply. Such a participant delta is skipped, and the others are applied.

use fastrand::Rng;

use crate::error::Limit;
use crate::ground::fragments::{PartialProgress, PartialUpdate};
use crate::ground::outcome::Outcome;
use crate::maps::merge;
use crate::maps::silence::pick_silent;
use crate::round::context::Context;
use crate::shared::incoming;
use crate::state::State;
use crate::state::held::Held;
use crate::wire::delta::ParticipantDelta;
use crate::wire::short::ShortId;

/// Applies the updates of one participant or shared key.
pub(super) fn apply(
    state: &mut State,
    updates: &ParticipantDelta<'_>,
    cx: &mut Context,
) -> Outcome {
    let short = updates.short(state.env.cluster);
    if updates.is_shared && updates.fragment.is_none() {
        // Skip the two `extent` lookups below for a shared key. With many keys, each is slow.
        let before = state.journal.changes();
        let outcome = apply_with_retries(state, updates, short, cx);
        cx.is_news |= state.journal.changes() != before;
        return outcome;
    }
    // Once the message has advanced any copy (`is_news`), there is no need to measure the others.
    let before = if cx.is_news { None } else { extent(state, short) };
    let outcome = apply_with_retries(state, updates, short, cx);
    if !cx.is_news
        && let Some(now) = extent(state, short)
    {
        cx.is_news = before.is_none_or(|before| now.is_news_after(&before));
    }
    outcome
}

/// How much of one map or shared key the host has.
struct Extent {
    /// The generation and the version.
    reached: (u64, u64),
    /// After a missed compaction, the version up to which the copy was checked for deleted keys.
    checked_to: u64,
    partial: Option<PartialProgress>,
}

impl Extent {
    /// Whether the host has more than `before`. A partial update counts only if it grew. Dropping
    /// it, because the reassembled update was refused, is no progress.
    fn is_news_after(&self, before: &Extent) -> bool {
        self.reached != before.reached
            || self.checked_to != before.checked_to
            || self.partial > before.partial
    }
}

fn extent(state: &State, short: ShortId) -> Option<Extent> {
    let held = state.held(short)?;
    let (catch_up, partial) = match held {
        Held::Map(copy) => (copy.catch_up(), copy.extras.partial.as_deref()),
        Held::Key(_) => (None, state.partial(short)),
    };
    Some(Extent {
        reached: held.reached(),
        checked_to: catch_up.map_or(0, |catch_up| catch_up.checked_to),
        partial: partial.map(PartialUpdate::progress),
    })
}

/// The maximum number of partially received updates that one message can displace. An honest
/// message contains only one fragment. The limit bounds the work that a hostile message causes.
const MAX_DISCARDED_PARTIALS: usize = 8;

/// Applies the updates. At a limit, tries to free capacity and retries.
#[inline(always)]
fn apply_with_retries(
    state: &mut State,
    updates: &ParticipantDelta<'_>,
    short: ShortId,
    cx: &mut Context,
) -> Outcome {
    let mut replaced = None;
    loop {
        let outcome = if updates.is_shared {
            incoming::apply(&mut state.shared_mut().keys, updates, short, cx.peer)
        } else {
            merge::apply(&mut state.copies_mut(), updates, short, cx.peer, replaced)
        };
        match outcome {
            Outcome::FragmentLimit if cx.discarded_partials == MAX_DISCARDED_PARTIALS => {
                return Outcome::Skipped;
            }
            // Retry immediately after freeing memory, before another fragment can use it.
            Outcome::FragmentLimit => {
                cx.discarded_partials += 1;
                if !state.discard_partial_for(short) {
                    return Outcome::Skipped;
                }
            }
            // Only the sender of the message may replace a silent participant.
            Outcome::ParticipantLimit => {
                if short == cx.peer {
                    replaced = pick_silent(&state.copies, &state.env, &mut Rng::with_seed(cx.seed));
                }
                if replaced.is_none() {
                    return Outcome::Exceeds(Limit::Participants);
                }
            }
            // Make room for keys: drop the older broadcasts of programs that the copies store.
            Outcome::Exceeds(Limit::StateBytes) => {
                if !state.copies_mut().shed() {
                    return outcome;
                }
            }
            outcome => return outcome,
        }
    }
}

#[cfg(test)]
mod tests;
