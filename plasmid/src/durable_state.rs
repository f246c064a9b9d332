//! The place where a host keeps its map, so that the map outlives the process.

use std::path::PathBuf;

use plasmid_core::Process;
use plasmid_core::persist::Durability;

use crate::disk::{Disk, FileDisk};
use crate::error::Error;

/// The file in which a host keeps its map and its copies of other participants. [`Host::open`]
/// takes it.
///
/// When a write returns, the change is on the disk. Only then do readers and peers see it. So no
/// change that anybody has seen is ever lost. Writes of several threads share one write to the
/// disk.
///
/// [`Host::open`]: crate::Host::open
#[derive(Debug)]
pub struct DurableState {
    pub(crate) location: Location,
    pub(crate) durability: Durability,
    pub(crate) process: Option<Process>,
    /// Whether a host in the file keeps its id, even if the program names another one.
    pub(crate) keeps_id: bool,
}

#[derive(Debug)]
pub(crate) enum Location {
    Path(PathBuf),
    Disk(Box<dyn Disk>),
}

impl DurableState {
    /// Keep the host in the file at `path`. If there is no file, the host makes one. Beside it, the
    /// host makes a lock file, so that only one host at a time uses the state.
    ///
    /// The file can also be a [`snapshot`](crate::Host::snapshot).
    pub fn new(path: impl Into<PathBuf>) -> Self {
        DurableState::at(Location::Path(path.into()))
    }

    /// Keep the host on a disk that the program provides.
    pub fn on(disk: impl Disk + 'static) -> Self {
        DurableState::at(Location::Disk(Box::new(disk)))
    }

    const fn at(location: Location) -> Self {
        DurableState { location, durability: Durability::Full, process: None, keeps_id: false }
    }

    /// Do not wait for the disk: changes are visible at once, and on the disk after the next
    /// [`tick`](crate::Host::tick).
    ///
    /// A crash can lose the last changes. The host then starts a new generation, so that its peers
    /// replace their copies.
    #[must_use]
    pub fn relaxed(self) -> Self {
        DurableState { durability: Durability::Relaxed, ..self }
    }

    /// Use these numbers instead of new ones from the system.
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
