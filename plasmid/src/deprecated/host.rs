//! The former methods of `Host` that return no borrowed value, so that they work behind a lock.

use plasmid_core::Status;

use crate::error::Error;
use crate::host::Host;

/// These methods have the signatures of the first release. Those that return no `Result` panic
/// where [`read`](Host::read) fails: after an earlier panic, or after a fork during a write.
impl Host {
    /// Returns the status of a participant, or `None` if it is unknown.
    #[deprecated(note = "use `view` and `Participant::status`")]
    pub fn status(&self, participant: &[u8]) -> Option<Status> {
        self.read_or_panic(|host| host.status(participant))
    }

    /// Returns the version that the copy of a participant has reached.
    #[deprecated(note = "use `view` and `Participant::max_version`")]
    pub fn max_version(&self, participant: &[u8]) -> Option<u64> {
        self.read_or_panic(|host| host.max_version(participant))
    }

    /// Returns the generation of a participant.
    #[deprecated(note = "use `view` and `Participant::generation`")]
    pub fn generation_of(&self, participant: &[u8]) -> Option<u64> {
        self.read_or_panic(|host| host.generation_of(participant))
    }

    /// Returns the version up to which the copy of a participant is compacted.
    #[deprecated(note = "use `view` and `Participant::gc_version`")]
    pub fn gc_version(&self, participant: &[u8]) -> Option<u64> {
        self.read_or_panic(|host| host.gc_version(participant))
    }

    /// Returns the number of keys of a participant, or 0 if it is unknown.
    #[deprecated(note = "use `view` and `Participant::len`")]
    pub fn len(&self, participant: &[u8]) -> usize {
        self.read_or_panic(|host| host.len(participant))
    }

    /// Returns the milliseconds since a participant's last sign of life.
    #[deprecated(note = "use `view` and `Participant::last_heard`")]
    pub fn last_heard(&self, participant: &[u8]) -> Option<u64> {
        self.read_or_panic(|host| host.last_heard(participant))
    }

    /// Returns the milliseconds since the copy of a participant was complete.
    #[deprecated(note = "use `view` and `Participant::staleness`")]
    pub fn staleness(&self, participant: &[u8]) -> Option<u64> {
        self.read_or_panic(|host| host.staleness(participant))
    }

    /// Returns the version of this host's map that `peer` has acknowledged.
    #[deprecated(note = "use `read(|host| host.acked_version(peer))`")]
    pub fn acked_version(&self, peer: &[u8]) -> Option<u64> {
        self.read_or_panic(|host| host.acked_version(peer))
    }

    /// The generation of the host's own participant.
    #[deprecated(note = "use `read(|host| host.generation())`")]
    pub fn generation(&self) -> u64 {
        self.read_or_panic(plasmid_core::Host::generation)
    }

    /// The number of messages that revealed another process with this host's id.
    #[deprecated(note = "use `read(|host| host.conflicts())`")]
    pub fn conflicts(&self) -> u64 {
        self.read_or_panic(plasmid_core::Host::conflicts)
    }

    /// The number of times that the host could not apply new updates of some participant.
    #[deprecated(note = "use `read(|host| host.skipped())`")]
    pub fn skipped(&self) -> u64 {
        self.read_or_panic(plasmid_core::Host::skipped)
    }

    /// The budget that the last answer would have needed for its largest update.
    #[deprecated(note = "use `read(|host| host.room_needed())`")]
    pub fn room_needed(&self) -> usize {
        self.read_or_panic(plasmid_core::Host::room_needed)
    }

    /// The number of departed participants that the host has forgotten.
    #[deprecated(note = "use `view` and `View::forgotten`")]
    pub fn forgotten(&self) -> u64 {
        self.read_or_panic(plasmid_core::Host::forgotten)
    }

    /// The host's clock in milliseconds, or `None` before the first [`tick`](Host::tick).
    #[deprecated(note = "use `view` and `View::now`")]
    pub fn now_ms(&self) -> Option<u64> {
        self.read_or_panic(plasmid_core::Host::now_ms)
    }

    /// Compacts the host's own map, like [`plasmid_core::Host::compact`].
    ///
    /// # Errors
    ///
    /// Same as [`set`](Host::set).
    #[deprecated(note = "use `change(|host| host.compact(up_to))`")]
    pub fn compact(&self, up_to: Option<u64>) -> Result<u64, Error> {
        Ok(self.change(|host| host.compact(up_to))??)
    }

    fn read_or_panic<R>(&self, work: impl FnOnce(&plasmid_core::Host) -> R) -> R {
        self.read(work).unwrap_or_else(|error| panic!("{error}"))
    }
}
