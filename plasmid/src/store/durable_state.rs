//! The storage options of a durable host.

use std::path::PathBuf;

use plasmid_core::Process;
use plasmid_core::persist::Durability;

use crate::error::Error;
use crate::store::disk::{Disk, FileDisk};

/// The file in which a host keeps its map and its copies of other participants. Pass it to
/// [`Host::open`].
///
/// By default, a change is on disk before the write returns and before readers or peers see it. A
/// crash therefore never loses a visible change. Concurrent writes share one fsync.
///
/// [`Host::open`]: crate::Host::open
#[derive(Debug)]
pub struct DurableState {
    pub(crate) location: Location,
    pub(crate) durability: Durability,
    pub(crate) process: Option<Process>,
    /// Whether the id stored in the file overrides the id that the caller passes.
    pub(crate) keeps_id: bool,
}

#[derive(Debug)]
pub(crate) enum Location {
    Path(PathBuf),
    Disk(Box<dyn Disk>),
}

impl DurableState {
    /// Stores the host in the file at `path`, which is created if necessary. A lock file in the
    /// same directory ensures that only one host uses it at a time.
    ///
    /// The file can also be a [`snapshot`](crate::Host::snapshot).
    pub fn new(path: impl Into<PathBuf>) -> Self {
        DurableState::at(Location::Path(path.into()))
    }

    /// Stores the host on a custom [`Disk`].
    pub fn on(disk: impl Disk + 'static) -> Self {
        DurableState::at(Location::Disk(Box::new(disk)))
    }

    pub(crate) const fn at(location: Location) -> Self {
        DurableState { location, durability: Durability::Full, process: None, keeps_id: false }
    }

    /// Makes writes return without waiting for the disk. Changes are visible immediately, and
    /// durable after the next [`tick`](crate::Host::tick).
    ///
    /// A crash can lose the last changes. The host then starts a new generation, so that its peers
    /// replace their copies.
    #[must_use]
    pub fn relaxed(self) -> Self {
        DurableState { durability: Durability::Relaxed, ..self }
    }

    /// Uses the given generation, nonce and seed instead of calling
    /// [`new_process`](crate::new_process).
    #[must_use]
    pub fn with_process(self, process: Process) -> Self {
        DurableState { process: Some(process), ..self }
    }
}

impl Location {
    pub(crate) fn open(self) -> Result<Box<dyn Disk>, Error> {
        match self {
            Location::Path(path) => Ok(Box::new(FileDisk::open(&path)?)),
            Location::Disk(disk) => Ok(disk),
        }
    }
}
