//! The shared writes that this host makes. A version is a timestamp. A value without a TTL is
//! *permanent*. The *ledger* has *spans*: ranges of versions. If a span covers a permanent value
//! that a host lacks, that host takes the value for *dead* (deleted or replaced), and objects.

use alloc::boxed::Box;
use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::time::Duration;

use crate::config::millis;
use crate::error::{Error, Limit};
use crate::ground::sink::{Sink, Storage};
use crate::shared::incoming;
use crate::shared::key::{SharedKey, Withheld};
use crate::shared::keys::Keys;
use crate::shared::spans::ANY_WRITER;
use crate::shared::stamp::{stamp, stamp_default, version_at};
use crate::shared::view::{SharedRef, SharedView};
use crate::wire::bounds::{MAX_ID_BYTES, MAX_VERSION};
use crate::wire::entry::Op;
use crate::wire::ledger::{LedgerObjection, Span};
use crate::wire::shared::{DEFAULT_WRITER, SharedValue, time_of};
use crate::wire::short::{ShortId, shared_short_id};

/// Hears of each shared write of this host.
pub(crate) trait SharedSink: Sink {
    /// The host makes a write. `map` still has the write that it replaces.
    fn on_shared_write(&mut self, map: SharedRef<'_>, short: ShortId, new: &SharedKey<'_>);

    /// A write has become visible, or a value was set aside. `writer` is the short id of this host.
    fn on_shared_change(&mut self, writer: ShortId, short: ShortId, version: u64);

    /// After a jump of the clock, a key is too far ahead of it.
    fn on_key_ahead(&mut self, key: SharedKey<'_>);
}

/// Which writes a new one wins over.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Precedence {
    /// The write gets the current time, and wins over all earlier writes.
    Now,
    /// The write gets a version just above the write that the host holds, and loses to later ones.
    Yielding,
}

/// A write of this host that has no version yet.
#[derive(Clone, Copy)]
struct Unversioned<'a> {
    key: &'a [u8],
    value: Option<&'a [u8]>,
    end_ms: u64,
    /// The time of the write, or `None` for a default.
    now: Option<Duration>,
}

/// What this process remembers of its shared writes.
#[derive(Debug, Default)]
pub(crate) struct Writes {
    /// The entries of the writes that become visible when they are stored.
    unsaved: BTreeMap<Box<[u8]>, Vec<u8>>,
    last: Option<(ShortId, u64)>,
    /// For each write that expires after all later ones: its sequence number and its expiry time.
    lasting: Vec<(u64, u64)>,
    /// The wall-clock time at which the host's node started. `None` if it has no node.
    pub(super) node_started: Option<Duration>,
}

impl Writes {
    /// The key and the version of the last write.
    pub(crate) const fn last(&self) -> Option<(ShortId, u64)> {
        self.last
    }

    /// The sequence number (from 1) of the last write that has not expired, or 0 if there is none.
    pub(crate) fn unexpired_count(&self, now_ms: u64) -> u64 {
        self.lasting.iter().rfind(|(_, end_ms)| now_ms < *end_ms).map_or(0, |(count, _)| *count)
    }

    /// Returns the newest write of a key, even if that is not stored and visible yet.
    pub(crate) fn newest<'a>(&'a self, map: SharedRef<'a>, key: &'a [u8]) -> Option<SharedKey<'a>> {
        self.newer(map, key, map.key(key))
    }

    /// Returns the newer of the visible write of a key, `shown`, and the unsaved one.
    fn newer<'a>(
        &'a self,
        map: SharedRef<'_>,
        key: &'a [u8],
        shown: Option<SharedKey<'a>>,
    ) -> Option<SharedKey<'a>> {
        let Some(entry) = self.unsaved.get(key) else { return shown };
        let unsaved = SharedKey::new(key, entry);
        // A write that is too far ahead does not count, because the clock has been set back since.
        match shown {
            _ if map.too_far_ahead(unsaved.version).is_some() => shown,
            Some(held) if held.withheld == Some(Withheld::Ahead) => Some(unsaved),
            Some(held) if map.too_far_ahead(held.version).is_some() => Some(unsaved),
            Some(held) if held.version >= unsaved.version => shown,
            _ => Some(unsaved),
        }
    }

    /// Adds the unsaved writes of some keys to `copy`, which is a snapshot of `map`. Data derived
    /// from the keys, such as the memory usage, is not updated. So use the result only for storing.
    pub(crate) fn add_unsaved_to(
        &self,
        map: SharedRef<'_>,
        copy: &mut SharedView,
        is_wanted: impl Fn(&[u8]) -> bool,
    ) {
        for key in self.unsaved.keys() {
            if is_wanted(key)
                && let Some(newest) = self.newest(map, key)
            {
                copy.keys.put(shared_short_id(map.env.cluster, key), &newest, |_| 0);
            }
        }
    }
}

