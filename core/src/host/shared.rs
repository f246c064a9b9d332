//! Writes of shared keys. Every host can write them, and the newest write wins at every host.

use alloc::string::String;
use alloc::vec::Vec;
use core::time::Duration;

use crate::config::millis;
use crate::error::{Error, Limit};
use crate::host::stamp::version_at;
use crate::host::{Host, Upkeep};
use crate::persist::record::{put_copy, put_spans};
use crate::shared::key::{SharedKey, Withheld};
use crate::shared::refusal::Refusal;
use crate::state::held::Held;
use crate::stream::outbox::{Item, Source};
use crate::wire::bounds::{MAX_ID_BYTES, MAX_VERSION};
use crate::wire::entry::Op;
use crate::wire::shared::{SharedValue, time_of};
use crate::wire::short::shared_short_id;

impl Host {
    /// Sets a shared key. Returns the version of this write.
    ///
    /// Every host can write every shared key, and the newest write wins at every host. The value
    /// stays when this host leaves. With a `ttl`, each host hides the value once it has expired by
    /// that host's clock.
    ///
    /// Hosts gossip up to 65,536 shared keys whose TTL has not ended. See
    /// [`shared_dropped`](Host::shared_dropped) for what happens to further ones.
    ///
    /// Concurrent writes are ordered by the clocks of their hosts ([`tick`](Host::tick)). But a
    /// write always wins over the writes that its host has seen.
    ///
    /// ```
    /// # use plasmid_core::{Config, Host, Process};
    /// # fn main() -> Result<(), plasmid_core::Error> {
    /// let process = Process { generation: 1, nonce: 1, seed: 1 };
    /// let mut host = Host::new(b"a", process, Config::default())?;
    /// host.set_shared(b"flags/checkout", b"new", None)?;
    /// assert_eq!(host.view().get_shared(b"flags/checkout"), Some(&b"new"[..]));
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// [`Error::Limit`] if the key has more than 128 bytes, if the value is too large, or if there
    /// are too many shared keys. [`Error::Store`] if the host's file has failed or was closed.
    /// After an error, nothing has changed.
    #[inline]
    pub fn set_shared(
        &mut self,
        key: &[u8],
        value: &[u8],
        ttl: Option<Duration>,
    ) -> Result<u64, Error> {
        self.config().limits.check_op(Op { key, value: Some(value) })?;
        let now = self.write_time();
        let end_ms = |ttl| millis(now).saturating_add(millis(ttl)).clamp(1, MAX_VERSION);
        self.write_shared(key, Some(value), ttl.map_or(0, end_ms), now)
    }

    /// Deletes a shared key. Returns the version of this write, or `None` if the key has no value
    /// at this host.
    ///
    /// The host of a node writes the delete in either case, because the value may not have arrived
    /// yet. Any other host changes nothing if it returns `None`, unless it drops a value that it
    /// has set aside.
    ///
    /// # Errors
    ///
    /// The same as for [`set_shared`](Host::set_shared).
    pub fn delete_shared(&mut self, key: &[u8]) -> Result<Option<u64>, Error> {
        self.delete_shared_until(key, Duration::MAX)
    }

    /// Like [`delete_shared`](Host::delete_shared), but a value that has not arrived yet is deleted
    /// only if it is older than the node. So a program that polls for a value, and removes it when
    /// it is there, does not destroy a value that is on its way. That holds also if an earlier
    /// value has arrived.
    ///
    /// # Errors
    ///
    /// The same as for [`set_shared`](Host::set_shared).
    #[doc(hidden)]
    pub fn take_shared(&mut self, key: &[u8]) -> Result<Option<u64>, Error> {
        self.delete_shared_until(key, self.upkeep.node_started.unwrap_or(Duration::MAX))
    }

    /// Deletes the value that a shared key has here. A node also deletes the values that have not
    /// arrived yet, if they were written before the time `until`.
    fn delete_shared_until(&mut self, key: &[u8], until: Duration) -> Result<Option<u64>, Error> {
        let now = self.write_time();
        let held = self.written_shared(key, self.state.shared_key(key));
        let held = held.as_ref();
        let end_ms = held.and_then(SharedKey::write).map_or(0, |held| held.expiry_ms());
        // A higher number would make the delete a stub.
        let (end_ms, remembered) = (end_ms.min(MAX_VERSION), &self.state.remembered);
        if held.is_some_and(|held| self.state.shared_value_at(held, || millis(now)).is_some()) {
            // Hosts forget the oldest delete first, so an old time must not make this one the next.
            let newest_ms = time_of(remembered.newest_if_crowded(end_ms));
            let time = now.min(until.max(Duration::from_millis(newest_ms)));
            return self.write_shared(key, None, end_ms, time).map(Some);
        }
        let floor = remembered.floor(end_ms);
        let is_possible = self.upkeep.node_started.is_some()
            && (1..=MAX_ID_BYTES).contains(&key.len())
            && held.map_or(0, SharedKey::gossiped_version).max(floor) < version_at(until);
        if is_possible || held.is_some_and(SharedKey::is_set_aside) {
            self.write_shared(key, None, end_ms, now.min(until))?;
        }
        Ok(None)
    }

