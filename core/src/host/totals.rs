//! The methods for *totals*: named sums to which all hosts can add, and which expire.

use alloc::vec::Vec;
use core::time::Duration;

use crate::error::Error;
use crate::host::Host;

impl Host {
    /// Adds `amount` to a total, and returns the total that this host knows. The total ends `ttl`
    /// after its first add, and the next add starts another one. The `ttl` of other adds is unused.
    ///
    /// The amount stays when this host leaves, fails or is replaced. The keys that carry it start
    /// with `prefix`.
    ///
    /// ```
    /// # use core::time::Duration;
    /// # use plasmid_core::{Config, Host, Process};
    /// # fn main() -> Result<(), plasmid_core::Error> {
    /// let process = Process { generation: 1, nonce: 1, seed: 1 };
    /// let mut host = Host::new(b"a", process, Config::default())?;
    /// host.tick(Duration::from_secs(10));
    /// assert_eq!(host.add_to_total(b"hits/", b"alice", 2, Duration::from_secs(60))?, 2);
    /// assert_eq!(host.add_to_total(b"hits/", b"alice", 3, Duration::from_secs(60))?, 5);
    /// host.tick(Duration::from_secs(70));
    /// assert_eq!(host.total(b"hits/", b"alice")?, 0);
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// * [`Error::Overflow`] if the total or this host's share would exceed 64 bits.
    /// * [`Error::Untimed`] before the first [`tick`](Host::tick).
    /// * [`Error::Limit`] if `ttl` is below a millisecond, if the prefix, the name and 17 more
    ///   bytes exceed `key_bytes`, or if a new total finds no room.
    ///
    /// Otherwise the same as for [`set`](Host::set).
    pub fn add_to_total(
        &mut self,
        prefix: &[u8],
        name: &[u8],
        amount: i64,
        ttl: Duration,
    ) -> Result<i64, Error> {
        self.start_clock();
        let result =
            self.totals.add(&mut self.data, (prefix, name), amount, ttl, self.is_searching);
        self.pass_on();
        result
    }

    /// Returns a total, or 0 if there is none.
    ///
    /// # Errors
    ///
    /// [`Error::Overflow`] if the adds of several hosts together exceed 64 bits.
    pub fn total(&self, prefix: &[u8], name: &[u8]) -> Result<i64, Error> {
        self.totals.get(&self.data, prefix, name)
    }

    /// Returns the time until a total ends, or `None` if there is none.
    pub fn total_ttl(&self, prefix: &[u8], name: &[u8]) -> Option<Duration> {
        self.totals.ttl(&self.data, prefix, name)
    }

    /// Returns the names of all totals with a prefix, without that prefix and sorted.
    pub fn total_names(&self, prefix: &[u8]) -> Vec<&[u8]> {
        self.totals.names(&self.data, prefix)
    }

    /// Ends a total now, on all hosts. An add that races with this may count or not.
    ///
    /// # Errors
    ///
    /// [`Error::NotReady`], and the same as for [`set`](Host::set).
    pub fn clear_total(&mut self, prefix: &[u8], name: &[u8]) -> Result<(), Error> {
        self.check_ready()?;
        self.start_clock();
        let result = self.totals.clear(&mut self.data, prefix, Some(name));
        self.pass_on();
        result
    }

    /// Ends all totals that start with `prefix`, with one write.
    ///
    /// # Errors
    ///
    /// [`Error::NotReady`], and the same as for [`set`](Host::set).
    pub fn clear_totals(&mut self, prefix: &[u8]) -> Result<(), Error> {
        self.check_ready()?;
        self.start_clock();
        let result = self.totals.clear(&mut self.data, prefix, None);
        self.pass_on();
        result
    }
}
