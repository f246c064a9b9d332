//! Expiring counters (*totals*) that outlive their writers, for rate limits and quotas.

use std::sync::Arc;
use std::time::Duration;

use crate::error::Error;
use crate::host::Host;

impl Host {
    /// Returns the totals whose keys start with `prefix`.
    ///
    /// ```
    /// # use std::time::Duration;
    /// # use plasmid::{Config, Host};
    /// # fn main() -> Result<(), plasmid::Error> {
    /// let host = Host::new("a", Config::default())?;
    /// let hits = host.totals("hits/");
    /// assert_eq!(hits.add("alice", 1, Duration::from_secs(60))?, 1);
    /// assert_eq!(hits.get("alice")?, 1);
    /// hits.clear("alice")?;
    /// assert_eq!(hits.get("alice")?, 0);
    /// # Ok(())
    /// # }
    /// ```
    pub fn totals(&self, prefix: impl AsRef<[u8]>) -> Totals {
        Totals { host: self.clone(), prefix: prefix.as_ref().into() }
    }

    /// Like [`Totals::add`], for the bindings. A host that has never ticked does so first.
    ///
    /// # Errors
    ///
    /// Same as [`Totals::add`].
    #[doc(hidden)]
    pub fn add_to_total(
        &self,
        prefix: &[u8],
        name: &[u8],
        amount: i64,
        ttl: Duration,
    ) -> Result<i64, Error> {
        // Fail in a forked child before taking the lock below, which may never be released there.
        self.check_open()?;
        // Add and save in one thread at a time, so that peers never get several unsaved adds. A
        // host that syncs its state file needs no lock: it stores each add before any peer can get
        // it.
        let _adding = match self.node_parts().data_dir() {
            Some(dir) if !self.syncs_writes() => Some(dir.lock_adds()),
            _ => None,
        };
        let add = || self.change(|host| host.add_to_total(prefix, name, amount, ttl));
        match add()? {
            Err(plasmid_core::Error::Untimed) => self.tick().and_then(|()| Ok(add()??)),
            result => Ok(result?),
        }
    }
}

/// Named sums to which every member can add, returned by [`Host::totals`].
///
/// An amount stays when its process closes, is killed or is replaced. Every total expires, so a
/// count that must never be lost belongs in a database.
#[derive(Clone, Debug)]
pub struct Totals {
    host: Host,
    prefix: Arc<[u8]>,
}

impl Totals {
    /// Adds `amount` to a total, and returns the total that this host knows. It never waits for a
    /// peer. The total ends `ttl` after its first add, and the `ttl` of later adds is unused.
    ///
    /// # Errors
    ///
    /// [`Error::Host`] for an overflow, a `ttl` below a millisecond, a name that is too long, and a
    /// new total that finds no room. Otherwise the same as [`Host::set`].
    pub fn add(&self, name: impl AsRef<[u8]>, amount: i64, ttl: Duration) -> Result<i64, Error> {
        self.host.add_to_total(&self.prefix, name.as_ref(), amount, ttl)
    }

    /// Returns a total, or 0 if there is none.
    ///
    /// # Errors
    ///
    /// [`Error::Host`] if the adds of several hosts together exceed 64 bits. Otherwise the same as
    /// [`Host::get`].
    pub fn get(&self, name: impl AsRef<[u8]>) -> Result<i64, Error> {
        Ok(self.host.read(|host| host.total(&self.prefix, name.as_ref()))??)
    }

    /// Returns the time until a total ends, or `None` if there is none.
    ///
    /// # Errors
    ///
    /// Same as [`Host::get`].
    pub fn ttl(&self, name: impl AsRef<[u8]>) -> Result<Option<Duration>, Error> {
        self.host.read(|host| host.total_ttl(&self.prefix, name.as_ref()))
    }

    /// Returns the names of all totals, sorted.
    ///
    /// # Errors
    ///
    /// Same as [`Host::get`].
    pub fn names(&self) -> Result<Vec<Vec<u8>>, Error> {
        self.host.read(|host| host.total_names(&self.prefix).into_iter().map(Vec::from).collect())
    }

    /// Ends a total now, on all members. An add that races with this may count or not.
    ///
    /// # Errors
    ///
    /// Same as [`Host::set`].
    pub fn clear(&self, name: impl AsRef<[u8]>) -> Result<(), Error> {
        Ok(self.host.change(|host| host.clear_total(&self.prefix, name.as_ref()))??)
    }

    /// Ends all totals with this prefix. That takes one write, however many they are.
    ///
    /// # Errors
    ///
    /// Same as [`Host::set`].
    pub fn clear_all(&self) -> Result<(), Error> {
        Ok(self.host.change(|host| host.clear_totals(&self.prefix))??)
    }
}
