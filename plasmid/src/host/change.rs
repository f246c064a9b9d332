//! The path that every write takes: the lock, the state file and the data directory.

use std::sync::atomic::Ordering;

use plasmid_core::persist;

use crate::error::Error;
use crate::host::Host;
use crate::store::committer::Committer;
use crate::store::open_store::Store;

/// The number of unsaved bytes at which a relaxed host writes to its file before the next tick.
const MAX_UNSAVED: usize = 64 << 10;

impl Host {
    /// Runs `work` with exclusive access to the core host. Use this for methods that this type
    /// lacks, or to store several changes with one disk write. Calling this `Host` from `work` can
    /// deadlock.
    ///
    /// If `work` panics, the host refuses every later call.
    ///
    /// # Errors
    ///
    /// Same as [`set`](Host::set).
    pub fn change<R>(&self, work: impl FnOnce(&mut plasmid_core::Host) -> R) -> Result<R, Error> {
        self.change_and_save(|host| self.accepts_writes().then(|| work(host)))?.ok_or(Error::Closed)
    }

    /// Runs `work`, and stores its changes in the host's file and data directory.
    #[inline]
    fn change_and_save<R>(
        &self,
        work: impl FnOnce(&mut plasmid_core::Host) -> R,
    ) -> Result<R, Error> {
        if !self.node_parts().has_data_dir() {
            return self.change_and_commit(work);
        }
        let (result, is_shared) = self.change_and_commit(|host| {
            let before = host.shared_write_count();
            (work(host), host.shared_write_count() != before)
        })?;
        if let Some(dir) = self.node_parts().data_dir().filter(|_| is_shared) {
            dir.save(self.lock()).inspect_err(|error| self.node_parts().count_error(error))?;
        }
        Ok(result)
    }

    /// Runs `work`, and stores its changes in the host's file, if it has one.
    #[inline]
    fn change_and_commit<R>(
        &self,
        work: impl FnOnce(&mut plasmid_core::Host) -> R,
    ) -> Result<R, Error> {
        self.check_open()?;
        let lock = &self.inner.host;
        let Some(committer) = self.inner.committer() else {
            return lock.write(work);
        };
        if committer.has_failure() {
            // Accept no change until the earlier ones are stored.
            self.with_store(Store::commit)?;
        }
        let (result, made, unsaved) = lock.write(|host| {
            // Another thread may have closed the host since `check_open`.
            if self.is_closed() {
                return Err(Error::Closed);
            }
            let result = work(host);
            Ok((result, persist::made(host), persist::unsaved_len(host)))
        })??;
        if !self.inner.is_relaxed {
            committer
                .commit(lock, made)
                .inspect_err(|error| self.node_parts().count_error(error))?;
        } else if unsaved >= MAX_UNSAVED {
            // The change is already visible, so this call must succeed. The next call reports any
            // file error.
            let _ = committer.try_commit(lock, made);
        }
        Ok(result)
    }

    /// Like [`change`](Host::change), but returns `Ok(Err(work))` instead of blocking on the lock
    /// or the disk.
    ///
    /// # Errors
    ///
    /// Same as [`set`](Host::set).
    #[doc(hidden)]
    pub fn try_change<R, W: FnOnce(&mut plasmid_core::Host) -> R>(
        &self,
        work: W,
    ) -> Result<Result<R, W>, Error> {
        let is_durable = self.inner.committer().is_some() && !self.inner.is_relaxed;
        if is_durable || self.node_parts().has_data_dir() {
            return Ok(Err(work));
        }
        self.check_open()?;
        if self.inner.committer().is_some_and(Committer::has_failure) {
            return Ok(Err(work));
        }
        let is_ready = |host: &_| {
            !self.is_closed() && self.accepts_writes() && persist::unsaved_len(host) < MAX_UNSAVED
        };
        self.inner.host.try_write(is_ready, work)
    }

    /// Makes all later writes of the program fail. Gossip continues.
    #[cfg(feature = "node")]
    pub(crate) fn refuse_writes(&self) {
        self.inner.refuses_writes.store(true, Ordering::SeqCst);
    }

    /// Whether the program may write. Call this under the lock, so that no write slips through.
    fn accepts_writes(&self) -> bool {
        !self.inner.refuses_writes.load(Ordering::SeqCst)
    }
}
