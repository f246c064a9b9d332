//! The path that every write takes: the lock, the state file and the data directory.

use std::sync::atomic::Ordering;

use plasmid_core::persist;

use crate::error::Error;
use crate::host::Host;
use crate::lock::{Guarded, Writing};
use crate::store::committer::Committer;
use crate::store::open_store::Store;

/// A host whose writes do not wait for the disk saves before its next tick at this many bytes.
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
        self.check_open()?;
        let has_storage = self.inner.committer().is_some() || self.node_parts().has_data_dir();
        if has_storage {
            self.store_earlier_changes()?;
        }
        let mut writing = self.lock().begin_fresh_write()?;
        // Another thread may have closed the host since `check_open`.
        if !self.accepts_writes() {
            return Err(Error::Closed);
        }
        let shared_writes = writing.host.shared_write_count();
        let result = work(&mut writing.host);
        if has_storage {
            self.unlock_and_store(writing, shared_writes)
                .inspect_err(|_| self.waiters().on_write())?;
        } else {
            self.lock().end_write(writing);
        }
        self.waiters().on_write();
        Ok(result)
    }

    /// A host whose file has failed accepts no change until the earlier ones are stored.
    #[inline(never)]
    fn store_earlier_changes(&self) -> Result<(), Error> {
        // A commit leaves the failure of its rewrite for the next commit to report.
        while self.inner.committer().is_some_and(Committer::has_failure) {
            self.with_store(Store::commit)?;
        }
        Ok(())
    }

    /// Releases the lock, and stores the change in the host's file and data directory.
    /// `shared_writes` is the host's number of writes to shared keys before the change.
    #[inline(never)]
    fn unlock_and_store(&self, writing: Writing<'_>, shared_writes: u64) -> Result<(), Error> {
        let lock = self.lock();
        let host = &*writing.host;
        let made = persist::made(host);
        let unsaved = persist::unsaved_len(host);
        let is_shared = host.shared_write_count() != shared_writes;
        lock.end_write(writing);

        let count = |error: &Error| self.node_parts().count_error(error);
        if let Some(committer) = self.inner.committer() {
            if !self.inner.is_relaxed {
                committer.commit(lock, made).inspect_err(count)?;
            } else if unsaved >= MAX_UNSAVED {
                // The change is already visible, so this call must succeed. The next call reports
                // any file error.
                let _ = committer.try_commit(lock, made);
            }
        }
        if is_shared && let Some(dir) = self.node_parts().data_dir() {
            dir.save(lock).inspect_err(count)?;
        }
        Ok(())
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
        if self.syncs_writes() || self.node_parts().has_data_dir() {
            return Ok(Err(work));
        }
        self.check_open()?;
        if self.inner.committer().is_some_and(Committer::has_failure) {
            return Ok(Err(work));
        }
        let is_ready = |host: &Guarded| {
            self.accepts_writes() && !host.is_behind() && persist::unsaved_len(host) < MAX_UNSAVED
        };
        let result = self.inner.host.try_write(is_ready, work)?;
        if result.is_ok() {
            self.waiters().on_write();
        }
        Ok(result)
    }

    /// Whether each write is in the state file before readers and peers see it.
    #[inline]
    pub(crate) fn syncs_writes(&self) -> bool {
        self.inner.committer().is_some() && !self.inner.is_relaxed
    }

    /// Makes all later writes of the program fail. Gossip continues.
    #[cfg(feature = "node")]
    pub(crate) fn refuse_writes(&self) {
        self.inner.refuses_writes.store(true, Ordering::SeqCst);
    }

    /// Whether the program may write. Call this under the lock, so that no write slips through.
    #[inline]
    fn accepts_writes(&self) -> bool {
        !self.is_closed() && !self.inner.refuses_writes.load(Ordering::SeqCst)
    }
}
