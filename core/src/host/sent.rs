//! The versions in which the host has sent its own map, so that it can check the copies of its
//! peers.

use crate::log::checksum::Checksum;

/// The number of versions that a host remembers. While it writes in every round, the copies of its
/// peers are some rounds behind.
const CAPACITY: usize = 32;

/// The last versions of the host's own map that were sent, with their checksums if they were known.
#[derive(Debug, Default)]
pub(crate) struct SentVersions {
    maps: [(u64, Option<Checksum>); CAPACITY],
    next: usize,
}

impl SentVersions {
    /// Record that the map was sent in `version`.
    pub(crate) fn add(&mut self, version: u64, checksum: Option<Checksum>) {
        if self.maps.iter().all(|sent| sent.0 != version) {
            self.maps[self.next] = (version, checksum);
            self.next = (self.next + 1) % CAPACITY;
        }
    }

    /// The greatest version that was sent. 0: none was.
    pub(crate) fn version(&self) -> u64 {
        self.maps.iter().map(|sent| sent.0).max().unwrap_or(0)
    }

    /// The checksum of the map in `version`, if that version was sent a short time ago.
    pub(crate) fn checksum(&self, version: u64) -> Option<Checksum> {
        self.maps.iter().find(|sent| sent.0 == version)?.1
    }
}
