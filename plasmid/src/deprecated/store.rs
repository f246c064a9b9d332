//! The interface of the crate `plasmid-store`, over the store that [`crate::Host::open`] uses.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::Path;
use std::{fmt, io, mem};

use plasmid_core::{Config, Host, Turns};

use crate::error::{Error, FileError};
use crate::lock::Lock;
use crate::process::new_process;
use crate::store::committer::Committer;
#[deprecated(note = "use the item of the same name in `plasmid`")]
pub use crate::store::disk::{Disk, FileDisk};
use crate::store::durable_state::{self, Location};
use crate::store::open_store::Store;

/// The open file of a core host that the program owns.
///
/// Each call takes one turn, so a host behind a lock stays locked while the disk works.
#[deprecated(note = "use `plasmid::Host::open` with a `plasmid::DurableState`")]
#[derive(Debug)]
pub struct DurableState {
    store: Store,
    /// The store reaches its host through this lock. The program's host is in it during a call, and
    /// an empty placeholder between calls.
    slot: Lock,
    failure: Option<StoreError>,
    is_relaxed: bool,
}

impl DurableState {
    /// Opens or creates the file at `path`, and returns the host that it holds. The generation,
    /// nonce and seed come from [`new_process`].
    ///
    /// # Errors
    ///
    /// The errors of [`crate::Host::open`].
    pub fn open(
        path: &Path,
        id: &[u8],
        config: Config,
        is_relaxed: bool,
    ) -> Result<(Host, DurableState), StoreError> {
        DurableState::open_on(Box::new(FileDisk::open(path)?), id, config, is_relaxed)
    }

    /// Like [`open`](DurableState::open), on a custom disk.
    ///
    /// # Errors
    ///
    /// Same as [`open`](DurableState::open).
    pub fn open_on(
        disk: Box<dyn Disk>,
        id: &[u8],
        config: Config,
        is_relaxed: bool,
    ) -> Result<(Host, DurableState), StoreError> {
        let options = durable_state::DurableState::at(Location::Disk(disk));
        let options = if is_relaxed { options.relaxed() } else { options };
        let process = new_process()?;
        let mut host = Host::new(id, process, Config::default())?;
        let (slot, store) = Store::open(id, process, config, options)?;
        swap(&slot, &mut host)?;
        Ok((host, DurableState { store, slot, failure: None, is_relaxed }))
    }

    /// The error that permanently disabled the file, if any.
    pub fn failure(&self) -> Option<&StoreError> {
        self.failure.as_ref()
    }

    /// Whether changes are visible before they are durable.
    pub const fn is_relaxed(&self) -> bool {
        self.is_relaxed
    }

    /// Stores the host's pending changes, which makes them visible. The changes of a relaxed host
    /// are durable after the next [`upkeep`](DurableState::upkeep).
    ///
    /// # Errors
    ///
    /// The first error is permanent: every later call returns it too.
    pub fn commit(&mut self, host: &mut impl Turns) -> Result<(), StoreError> {
        self.run(host, Store::commit)
    }

    /// Makes all changes durable, and stores the copies of other participants every few seconds.
    /// Call this after each tick.
    ///
    /// # Errors
    ///
    /// Same as [`commit`](DurableState::commit).
    pub fn upkeep(&mut self, host: &mut impl Turns) -> Result<(), StoreError> {
        self.run(host, Store::maintain)
    }

    /// Stores everything and closes the file. The host then refuses writes.
    ///
    /// # Errors
    ///
    /// Same as [`commit`](DurableState::commit).
    pub fn close(&mut self, host: &mut impl Turns) -> Result<(), StoreError> {
        self.run(host, Store::close)
    }

