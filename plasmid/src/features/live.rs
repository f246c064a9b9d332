//! Live views: the current keys with a prefix.
//!
//! A view needs no thread. Each read first takes in the changes since the last one, so an idle view
//! costs writers nothing.

pub(crate) mod diff;
pub(crate) mod follow;

use std::cmp::Reverse;
use std::fmt;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use plasmid_core::wire::{cluster_hash, short_id};

use crate::error::Error;
use crate::features::live::diff::{Diff, LiveEntry};
use crate::features::live::follow::{Followed, ViewScope};
use crate::host::Host;
use crate::host::shared::Shared;
use crate::sys::Instant;
use crate::wait::news::News;
use crate::wait::sleeper::Sleeper;

impl Host {
    /// Returns a live view of the keys with a prefix in the maps of all members that are alive.
    ///
    /// ```
    /// # use plasmid::{Config, Host};
    /// # fn main() -> Result<(), plasmid::Error> {
    /// let host = Host::new("a", Config::default())?;
    /// let workers = host.live("worker")?;
    /// host.set("worker", "10.0.0.7:80")?;
    /// assert_eq!(workers.owner("nightly-import")?, Some(b"a".to_vec()));
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// Same as [`get`](Host::get).
    pub fn live(&self, prefix: impl AsRef<[u8]>) -> Result<Live, Error> {
        Live::new(self, ViewScope::Members, prefix.as_ref())
    }
}

impl Shared<'_> {
    /// Returns a live view of the shared keys with a prefix.
    ///
    /// # Errors
    ///
    /// Same as [`Host::get`].
    pub fn live(&self, prefix: impl AsRef<[u8]>) -> Result<Live, Error> {
        Live::new(self.host, ViewScope::Shared, prefix.as_ref())
    }
}

/// The current keys with a prefix, returned by [`Host::live`] and [`Shared::live`].
///
/// Each call sees the host at one moment, so a batch appears at once. A view is thread-safe, and a
/// clone is another handle to it. Its methods have the errors of [`Host::get`].
#[derive(Clone)]
pub struct Live {
    host: Host,
    followed: Arc<Mutex<Followed>>,
}

#[allow(clippy::missing_errors_doc, reason = "the type documents them")]
impl Live {
    fn new(host: &Host, scope: ViewScope, prefix: &[u8]) -> Result<Self, Error> {
        let mut followed = Followed::new(scope, prefix);
        followed.read_all(host)?;
        Ok(Live { host: host.clone(), followed: Arc::new(followed.into()) })
    }

    /// Returns all entries, sorted by member and then by key.
    pub fn entries(&self) -> Result<Vec<LiveEntry>, Error> {
        self.read(|followed| followed.entries().collect())
    }

    /// The number of entries.
    pub fn len(&self) -> Result<usize, Error> {
        self.read(|followed| followed.len())
    }

    /// Whether the view has no entry.
    pub fn is_empty(&self) -> Result<bool, Error> {
        Ok(self.len()? == 0)
    }

    /// Makes [`len`](Live::len) count only some values, for a binding that skips invalid ones.
    #[doc(hidden)]
    pub fn count_only(&self, is_counted: fn(&[u8]) -> bool) -> Result<(), Error> {
        self.read(|followed| followed.count_only(is_counted))
    }

    /// Returns the value of a shared key. The key includes the prefix.
    pub fn get(&self, key: impl AsRef<[u8]>) -> Result<Option<Vec<u8>>, Error> {
        self.get_from([], key)
    }

    /// Returns the value of a member's key. The key includes the prefix.
    pub fn get_from(
        &self,
        member: impl AsRef<[u8]>,
        key: impl AsRef<[u8]>,
    ) -> Result<Option<Vec<u8>>, Error> {
        self.read(|followed| Some(followed.get(member.as_ref(), key.as_ref())?.to_vec()))
    }

    /// Returns the first of the [`owners`](Live::owners) of `key`.
    pub fn owner(&self, key: impl AsRef<[u8]>) -> Result<Option<Vec<u8>>, Error> {
        Ok(self.owners(key, 1)?.pop())
    }