    /// The number of shared keys that this host has dropped from its gossip before they expired.
    ///
    /// A key is dropped if 65,536 keys with a TTL were written after it, and as many expire after
    /// it. Deleted keys count too. A host that lacks such a key does not get it, and its readers
    /// get [`Change::Reset`](crate::Change::Reset). A host that has the key and a clock keeps it
    /// until it expires, up to 65,536 such keys.
    pub const fn shared_dropped(&self) -> u64 {
        self.state.losses.dropped.count
    }

    /// The number of shared sets and deletes that this process has made.
    #[doc(hidden)]
    pub const fn shared_write_count(&self) -> u64 {
        self.state.shared_writes
    }

    /// The number of shared sets and deletes that this process has made, up to the last one that
    /// has not expired.
    #[doc(hidden)]
    pub fn unexpired_write_count(&self) -> u64 {
        let (writes, now_ms) = (&self.upkeep.lasting_writes, self.state.shared_now());
        writes.iter().rfind(|(_, end_ms)| now_ms < *end_ms).map_or(0, |(count, _)| *count)
    }

    /// Whether the host holds a value or a delete of a shared key that has not expired.
    #[doc(hidden)]
    pub fn has_unexpired_writes(&self) -> bool {
        let now_ms = self.state.shared_now();
        self.view().shared_writes().any(|write| write.end_ms.is_none_or(|end_ms| now_ms < end_ms))
    }

    /// The number of shared sets and deletes that this process has made or received.
    #[doc(hidden)]
    pub const fn shared_change_count(&self) -> u64 {
        self.state.shared_changes
    }

    /// Whether `version` is that of a shared write, and not of the host's own map.
    #[doc(hidden)]
    pub fn is_shared_version(&self, version: u64) -> bool {
        version > self.own().max_version && self.state.could_be_shared(version)
    }

    /// Returns the new warnings about shared keys that a clock or a limit has cost.
    #[doc(hidden)]
    pub fn take_warnings(&mut self) -> Vec<String> {
        let (elapsed_ms, max) = (self.state.elapsed_ms, self.config().remembered);
        let refusals = self.state.refusals.clone();
        let ahead = self.state.remembered.ahead_len() as u64;
        let mut warnings = self.state.losses.take_warnings(elapsed_ms, max, ahead, &refusals);
        let has_set_aside = self.state.remembered.dead().is_some();
        if !core::mem::replace(&mut self.state.losses.has_set_aside, has_set_aside) {
            warnings.extend(self.set_aside_problem());
        }
        warnings
    }

    /// Returns only the warning about writes of this host that a wrong time may have cost. The
    /// program can see the other problems in the counters of a host without a node.
    #[doc(hidden)]
    pub fn take_lost_writes(&mut self) -> Option<String> {
        if self.is_untimed() {
            let now_ms = self.state.shared_now();
            self.state.losses.untimed.note_time(now_ms);
        }
        let elapsed_ms = self.state.elapsed_ms;
        self.state.losses.take_lost_writes(elapsed_ms)
    }

    /// Whether this process has not ticked yet. A restored host has an outdated clock until then.
    pub(super) const fn is_untimed(&self) -> bool {
        self.state.view().clock.is_none() || self.upkeep.untimed_above.is_some()
    }

    /// The number of times that a write of a shared key was refused because the writer's clock is
    /// too far ahead. This counts both refusals by this host, and refusals of this host's writes
    /// that peers have reported. One write can be refused several times.
    pub const fn shared_refusals(&self) -> u64 {
        self.view().refusals.count
    }

    /// The most recent of the [`shared_refusals`](Host::shared_refusals). Its `Display` text
    /// explains how to fix the problem.
    pub fn last_shared_refusal(&self) -> Option<&Refusal> {
        self.view().refusals.last.as_deref()
    }

    /// Reads the clock for a shared write.
    fn write_time(&mut self) -> Duration {
        let now = self.state.shared_time();
        let is_applied = self.durable.as_ref().is_none_or(|durable| durable.shared.is_empty());
        if is_applied && !self.is_untimed() {
            self.state.note_write_time(version_at(now));
        }
        now
    }

