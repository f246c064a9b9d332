//! The shared map: all shared keys that a host holds.

use alloc::vec::Vec;
use core::time::Duration;

use crate::error::{Error, Limit};
use crate::log::memory::Size;
use crate::log::subject::Update;
use crate::replica::copy::{COPY_COST, Replica, Settings, Withheld};
use crate::replica::losses::Overruled;
use crate::replica::refusal::Refusal;
use crate::replica::remembered::Retention;
use crate::replica::set_aside::Successor;
use crate::replica::state::{OtherUsage, State};
use crate::replica::time_source::TimeSource;
use crate::replica::view::View;
use crate::wire::bounds::MAX_VERSION;
use crate::wire::entry::Entry;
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

impl View {
    /// Returns the copy of a shared key, even if the key is deleted or has expired.
    pub(crate) fn shared_copy(&self, key: &[u8]) -> Option<&Replica> {
        self.at(shared_short_id(self.cluster, key)).filter(|copy| copy.is_shared_key(key))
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
    pub(crate) fn shared_value<'a>(&self, copy: &'a Replica) -> Option<&'a [u8]> {
        self.shared_value_at(copy, || self.shared_now())
    }

    /// Like [`shared_value`](View::shared_value), at the time that `now` returns. Only a key with a
    /// TTL needs the time.
    pub(crate) fn shared_value_at<'a>(
        &self,
        copy: &'a Replica,
        now: impl FnOnce() -> u64,
    ) -> Option<&'a [u8]> {
        // A program that sets the clock itself vouches for it. A node must also work on a machine
        // that starts with a wrong clock.
        let is_hidden = copy.withheld == Some(Withheld::Ahead) && self.time_source.is_none()
            || copy.is_set_aside();
        let write = copy.shared().filter(|_| !is_hidden)?;
        write.value.filter(|_| write.end_ms == 0 || now() < write.end_ms)
    }

    /// Returns the value of a shared key.
    pub fn get_shared(&self, key: &[u8]) -> Option<&[u8]> {
        self.shared_value(self.shared_copy(key)?)
    }

    /// All shared keys that have a value, sorted by key.
    pub fn shared_entries(&self) -> Vec<Update<'_>> {
        let now = self.shared_now();
        let all = self.shared_copies().filter_map(|(_, copy)| {
            let value = Some(self.shared_value_at(copy, || now)?);
            Some(Update { version: copy.max_version, key: &copy.id, value })
        });
        let mut all: Vec<Update<'_>> = all.collect();
        all.sort_unstable_by_key(|entry| entry.key);
        all
    }

    /// The number of shared keys that have a value.
    pub fn shared_len(&self) -> usize {
        let now = self.shared_now();
        self.shared_copies().filter_map(|(_, copy)| self.shared_value_at(copy, || now)).count()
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
    /// Stores a write of a shared key. The caller has checked that it wins over the current one.
    pub(crate) fn put_shared(
        &mut self,
        short: ShortId,
        key: &[u8],
        entry: &Entry<'_>,
        write: &SharedValue<'_>,
    ) {
        self.shared_changes += 1;
        self.put(short, key, entry, write, None);
    }

    fn put(
        &mut self,
        short: ShortId,
        key: &[u8],
        entry: &Entry<'_>,
        write: &SharedValue<'_>,
        withheld: Option<Withheld>,
    ) {
        let successor = Successor::new(self, entry.version, write);
        let hold = |copy: &mut Replica, settings: Settings<'_>, _: &OtherUsage| {
            let found = successor.follows(copy);
            copy.set_shared_entry(entry, settings.hasher);
            copy.withheld = withheld;
            found
        };
        let found = self.change(short, hold).or_else(|| {
            self.insert(short, Replica::new_shared(key));
            self.change(short, hold)
        });
        found.into_iter().for_each(|found| self.note_succession(short, entry.version, found));
        // On a host without a clock, this write can advance the time, so other keys may expire.
        if self.clock.is_none() {
            self.note_expiries();
        }
        self.forget_shared();
    }

    /// Applies a write of a shared key from the store, unless the host has a newer one. A peer may
    /// have sent that one while the disk was busy.
    pub(crate) fn adopt_shared(&mut self, stored: &Replica) {
        let short = self.short_of(stored);
        let Some((entry, write)) = stored.shared_entry().zip(stored.shared()) else {
            return;
        };
        if stored.is_ledger() {
            return self.adopt_ledger(stored);
        }
        let held = self.at(short);
        if stored.is_set_aside() || self.objection(short, held, entry.version, &write).is_some() {
            let is_wanted =
                |held: &Replica| held.is_shared_key(&stored.id) && held.order() <= stored.order();
            if held.is_none_or(is_wanted) {
                self.put(short, &stored.id, &entry, &write, Some(Withheld::Dead));
            }
            return;
        }
        // The clock may have been set back since either write was made.
        let is_ahead = |copy: &Replica| self.too_far_ahead(copy.max_version).is_some();
        let is_withheld = is_ahead(stored);
        if let Some(held) = held {
            if !held.is_shared_key(&stored.id) {
                return;
            }
            let is_absent = !held.is_set_aside() && (held.withheld.is_some() || is_ahead(held));
            let is_wanted = if is_withheld {
                held.order() <= stored.order()
            } else {
                is_absent || held.order() < stored.order()
            };
            if !is_wanted {
                let winner = held.shared().map_or(&[][..], |held| held.writer);
                let overruled = self.overruled(stored, held.max_version, winner);
                return self.note_overruled(overruled);
            }
        }
        self.put(short, &stored.id, &entry, &write, is_withheld.then_some(Withheld::Ahead));
    }

    /// Returns the details if `lost` is a write of this process, and loses to a write of `winner`
    /// only because the clock of `winner` is ahead.
    pub(crate) fn overruled(
        &self,
        lost: &Replica,
        version: u64,
        winner: &[u8],
    ) -> Option<Overruled> {
        let time = time_of(version);
        let is_own = self.shared_writes > 0
            && self.clock.is_some()
            && time >= time_of(lost.max_version) + MIN_AHEAD_MS
            && lost.shared().is_some_and(|lost| lost.writer == self.id());
        let ahead_ms = is_own.then(|| time.saturating_sub(self.shared_now()))?;
        let details = || Overruled { key: lost.id.to_vec(), winner: winner.into(), ahead_ms };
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

    /// Records that a write with a TTL has arrived from a peer. Resets all readers if the host may
    /// have missed other such writes for good.
    pub(crate) fn note_arrival(&mut self, version: u64, short: ShortId) {
        let (now, max) = (self.shared_now(), self.config.remembered);
        if self.remembered.note_arrival((version, short), now, max) {
            self.journal.reset_readers();
        }
    }

    /// Records that a write has arrived too late to be stored. If it has a value, readers have
    /// missed it, and are reset. A reset covers all older writes too.
    pub(crate) fn note_missed(&mut self, version: u64, write: &SharedValue<'_>) {
        let is_new = write.value.is_some() && version > self.losses.newest_missed;
        if is_new && self.shared_now() < write.end_ms {
            self.losses.newest_missed = version;
            self.journal.reset_readers();
        }
    }

    /// Checks that replacing `held` with `entry` stays within `state_bytes`. A delete, or a value
    /// that does not grow, always fits.
    pub(crate) fn check_shared_limits(
        &self,
        held: Option<&Replica>,
        key: &[u8],
        entry: &Entry<'_>,
    ) -> Result<(), Error> {
        if held.is_some_and(|held| !held.is_shared_key(key)) {
            // Another key has the same short id. The probability is 2⁻⁶⁰ for each pair of keys.
            return Limit::SharedKeys.check(u64::MAX, 0, self.config.limits.shared_keys);
        }
        let held = held.map_or(0, |held| held.cost().memory);
        let needed = COPY_COST + key.len() + Size::of(entry).memory();
        if needed <= held || SharedValue::of(entry).is_none_or(|shared| shared.value.is_none()) {
            return Ok(());
        }
        let all = (self.others_cost.memory - held + needed) as u64;
        Limit::StateBytes.check(all, 0, self.config.limits.state_bytes)
    }

    /// Returns whether this write of a shared key would be kept, rather than forgotten immediately
    /// as too old.
    pub(crate) fn would_remember_shared(&self, short: ShortId, entry: &Entry<'_>) -> bool {
        let retention = SharedValue::of(entry).map(|shared| Retention::new(entry.version, &shared));
        retention.is_some_and(|retention| {
            self.remembered.would_keep(short, retention, self.config.remembered)
        })
    }

    /// Removes the copy of a shared key if it has neither an entry nor a partial update.
    pub(crate) fn remove_empty_shared(&mut self, short: ShortId) {
        let is_empty = |copy: &Replica| {
            copy.is_shared && copy.max_version == 0 && copy.extras.partial.is_none()
        };
        if self.at(short).is_some_and(is_empty) {
            self.remove(short);
        }
    }

    /// Adds the shared keys that have expired since the last call to the change feed. If the clock
    /// was set back, adds those that are visible again.
    pub(crate) fn note_expiries(&mut self) {
        let now = self.shared_now();
        let before = core::mem::replace(&mut self.feed_ms, now);
        if before == now {
            return;
        }
        for short in self.remembered.expiring_between(before, now) {
            self.change(short, |_, _, _| {});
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
