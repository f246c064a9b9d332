//! A grace period that hides an eviction from readers while the participant may still return.
//!
//! A live participant that is evicted soon returns in a new generation. So a host with a recent
//! sign of life from it keeps the *former copy* for a minute, and shows that copy to readers. The
//! former copy is never sent to peers. If the participant returns with the same map, the change
//! feed reports nothing.

use alloc::sync::Arc;

use crate::config::millis;
use crate::maps::copy::Replica;
use crate::maps::log::index::KeyHasher;
use crate::maps::log::subject::Update;
use crate::maps::member_state::MemberState;
use crate::maps::status::Status;
use crate::state::State;
use crate::wire::short::ShortId;

/// The time without a sign of life after which a process is presumed dead.
pub(crate) const SILENCE_MS: u64 = 60_000;

/// Returns whether a copy differs from the former one only by later changes.
pub(super) fn continues(copy: &Replica, former: &Replica, hasher: &KeyHasher) -> bool {
    let last = former.max_version;
    let has = |copy: &Replica, update: &Update<'_>| {
        let held = copy.log.get(update.key, hasher);
        held.is_some_and(|held| held == *update || held.version > last)
    };
    copy.status == Status::Present
        && copy.max_version >= last
        && former.log.newest().iter().all(|update| has(copy, update))
        && copy.log.newest().iter().all(|update| update.version > last || has(former, update))
}

/// Returns whether an evicted participant is probably still alive: its last sign of life is
/// more recent than half of `evict_after`, or 30 seconds without that option. A participant
/// that is marked as failed or stopped has given no sign of life since that mark.
pub(super) fn seems_alive(state: &State, short: ShortId, shown: &Replica) -> bool {
    let threshold = state.config.evict_after.map_or(SILENCE_MS, millis) / 2;
    let heard_at = shown.extras.evidence.as_ref().and_then(|evidence| evidence.heard_at);
    let age = state.now_ms().zip(heard_at).map(|(now, at)| now.saturating_sub(at));
    // Signs of life are not recorded for an evicted participant. So if it is evicted again
    // during its grace period, assume that it is still alive.
    let is_down = matches!(shown.extras.member_state, MemberState::Failed | MemberState::Stopped);
    state.former.contains_key(&short) || !is_down && age.is_some_and(|age| age < threshold)
}

/// Removes the former copy of a participant, if there is one.
pub(super) fn forget_former(state: &mut State, short: ShortId) -> Option<Replica> {
    state.former.get(&short)?;
    let (_, former) = Arc::make_mut(&mut state.view.former).remove(&short)?;
    state.usage.cost -= former.cost();
    Some(former)
}
