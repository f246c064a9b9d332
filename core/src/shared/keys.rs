//! Stores, expires and forgets the shared keys. Each change updates the usage, the sketch and the
//! journal.
//!
//! All hosts must stop gossiping the same keys, or they would resend them to each other forever.
//! But a host need not erase such a key. It *withholds* the key: for its peers the key is gone, and
//! the host still stores it.

use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::config::Config;
use crate::feed::journal::{CopyState, ForgottenKind};
use crate::maps::copy::Cost;
use crate::shared::key::{SharedKey, Withheld};
use crate::shared::losses::Occurrences;
use crate::shared::remembered::{Expiring, Remembered, Retention};
use crate::shared::stubs::Stubs;
use crate::state::State;
use crate::state::fragments::PartialUpdate;
use crate::state::usage::OtherUsage;
use crate::wire::shared::{SharedValue, Stamp};
use crate::wire::short::ShortId;

/// The number of shared keys at which a host builds its sketch. Building it later, for the first
/// peer, would block the host's readers for long.
const MAX_UNSKETCHED: usize = 1 << 14;

/// A tick frees a value this long after it has expired, so that clocks can differ a little.
const MARGIN_MS: u64 = 2000;

/// What one key adds to the usage and the indexes. The default is that of an absent key.
#[derive(Clone, Copy, Default)]
struct Footprint {
    cost: Cost,
    gossiped_version: u64,
    retention: Option<Retention>,
}

impl Footprint {
    #[inline]
    fn of(key: &SharedKey<'_>) -> Self {
        Footprint::with(key, key.write().as_ref())
    }

    #[inline]
    fn with(key: &SharedKey<'_>, write: Option<&SharedValue<'_>>) -> Self {
        let retention = write.map(|write| Retention::new(key.version, write, key.withheld));
        Footprint { cost: key.cost(write), gossiped_version: key.gossiped_version(), retention }
    }
}

/// The indexes of the keys in a [`SharedView`](super::view::SharedView).
#[derive(Debug)]
pub(super) struct Keys {
    remembered: Remembered,
    stubs: Stubs,
    feed_ms: u64,
}

impl Keys {
    pub(super) fn new(config: &Config) -> Self {
        Keys { remembered: Remembered::new(config.remembered), stubs: Stubs::default(), feed_ms: 0 }
    }

    pub(super) const fn remembered(&self) -> &Remembered {
        &self.remembered
    }

    pub(super) const fn stubs(&self) -> &Stubs {
        &self.stubs
    }

    /// The time up to which the journal contains the expiries.
    pub(super) const fn feed_ms(&self) -> u64 {
        self.feed_ms
    }

    /// Records a write that this process has not just made.
    pub(super) fn note_admitted(&mut self, version: u64) {
        self.stubs.note(version);
    }

    /// Records that a write with a TTL has arrived from a peer. Resets all readers if the host may
    /// have missed other such writes for good.
    pub(super) fn note_arrival(&mut self, state: &mut State, key: Expiring) {
        let now_ms = state.shared_now();
        if self.remembered.note_arrival(key, now_ms) {
            state.journal.reset_readers();
        }
    }

