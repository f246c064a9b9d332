//! The shared map: all shared keys that a host holds.

use alloc::vec::Vec;

use crate::error::{Error, Limit};
use crate::log::memory::Size;
use crate::log::subject::Update;
use crate::replica::copy::{COPY_COST, Replica, Settings};
use crate::replica::journal::ForgottenKind;
use crate::replica::refusal::Refusal;
use crate::replica::remembered::Retention;
use crate::replica::state::{OtherUsage, State};
use crate::replica::view::View;
use crate::wire::bounds::MAX_VERSION;
use crate::wire::entry::Entry;
use crate::wire::shared::{SharedValue, time_of};
use crate::wire::short::{ShortId, shared_short_id};

/// The latest write time that a host without a clock initially accepts. It is a year before the
/// maximum time that a version can encode.
const MAX_WRITE_MS: u64 = time_of(MAX_VERSION) - 365 * 24 * 3600 * 1000;

impl View {
    /// Returns the copy of a shared key, even if the key is deleted or has expired.
    pub(crate) fn shared_copy(&self, key: &[u8]) -> Option<&Replica> {
        self.at(shared_short_id(self.cluster, key)).filter(|copy| copy.is_shared_key(key))
    }

    /// The current time for shared keys: the wall-clock time of the last tick. A host without a
    /// clock uses the time of the newest write that it has seen.
    pub(crate) fn shared_now(&self) -> u64 {
        self.clock.map_or(time_of(self.newest_shared), |clock| clock.wall_ms)
    }

    /// Returns the value of a shared key. `None` if the key was deleted, or has expired.
    pub(crate) fn shared_value<'a>(&self, copy: &'a Replica) -> Option<&'a [u8]> {
        self.live_value(&copy.shared()?)
    }

    /// Returns the value of a write of a shared key, unless it has expired.
    pub(crate) fn live_value<'a>(&self, write: &SharedValue<'a>) -> Option<&'a [u8]> {
        write.value.filter(|_| write.end_ms == 0 || self.shared_now() < write.end_ms)
    }

    /// Returns the value of a shared key.
    pub fn get_shared(&self, key: &[u8]) -> Option<&[u8]> {
        self.shared_value(self.shared_copy(key)?)
    }

    /// All shared keys that have a value, sorted by key.
    pub fn shared_entries(&self) -> Vec<Update<'_>> {
        let all = self.shared_copies().filter_map(|(_, copy)| {
            let value = Some(self.shared_value(copy)?);
            Some(Update { version: copy.max_version, key: &copy.id, value })
        });
        let mut all: Vec<Update<'_>> = all.collect();
        all.sort_unstable_by_key(|entry| entry.key);
        all
    }

    /// The number of shared keys that have a value.
    pub fn shared_len(&self) -> usize {
        self.shared_copies().filter(|(_, copy)| self.shared_value(copy).is_some()).count()
    }

    /// If the write with `version` is too far in the future to be accepted, returns how many
    /// milliseconds it is ahead of the host's clock.
    pub(crate) fn too_far_ahead(&self, version: u64) -> Option<u64> {
        let time = time_of(version);
        (time > self.max_accepted_ms(MAX_WRITE_MS)).then(|| time.saturating_sub(self.shared_now()))
    }
}

impl State {
    /// Stores a write of a shared key. The caller has checked that it wins over the current one.
    pub(crate) fn put_shared(&mut self, short: ShortId, key: &[u8], entry: &Entry<'_>) {
        let before = self.shared_now();
        let hold = |copy: &mut Replica, settings: Settings<'_>, _: &OtherUsage| {
            copy.set_shared_entry(entry, settings.hasher);
        };
        if self.change(short, hold).is_none() {
            self.insert(short, Replica::new_shared(key));
            self.change(short, hold);
        }
        // On a host without a clock, this write can advance the time, so other keys may expire.
        self.note_expiries(before);
        self.forget_shared();
    }

    /// Applies a write of a shared key from the store, unless the host has a newer one. A peer may
    /// have sent that one while the disk was busy.
    pub(crate) fn adopt_shared(&mut self, stored: &Replica) {
        let short = self.short_of(stored);
        let is_older =
            |held: &Replica| held.is_shared_key(&stored.id) && held.order() < stored.order();
        // Also drop a write that is too far ahead because the clock has been set back since.
        let is_wanted =
            self.at(short).is_none_or(is_older) && self.too_far_ahead(stored.max_version).is_none();
        if let Some(entry) = stored.shared_entry().filter(|_| is_wanted) {
            self.put_shared(short, &stored.id, &entry);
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

    /// Forgets the oldest deleted keys and the oldest expiring keys beyond `Config::remembered`.
    pub(crate) fn forget_shared(&mut self) {
        while let Some(short) = self.remembered.surplus(self.config.remembered) {
            self.forget(short);
        }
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

    /// Removes a shared key, and records its removal for the change feed.
    fn forget(&mut self, short: ShortId) {
        let Some(copy) = self.view().at(short) else {
            return;
        };
        let writer = copy.shared().map_or_else(Vec::new, |shared| shared.writer.to_vec());
        let (key, changed_at) = (copy.id.to_vec(), copy.changed_at);
        if self.shared_value(copy).is_some() {
            self.journal.note_forgotten(&writer, 0, ForgottenKind::Shared(key.into()));
        } else {
            self.journal.note_forgotten_shared(changed_at);
        }
        self.remove(short);
    }

    /// Forgets the shared keys whose write time is too far ahead of the host's clock, and returns
    /// their short ids. Such keys can exist after the clock was set back.
    pub(crate) fn forget_future_writes(&mut self) -> Vec<ShortId> {
        if self.too_far_ahead(self.newest_shared).is_none() {
            return Vec::new();
        }
        let ahead =
            |(_, copy): &(ShortId, &Replica)| self.too_far_ahead(copy.max_version).is_some();
        let ahead: Vec<ShortId> =
            self.shared_copies().filter(ahead).map(|(short, _)| short).collect();
        ahead.iter().for_each(|short| self.forget(*short));
        ahead
    }

    /// Adds the shared keys that have expired since the time `before` to the change feed. If the
    /// clock was set back, adds those that are visible again.
    pub(crate) fn note_expiries(&mut self, before: u64) {
        if before == self.shared_now() {
            return;
        }
        for short in self.remembered.expiring_between(before, self.shared_now()) {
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
