//! The host that threads share.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use plasmid_core::persist;
use plasmid_core::{Batch, Config, View};

use crate::committer::Committer;
use crate::durable_state::DurableState;
use crate::error::Error;
use crate::lock::Lock;
use crate::process::{forks, new_process};
use crate::store::Store;
use crate::waiters::Waiters;

/// A relaxed host writes its changes to the file at the next tick, or when they have this many
/// bytes.
const MAX_UNSAVED: usize = 64 << 10;

/// One participant's map, and copies of the maps of all others.
///
/// Any thread can use a host at any time, and a clone is the same host. Readers do not wait for
/// each other. A message locks the host only while it is applied, so nobody waits long for one.
///
/// [`read`](Host::read) and [`change`](Host::change) give access to everything else that
/// [`plasmid_core::Host`] offers, such as `acked_version`, `conflicts` and `compact`.
///
/// If a call returns an error, nothing has changed, unless the error is [`Error::File`].
#[derive(Clone)]
pub struct Host {
    inner: Arc<Inner>,
}

struct Inner {
    host: Lock,
    /// The file, if the host has one.
    committer: Option<Committer>,
    is_relaxed: bool,
    is_closed: AtomicBool,
    waiters: Waiters,
    /// The number of forks when the host was made.
    forks: u64,
}

impl Host {
    /// Make a host that lives in memory. The id has 1 to 128 bytes, and is unique in the cluster.
    ///
    /// # Errors
    ///
    /// [`Error::Host`] if the id or an option is out of range, and [`Error::Entropy`].
    pub fn new(id: impl AsRef<[u8]>, config: Config) -> Result<Host, Error> {
        Ok(plasmid_core::Host::new(id.as_ref(), new_process()?, config)?.into())
    }

    /// Make a host that keeps its map in a file. If the file contains a host, it continues where
    /// that one stopped.
    ///
    /// ```
    /// # use plasmid::{Config, DurableState, Host};
    /// # fn main() -> Result<(), plasmid::Error> {
    /// # let folder = std::env::temp_dir().join(format!("plasmid-doc-{}", std::process::id()));
    /// # std::fs::create_dir_all(&folder).expect("a folder");
    /// let path = folder.join("a.state");
    /// let host = Host::open("a", Config::default(), DurableState::new(&path))?;
    /// host.set("color", "red")?; // returns when the change is on the disk
    /// drop(host); // or the process is killed, or the power fails
    ///
    /// let host = Host::open("a", Config::default(), DurableState::new(&path))?;
    /// assert_eq!(host.get("color")?, Some(b"red".to_vec()));
    /// # std::fs::remove_dir_all(&folder).expect("a folder");
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// As [`new`](Host::new), and [`Error::File`] if the file cannot be used.
    pub fn open(id: impl AsRef<[u8]>, config: Config, state: DurableState) -> Result<Host, Error> {
        let process = state.process.map_or_else(new_process, Ok)?;
        let is_relaxed = state.durability == persist::Durability::Relaxed;
        let (host, store) = Store::open(id.as_ref(), process, config, state)?;
        Ok(Host::from_parts(host, Some(Committer::new(store)), is_relaxed))
    }

    /// Like [`open`](Host::open), but a host that is already in the file keeps its id. `id` is for
    /// a new file.
    ///
    /// # Errors
    ///
    /// As [`open`](Host::open).
    #[doc(hidden)]
    pub fn open_any(
        id: impl AsRef<[u8]>,
        config: Config,
        state: DurableState,
    ) -> Result<Host, Error> {
        Host::open(id, config, DurableState { keeps_id: true, ..state })
    }

    /// Make a host from a [`snapshot`](Host::snapshot). It has the id, the map and the copies of
    /// the earlier host, and starts a new generation. Changes after the snapshot are lost, also at
    /// other hosts, because these replace their copies with this one.
    ///
    /// # Errors
    ///
    /// [`Error::Host`] if these bytes are not a snapshot of this cluster, and as
    /// [`new`](Host::new).
    pub fn restore(snapshot: &[u8], config: Config) -> Result<Host, Error> {
        Ok(plasmid_core::Host::restore(snapshot, new_process()?, config)?.into())
    }

    fn from_parts(host: Lock, committer: Option<Committer>, is_relaxed: bool) -> Self {
        let inner = Inner {
            host,
            committer,
            is_relaxed,
            is_closed: AtomicBool::new(false),
            waiters: Waiters::new(),
            forks: forks(),
        };
        Host { inner: Arc::new(inner) }
    }