/// The shared map, with all that a write of this host changes.
pub(crate) struct SharedWriter<'a, S> {
    pub(super) keys: Keys<'a>,
    pub(super) writes: &'a mut Writes,
    pub(super) sink: &'a mut S,
}

impl<S: SharedSink> SharedWriter<'_, S> {
    #[inline]
    pub(crate) fn set(
        &mut self,
        key: &[u8],
        value: &[u8],
        ttl: Option<Duration>,
    ) -> Result<u64, Error> {
        self.keys.env().config.limits.check_op(Op { key, value: Some(value) })?;
        let now = self.write_time();
        let end_ms = |ttl| millis(now).saturating_add(millis(ttl)).clamp(1, MAX_VERSION);
        let end_ms = ttl.map_or(0, end_ms);
        if end_ms > 0 {
            let held = self.writes.newest(self.keys.read(), key);
            let held_end_ms = held.and_then(|held| held.write()).map_or(0, |it| it.expiry_ms());
            self.keys.check_ttl_room(held_end_ms, millis(now))?;
        }
        self.write(0, Unversioned { key, value: Some(value), end_ms, now: Some(now) })
    }

    /// Writes a default, unless the key has a value. Returns the value that the key then has.
    pub(crate) fn set_default(&mut self, key: &[u8], value: &[u8]) -> Result<Vec<u8>, Error> {
        let map = self.keys.read();
        if let Some(held) = self.writes.newest(map, key).and_then(|held| map.value(&held)) {
            return Ok(held.to_vec());
        }
        self.keys.env().config.limits.check_op(Op { key, value: Some(value) })?;
        self.write(0, Unversioned { key, value: Some(value), end_ms: 0, now: None })?;
        Ok(value.to_vec())
    }

    /// Writes a value or a delete that expires at `end_ms`.
    pub(crate) fn set_until(
        &mut self,
        (key, value): (&[u8], Option<&[u8]>),
        end_ms: u64,
        precedence: Precedence,
    ) -> Result<u64, Error> {
        self.keys.env().config.limits.check_op(Op { key, value })?;
        let now = if precedence == Precedence::Now { self.write_time() } else { Duration::ZERO };
        self.write(
            0,
            Unversioned { key, value, end_ms: end_ms.clamp(1, MAX_VERSION), now: Some(now) },
        )
    }

    /// Deletes a shared key's value. A node also deletes earlier values that have not arrived yet.
    pub(crate) fn delete(&mut self, key: &[u8]) -> Result<Option<u64>, Error> {
        self.delete_until(key, Duration::MAX)
    }

    /// Like [`delete`](Self::delete), but spares the values that have not arrived yet and were
    /// written after this node started.
    pub(crate) fn take(&mut self, key: &[u8]) -> Result<Option<u64>, Error> {
        self.delete_until(key, self.writes.node_started.unwrap_or(Duration::MAX))
    }

    /// Deletes the value that a shared key has here. A node also deletes the values that have not
    /// arrived yet, if they were written before the time `until`.
    fn delete_until(&mut self, key: &[u8], until: Duration) -> Result<Option<u64>, Error> {
        let now = self.write_time();
        let held = self.writes.newest(self.keys.read(), key);
        let held = held.as_ref();
        let end_ms = held.and_then(SharedKey::write).map_or(0, |held| held.expiry_ms());
        // Cap the expiry time: on the wire, a higher one marks an expired value, not a delete.
        let end_ms = end_ms.min(MAX_VERSION);
        let remembered = self.keys.remembered();
        if held.is_some_and(|held| self.keys.read().value_at(held, || millis(now)).is_some()) {
            // Backdate the delete to `until`. But if the list of deletes is filling up, go no
            // further back than its newest one, because hosts forget the oldest delete first.
            let newest_ms = time_of(remembered.newest_if_crowded(end_ms));
            let time = now.min(until.max(Duration::from_millis(newest_ms)));
            return self
                .write(0, Unversioned { key, value: None, end_ms, now: Some(time) })
                .map(Some);
        }
        let floor = remembered.floor(end_ms);
        let is_possible = self.writes.node_started.is_some()
            && (1..=MAX_ID_BYTES).contains(&key.len())
            && held.map_or(0, SharedKey::gossiped_version).max(floor) < version_at(until);
        if is_possible || held.is_some_and(SharedKey::is_set_aside) {
            // An `end_ms` of 1 is reserved, so that peers can recognize the deletes of `set_until`.
            let end_ms = if end_ms == 1 { 2 } else { end_ms };
            self.write(0, Unversioned { key, value: None, end_ms, now: Some(now.min(until)) })?;
        }
        Ok(None)
    }

    /// Reads the clock for a shared write.
    fn write_time(&mut self) -> Duration {
        let now = self.keys.read().now();
        if self.writes.unsaved.is_empty() && !self.keys.env().is_untimed() {
            self.keys.index.own_span.note_time(self.keys.own.short, version_at(now));
        }
        now
    }

    /// Writes a shared key, with a version above `floor`.
    fn write(&mut self, floor: u64, draft: Unversioned<'_>) -> Result<u64, Error> {
        let Unversioned { key, value, end_ms, now } = draft;
        Limit::KeyBytes.check(key.len() as u64, 1, MAX_ID_BYTES as u64)?;
        let storage = self.sink.storage();
        if storage == Storage::Closed {
            return Err(Error::Store);
        }
        let short = shared_short_id(self.keys.env().cluster, key);
        let Ok(shown) = self.keys.replaced_by(short, key) else {
            let max = self.keys.env().config.limits.shared_keys;
            return Err(Error::Limit { limit: Limit::SharedKeys, value: u64::MAX, max });
        };
        let held = self.writes.newer(self.keys.read(), key, shown);
        let config = &self.keys.env().config;
        let is_permanent = value.is_some() && end_ms == 0;
        let counted = held.filter(|held| held.withheld.is_none()).and_then(|held| held.write());
        if is_permanent && !counted.is_some_and(|write| write.is_permanent()) {
            let count = self.keys.remembered().permanent + 1;
            Limit::SharedKeys.check(count, 0, config.limits.shared_keys)?;
        }
        // Hosts remember only the newest deleted and expiring keys, and a peer can fill these lists
        // with future times. This write must be newer than the oldest one in its list, or hosts
        // would forget it immediately.
        let floor =
            if is_permanent { floor } else { floor.max(self.keys.remembered().floor(end_ms)) };
        let map = self.keys.read();
        let own_id = self.keys.own.id;
        let (writer, stamp) = match now {
            Some(now) => (own_id, stamp(map, own_id, now, held.as_ref(), floor, value.is_none())?),
            None => (DEFAULT_WRITER, stamp_default(map, held.as_ref(), floor)),
        };

        let mut bytes = Vec::new();
        let written = SharedValue { writer, end_ms, value };
        let version = written.put(&mut bytes, key, stamp);
        // Peers would take a new value for a dead one if the ledger covered it. That can happen
        // only after the clock was set back, or if a peer has sent a span from the future.
        if self.keys.can_be_dead(key, &written)
            && let Some(floor) =
                self.covered_until(short, self.keys.covered_writer(&written), version)
        {
            return self.write(floor, draft);
        }
        Limit::MessageBytes.check(bytes.len() as u64, 0, config.limits.message_bytes)?;
        let new = SharedKey { is_written_here: true, ..SharedKey::new(key, &bytes) };
        if let Err(error) = self.keys.check_room(shown.as_ref(), &new, &written) {
            return match self.keys.free_expired(0) {
                true => self.write(floor, draft),
                false => Err(error),
            };
        }
        // A yielding write takes its time from the one that it replaces, so it needs no clock.
        let is_yielding = now.is_none_or(|now| now.is_zero() && held.is_some());
        if self.keys.env().is_untimed() && !is_yielding {
            // With a file, the write outlives this process, which could not warn of it later.
            let needs_time = value.is_some() && end_ms > 0 || storage != Storage::None;
            self.keys.index.losses.untimed.add(needs_time);
        }
        self.keys.index.own_span.follow_rename(self.keys.own.short);
        self.count_write(end_ms);
        self.writes.last = Some((short, version));
        self.sink.on_write(key.len() + bytes.len());
        self.sink.on_shared_write(self.keys.read(), short, &new);
        if storage == Storage::Full {
            self.writes.unsaved.insert(key.into(), bytes);
        } else if let Some(write) = new.write() {
            self.keys.index.counts.changes += 1;
            self.keys.put(short, &new, &write);
            self.sink.on_shared_change(self.keys.own.short, short, version);
        }
        Ok(version)
    }

    /// If the ledger covers a new value of this host, returns the version that it must exceed.
    #[inline]
    fn covered_until(&self, key: ShortId, writer: Option<ShortId>, version: u64) -> Option<u64> {
        let map = self.keys.read();
        let ledger = map.view.ledger();
        if let Some(end) = writer.and_then(|writer| ledger.covered_until(writer, version)) {
            return Some(end);
        }
        if version >= ledger.forgotten {
            return None;
        }
        let end = ledger.spans.end_of_covering(key, writer, version)?;
        map.too_far_ahead(end).is_none().then_some(end)
    }

    fn count_write(&mut self, end_ms: u64) {
        self.keys.index.counts.writes += 1;
        let until_ms = if end_ms == 0 { u64::MAX } else { end_ms };
        while self.writes.lasting.pop_if(|(_, earlier)| *earlier <= until_ms).is_some() {}
        self.writes.lasting.push((self.keys.index.counts.writes, until_ms));
    }

    /// Makes a write of this host visible, now that it is stored.
    pub(crate) fn on_saved(&mut self, new: &SharedKey<'_>) {
        let is_last = |last: &Vec<u8>| SharedKey::new(new.key, last).version == new.version;
        let is_written_here = self.writes.unsaved.get(new.key).is_some_and(is_last);
        if is_written_here {
            self.writes.unsaved.remove(new.key);
        }
        let short = shared_short_id(self.keys.env().cluster, new.key);
        incoming::admit(&mut self.keys, short, &SharedKey { is_written_here, ..*new }, None);
        self.sink.on_shared_change(self.keys.own.short, short, new.version);
        // The ledger may have taken a span while the write has waited for the disk.
        if self.keys.get(short).is_some_and(|held| held.is_set_aside()) {
            self.write_above_ledger(short);
        }
    }

    /// Hides a value and stops gossiping it, because a peer has objected that it is dead.
    pub(super) fn accept_objection(
        &mut self,
        LedgerObjection { key, version, span }: LedgerObjection,
    ) {
        let Some(copy) = self.keys.get(key) else { return };
        let Some(write) = copy.write() else { return };
        if copy.gossiped_version() != version || !self.keys.can_be_dead(copy.key, &write) {
            return;
        }
        let writer = self.keys.covered_writer(&write).unwrap_or(ANY_WRITER);
        // A host that passes an objection on can lack its span, so look in this host's ledger.
        let is_written_again = if span == (version, version) {
            self.write_above_ledger(key)
        } else {
            self.write_above(span, key)
        };
        if is_written_again {
            return;
        }
        self.keys.mark(key, Some(Withheld::Dead), true);
        // The peer may end before this host has its ledger, or before other hosts hear from it.
        let ledger = self.keys.ledger_mut();
        ledger.add(Span { key, writer, from: version, to: version });
        ledger.note_forgotten(MAX_VERSION.min(version + 1));
        self.sink.on_shared_change(self.keys.own.short, key, version);
    }

    /// Reviews the values that are set aside, because the ledger has taken a span of a peer. The
    /// objections to them may have rested on that span.
    pub(super) fn review_set_aside(&mut self, span: Span) {
        if span.key == 0 && span.writer == self.keys.own.short {
            for key in Vec::from_iter(self.keys.remembered().dead_in(span.from..=span.to)) {
                self.write_above_ledger(key);
            }
        }
    }

    /// Like [`write_above`](Self::write_above), for the span that this host's ledger has.
    fn write_above_ledger(&mut self, key: ShortId) -> bool {
        let Some(SharedKey { version, .. }) = self.keys.get(key) else { return false };
        let span = self.keys.read().view.ledger().span_around(self.keys.own.short, version);
        span != (version, version) && self.write_above(span, key)
    }

    /// Writes a value of this process again, above a `span` of its id that covers it, unless this
    /// process has made that span. Returns whether a new write replaces the value.
    ///
    /// A span of a writer proves only the end of values that its process has written. If an earlier
    /// process with this id has made it, a clock was wrong, and the value is not dead.
    fn write_above(&mut self, span: (u64, u64), key: ShortId) -> bool {
        let Some(copy) = self.keys.get(key) else { return false };
        let Some(write) = copy.write() else { return false };
        let is_own =
            copy.is_written_here && write.is_permanent() && write.writer == self.keys.own.id;
        let ledger = self.keys.read().view.ledger();
        if !is_own || self.keys.index.own_span.has_made(ledger, span) {
            return false;
        }
        // The old value must not replace a later write that waits for the disk.
        if self.writes.unsaved.contains_key(copy.key) {
            return true;
        }
        let name = copy.key.to_vec();
        let value = write.value.map(<[u8]>::to_vec);
        // Without the present time, the value still loses to the writes after that span.
        let now = Some(Duration::ZERO);
        let draft = Unversioned { key: &name, value: value.as_deref(), end_ms: 0, now };
        self.write(span.1, draft).is_ok()
    }
}