    /// Stores a key, which has this `write`. `inspect` gets the one that it replaces.
    #[inline]
    pub(super) fn store(
        &mut self,
        state: &mut State,
        short: ShortId,
        new: &SharedKey<'_>,
        write: Option<&SharedValue<'_>>,
        inspect: impl FnOnce(&SharedKey<'_>),
    ) {
        let (State { view, journal, .. }, mut before) = (&mut *state, Footprint::default());
        view.shared.keys.put(short, new, |old| {
            let mut note = |changed_at| journal.note(short, changed_at, CopyState::UNKNOWN);
            before = old.as_ref().map(Footprint::of).unwrap_or_default();
            let changed_at = old.inspect(inspect).map_or_else(|| note(0), |old| old.changed_at);
            if new.version > 0 { note(changed_at) } else { changed_at }
        });
        view.shared.newest = new.version.max(view.shared.newest);
        if view.shared.partials.get(&short).is_some_and(|partial| partial.version() <= new.version)
        {
            self.change_partial(state, short, |partial, _, _| *partial = None);
        }
        self.account(state, short, before, Footprint::with(new, write));
        if state.shared.len() == MAX_UNSKETCHED {
            state.view.track_full_sketch();
        }
    }

    /// Sets whether a key is withheld, and finds out whether it is an early stub. With
    /// `is_reported`, the change feed shows the key again.
    pub(super) fn mark(
        &mut self,
        state: &mut State,
        short: ShortId,
        withheld: Option<Withheld>,
        is_reported: bool,
    ) {
        let Some(old) = state.view.shared.get(short) else { return };
        let is_early = old.write().is_some_and(|write| self.stubs.is_early(old.version, &write));
        let (before, after) =
            (Footprint::of(&old), Footprint::of(&SharedKey { withheld, is_early, ..old }));
        let changed_at = match is_reported {
            true => state.journal.note(short, old.changed_at, CopyState::UNKNOWN),
            false => old.changed_at,
        };
        state.view.shared.keys.mark(short, |key| {
            key.withheld = withheld;
            key.is_early = is_early;
            key.changed_at = changed_at;
        });
        self.account(state, short, before, after);
    }

    /// Replaces the entry of a key by another form of the same write, which no reader can tell.
    fn rewrite(&mut self, state: &mut State, short: ShortId, new: &SharedKey<'_>) {
        let mut before = Footprint::default();
        state.view.shared.keys.put(short, new, |old| {
            before = old.as_ref().map(Footprint::of).unwrap_or_default();
            old.map_or(0, |old| old.changed_at)
        });
        self.account(state, short, before, Footprint::of(new));
    }

    /// Removes a key, without a record in the journal.
    pub(super) fn remove(&mut self, state: &mut State, short: ShortId) {
        let Some(before) = state.shared.get(short).as_ref().map(Footprint::of) else { return };
        if state.shared.partials.contains_key(&short) {
            self.change_partial(state, short, |partial, _, _| *partial = None);
        }
        state.view.shared.keys.remove(short);
        self.account(state, short, before, Footprint::default());
    }

    /// Removes a shared key if it has neither an entry nor a partial update.
    pub(super) fn remove_if_empty(&mut self, state: &mut State, short: ShortId) {
        let is_empty = state.shared.get(short).is_some_and(|held| held.version == 0);
        if is_empty && !state.shared.partials.contains_key(&short) {
            self.remove(state, short);
        }
    }

    /// Calls `change` on the partly received write of a stored key.
    pub(super) fn change_partial<R>(
        &mut self,
        state: &mut State,
        short: ShortId,
        change: impl FnOnce(&mut Option<Arc<PartialUpdate>>, &Config, &OtherUsage) -> R,
    ) -> R {
        let mut partial = Arc::make_mut(&mut state.view.shared.partials).remove(&short);
        let others = state.usage.subtract(Cost::default(), partial.as_deref());
        let result = change(&mut partial, &state.config, &others);
        state.add_partial(short, partial.as_deref().map(PartialUpdate::memory), partial.is_some());
        Arc::make_mut(&mut state.view.shared.partials)
            .extend(partial.map(|partial| (short, partial)));
        result
    }

    #[inline]
    fn account(&mut self, state: &mut State, short: ShortId, before: Footprint, after: Footprint) {
        state.usage.cost -= before.cost;
        state.usage.cost += after.cost;
        self.remembered.change(short, before.retention, after.retention);
        state.view.shared.keys.tidy(state.view.cluster);
        let [before, after] = [before, after].map(|key| (0, key.gossiped_version));
        if let Some(sketch) = state.view.full_sketch.as_mut().filter(|_| before != after) {
            Arc::make_mut(sketch).change(short, before, after);
        }
    }
}

// Expiry.
impl Keys {
    /// Adds the shared keys that have expired since the last call to the change feed. If the clock
    /// was set back, adds those that are visible again.
    pub(super) fn note_expiries(&mut self, state: &mut State) {
        if !self.remembered.has_expiries() {
            return;
        }
        let now = state.shared_now();
        let before = core::mem::replace(&mut self.feed_ms, now);
        if before == now {
            return;
        }
        for Expiring { short, .. } in Vec::from_iter(self.remembered.expiring_between(before, now))
        {
            self.mark(state, short, state.shared.get(short).and_then(|held| held.withheld), true);
        }
    }

    /// Frees the values that have expired, and marks the stubs that are early.
    /// `before_ms` is the time of the previous tick.
    pub(super) fn review_expired(&mut self, state: &mut State, before_ms: Option<u64>) {
        let now_ms = state.clock.map_or(0, |clock| clock.wall_ms);
        self.stubs.note_tick(before_ms.unwrap_or(now_ms), now_ms);
        self.free_expired(state, MARGIN_MS);
    }

    /// Whether a value has expired, even if the clock is ahead.
    pub(super) fn has_surely_expired(&self, state: &State, end_ms: u64, version: u64) -> bool {
        state.clock.is_some() && self.stubs.sure_end_ms(end_ms, version) <= state.shared_now()
    }

