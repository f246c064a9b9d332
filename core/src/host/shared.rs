//! Writes of shared keys. Every host can write them, and the newest write wins at every host.

use alloc::string::String;
use alloc::vec::Vec;
use core::time::Duration;

use crate::error::Error;
use crate::host::Host;
use crate::shared::refusal::Refusal;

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
        self.data.set_shared(key, value, ttl).inspect(|_| self.pass_on())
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
        self.data.shared.delete(&mut self.data.state, &mut self.data.sinks, key)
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
        self.data.shared.take(&mut self.data.state, &mut self.data.sinks, key)
    }

    /// The number of shared keys that this host has dropped from its gossip before they expired.
    ///
    /// A key is dropped if 65,536 keys with a TTL were written after it, and as many expire after
    /// it. Deleted keys count too. A host that lacks such a key does not get it, and its readers
    /// get [`Change::Reset`](crate::Change::Reset). A host that has the key and a clock keeps it
    /// until it expires, up to 65,536 such keys.
    pub const fn shared_dropped(&self) -> u64 {
        self.data.shared.dropped_count()
    }

    /// The number of shared sets and deletes that this process has made.
    #[doc(hidden)]
    pub const fn shared_write_count(&self) -> u64 {
        self.data.shared.write_count()
    }

    /// The number of shared sets and deletes that this process has made, up to the last one that
    /// has not expired.
    #[doc(hidden)]
    pub fn unexpired_write_count(&self) -> u64 {
        self.data.shared.unexpired_write_count(&self.data.state)
    }

    /// Whether the host holds a value or a delete of a shared key that has not expired.
    #[doc(hidden)]
    pub fn has_unexpired_writes(&self) -> bool {
        let now_ms = self.data.state.shared_now();
        self.view().shared_writes().any(|write| write.end_ms.is_none_or(|end_ms| now_ms < end_ms))
    }

    /// The number of shared sets and deletes that this process has made or received.
    #[doc(hidden)]
    pub const fn shared_change_count(&self) -> u64 {
        self.data.shared.change_count()
    }

    /// Whether `version` is that of a shared write, and not of the host's own map.
    #[doc(hidden)]
    pub fn is_shared_version(&self, version: u64) -> bool {
        version > self.data.own().max_version && self.data.state.could_be_shared(version)
    }

    /// Returns the new warnings about shared keys that a clock or a limit has cost.
    #[doc(hidden)]
    pub fn take_warnings(&mut self) -> Vec<String> {
        self.data.shared.take_warnings(&self.data.state)
    }

    /// Returns only the warning about writes of this host that a wrong time may have cost. The
    /// program can see the other problems in the counters of a host without a node.
    #[doc(hidden)]
    pub fn take_lost_writes(&mut self) -> Option<String> {
        self.data.shared.take_lost_writes(&self.data.state)
    }

    /// The number of times that a write of a shared key was refused because the writer's clock is
    /// too far ahead. This counts both refusals by this host, and refusals of this host's writes
    /// that peers have reported. One write can be refused several times.
    pub const fn shared_refusals(&self) -> u64 {
        self.view().shared.refusals().count
    }

    /// The most recent of the [`shared_refusals`](Host::shared_refusals). Its `Display` text
    /// explains how to fix the problem.
    pub fn last_shared_refusal(&self) -> Option<&Refusal> {
        self.view().shared.refusals().last.as_deref()
    }
}
