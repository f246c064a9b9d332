//! The checksums of recently sent versions of the host's own map, used to verify the copies that
//! peers hold.

use crate::maps::log::checksum::Checksum;

/// The number of versions to remember. One is not enough: if the host writes continuously, the
/// copies of its peers lag several rounds behind.
const CAPACITY: usize = 32;

/// A ring buffer of the most recently sent versions of the host's own map, each with its checksum
/// if known.
#[derive(Debug, Default)]
pub(crate) struct SentVersions {
    maps: [(u64, Option<Checksum>); CAPACITY],
    next: usize,
}

impl SentVersions {
    /// Records that the map was sent in `version`.
    pub(crate) fn add(&mut self, version: u64, checksum: Option<Checksum>) {
        if self.maps.iter().all(|sent| sent.0 != version) {
            self.maps[self.next] = (version, checksum);
            self.next = (self.next + 1) % CAPACITY;
        }
    }

    /// The highest version sent, or 0 if none was sent.
    pub(crate) fn version(&self) -> u64 {
        self.maps.iter().map(|sent| sent.0).max().unwrap_or(0)
    }

    /// Returns the checksum of the map at `version`, if it is still in the buffer.
    pub(crate) fn checksum(&self, version: u64) -> Option<Checksum> {
        self.maps.iter().find(|sent| sent.0 == version)?.1
    }
}
