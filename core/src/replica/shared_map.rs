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

/// A host without a clock accepts no writes from later times. This is a year before the last time
/// that a write can have.
const MAX_WRITE_MS: u64 = time_of(MAX_VERSION) - 365 * 24 * 3600 * 1000;

impl View {
    /// The copy of a shared key, which can be deleted.
    pub(crate) fn shared_copy(&self, key: &[u8]) -> Option<&Replica> {
        self.at(shared_short_id(self.cluster, key)).filter(|copy| copy.is_shared_key(key))
    }

    /// The time that decides whether a shared value has ended: the time that the program has set
    /// last. A host without a clock uses the time of the newest write that it knows.
    pub(crate) fn shared_now(&self) -> u64 {
        self.clock.map_or(time_of(self.newest_shared), |clock| clock.wall_ms)
    }

    /// The value of a shared key. `None`: the key was deleted, or its value has ended.
    pub(crate) fn shared_value<'a>(&self, copy: &'a Replica) -> Option<&'a [u8]> {
        let SharedValue { end_ms, value, .. } = copy.shared()?;
        value.filter(|_| end_ms == 0 || self.shared_now() < end_ms)
    }

    /// The value of a shared key.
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

    /// The time by which a write is too far ahead of the host's clock, in milliseconds. `None`: the
    /// write is not too far ahead.
    pub(crate) fn too_far_ahead(&self, version: u64) -> Option<u64> {
        let time = time_of(version);
        (time > self.max_accepted_ms(MAX_WRITE_MS)).then(|| time.saturating_sub(self.shared_now()))
    }
}

impl State {
    /// Hold a write that wins over the one that the host holds.
    pub(crate) fn put_shared(&mut self, short: ShortId, key: &[u8], entry: &Entry<'_>) {
        let before = self.shared_now();
        let hold = |copy: &mut Replica, settings: Settings<'_>, _: &OtherUsage| {
            copy.set_shared_entry(entry, settings.hasher);
        };
        if self.change(short, hold).is_none() {
            self.insert(short, Replica::new_shared(key));
            self.change(short, hold);
        }
        // Without a clock, the time of the newest write counts.
        self.note_expiries(before);
        self.forget_shared();
    }

    /// Hold a shared key that was stored, unless the host holds a newer write. A peer can send one
    /// while the host waits for its disk.
    pub(crate) fn adopt_shared(&mut self, stored: &Replica) {
        let short = self.short_of(stored);
        let is_older =
            |held: &Replica| held.is_shared_key(&stored.id) && held.order() < stored.order();
        // The clock can be corrected meanwhile too.
        let is_wanted =
            self.at(short).is_none_or(is_older) && self.too_far_ahead(stored.max_version).is_none();
        if let Some(entry) = stored.shared_entry().filter(|_| is_wanted) {
            self.put_shared(short, &stored.id, &entry);
        }
    }

    /// Refuse a value for which there is no room in place of `held`. There is always room for a
    /// delete, and for a value that is not longer than the last one.
    pub(crate) fn check_shared_limits(
        &self,
        held: Option<&Replica>,
        key: &[u8],
        entry: &Entry<'_>,
    ) -> Result<(), Error> {
        if held.is_some_and(|held| !held.is_shared_key(key)) {
            // Another key has the same short id. Of two given keys, this happens once in 2⁶⁰ times.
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

    /// Whether the host would remember this write of a shared key.
    pub(crate) fn would_remember_shared(&self, short: ShortId, entry: &Entry<'_>) -> bool {
        let retention = SharedValue::of(entry).map(|shared| Retention::new(entry.version, &shared));
        retention.is_some_and(|retention| {
            self.remembered.would_keep(short, retention, self.config.remembered)
        })
    }

    /// Forget the oldest deletes, and the oldest keys with an end, if there are too many.
    pub(crate) fn forget_shared(&mut self) {
        while let Some(short) = self.remembered.surplus(self.config.remembered) {
            self.forget(short);
        }
    }

    /// Remove a shared key of which the host holds neither a write nor a piece.
    pub(crate) fn remove_empty_shared(&mut self, short: ShortId) {
        let is_empty = |copy: &Replica| {
            copy.is_shared && copy.max_version == 0 && copy.extras.partial.is_none()
        };
        if self.at(short).is_some_and(is_empty) {
            self.remove(short);
        }
    }

    /// Forget a shared key, and let readers know.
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

    /// Forget the keys that are too far ahead of the host's clock. There can be some if that clock
    /// was ahead too, and was set back. Returns their short ids.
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

    /// Tell readers about the keys whose value has ended since the time `before`. If the clock was
    /// set back, some values can be seen again.
    pub(crate) fn note_expiries(&mut self, before: u64) {
        for short in self.remembered.expiring_between(before, self.shared_now()) {
            self.change(short, |_, _, _| {});
        }
    }

    /// Whether the host refuses a write because it is too far ahead of its clock. The host then
    /// notes the writer, if it is known.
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
