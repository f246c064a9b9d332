//! The methods for the shared map.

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
    /// Concurrent writes are ordered by the clocks of their hosts ([`tick`](Host::tick)). But a
    /// write always wins over the writes that its host has seen.
    ///
    /// If the host stores [totals](Host::add_to_total) in the key, its value and version stay.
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
        self.start_clock();
        let result = if self.totals.is_pack(&self.data, key) {
            self.totals.set_pack(&mut self.data, key, value)
        } else {
            self.data.set_shared(key, value, ttl)
        };
        self.pass_on();
        result
    }

    /// The number of shared keys that have a value.
    pub fn shared_len(&self) -> usize {
        self.data.state.shared_map.len(self.data.state.shared())
    }

    /// Deletes a shared key. Returns the version of this write, or `None` if the key has no value
    /// at this host.
    ///
    /// A host that is run by a node writes the delete in either case, because the value may not
    /// have arrived yet. Any other host changes nothing if it returns `None`, except that it drops
    /// an old value that it was hiding because the cluster had deleted or replaced it.
    ///
    /// A key that holds [totals](Host::add_to_total) is only hidden from this host's readers,
    /// until it changes or the host restarts.
    ///
    /// # Errors
    ///
    /// The same as for [`set_shared`](Host::set_shared).
    pub fn delete_shared(&mut self, key: &[u8]) -> Result<Option<u64>, Error> {
        self.start_clock();
        if self.totals.is_pack(&self.data, key) {
            return Ok(self.totals.hide_pack(&mut self.data, key));
        }
        let result = self.data.shared_writer().delete(key);
        self.pass_on();
        result
    }

    /// The number of live shared keys that this host has forgotten, because writes from a clock
    /// that is ahead have ended their TTLs. That takes 65,536 such writes.
    pub const fn shared_dropped(&self) -> u64 {
        self.data.state.shared_map.dropped_count()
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
