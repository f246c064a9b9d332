//! The shared map: all shared keys that a host holds.

use alloc::vec::Vec;
use core::time::Duration;

use crate::error::{Error, Limit};
use crate::maps::log::subject::Update;
use crate::shared::key::{SharedKey, Withheld};
use crate::shared::losses::Overruled;
use crate::shared::refusal::Refusal;
use crate::shared::remembered::Expiring;
use crate::shared::set_aside::Successor;
use crate::state::State;
use crate::state::clock::TimeSource;
use crate::state::held::Held;
use crate::state::view::View;
use crate::wire::bounds::MAX_VERSION;
use crate::wire::share;
use crate::wire::shared::{SharedValue, time_of};
use crate::wire::short::{ShortId, shared_short_id};

/// The latest write time that a host without a clock initially accepts. It is a year before the
/// maximum time that a version can encode.
const MAX_WRITE_MS: u64 = time_of(MAX_VERSION) - 365 * 24 * 3600 * 1000;

/// A write whose time is this far in the future comes from a clock that is ahead. A smaller lead is
/// ordinary: clocks differ a little, and a write is raised above the one that it replaces.
const MIN_AHEAD_MS: u64 = 1000;

/// The same for a host without a node. Its clock lags, because only ticks set it.
const MAX_TICK_LAG_MS: u64 = 10_000;

/// Something else has the short id of a key. The probability is 2⁻⁶⁰ for each pair.
pub(crate) struct Collision;

impl View {
    /// Returns a shared key, even if it is deleted or has expired.
    #[inline]
    pub(crate) fn shared_key(&self, key: &[u8]) -> Option<SharedKey<'_>> {
        self.shared.get(shared_short_id(self.cluster, key)).filter(|held| held.key == key)
    }

    /// Returns what a write of `key`, which has this short id, would replace.
    #[inline]
    pub(crate) fn replaced_by(
        &self,
        short: ShortId,
        key: &[u8],
    ) -> Result<Option<SharedKey<'_>>, Collision> {
        match self.held(short) {
            Some(Held::Key(held)) if held.key == key => Ok(Some(held)),
            Some(_) => Err(Collision),
            None => Ok(None),
        }
    }

    /// The current wall-clock time, for shared keys. A host without a clock uses the time of the
    /// newest write that it has seen.
    pub(crate) fn shared_now(&self) -> u64 {
        self.current_clock().map_or(time_of(self.newest_shared), |clock| clock.wall_ms)
    }

    /// Like [`shared_now`](View::shared_now), but a node also has the parts of a millisecond.
    pub(crate) fn shared_time(&self) -> Duration {
        let ticked = || Duration::from_millis(self.shared_now());
        self.time_source.as_ref().map_or_else(ticked, TimeSource::wall)
    }

    /// Returns the value of a shared key. `None` if the key was deleted, or has expired.
    pub(crate) fn shared_value<'a>(&self, copy: &SharedKey<'a>) -> Option<&'a [u8]> {
        self.shared_value_at(copy, || self.shared_now())
    }

    /// Like [`shared_value`](View::shared_value), at the time that `now` returns. Only a key with a
    /// TTL needs the time.
    pub(crate) fn shared_value_at<'a>(
        &self,
        copy: &SharedKey<'a>,
        now: impl FnOnce() -> u64,
    ) -> Option<&'a [u8]> {
        // A program that sets the clock itself vouches for it. A node must also work on a machine
        // that starts with a wrong clock.
        let is_hidden = copy.withheld == Some(Withheld::Ahead) && self.time_source.is_none()
            || copy.is_set_aside();
        let write = copy.write().filter(|_| !is_hidden)?;
        write.value.filter(|_| write.end_ms == 0 || now() < write.end_ms)
    }

    /// Returns the value of a shared key.
    #[inline]
    pub fn get_shared(&self, key: &[u8]) -> Option<&[u8]> {
        self.shared_value(&self.shared_key(key)?)
    }

    /// All shared keys that have a value, sorted by key.
    pub fn shared_entries(&self) -> Vec<Update<'_>> {
        let now = self.shared_now();
        let all = self.shared_keys().filter_map(|(_, copy)| {
            let value = Some(self.shared_value_at(&copy, || now)?);
            Some(Update { version: copy.version, key: copy.key, value })
        });
        let mut all: Vec<Update<'_>> = all.collect();
        all.sort_unstable_by_key(|entry| entry.key);
        all
    }

    /// The number of shared keys that have a value.
    pub fn shared_len(&self) -> usize {
        let now = self.shared_now();
        self.shared_keys().filter_map(|(_, copy)| self.shared_value_at(&copy, || now)).count()
    }

    /// The highest version of any shared key so far.
    #[doc(hidden)]
    pub const fn newest_shared(&self) -> u64 {
        self.newest_shared
    }

    /// Whether `version` is in the range of the versions of shared writes so far.
    pub(crate) const fn could_be_shared(&self, version: u64) -> bool {
        time_of(version) > 0 && version <= self.newest_shared
    }

    /// If the write with `version` is too far in the future to be accepted, returns how many
    /// milliseconds it is ahead of the host's clock.
    pub(crate) fn too_far_ahead(&self, version: u64) -> Option<u64> {
        let time = time_of(version);
        let is_ahead = |clock| time > self.max_accepted_ms(clock, MAX_WRITE_MS);
        // The clock may have jumped ahead since the last tick.
        let is_ahead = is_ahead(self.clock) && is_ahead(self.current_clock());
        is_ahead.then(|| time.saturating_sub(self.shared_now()))
    }
}

