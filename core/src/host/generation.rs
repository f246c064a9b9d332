//! New generations of the host's own participant, and the resolution of id conflicts.
//!
//! A host starts a new generation when peers hold a higher version of its map than it does, or when
//! another host has evicted it. The peers then replace their copies with its current map.
//!
//! Two processes with the same id are *twins*. Left alone, they would overtake each other with new
//! generations forever. So new generations use exponential backoff, and a host that is overtaken
//! again after its third attempt yields: it refuses writes until its twin has been silent for a
//! minute. The twin has the higher generation and continues.

use crate::error::Error;
use crate::host::Host;

impl Host {
    /// Starts a new generation, above all that the host has seen for its id, and returns it. The
    /// host keeps its entries and versions.
    ///
    /// This clears [`Error::Conflict`] and [`Error::Left`], so the host can write again. After
    /// [`leave`](Host::leave), it rejoins with an empty map. A conflict also clears automatically
    /// when the other process has been silent for a minute. Call this to skip the wait if you know
    /// that the other process has stopped.
    ///
    /// # Errors
    ///
    /// [`Error::Limit`] if the generations are exhausted, and [`Error::Store`] if the host's file
    /// has failed.
    pub fn renew(&mut self) -> Result<u64, Error> {
        self.identity.renew(&mut self.data.writer())
    }

    /// Whether this process should [`rename`](Host::rename) itself to resolve an id conflict. The
    /// other process in the conflict gets `false`, and keeps the id.
    pub const fn should_rename(&self) -> bool {
        self.identity.should_rename()
    }

    /// Switches to another id and a new generation, and returns the generation. The host keeps its
    /// map, with all versions and deadlines, and its copies of other participants. Readers of the
    /// change feed start over ([`Change::Reset`](crate::Change::Reset)).
    ///
    /// This ends a conflict with another process permanently: the other one keeps the old id. To
    /// other hosts, this host is a new participant. They show its map under the old id too, until
    /// the other process has replaced it.
    ///
    /// # Errors
    ///
    /// [`Error::Conflict`] if a participant with that id is present. [`Error::Limit`] if the id
    /// does not have 1 to 128 bytes, or if the generations are exhausted. [`Error::Store`] if the
    /// host's file has failed or was closed.
    pub fn rename(&mut self, id: &[u8]) -> Result<u64, Error> {
        let generation = self.identity.rename(&mut self.data.writer(), id)?;
        self.pass_on();
        self.messages.on_renamed(&mut self.data);
        Ok(generation)
    }
}
