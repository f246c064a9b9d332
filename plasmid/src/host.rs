//! The thread-safe host: creation, writes and shutdown.

mod change;
mod mark;
mod read;
pub(crate) mod secrets;
pub(crate) mod shared;
pub(crate) mod time;
mod warnings;

use std::fmt;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError, Weak};
use std::time::Duration;

use plasmid_core::persist;
use plasmid_core::{Batch, Config, View};

use crate::error::Error;
use crate::host::time::Time;
use crate::lock::Lock;
use crate::process::new_process;
use crate::receipts::Receipts;
use crate::receipts::waiters::Waiters;
use crate::store::committer::Committer;
use crate::store::data_dir::DataDir;
use crate::store::durable_state::DurableState;
use crate::store::open_store::Store;
use crate::sys::{self, EndedPipe};

/// One participant's map, and copies of the maps of all other participants.
///
/// A host is thread-safe, and a clone is another handle to the same host. Readers do not block each
/// other. Incoming messages lock the host only briefly, while their updates are applied.
///
/// [`read`](Host::read) and [`change`](Host::change) give access to everything else that
/// [`plasmid_core::Host`] offers, such as `acked_version`, `conflicts` and `compact`.
///
/// If a call returns an error, nothing has changed, unless the error is [`Error::File`].
#[derive(Clone)]
pub struct Host {
    inner: Arc<Inner>,
    /// Whether a read first applies the writes that other nodes have put into shared memory.
    pulls: bool,
}

struct Inner {
    host: Lock,
    /// Access to the file, or `None` for an in-memory host.
    committer: Option<Committer>,
    is_relaxed: bool,
    is_closed: AtomicBool,
    /// Set while a closing node waits for its peers to get its last writes.
    refuses_writes: AtomicBool,
    /// Whether the program takes the host's warnings.
    keeps_warnings: AtomicBool,
    /// Whether a node or a gossiper keeps the state up to date.
    is_gossiping: AtomicBool,
    waiters: Waiters,
    /// A descriptor that all [`News`](crate::News) of this host keep in reserve.
    stand_in: Mutex<Weak<EndedPipe>>,
    receipts: Mutex<Receipts>,
    node_parts: NodeParts,
}

impl Host {
    /// Creates an in-memory host. The id must have 1 to 128 bytes and be unique in the cluster.
    ///
    /// # Errors
    ///
    /// [`Error::Host`] if the id or an option is out of range, and [`Error::Entropy`].
    pub fn new(id: impl AsRef<[u8]>, config: Config) -> Result<Host, Error> {
        let host = plasmid_core::Host::new(id.as_ref(), new_process()?, config)?;
        Host::from(host).with_system_clock()
    }

    /// Creates a host that keeps its state in a file. If the file exists, the host resumes from it.
    ///
    /// ```
    /// # use plasmid::{Config, DurableState, Host};
    /// # fn main() -> Result<(), plasmid::Error> {
    /// # let dir = std::env::temp_dir().join(format!("plasmid-doc-{}", std::process::id()));
    /// # std::fs::create_dir_all(&dir).expect("a directory");
    /// let path = dir.join("a.state");
    /// let host = Host::open("a", Config::default(), DurableState::new(&path))?;
    /// host.set("color", "red")?; // returns when the change is on the disk
    /// drop(host); // or the process is killed, or the power fails
    ///
    /// let host = Host::open("a", Config::default(), DurableState::new(&path))?;
    /// assert_eq!(host.get("color")?, Some(b"red".to_vec()));
    /// # std::fs::remove_dir_all(&dir).expect("a directory");
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// Same as [`new`](Host::new), and [`Error::File`] if the file cannot be used.
    pub fn open(id: impl AsRef<[u8]>, config: Config, state: DurableState) -> Result<Host, Error> {
        let is_repeatable = state.process.is_some();
        let process = state.process.map_or_else(new_process, Ok)?;
        let is_relaxed = state.durability == persist::Durability::Relaxed;
        let (host, store) = Store::open(id.as_ref(), process, config, state)?;
        let host = Host::from_parts(host, Some(Committer::new(store)), is_relaxed);
        if is_repeatable { Ok(host) } else { host.with_system_clock() }
    }

    /// Like [`open`](Host::open), but uses the id stored in the file. `id` applies only to a new
    /// file.
    ///
    /// # Errors
    ///
    /// Same as [`open`](Host::open).
    #[doc(hidden)]
    pub fn open_any(
        id: impl AsRef<[u8]>,
        config: Config,
        state: DurableState,
    ) -> Result<Host, Error> {
        Host::open(id, config, DurableState { keeps_id: true, ..state })
    }