impl State {
    /// Stores a write of a shared key. The caller has made it, or has [admitted](State::admit) it.
    pub(crate) fn put_shared(
        &mut self,
        short: ShortId,
        new: &SharedKey<'_>,
        write: &SharedValue<'_>,
    ) {
        let successor = Successor::new(self, new.version, write);
        let mut found = successor.follows(None);
        self.store_key(short, new, Some(write), |old| found = successor.follows(Some(old)));
        self.note_succession(short, new.version, found);
        if let Some(value) = write.value.filter(|_| share::has_suffix(new.key)) {
            self.totals.read_pack(short, new.version, value);
        }
        // On a host without a clock, this write can advance the time, so other keys may expire.
        if self.clock.is_none() {
            self.note_expiries();
        }
        self.forget_shared();
    }

    /// Returns the details if `lost` is a write of this process, and loses to a write of `winner`
    /// only because the clock of `winner` is ahead.
    pub(crate) fn overruled(
        &self,
        lost: &SharedKey<'_>,
        version: u64,
        winner: &[u8],
    ) -> Option<Overruled> {
        let time = time_of(version);
        let is_own = self.shared_writes > 0
            && self.clock.is_some()
            && time >= time_of(lost.version) + MIN_AHEAD_MS
            && lost.write().is_some_and(|lost| lost.writer == self.id());
        let ahead_ms = is_own.then(|| time.saturating_sub(self.shared_now()))?;
        let details = || Overruled { key: lost.key.to_vec(), winner: winner.into(), ahead_ms };
        let min_ms = if self.time_source.is_some() { MIN_AHEAD_MS } else { MAX_TICK_LAG_MS };
        (ahead_ms >= min_ms).then(details)
    }

    /// Records the result of [`overruled`](State::overruled), for a warning.
    pub(crate) fn note_overruled(&mut self, overruled: Option<Overruled>) {
        if let Some(overruled) = overruled {
            let (tally, last) = &mut self.losses.overruled;
            (tally.count, *last) = (tally.count + 1, overruled);
        }
    }

    /// Checks that replacing `held` with `new` stays within `state_bytes`. A delete, or a value
    /// that does not grow, always fits.
    pub(crate) fn check_shared_limits(
        &self,
        held: Option<&SharedKey<'_>>,
        new: &SharedKey<'_>,
        write: &SharedValue<'_>,
    ) -> Result<(), Error> {
        let held = held.map_or(0, |held| held.cost(held.write().as_ref()).memory);
        let needed = new.cost(Some(write)).memory;
        if needed <= held {
            return Ok(());
        }
        let all = (self.others_cost.memory - held + needed) as u64;
        Limit::StateBytes.check(all, 0, self.config.limits.state_bytes)
    }

    /// Removes a shared key if it has neither an entry nor a partial update.
    pub(crate) fn remove_empty_shared(&mut self, short: ShortId) {
        let is_empty = self.shared.get(short).is_some_and(|held| held.version == 0);
        if is_empty && !self.partial_keys.contains_key(&short) {
            self.remove_key(short);
        }
    }

    /// Adds the shared keys that have expired since the last call to the change feed. If the clock
    /// was set back, adds those that are visible again.
    pub(crate) fn note_expiries(&mut self) {
        if !self.remembered.has_expiries() {
            return;
        }
        let now = self.shared_now();
        let before = core::mem::replace(&mut self.feed_ms, now);
        if before == now {
            return;
        }
        for Expiring { short, .. } in Vec::from_iter(self.remembered.expiring_between(before, now))
        {
            self.mark_key(short, self.shared.get(short).and_then(|held| held.withheld), true);
        }
    }

    /// Returns whether a write is too far ahead of the host's clock. If so, and if `writer` is
    /// known, also records the refusal.
    pub(crate) fn refuses(&mut self, version: u64, writer: Option<&[u8]>) -> bool {
        let Some(ahead_ms) = self.too_far_ahead(version) else {
            return false;
        };
        if let Some(writer) = writer {
            let refusal = Refusal::new(writer, self.id(), ahead_ms);
            let now_ms = self.now_ms().unwrap_or(0);
            self.view_mut().refusals.add(refusal, now_ms);
        }
        true
    }
}