    /// Lends the program's host to the store for `work`.
    fn run(
        &mut self,
        host: &mut impl Turns,
        work: fn(&mut Store, &Lock) -> Result<(), Error>,
    ) -> Result<(), StoreError> {
        let result = host.turn(|host| {
            swap(&self.slot, host)?;
            // The program gets its host back even if its disk panics.
            let result = catch_unwind(AssertUnwindSafe(|| work(&mut self.store, &self.slot)));
            // This interface promises that the first error is permanent, even a shortage.
            if let Some(error) = self.store.failure().cloned() {
                self.store.disable(&self.slot, error);
            }
            swap(&self.slot, host)?;
            result.unwrap_or_else(|panic| resume_unwind(panic))
        });
        self.failure = self.store.failure().cloned().map(StoreError::from);
        Ok(result?)
    }

    /// Joins the file and its host into a thread-safe host.
    pub(super) fn share(self, host: Host) -> crate::host::Host {
        let committer = Committer::new(self.store);
        crate::host::Host::from_parts(Lock::new(host), Some(committer), self.is_relaxed)
    }
}

fn swap(slot: &Lock, host: &mut Host) -> Result<(), Error> {
    slot.write(|other| mem::swap(other, host))
}

/// The reason why a host's file cannot be used.
#[deprecated(note = "use `plasmid::Error` and `plasmid::FileError`")]
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum StoreError {
    /// [`FileError::Io`], or another failure of the operating system.
    Io {
        /// The operation that failed.
        doing: &'static str,
        /// The kind of I/O error.
        kind: io::ErrorKind,
        /// A human-readable description.
        text: String,
    },
    /// [`FileError::InUse`].
    InUse,
    /// [`Error::Forked`].
    Inherited,
    /// [`Error::Closed`].
    Closed,
    /// [`FileError::NotAState`].
    NotAState,
    /// [`FileError::Newer`].
    Newer {
        /// The version of the file's format.
        format: u32,
    },
    /// [`FileError::Damaged`].
    Damaged {
        /// The offset at which the invalid data starts.
        at: u64,
    },
    /// [`Error::Host`], [`FileError::Foreign`] or [`FileError::Malformed`].
    Host(plasmid_core::Error),
}

impl From<plasmid_core::Error> for StoreError {
    fn from(error: plasmid_core::Error) -> Self {
        StoreError::Host(error)
    }
}

impl From<Error> for StoreError {
    fn from(error: Error) -> Self {
        match error {
            Error::Host(error) => StoreError::Host(error),
            Error::Forked => StoreError::Inherited,
            Error::Closed => StoreError::Closed,
            Error::File { error, .. } => match error {
                FileError::Io { doing, kind, text, .. } => StoreError::Io { doing, kind, text },
                FileError::InUse => StoreError::InUse,
                FileError::NotAState => StoreError::NotAState,
                FileError::Newer { format } => StoreError::Newer { format },
                FileError::Damaged { at } => StoreError::Damaged { at },
                FileError::Foreign => plasmid_core::Error::Foreign.into(),
                FileError::Malformed(rule) => plasmid_core::Error::Malformed(rule).into(),
            },
            other => {
                StoreError::Io { doing: "use", kind: io::ErrorKind::Other, text: other.to_string() }
            }
        }
    }
}

impl fmt::Display for StoreError {
    /// Shows the text of the corresponding [`Error`].
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let error = match self.clone() {
            StoreError::Io { doing, kind, text } => FileError::Io { doing, kind, code: None, text },
            StoreError::InUse => FileError::InUse,
            StoreError::NotAState => FileError::NotAState,
            StoreError::Newer { format } => FileError::Newer { format },
            StoreError::Damaged { at } => FileError::Damaged { at },
            StoreError::Host(plasmid_core::Error::Foreign) => FileError::Foreign,
            StoreError::Host(error) => return error.fmt(f),
            StoreError::Inherited => return Error::Forked.fmt(f),
            StoreError::Closed => return Error::Closed.fmt(f),
        };
        Error::file(None, error).fmt(f)
    }
}

impl std::error::Error for StoreError {}