    /// Creates a host from a [`snapshot`](Host::snapshot), with the same id, map and copies.
    ///
    /// The host starts a new generation, so all peers replace their copies of its map. Changes to
    /// the map after the snapshot are therefore lost on every host.
    ///
    /// # Errors
    ///
    /// [`Error::Host`] if `snapshot` is not a valid snapshot of this cluster. Otherwise the same as
    /// [`new`](Host::new).
    pub fn restore(snapshot: &[u8], config: Config) -> Result<Host, Error> {
        let host = plasmid_core::Host::restore(snapshot, new_process()?, config)?;
        Host::from(host).with_system_clock()
    }

    pub(crate) fn with_system_clock(self) -> Result<Host, Error> {
        self.lock().write(|host| host.follow_system_clock(sys::wall_clock))?;
        Ok(self)
    }

    pub(crate) fn from_parts(host: Lock, committer: Option<Committer>, is_relaxed: bool) -> Self {
        let inner = Inner {
            host,
            committer,
            is_relaxed,
            is_closed: AtomicBool::new(false),
            refuses_writes: AtomicBool::new(false),
            keeps_warnings: AtomicBool::new(false),
            is_gossiping: AtomicBool::new(false),
            waiters: Waiters::default(),
            stand_in: Mutex::default(),
            receipts: Mutex::default(),
            node_parts: NodeParts::default(),
        };
        Host { inner: Arc::new(inner), pulls: true }
    }

    /// Returns a handle whose reads do not first apply other nodes' writes from shared memory. The
    /// node's thread reads often, and a flood of such writes must not slow each read.
    #[cfg(feature = "node")]
    pub(crate) fn without_pulls(self) -> Self {
        Host { pulls: false, ..self }
    }

    pub(crate) const fn pulls(&self) -> bool {
        self.pulls
    }

