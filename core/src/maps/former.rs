//! A grace period that hides an eviction from readers while the participant may still return.
//!
//! A live participant that is evicted soon returns in a new generation. So a host with a recent
//! sign of life from it keeps the *former copy* for a minute, and shows that copy to readers. The
//! former copy is never sent to peers. If the participant returns with the same map, the change
//! feed reports nothing.

use alloc::sync::Arc;
use alloc::vec::Vec;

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

impl State {
    /// Applies an eviction received from another host. If the participant seems to be alive,
    /// readers see the eviction only after a minute.
    pub(crate) fn follow_eviction(&mut self, id: &[u8], generation: u64) {
        let short = self.short(id);
        let now_ms = self.now_ms();
        let shown = now_ms.and(self.at(short)).map(|copy| self.shown(copy));
        let shown = shown.filter(|copy| copy.status == Status::Present && copy.max_version > 0);
        let shown = shown.filter(|copy| self.seems_alive(short, copy)).cloned();
        if self.evict(id, generation)
            && let Some((mut copy, now)) = shown.zip(now_ms)
            && self.at(short).is_some()
        {
            copy.extras.clear(|extras| extras.partial = None);
            self.usage.cost += copy.cost();
            let until = now.saturating_add(SILENCE_MS);
            Arc::make_mut(&mut self.view_mut().former).insert(short, (until, copy));
        }
    }

    /// Returns whether an evicted participant is probably still alive: its last sign of life is
    /// more recent than half of `evict_after`, or 30 seconds without that option. A participant
    /// that is marked as failed or stopped has given no sign of life since that mark.
    fn seems_alive(&self, short: ShortId, shown: &Replica) -> bool {
        let threshold = self.config.evict_after.map_or(SILENCE_MS, millis) / 2;
        let heard_at = shown.extras.evidence.as_ref().and_then(|evidence| evidence.heard_at);
        let age = self.now_ms().zip(heard_at).map(|(now, at)| now.saturating_sub(at));
        // Signs of life are not recorded for an evicted participant. So if it is evicted again
        // during its grace period, assume that it is still alive.
        let is_down =
            matches!(shown.extras.member_state, MemberState::Failed | MemberState::Stopped);
        self.former.contains_key(&short) || !is_down && age.is_some_and(|age| age < threshold)
    }

    /// Ends all grace periods that have expired, so that readers see the evictions.
    pub(crate) fn show_evictions(&mut self, now_ms: u64) {
        let former = self.former.iter();
        let due = former.filter(|(_, (until, _))| *until <= now_ms).map(|(short, _)| *short);
        for short in due.collect::<Vec<_>>() {
            self.show_eviction(short);
        }
    }

    /// Ends a participant's grace period, if any, so that readers see its eviction.
    pub(crate) fn show_eviction(&mut self, short: ShortId) {
        if self.former.contains_key(&short) {
            // An empty change adds a journal record, so that the change feed reports the eviction.
            self.change(short, |_, _, _| {});
            self.forget_former(short);
        }
    }

    /// Removes the former copy of a participant, if there is one.
    pub(crate) fn forget_former(&mut self, short: ShortId) -> Option<Replica> {
        self.former.get(&short)?;
        let (_, former) = Arc::make_mut(&mut self.view_mut().former).remove(&short)?;
        self.usage.cost -= former.cost();
        Some(former)
    }

    /// Ends the grace period if the evicted participant has returned and its new copy is complete.
    /// Readers then see the new copy.
    pub(crate) fn handle_return(&mut self, short: ShortId) {
        let is_back =
            |copy: &Replica| copy.status != Status::Evicted && copy.max_version >= copy.horizon;
        if !self.at(short).is_some_and(is_back) {
            return;
        }
        if let Some(former) = self.forget_former(short)
            && self.at(short).is_some_and(|copy| continues(copy, &former, &self.hasher))
        {
            self.change(short, |copy, _, _| {
                copy.extras
                    .change(|extras| extras.first_generation = Some(former.first_generation()));
                // Readers that had not reached the end of the former copy get the whole map again.
                copy.forget_deletes(former.max_version);
            });
        }
    }
}

/// Returns whether a copy differs from the former one only by later changes.
fn continues(copy: &Replica, former: &Replica, hasher: &KeyHasher) -> bool {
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