    /// Returns the newest write of a shared key: either the visible one, `shown`, or an unsaved
    /// one.
    fn written_shared<'a>(
        &'a self,
        key: &'a [u8],
        shown: Option<SharedKey<'a>>,
    ) -> Option<SharedKey<'a>> {
        let entry = self.durable.as_ref().and_then(|durable| durable.shared.get(key));
        let Some(written) = entry.map(|entry| SharedKey::new(key, entry)) else { return shown };
        // Ignore an unsaved write that is too far ahead because the clock has been set back since.
        let written = Some(written).filter(|copy| self.state.too_far_ahead(copy.version).is_none());
        // A peer may have sent a write that is newer than the unsaved one.
        let order = |copy: &SharedKey<'_>| (copy.withheld != Some(Withheld::Ahead), copy.version);
        written.into_iter().chain(shown).max_by_key(order)
    }

    fn write_shared(
        &mut self,
        key: &[u8],
        value: Option<&[u8]>,
        end_ms: u64,
        now: Duration,
    ) -> Result<u64, Error> {
        self.write_shared_above(0, key, value, end_ms, now)
    }

    /// Writes a shared key. A permanent value gets a version above `floor`.
    pub(super) fn write_shared_above(
        &mut self,
        floor: u64,
        key: &[u8],
        value: Option<&[u8]>,
        end_ms: u64,
        now: Duration,
    ) -> Result<u64, Error> {
        Limit::KeyBytes.check(key.len() as u64, 1, MAX_ID_BYTES as u64)?;
        if self.is_read_only() {
            return Err(Error::Store);
        }
        let short = shared_short_id(self.state.cluster, key);
        let Ok(shown) = self.state.replaced_by(short, key) else {
            let max = self.config().limits.shared_keys;
            return Err(Error::Limit { limit: Limit::SharedKeys, value: u64::MAX, max });
        };
        let (held, config) = (self.written_shared(key, shown), self.config());
        let is_permanent = value.is_some() && end_ms == 0;
        let counted = held.filter(|held| held.withheld.is_none()).and_then(|held| held.write());
        if is_permanent && !counted.is_some_and(|write| write.is_permanent()) {
            let count = self.state.remembered.permanent + 1;
            Limit::SharedKeys.check(count, 0, config.limits.shared_keys)?;
        }
        // Hosts remember only the newest deleted and expiring keys, and a peer can fill these lists
        // with future times. This write must be newer than the oldest one in its list, or hosts
        // would forget it immediately.
        let floor = if is_permanent { floor } else { self.state.remembered.floor(end_ms) };
        let stamp = self.stamp(now, held.as_ref(), floor, value.is_none())?;

        let mut bytes = Vec::new();
        let written = SharedValue { writer: self.id(), end_ms, value };
        let version = written.put(&mut bytes, key, stamp);
        // Peers would take a new value for a dead one if the ledger covered it. That can happen
        // only after the clock was set back, or if a peer has sent a span from the future.
        if is_permanent
            && self.state.shares_ledger()
            && let Some(floor) = self.state.covered_until(short, version)
        {
            return self.write_shared_above(floor, key, value, end_ms, now);
        }
        Limit::MessageBytes.check(bytes.len() as u64, 0, config.limits.message_bytes)?;
        let new = SharedKey::new(key, &bytes);
        if let Err(error) = self.state.check_shared_limits(shown.as_ref(), &new, &written) {
            return match self.state.free_expired(0) {
                true => self.write_shared_above(floor, key, value, end_ms, now),
                false => Err(error),
            };
        }
        if self.is_untimed() {
            // With a file, the write outlives this process, which could not warn of it later.
            self.state.losses.untimed.add(value.is_some() && end_ms > 0 || self.durable.is_some());
        }
        self.flow.iter_mut().for_each(|flow| flow.on_write(key.len() + bytes.len()));
        let Host { state, durable, outbox, upkeep: Upkeep { lasting_writes, .. }, .. } = self;
        state.note_own_write(version);
        state.shared_writes += 1;
        let until_ms = if end_ms == 0 { u64::MAX } else { end_ms };
        while lasting_writes.pop_if(|(_, earlier)| *earlier <= until_ms).is_some() {}
        lasting_writes.push((state.shared_writes, until_ms));
        if let Some(durable) = durable {
            let old = state.shared.get(short).filter(|old| old.version < version);
            durable.push(|out| {
                put_copy(out, Held::Key(new));
                put_spans(out, state, old.and_then(|old| state.stored_succession(short, &old)));
            });
            if !durable.is_relaxed() {
                durable.shared.insert(key.into(), bytes);
                return Ok(version);
            }
        }
        let Some(write) = new.write() else { return Ok(version) };
        state.shared_changes += 1;
        state.put_shared(short, &new, &write);
        outbox.add(Item { short, source: Source::own(state.own_short()), version });
        Ok(version)
    }
}