    /// Marks the stubs anew whose expiry the clock has passed since the last call, in either
    /// direction.
    fn judge_stubs(&mut self, state: &mut State) {
        let now_ms = state.shared_now();
        let before_ms = self.stubs.judge_at(now_ms);
        for key in Vec::from_iter(self.remembered.valueless_between(before_ms, now_ms)) {
            self.mark(state, key.short, None, false);
        }
    }

    /// Frees the values that have expired at least `margin_ms` ago. Returns whether there were any.
    pub(super) fn free_expired(&mut self, state: &mut State, margin_ms: u64) -> bool {
        if state.clock.is_none() {
            return false;
        }
        self.judge_stubs(state);
        // Readers must hear of the expiry first, because freeing tells them nothing.
        self.note_expiries(state);
        let until_ms = self.feed_ms.saturating_sub(margin_ms);
        let is_due = |key: &Expiring| self.stubs.sure_end_ms(key.end_ms, key.version) <= until_ms;
        let due = Vec::from_iter(self.remembered.expiring_between(0, until_ms).filter(is_due));
        let before = state.usage.cost.memory;
        due.into_iter().for_each(|key| self.free(state, key.short));
        state.usage.cost.memory < before
    }

    fn free(&mut self, state: &mut State, short: ShortId) {
        let Some(held) = state.shared.get(short) else { return };
        if held.withheld == Some(Withheld::Displaced) {
            return self.forget(state, short);
        }
        let Some(write) = held.write().filter(|_| held.withheld.is_none()) else { return };
        let (key, mut bytes, stub) = (held.key.to_vec(), Vec::new(), write.stub(held.order().1));
        stub.put(&mut bytes, &key, Stamp { lowest: held.version, bits: 0 });
        self.rewrite(state, short, &SharedKey::new(&key, &bytes));
    }
}

// Withholding and forgetting.
impl Keys {
    /// Stops gossiping the deleted and the expiring keys beyond `Config::remembered`. Those that
    /// still have a value are withheld and count as `dropped`. The others are forgotten.
    pub(super) fn forget_surplus(&mut self, state: &mut State, dropped: &mut Occurrences) {
        while let Some((version, short)) = self.remembered.take_surplus() {
            state.view.shared.ledger.note_forgotten(version);
            let held = state.shared.get(short).map(|held| SharedKey { is_hidden: false, ..held });
            let is_live = held.is_some_and(|held| state.shared_value(&held).is_some());
            dropped.count += u64::from(is_live);
            // Without a clock, a withheld key might never expire.
            if is_live && state.clock.is_some() {
                self.mark(state, short, Some(Withheld::Displaced), false);
            } else {
                self.forget(state, short);
            }
        }
        while let Some(short) = self.remembered.spare_displaced() {
            self.forget(state, short);
        }
    }

    /// Removes a shared key, and records its removal for the change feed.
    fn forget(&mut self, state: &mut State, short: ShortId) {
        let Some(copy) = state.shared.get(short) else {
            return;
        };
        let changed_at = copy.changed_at;
        if state.shared_value_at(&copy, || self.feed_ms).is_some() {
            let writer = copy.write().map_or_else(Vec::new, |shared| shared.writer.to_vec());
            let key = copy.key.to_vec();
            state.journal.note_forgotten(&writer, 0, ForgottenKind::Shared(key.into()));
        }
        state.journal.note_forgotten_shared(changed_at);
        self.remove(state, short);
    }

    /// Withholds the shared keys whose write time is too far ahead of the host's clock, and returns
    /// their short ids. The host cannot tell which is wrong: their time, or its clock.
    pub(super) fn withhold_future_writes(&mut self, state: &mut State) -> Vec<ShortId> {
        if state.too_far_ahead(state.shared.newest).is_none() {
            return Vec::new();
        }
        let ahead = state.shared_keys().filter(|(_, copy)| {
            matches!(copy.withheld, None | Some(Withheld::Displaced))
                && state.too_far_ahead(copy.version).is_some()
        });
        let ahead: Vec<ShortId> = ahead.map(|(short, _)| short).collect();
        for short in &ahead {
            self.mark(state, *short, Some(Withheld::Ahead), true);
        }
        ahead
    }

    /// Gossips the withheld keys again that are no longer too far ahead of the host's clock.
    pub(super) fn release_future_writes(&mut self, state: &mut State) {
        while let Some((version, short)) = self.remembered.first_ahead()
            && state.too_far_ahead(version).is_none()
        {
            self.mark(state, short, None, true);
        }
    }
}
