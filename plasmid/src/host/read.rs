//! The read-only methods of the thread-safe host.

use std::collections::BTreeMap;
use std::sync::RwLockReadGuard;
use std::sync::atomic::Ordering;

use plasmid_core::View;

use crate::error::Error;
use crate::host::Host;
use crate::lock::Guarded;

impl Host {
    /// Returns the value of a key in the host's own map.
    ///
    /// # Errors
    ///
    /// [`Error::Panicked`] if an earlier call has panicked. In a forked child, [`Error::Forked`] if
    /// the host has a node or a gossiper, or if another thread was writing during the fork.
    pub fn get(&self, key: impl AsRef<[u8]>) -> Result<Option<Vec<u8>>, Error> {
        self.read(|host| host.get(key.as_ref()).map(<[u8]>::to_vec))
    }

    /// Returns the value of a key in this host's copy of a participant's map.
    ///
    /// # Errors
    ///
    /// Same as [`get`](Host::get).
    pub fn get_from(
        &self,
        participant: impl AsRef<[u8]>,
        key: impl AsRef<[u8]>,
    ) -> Result<Option<Vec<u8>>, Error> {
        let id = participant.as_ref();
        let key = key.as_ref();
        self.read(|host| host.participant(id)?.get(key).map(<[u8]>::to_vec))
    }

    /// Returns the value of `key` for every participant that has it, indexed by participant id.
    ///
    /// ```
    /// # use plasmid::{Config, Host};
    /// # fn main() -> Result<(), plasmid::Error> {
    /// let host = Host::new("a", Config::default())?;
    /// host.set("load", "17")?;
    /// assert_eq!(host.get_from_all("load")?[&b"a"[..]], b"17");
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// Same as [`get`](Host::get).
    pub fn get_from_all(&self, key: impl AsRef<[u8]>) -> Result<BTreeMap<Vec<u8>, Vec<u8>>, Error> {
        self.read(|host| to_map(host.view().get_from_all(key.as_ref())))
    }

    /// Like [`get_from_all`](Host::get_from_all), but leaves out the members that are suspect,
    /// failed or stopped.
    ///
    /// # Errors
    ///
    /// Same as [`get`](Host::get).
    pub fn get_from_alive(
        &self,
        key: impl AsRef<[u8]>,
    ) -> Result<BTreeMap<Vec<u8>, Vec<u8>>, Error> {
        self.read(|host| to_map(host.view().get_from_alive(key.as_ref())))
    }

    /// Returns an immutable view of the host's current state. Later changes do not affect the view.
    ///
    /// While a view exists, the first change to each map copies that map. So drop views soon.
    ///
    /// ```
    /// # use plasmid::{Config, Host};
    /// # fn main() -> Result<(), plasmid::Error> {
    /// let host = Host::new("a", Config::default())?;
    /// host.set("color", "red")?;
    /// for participant in host.view()?.participants() {
    ///     for entry in participant.entries() {
    ///         println!("{:?} has set {:?}", participant.id(), entry.key);
    ///     }
    /// }
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// Same as [`get`](Host::get).
    pub fn view(&self) -> Result<View, Error> {
        self.read(|host| host.view().clone())
    }

    /// Runs `work` with read access to the core host. Use this for several consistent reads, or for
    /// methods that this type lacks.
    ///
    /// Writers are blocked meanwhile, so use a [`view`](Host::view) for long work. Calling this
    /// `Host` from `work` can deadlock.
    ///
    /// # Errors
    ///
    /// Same as [`get`](Host::get).
    pub fn read<R>(&self, work: impl FnOnce(&plasmid_core::Host) -> R) -> Result<R, Error> {
        self.check_readable()?;
        let free = self.lock().try_begin_read().ok().flatten();
        let host = match free.filter(|host| !host.is_behind()) {
            Some(host) => host,
            None => self.wait_to_read()?,
        };
        Ok(work(&host))
    }

    /// Records that a node or a gossiper keeps the state up to date.
    pub(crate) fn note_gossiping(&self) {
        self.inner.is_gossiping.store(true, Ordering::Relaxed);
    }

    /// Fails if this process has inherited such a host. Its values would never change here.
    #[inline]
    pub(crate) fn check_readable(&self) -> Result<(), Error> {
        if self.is_inherited() && self.inner.is_gossiping.load(Ordering::Relaxed) {
            return Err(Error::Forked);
        }
        Ok(())
    }

    #[inline(never)]
    fn wait_to_read(&self) -> Result<RwLockReadGuard<'_, Guarded>, Error> {
        if self.is_inherited() {
            // A forked child must not block: a lock that was held during the fork is never
            // released.
            self.lock().try_begin_read()?.ok_or(Error::Forked)
        } else if self.pulls() {
            self.lock().begin_fresh_read()
        } else {
            self.lock().begin_read()
        }
    }

    /// Like [`read`](Host::read), but returns `Ok(Err(work))` instead of blocking.
    ///
    /// # Errors
    ///
    /// Same as [`get`](Host::get).
    #[doc(hidden)]
    pub fn try_read<R, W: FnOnce(&plasmid_core::Host) -> R>(
        &self,
        work: W,
    ) -> Result<Result<R, W>, Error> {
        self.check_readable()?;
        Ok(match self.lock().try_begin_read()? {
            Some(host) if !host.is_behind() || self.is_inherited() => Ok(work(&host)),
            _ => Err(work),
        })
    }
}

fn to_map(values: Vec<(&[u8], &[u8])>) -> BTreeMap<Vec<u8>, Vec<u8>> {
    values.into_iter().map(|(id, value)| (id.to_vec(), value.to_vec())).collect()
}
