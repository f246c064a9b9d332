//! The interface of the crate `plasmid-shared`, over the thread-safe [`crate::Host`].

use std::panic::resume_unwind;
use std::time::Duration;

use plasmid_core::{Host, Turns, View, persist};

use crate::deprecated::store::{DurableState, StoreError};
use crate::error::Error;
use crate::process::was_forked;
use crate::sys::forks;

/// The reason why a call on a [`SharedHost`] failed.
#[deprecated(note = "use `plasmid::Error`")]
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SharedError {
    /// [`Error::Panicked`].
    Broken,
    /// The host's file has failed, or the host was closed or inherited through a fork.
    Store(StoreError),
}

impl From<Error> for SharedError {
    fn from(error: Error) -> Self {
        match error {
            Error::Panicked => SharedError::Broken,
            other => SharedError::Store(other.into()),
        }
    }
}

/// The result of a call on a [`SharedHost`].
#[deprecated(note = "use `Result<T, plasmid::Error>`")]
pub type Outcome<T> = Result<T, SharedError>;

/// A host that several threads use.
#[deprecated(note = "use `plasmid::Host`")]
#[derive(Debug)]
pub struct SharedHost {
    host: crate::host::Host,
    waits: bool,
}

impl SharedHost {
    /// Shares an in-memory host.
    pub fn new(host: Host) -> Self {
        SharedHost { host: host.into(), waits: false }
    }

    /// Shares a host together with its file.
    pub fn durable(host: Host, state: DurableState) -> Self {
        SharedHost { waits: !state.is_relaxed(), host: state.share(host) }
    }

    /// Whether a change waits for the disk.
    pub const fn waits(&self) -> bool {
        self.waits
    }

    /// Runs `work` with read access to the host.
    ///
    /// # Errors
    ///
    /// The errors of [`crate::Host::read`].
    pub fn read<R>(&self, work: impl FnOnce(&Host) -> R) -> Outcome<R> {
        Ok(self.host.read(work)?)
    }

    /// Like [`read`](SharedHost::read), but returns `Ok(Err(work))` instead of blocking.
    ///
    /// # Errors
    ///
    /// The errors of [`crate::Host::read`].
    pub fn try_read<R, W: FnOnce(&Host) -> R>(&self, work: W) -> Outcome<Result<R, W>> {
        Ok(self.host.try_read(work)?)
    }

    /// Runs `work` with exclusive access to the host, and stores nothing.
    ///
    /// # Errors
    ///
    /// The errors of [`crate::Host::read`].
    pub fn write<R>(&self, work: impl FnOnce(&mut Host) -> R) -> Outcome<R> {
        Ok(self.host.lock().write(work)?)
    }

    /// Like [`write`](SharedHost::write), but returns `Ok(Err(work))` instead of blocking.
    ///
    /// # Errors
    ///
    /// The errors of [`crate::Host::read`].
    pub fn try_write<R, W: FnOnce(&mut Host) -> R>(&self, work: W) -> Outcome<Result<R, W>> {
        Ok(self.host.lock().try_write(|_| true, work)?)
    }

    /// Runs `work` on a view of the current state, without blocking other threads.
    ///
    /// # Errors
    ///
    /// The errors of [`crate::Host::view`].
    pub fn view<R>(&self, work: impl FnOnce(&View) -> R) -> Outcome<R> {
        Ok(work(&self.host.read(persist::stored_view)?))
    }

    /// Runs `work` with exclusive access to the host, and stores its changes.
    ///
    /// # Errors
    ///
    /// The errors of [`crate::Host::change`].
    pub fn change<R>(&self, work: impl FnOnce(&mut Host) -> R) -> Outcome<R> {
        Ok(self.host.change(work)?)
    }

    /// Like [`change`](SharedHost::change), but returns `Ok(Err(work))` instead of blocking.
    ///
    /// # Errors
    ///
    /// The errors of [`crate::Host::change`].
    pub fn try_change<R, W: FnOnce(&mut Host) -> R>(&self, work: W) -> Outcome<Result<R, W>> {
        Ok(self.host.try_change(work)?)
    }

    /// Sets the host's clock to `now_ms` milliseconds since 1970, and does periodic maintenance.
    ///
    /// # Errors
    ///
    /// The errors of [`crate::Host::tick_at`].
    pub fn tick(&self, now_ms: u64) -> Outcome<()> {
        Ok(self.host.tick_at(Duration::from_millis(now_ms))?)
    }

    /// Closes the host and its file. Reading still works.
    ///
    /// # Errors
    ///
    /// The errors of [`crate::Host::close`].
    pub fn close(&self) -> Outcome<()> {
        Ok(self.host.close()?)
    }

    /// Runs `work`, which locks the host for each turn, and then stores its changes. If another
    /// thread panics meanwhile, the next turn unwinds too.
    ///
    /// # Errors
    ///
    /// The errors of [`crate::Host::change`].
    pub fn in_turns<R>(&self, work: impl FnOnce(&mut InTurns<'_>) -> R) -> Outcome<R> {
        self.host.check_open()?;
        // This fails if an earlier call has panicked.
        self.host.read(|_| ())?;
        let mut turns = InTurns { host: &self.host, has_written: false };
        let result = work(&mut turns);
        turns.store()?;
        Ok(result)
    }
}

/// Access to a [`SharedHost`] during [`in_turns`](SharedHost::in_turns).
#[deprecated(note = "call the methods of `plasmid::Host` directly")]
#[derive(Debug)]
pub struct InTurns<'a> {
    host: &'a crate::host::Host,
    /// Whether a turn has queued a change that is not stored yet.
    has_written: bool,
}

impl InTurns<'_> {
    fn store(&mut self) -> Result<(), Error> {
        if self.has_written {
            self.host.change(|_| ())?;
            self.has_written = false;
        }
        Ok(())
    }
}

impl Turns for InTurns<'_> {
    fn turn<R>(&mut self, work: impl FnOnce(&mut Host) -> R) -> R {
        let result = self.host.lock().write(|host| {
            let before = persist::made(host);
            let result = work(host);
            self.has_written |= persist::made(host) > before;
            result
        });
        // The signature has no room for an error.
        result.unwrap_or_else(|error| resume_unwind(Box::new(SharedError::from(error))))
    }

    fn settle(&mut self) {
        // After an error, `has_written` stays set, so `in_turns` tries again and reports it.
        let _ = self.store();
    }
}

/// Identifies a process among those that it was forked from.
#[deprecated(note = "use `plasmid::was_forked`: a `plasmid::Host` then detects the fork")]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Process(u64);

impl Process {
    /// The current process.
    pub fn this() -> Self {
        Process(forks())
    }

    /// Calls [`crate::was_forked`].
    pub fn was_forked() {
        was_forked();
    }
}