    /// Chooses up to `count` of the members that have a key in this view, by rendezvous hashing.
    /// `key` is any name, such as that of a job. A view of shared keys has no members.
    ///
    /// Hosts that see the same members choose the same ones. **This is no lock:** a partition has
    /// an owner on each side.
    pub fn owners(&self, key: impl AsRef<[u8]>, count: usize) -> Result<Vec<Vec<u8>>, Error> {
        let salt = cluster_hash(key.as_ref());
        self.read(|followed| {
            let ranked = followed.members().map(|id| (Reverse(short_id(salt, id)), id));
            let mut ranked = Vec::from_iter(ranked);
            if count < ranked.len() {
                ranked.select_nth_unstable(count);
                ranked.truncate(count);
            }
            ranked.sort_unstable();
            ranked.into_iter().map(|(_, id)| id.to_vec()).collect()
        })
    }

    /// Returns an iterator over the differences of this view. The first one adds all entries.
    pub fn diffs(&self) -> Result<Diffs, Error> {
        let host = self.host.clone();
        let followed = self.read(|followed| followed.clone())?;
        Ok(Diffs { host, followed, is_first: true, sleeper: Sleeper::default(), has_failed: false })
    }

    fn read<R>(&self, work: impl FnOnce(&mut Followed) -> R) -> Result<R, Error> {
        let mut followed = match self.host.check_process() {
            Ok(()) => self.followed.lock().map_err(|_| Error::Panicked)?,
            // A forked child must not block: a lock held during the fork is never released.
            Err(error) => self.followed.try_lock().map_err(|_| error)?,
        };
        followed.read_all(&self.host)?;
        Ok(work(&mut followed))
    }
}

impl fmt::Debug for Live {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Live").finish_non_exhaustive()
    }
}

/// An iterator that waits for the differences of a view, returned by [`Live::diffs`]. It ends when
/// the host is closed, or after an error.
///
/// A difference is never empty. A slow reader gets one for all that it has missed.
#[derive(Debug)]
#[must_use]
pub struct Diffs {
    host: Host,
    /// The state after the last difference.
    followed: Followed,
    is_first: bool,
    sleeper: Sleeper,
    has_failed: bool,
}

impl Diffs {
    /// Returns a handle for an event loop. Unlike that of [`Host::news`], it is signalled only when
    /// this reader may have something to read.
    ///
    /// # Errors
    ///
    /// Same as [`Host::news`].
    pub fn news(&mut self) -> Result<News, Error> {
        self.sleeper.new_news(&self.host)
    }

    /// Returns the next difference, or `None` if there is none now. An event loop then waits for a
    /// [`News`] that it has created before this call.
    ///
    /// # Errors
    ///
    /// Same as [`Watch::try_next`](crate::Watch::try_next).
    pub fn try_next(&mut self) -> Result<Option<Diff>, Error> {
        // Check before reading. Otherwise a write between the read and the close would be missed.
        let open = self.host.check_open();
        let mut diff = self.followed.update(&self.host, self.sleeper.number(), |_| ())?;
        if std::mem::take(&mut self.is_first) {
            diff = Diff { added: self.followed.entries().collect(), ..Diff::default() };
        }
        if diff == Diff::default() { open.map(|()| None) } else { Ok(Some(diff)) }
    }

    /// Waits up to `timeout` for the next difference.
    ///
    /// # Errors
    ///
    /// Same as [`Watch::next_timeout`](crate::Watch::next_timeout).
    pub fn next_timeout(&mut self, timeout: Duration) -> Result<Option<Diff>, Error> {
        let end = Instant::now().checked_add(timeout);
        loop {
            let next = self.try_next()?;
            if next.is_some() || !self.sleeper.until_news(&self.host, end)? {
                return Ok(next);
            }
        }
    }
}

impl Iterator for Diffs {
    type Item = Result<Diff, Error>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.has_failed {
            return None;
        }
        let next = self.next_timeout(Duration::MAX);
        self.has_failed = next.is_err();
        next.transpose().filter(|next| !matches!(next, Err(Error::Closed)))
    }
}
