//! The map that all hosts of a cluster share.

use std::collections::BTreeMap;
use std::time::Duration;

use plasmid_core::Refusal;

use crate::error::Error;
use crate::host::Host;

impl Host {
    /// Returns the shared map. Any host can write any key, and the newest write wins on every host.
    /// A value remains after its writer leaves.
    ///
    /// ```
    /// # use plasmid::{Config, Host};
    /// # fn main() -> Result<(), plasmid::Error> {
    /// let host = Host::new("a", Config::default())?;
    /// host.shared().set("flags/checkout", "new")?;
    /// assert_eq!(host.shared().get("flags/checkout")?, Some(b"new".to_vec()));
    /// # Ok(())
    /// # }
    /// ```
    pub const fn shared(&self) -> Shared<'_> {
        Shared { host: self }
    }
}

/// The map that all hosts of a cluster share. [`Host::shared`] returns it.
///
/// If two hosts write the same key at the same time, one of the two values wins everywhere. There
/// are no locks, and there is no compare-and-set.
///
/// Writes are ordered by the hosts' clocks. A write always wins over the writes that its host has
/// seen.
///
/// A host that starts without a file has no shared keys until it has gossiped. Do not write
/// defaults at startup: they would overwrite the cluster's current values.
///
/// Some keys hold [totals](Host::totals). A set or a delete leaves such a key as it is, and the
/// host warns.
#[derive(Clone, Copy, Debug)]
pub struct Shared<'a> {
    pub(crate) host: &'a Host,
}

impl Shared<'_> {
    /// Sets a key, which must have 1 to 128 bytes. Returns the version of this write.
    ///
    /// # Errors
    ///
    /// [`Error::Host`] if a limit would be exceeded. Otherwise the same as [`Host::set`].
    pub fn set(&self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> Result<u64, Error> {
        Ok(self.host.change(|host| host.set_shared(key.as_ref(), value.as_ref(), None))??)
    }

    /// Sets a key that expires after `ttl`. Each host hides the value when its own clock reaches
    /// the deadline.
    ///
    /// # Errors
    ///
    /// Same as [`set`](Shared::set).
    pub fn set_expiring(
        &self,
        key: impl AsRef<[u8]>,
        value: impl AsRef<[u8]>,
        ttl: Duration,
    ) -> Result<u64, Error> {
        Ok(self.host.change(|host| host.set_shared(key.as_ref(), value.as_ref(), Some(ttl)))??)
    }

    /// Deletes a key. Returns the version of this write, or `None` if the key has no value at this
    /// host. A node writes the delete in either case, because the value may not have arrived yet.
    ///
    /// # Errors
    ///
    /// Same as [`set`](Shared::set).
    pub fn delete(&self, key: impl AsRef<[u8]>) -> Result<Option<u64>, Error> {
        Ok(self.host.change(|host| host.delete_shared(key.as_ref()))??)
    }

    /// Returns the value of a key.
    ///
    /// # Errors
    ///
    /// Same as [`Host::get`].
    pub fn get(&self, key: impl AsRef<[u8]>) -> Result<Option<Vec<u8>>, Error> {
        self.host.read(|host| host.view().get_shared(key.as_ref()).map(<[u8]>::to_vec))
    }

    /// Returns the time until the value of a key expires. It is `None` if the key has no value, or
    /// a value without a TTL.
    ///
    /// ```
    /// # use std::time::Duration;
    /// # use plasmid::{Config, Host};
    /// # fn main() -> Result<(), plasmid::Error> {
    /// let host = Host::new("a", Config::default())?;
    /// host.tick_at(Duration::from_secs(1_700_000_000))?; // stops the host's clock
    /// host.shared().set_expiring("sale", "on", Duration::from_secs(60))?;
    /// assert_eq!(host.shared().ttl("sale")?, Some(Duration::from_secs(60)));
    /// host.shared().set("sale", "on")?;
    /// assert_eq!(host.shared().ttl("sale")?, None);
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// Same as [`Host::get`].
    pub fn ttl(&self, key: impl AsRef<[u8]>) -> Result<Option<Duration>, Error> {
        let ttl_ms = self.host.read(|host| host.view().shared_ttl_ms(key.as_ref()))?;
        Ok(ttl_ms.flatten().map(Duration::from_millis))
    }

    /// Returns all keys that have a value, with their values.
    ///
    /// # Errors
    ///
    /// Same as [`Host::get`].
    pub fn entries(&self) -> Result<BTreeMap<Vec<u8>, Vec<u8>>, Error> {
        let view = self.host.view()?;
        let all = view.shared_entries().into_iter();
        Ok(all.filter_map(|entry| Some((entry.key.to_vec(), entry.value?.to_vec()))).collect())
    }

    /// The number of keys that have a value.
    ///
    /// # Errors
    ///
    /// Same as [`Host::get`].
    pub fn len(&self) -> Result<usize, Error> {
        self.host.read(plasmid_core::Host::shared_len)
    }

    /// Whether no key has a value.
    ///
    /// # Errors
    ///
    /// Same as [`Host::get`].
    pub fn is_empty(&self) -> Result<bool, Error> {
        Ok(self.len()? == 0)
    }

    /// The number of live keys that this host has forgotten, because 65,536 writes from a clock
    /// that is ahead have ended their TTLs.
    ///
    /// # Errors
    ///
    /// Same as [`Host::get`].
    pub fn dropped(&self) -> Result<u64, Error> {
        self.host.read(plasmid_core::Host::shared_dropped)
    }

    /// Returns how often a shared write was refused because the writer's clock was too far ahead.
    /// This counts both writes that this host refused and writes of this host that a peer refused.
    /// One write can be counted several times.
    ///
    /// # Errors
    ///
    /// Same as [`Host::get`].
    pub fn refusals(&self) -> Result<u64, Error> {
        self.host.read(plasmid_core::Host::shared_refusals)
    }

    /// Returns the most recent of the [`refusals`](Shared::refusals). Its `Display` text suggests a
    /// fix.
    ///
    /// # Errors
    ///
    /// Same as [`Host::get`].
    pub fn last_refusal(&self) -> Result<Option<Refusal>, Error> {
        self.host.read(|host| host.last_shared_refusal().cloned())
    }
}
