//! Writes of shared keys. Every host can write them, and the newest write wins at every host.

use alloc::vec::Vec;
use core::time::Duration;

use crate::config::millis;
use crate::error::{Error, Limit};
use crate::host::Host;
use crate::push::outbox::Item;
use crate::record::put_copy;
use crate::replica::copy::Replica;
use crate::replica::refusal::Refusal;
use crate::replica::remembered::Retention;
use crate::wire::bounds::{MAX_ID_BYTES, MAX_VERSION};
use crate::wire::entry::{Entry, Op};
use crate::wire::shared::{SharedValue, time_of};
use crate::wire::short::shared_short_id;

impl Host {
    /// Sets a shared key. Returns the version of this write.
    ///
    /// Every host can write every shared key, and the newest write wins at every host. The value
    /// stays when this host leaves. With a `ttl`, each host hides the value once it has expired by
    /// that host's clock.
    ///
    /// Hosts keep only the 65,536 most recently written shared keys with a TTL, counting expired
    /// and deleted ones. Older ones are silently dropped, even if they have not expired.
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
    pub fn set_shared(
        &mut self,
        key: &[u8],
        value: &[u8],
        ttl: Option<Duration>,
    ) -> Result<u64, Error> {
        self.config().limits.check_op(Op { key, value: Some(value) })?;
        let now = self.state.shared_now();
        let end_ms = ttl.map_or(0, |ttl| now.saturating_add(millis(ttl)).clamp(1, MAX_VERSION));
        self.write_shared(key, Some(value), end_ms)
    }

    /// Deletes a shared key. Returns the version of this write. `None` if the key has no value, so
    /// nothing changes.
    ///
    /// # Errors
    ///
    /// The same as for [`set_shared`](Host::set_shared).
    pub fn delete_shared(&mut self, key: &[u8]) -> Result<Option<u64>, Error> {
        let held = self.written_shared(key, self.state.shared_copy(key));
        let held = held.filter(|held| self.state.shared_value(held).is_some());
        let Some(SharedValue { end_ms, .. }) = held.and_then(Replica::shared) else {
            return Ok(None);
        };
        self.write_shared(key, None, end_ms).map(Some)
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

    /// Returns the newest write of a shared key: either the visible one, `shown`, or an unsaved
    /// one.
    fn written_shared<'a>(&'a self, key: &[u8], shown: Option<&'a Replica>) -> Option<&'a Replica> {
        let written = self.durable.as_ref().and_then(|durable| durable.shared.get(key));
        // Ignore an unsaved write that is too far ahead because the clock has been set back since.
        // It will never become visible.
        let written = written.filter(|copy| self.state.too_far_ahead(copy.max_version).is_none());
        // A peer may have sent a write that is newer than the unsaved one.
        written.into_iter().chain(shown).max_by_key(|copy| copy.max_version)
    }

    fn write_shared(
        &mut self,
        key: &[u8],
        value: Option<&[u8]>,
        end_ms: u64,
    ) -> Result<u64, Error> {
        Limit::KeyBytes.check(key.len() as u64, 1, MAX_ID_BYTES as u64)?;
        if self.is_read_only() {
            return Err(Error::Store);
        }
        let short = shared_short_id(self.state.cluster, key);
        let shown = self.state.at(short);
        let (held, config) = (self.written_shared(key, shown), self.config());
        let is_permanent = value.is_some() && end_ms == 0;
        if is_permanent
            && !held.and_then(Retention::of).is_some_and(|retention| retention.is_permanent())
        {
            let count = self.state.remembered.permanent + 1;
            Limit::SharedKeys.check(count, 0, config.limits.shared_keys)?;
        }
        // A write always wins over the one that its writer has seen, even if that is from a host
        // whose clock is ahead.
        let seen = held.map_or(0, |held| held.max_version);
        // Hosts remember only the newest deleted and expiring keys, and a peer can fill these lists
        // with future times. This write must be newer than the oldest one in its list, or hosts
        // would forget it immediately.
        let floor =
            if is_permanent { 0 } else { self.state.remembered.floor(end_ms, config.remembered) };
        let after = seen.max(floor);
        let after = if after > 0 { time_of(after) + 1 } else { 1 };
        let time_ms = self.state.shared_now().max(after);
        Limit::Version.check(time_ms, 1, time_of(MAX_VERSION))?;

        let mut bytes = Vec::new();
        let written = SharedValue { writer: self.id(), end_ms, value };
        let version = written.put(&mut bytes, time_ms, key, config.hash_bits);
        Limit::MessageBytes.check(bytes.len() as u64, 0, config.limits.message_bytes)?;
        let entry = Entry::stored(&bytes, 0);
        self.state.check_shared_limits(shown, key, &entry)?;
        let Host { state, durable, outbox, .. } = self;
        if let Some(durable) = durable {
            let mut copy = Replica::new_shared(key);
            copy.set_shared_entry(&entry, &state.hasher);
            durable.push(|out| put_copy(out, &copy));
            if !durable.is_relaxed() {
                durable.shared.insert(key.into(), copy);
                return Ok(version);
            }
        }
        state.put_shared(short, key, &entry);
        outbox.add(Item { short, origin: state.own_short(), version });
        Ok(version)
    }
}