    /// Set a key of the host's own map. Returns the version of this change.
    ///
    /// # Errors
    ///
    /// [`Error::Host`] says why the host refuses: a limit would be crossed, the host has left, or
    /// another process runs under its id. [`Error::Closed`], [`Error::Forked`] and
    /// [`Error::Panicked`]: the host never writes again.
    ///
    /// After [`Error::File`], nobody knows whether the change is on the disk. Readers and peers do
    /// not see it. If the file contains it, they see it when the file is opened again.
    pub fn set(&self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> Result<u64, Error> {
        Ok(self.change(|host| host.set(key.as_ref(), value.as_ref()))??)
    }

    /// Set a key that the host deletes by itself, at the first [`tick`](Host::tick) after `ttl`.
    /// Any later change of the key cancels this.
    ///
    /// # Errors
    ///
    /// As [`set`](Host::set).
    pub fn set_expiring(
        &self,
        key: impl AsRef<[u8]>,
        value: impl AsRef<[u8]>,
        ttl: Duration,
    ) -> Result<u64, Error> {
        Ok(self.change(|host| host.set_expiring(key.as_ref(), value.as_ref(), ttl))??)
    }

    /// Delete a key of the host's own map. Returns the version of this change. If the key has no
    /// value, nothing changes.
    ///
    /// # Errors
    ///
    /// As [`set`](Host::set).
    pub fn delete(&self, key: impl AsRef<[u8]>) -> Result<u64, Error> {
        Ok(self.change(|host| host.delete(key.as_ref()))??)
    }

    /// Make all changes of a batch at once. No reader, at any host, ever sees only some of them.
    ///
    /// # Errors
    ///
    /// As [`set`](Host::set), for the batch as a whole.
    pub fn commit(&self, batch: &Batch) -> Result<u64, Error> {
        Ok(self.change(|host| host.commit(batch))??)
    }

    /// Write again after [`leave`](Host::leave), or after another process with the host's id has
    /// stopped. Returns the new generation.
    ///
    /// # Errors
    ///
    /// As [`set`](Host::set).
    pub fn renew(&self) -> Result<u64, Error> {
        Ok(self.change(|host| host.renew())??)
    }

    /// Leave the cluster. The host's map becomes empty, and all other hosts learn that it has left.
    /// Keep gossiping until some peers know: `host.read(|host| host.acked_by(version))` returns how
    /// many, for the version that this returns.
    ///
    /// Do not leave if the next process will continue from this host's file. A host that has left
    /// is still so after a restart, until [`renew`](Host::renew) is called.
    ///
    /// # Errors
    ///
    /// As [`set`](Host::set).
    pub fn leave(&self) -> Result<u64, Error> {
        Ok(self.change(|host| host.leave())??)
    }

    /// Evict a participant that does not come back: all hosts drop its map, at the latest after a
    /// minute. A participant that is still running comes back by itself, in a new generation.
    ///
    /// # Errors
    ///
    /// As [`set`](Host::set).
    pub fn evict(&self, participant: impl AsRef<[u8]>) -> Result<u64, Error> {
        Ok(self.change(|host| host.evict(participant.as_ref()))??)
    }

    /// Do the regular work, and set the host's clock to that of the system. Call this about once a
    /// second. On a device without a battery for its clock, call it only after the time was set.
    ///
    /// The host deletes expired values, compacts its map, and evicts silent participants. A host
    /// with a file stores its copies of other participants now and then.
    ///
    /// # Errors
    ///
    /// As [`set`](Host::set). After [`Error::File`], the clock is set all the same.
    pub fn tick(&self) -> Result<(), Error> {
        self.tick_at(SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default())
    }

    /// Like [`tick`](Host::tick), but with a time that the program provides: the time since 1970.
    ///
    /// # Errors
    ///
    /// As [`set`](Host::set).
    pub fn tick_at(&self, now: Duration) -> Result<(), Error> {
        self.check_open()?;
        // The clock also goes on after the file has failed, because the host still gossips. With a
        // clock that stands still, it would tell its peers that silent participants are alive.
        self.inner.host.write(|host| host.tick(now))?;
        self.with_store(Store::maintain)
    }

    /// The terms of a message. A host that is closed or forked has none.
    pub(crate) fn terms<T>(&self, terms: impl FnOnce(&View) -> T) -> Result<T, Error> {
        // After a fork, the host can be locked forever. So this must come before the lock.
        self.check_open()?;
        self.read(|host| terms(host.view()))
    }

    /// The whole host as bytes, for programs with a store of their own. [`restore`](Host::restore)
    /// takes them again.
    ///
    /// # Errors
    ///
    /// As [`get`](Host::get).
    pub fn snapshot(&self) -> Result<Vec<u8>, Error> {
        Ok(persist::snapshot(&self.read(persist::stored_view)?))
    }

    /// Close the host. Its file then contains everything, and another host can open it. From now
    /// on, this host only answers reads. A second call does nothing.
    ///
    /// A host with a file closes by itself when its last clone is dropped. Call this to see errors.
    ///
    /// # Errors
    ///
    /// [`Error::File`] if the file cannot be written. The host is closed all the same.
    pub fn close(&self) -> Result<(), Error> {
        self.check_process()?;
        if self.inner.is_closed.swap(true, Ordering::SeqCst) {
            // Another thread may be closing the file. Wait for it.
            return self.with_store(|_, _| Ok(()));
        }
        let result = self.with_store(Store::close);
        self.lock().wake();
        self.waiters().wake();
        result
    }

    /// Make several changes together, or one that this type does not offer. All of them are stored
    /// with one write to the disk. Do not call this `Host` in `work`: the call could wait forever.
    ///
    /// If `work` panics, the host refuses every later call.
    ///
    /// # Errors
    ///
    /// As [`set`](Host::set).
    pub fn change<R>(&self, work: impl FnOnce(&mut plasmid_core::Host) -> R) -> Result<R, Error> {
        self.check_writable()?;
        let lock = &self.inner.host;
        let Some(committer) = &self.inner.committer else {
            return lock.write(work);
        };
        let (result, made, unsaved) = lock.write(|host| {
            // Another thread can have closed the file since the first check.
            if self.is_closed() {
                return Err(Error::Closed);
            }
            let result = work(host);
            Ok((result, persist::made(host), persist::unsaved_len(host)))
        })??;
        if !self.inner.is_relaxed {
            committer.commit(lock, made)?;
        } else if unsaved >= MAX_UNSAVED {
            // Everybody sees the change already. If the file fails, the next call returns the
            // error.
            let _ = committer.try_commit(lock, made);
        }
        Ok(result)
    }

    /// Like [`change`](Host::change). But if the thread would have to wait, for another thread or
    /// for a disk, this returns `work` instead.
    ///
    /// # Errors
    ///
    /// As [`set`](Host::set).
    #[doc(hidden)]
    pub fn try_change<R, W: FnOnce(&mut plasmid_core::Host) -> R>(
        &self,
        work: W,
    ) -> Result<Result<R, W>, Error> {
        if self.inner.committer.is_some() && !self.inner.is_relaxed {
            return Ok(Err(work));
        }
        self.check_writable()?;
        let is_ready = |host: &_| !self.is_closed() && persist::unsaved_len(host) < MAX_UNSAVED;
        self.inner.host.try_write(is_ready, work)
    }

    fn with_store(
        &self,
        work: impl FnOnce(&mut Store, &Lock) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let Some(committer) = &self.inner.committer else {
            return Ok(());
        };
        committer.with(&self.inner.host, work)
    }

    fn check_writable(&self) -> Result<(), Error> {
        self.check_open()?;
        let failure = self.inner.committer.as_ref().and_then(Committer::failure);
        failure.map_or(Ok(()), |error| Err(error.clone()))
    }

    pub(crate) fn lock(&self) -> &Lock {
        &self.inner.host
    }

    /// The calls that wait until other hosts have something.
    pub(crate) fn waiters(&self) -> &Waiters {
        &self.inner.waiters
    }

    /// Refuse a host that is closed, or that belongs to the parent process. It only answers reads.
    ///
    /// # Errors
    ///
    /// [`Error::Closed`] and [`Error::Forked`].
    #[doc(hidden)]
    pub fn check_open(&self) -> Result<(), Error> {
        self.check_process()?;
        if self.is_closed() { Err(Error::Closed) } else { Ok(()) }
    }

    fn is_closed(&self) -> bool {
        self.inner.is_closed.load(Ordering::Relaxed)
    }

    pub(crate) fn check_process(&self) -> Result<(), Error> {
        if self.inner.forks == forks() { Ok(()) } else { Err(Error::Forked) }
    }
}

impl Drop for Inner {
    fn drop(&mut self) {
        if let Some(committer) = &self.committer
            && self.forks == forks()
            && !self.is_closed.load(Ordering::Relaxed)
        {
            // Nobody is left to receive an error. A panic must not leave a destructor.
            let close = || committer.with(&self.host, Store::close);
            let _ = std::panic::catch_unwind(std::panic::AssertUnwindSafe(close));
        }
    }
}

/// Make a host that threads can share from a host of the core. Only programs that choose the
/// numbers of its [`Process`](crate::Process) need this.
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