    /// Sets a key of the host's own map. Returns the version of this change.
    ///
    /// # Errors
    ///
    /// [`Error::Host`] if a limit would be exceeded, the host has left, or another process uses its
    /// id. [`Error::Closed`], [`Error::Forked`] and [`Error::Panicked`] are permanent.
    ///
    /// After [`Error::File`], the change may or may not be on disk. Readers and peers do not see
    /// it, until the host has recovered from a shortage or the file is reopened. See
    /// [`Error::File`].
    pub fn set(&self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> Result<u64, Error> {
        Ok(self.change(|host| host.set(key.as_ref(), value.as_ref()))??)
    }

    /// Sets a key that expires after `ttl`. Any later change of the key cancels the expiry.
    ///
    /// # Errors
    ///
    /// Same as [`set`](Host::set).
    pub fn set_expiring(
        &self,
        key: impl AsRef<[u8]>,
        value: impl AsRef<[u8]>,
        ttl: Duration,
    ) -> Result<u64, Error> {
        Ok(self.change(|host| host.set_expiring(key.as_ref(), value.as_ref(), ttl))??)
    }

    /// Deletes a key of the host's own map. Returns the version of this change. If the key has no
    /// value, nothing changes.
    ///
    /// # Errors
    ///
    /// Same as [`set`](Host::set).
    pub fn delete(&self, key: impl AsRef<[u8]>) -> Result<u64, Error> {
        Ok(self.change(|host| host.delete(key.as_ref()))??)
    }

    /// Applies a batch atomically: readers on every host see either all of its changes or none.
    ///
    /// # Errors
    ///
    /// Same as [`set`](Host::set), for the batch as a whole.
    pub fn commit(&self, batch: &Batch) -> Result<u64, Error> {
        Ok(self.change(|host| host.commit(batch))??)
    }

    /// Starts a new generation and returns it. Use this to resume writing after
    /// [`leave`](Host::leave), or after another process with the host's id has stopped.
    ///
    /// # Errors
    ///
    /// Same as [`set`](Host::set).
    pub fn renew(&self) -> Result<u64, Error> {
        Ok(self.change(|host| host.renew())??)
    }

    /// Leaves the cluster, which empties the host's map here and on all other hosts. Returns the
    /// version of this change.
    ///
    /// Keep gossiping until some peers have received the change.
    /// `host.read(|host| host.acked_by(version))` returns how many have.
    ///
    /// Do not leave if the next process will resume from this host's file. Leaving persists across
    /// restarts, until [`renew`](Host::renew) is called. A node does that when it starts.
    ///
    /// # Errors
    ///
    /// Same as [`set`](Host::set).
    pub fn leave(&self) -> Result<u64, Error> {
        Ok(self.change(|host| host.leave())??)
    }

    /// Evicts a participant that is permanently gone: all hosts drop its map, after a minute at
    /// most. If the participant is still running, it rejoins automatically in a new generation.
    ///
    /// # Errors
    ///
    /// Same as [`set`](Host::set).
    pub fn evict(&self, participant: impl AsRef<[u8]>) -> Result<u64, Error> {
        Ok(self.change(|host| host.evict(participant.as_ref()))??)
    }

    /// Does periodic maintenance. Call this about once a second. The host then follows the system's
    /// clock, as a new host does. On a device without a battery-backed clock, wait until the
    /// system time is set.
    ///
    /// The host deletes expired values, compacts its map, and evicts silent participants. A host
    /// with a file also stores its copies of other participants every few seconds.
    ///
    /// # Errors
    ///
    /// Same as [`set`](Host::set). The clock is set even if [`Error::File`] is returned.
    pub fn tick(&self) -> Result<(), Error> {
        self.tick_with(Time::system()?)
    }

    /// Like [`tick`](Host::tick), but with a time of your own, since the Unix epoch. The host's
    /// time then stands still until the next tick.
    ///
    /// # Errors
    ///
    /// Same as [`set`](Host::set).
    pub fn tick_at(&self, now: Duration) -> Result<(), Error> {
        self.tick_with(Time::Own(now))
    }

    pub(crate) fn tick_with(&self, time: Time) -> Result<(), Error> {
        self.check_open()?;
        // Advance the clock even if the file has failed, because the host still gossips. With a
        // stopped clock, it would report silent participants to its peers as alive.
        self.inner.host.write(|host| {
            time.choose_for(host);
            host.tick(time.now());
        })?;
        if self.waiters().end_old_detached(time.now()) {
            // An event loop that still waits must ask again, or no confirmation would wake it.
            self.lock().wakeups.wake_readers();
        }
        self.report_warnings();
        self.with_store(Store::maintain)
    }

    /// Makes the host read the time from `clock` whenever it stamps a write or checks a TTL.
    /// The clock returns the time since the Unix epoch.
    #[cfg(feature = "node")]
    pub(crate) fn follow_clock(
        &self,
        clock: Arc<dyn Fn() -> Duration + Send + Sync>,
    ) -> Result<(), Error> {
        self.node_parts().has_node.store(true, Ordering::Relaxed);
        self.note_gossiping();
        self.tick_at(clock())?;
        self.lock().write(|host| host.follow_clock(clock))
    }

    /// Runs `terms` on the current view, to compute the parameters of a message. Fails if the host
    /// is closed or was inherited through a fork.
    pub(crate) fn terms<T>(&self, terms: impl FnOnce(&View) -> T) -> Result<T, Error> {
        // Check before locking: in a forked child, the lock may never be released.
        self.check_open()?;
        self.read(|host| terms(host.view()))
    }

    /// Serializes the host's state, for programs with their own storage. Pass the result to
    /// [`restore`](Host::restore).
    ///
    /// # Errors
    ///
    /// Same as [`get`](Host::get).
    pub fn snapshot(&self) -> Result<Vec<u8>, Error> {
        Ok(persist::snapshot(&self.read(persist::stored_view)?))
    }

    /// Closes the host, which makes it read-only. If it has a file, this stores all pending changes
    /// and unlocks the file. A second call does nothing.
    ///
    /// Dropping the last clone also closes the file, but ignores errors.
    ///
    /// # Errors
    ///
    /// [`Error::File`] if the file cannot be written. The host is closed anyway.
    pub fn close(&self) -> Result<(), Error> {
        self.check_process()?;
        if self.inner.committer().is_some() && !self.is_closed() {
            // If this fails, the members show the host as failed. Closing reports a file's error.
            let _ = self.lock().write(plasmid_core::Host::announce_stop);
        }
        if self.inner.is_closed.swap(true, Ordering::SeqCst) {
            // Another thread may be closing the file. Wait for it.
            return self.with_store(|_, _| Ok(()));
        }
        self.report_warnings();
        self.lock().set_siblings(None);
        let saved = self.node_parts().data_dir().map_or(Ok(()), |dir| dir.close(self.lock()));
        let result = self.with_store(Store::close).and(saved);
        self.lock().wakeups.wake_all();
        result
    }

    pub(crate) fn with_store(
        &self,
        work: impl FnOnce(&mut Store, &Lock) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let Some(committer) = self.inner.committer() else {
            return Ok(());
        };
        committer
            .with(&self.inner.host, work)
            .inspect_err(|error| self.node_parts().count_error(error))
    }

    /// Describes the current problem of the host's file, if any. Can block in a forked child.
    pub(crate) fn file_problem(&self) -> Option<String> {
        self.inner.committer()?.problem()
    }

    pub(crate) fn has_file(&self) -> bool {
        self.inner.committer().is_some()
    }

    pub(crate) fn lock(&self) -> &Lock {
        &self.inner.host
    }

    /// The pending calls of [`wait_seen`](Host::wait_seen).
    pub(crate) fn waiters(&self) -> &Waiters {
        &self.inner.waiters
    }

    pub(crate) fn stand_in(&self) -> &Mutex<Weak<EndedPipe>> {
        &self.inner.stand_in
    }

    /// Locks the record of what each peer has confirmed. Lock the host first, if both are needed.
    pub(crate) fn receipts(&self) -> MutexGuard<'_, Receipts> {
        self.inner.receipts.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn node_parts(&self) -> &NodeParts {
        &self.inner.node_parts
    }

    /// Fails if the host is read-only, because it is closed or was inherited through a fork.
    ///
    /// # Errors
    ///
    /// [`Error::Closed`] and [`Error::Forked`].
    #[doc(hidden)]
    #[inline]
    pub fn check_open(&self) -> Result<(), Error> {
        self.check_process()?;
        if self.is_closed() { Err(Error::Closed) } else { Ok(()) }
    }

    #[inline]
    fn is_closed(&self) -> bool {
        self.inner.is_closed.load(Ordering::Relaxed)
    }

    #[inline]
    pub(crate) fn check_process(&self) -> Result<(), Error> {
        if self.is_inherited() { Err(Error::Forked) } else { Ok(()) }
    }

    /// Whether this process has inherited the host through a fork.
    #[doc(hidden)]
    #[inline]
    pub fn is_inherited(&self) -> bool {
        self.lock().is_inherited()
    }
}

impl Inner {
    /// Testing `HAS_FILES` lets the linker drop the code for files on a platform that has none.
    #[inline]
    fn committer(&self) -> Option<&Committer> {
        if sys::HAS_FILES { self.committer.as_ref() } else { None }
    }
}

impl Drop for Inner {
    fn drop(&mut self) {
        if let Some(committer) = self.committer()
            && !self.host.is_inherited()
            && !self.is_closed.load(Ordering::Relaxed)
        {
            // A destructor cannot return an error, and must not panic.
            let close = || {
                let _ = committer.with(&self.host, Store::close);
                self.report_warnings();
            };
            let _ = std::panic::catch_unwind(std::panic::AssertUnwindSafe(close));
        }
    }
}

/// Wraps a core host for use by several threads. Only needed to supply a custom
/// [`Process`](crate::Process). Such a host reads the system's clock only in [`Host::tick`].
impl From<plasmid_core::Host> for Host {
    fn from(host: plasmid_core::Host) -> Self {
        Host::from_parts(Lock::new(host), None, false)
    }
}

impl fmt::Debug for Host {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.read(|host| write!(f, "{host:?}")) {
            Ok(result) => result,
            Err(error) => write!(f, "Host({error})"),
        }
    }
}

/// The parts of a node that the calls of its host need.
#[derive(Debug, Default)]
pub(crate) struct NodeParts {
    has_node: AtomicBool,
    /// The directory that stores each shared write. A node sets it when it starts.
    pub(crate) data_dir: OnceLock<DataDir>,
    /// The number of failed attempts to write to the state file or the data directory.
    storage_errors: AtomicU64,
}

impl NodeParts {
    fn has_node(&self) -> bool {
        self.has_node.load(Ordering::Relaxed)
    }

    /// Counts `error` if it is about a file.
    pub(crate) fn count_error(&self, error: &Error) {
        let is_storage = matches!(error, Error::File { .. });
        self.storage_errors.fetch_add(is_storage.into(), Ordering::Relaxed);
    }

    pub(crate) fn storage_errors(&self) -> u64 {
        self.storage_errors.load(Ordering::Relaxed)
    }

    #[inline]
    pub(crate) fn has_data_dir(&self) -> bool {
        sys::HAS_FILES && self.data_dir.get().is_some()
    }

    pub(crate) fn data_dir(&self) -> Option<&DataDir> {
        if sys::HAS_FILES { self.data_dir.get() } else { None }
    }
}
