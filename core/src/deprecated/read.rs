//! The former methods that read a participant by its id.

use alloc::vec::Vec;

use crate::config::millis;
use crate::ground::membership::Status;
use crate::host::Host;
use crate::maps::log::subject::Update;
use crate::persist;
use crate::state::view::View;

/// Defines the methods that [`Host`] and [`View`] have in common.
macro_rules! participant_methods {
    () => {
        /// Returns the newest value of a participant's key.
        #[deprecated(note = "use `participant(id)` and `Participant::get`")]
        pub fn get_from(&self, participant: &[u8], key: &[u8]) -> Option<&[u8]> {
            self.participant(participant)?.get(key)
        }

        /// Returns all stored changes of a participant's key, newest first.
        #[deprecated(note = "use `participant(id)` and `Participant::history`")]
        pub fn history(&self, participant: &[u8], key: &[u8]) -> Vec<Update<'_>> {
            self.participant(participant).map_or_else(Vec::new, |found| found.history(key))
        }

        /// Returns the status of a participant, or `None` if it is unknown.
        #[deprecated(note = "use `participant(id)` and `Participant::status`")]
        pub fn status(&self, participant: &[u8]) -> Option<Status> {
            Some(self.participant(participant)?.status())
        }

        /// Returns the newest value of every key of a participant, sorted by key.
        #[deprecated(note = "use `participant(id)` and `Participant::entries`")]
        pub fn entries(&self, participant: &[u8]) -> Vec<Update<'_>> {
            self.participant(participant).map_or_else(Vec::new, |found| found.entries())
        }

        /// Iterates over all stored changes of a participant, in version order.
        #[deprecated(note = "use `participant(id)` and `Participant::updates`")]
        pub fn updates(&self, participant: &[u8]) -> impl Iterator<Item = Update<'_>> {
            self.participant(participant).into_iter().flat_map(|found| found.updates())
        }

        /// Returns the version that the copy of a participant has reached.
        #[deprecated(note = "use `participant(id)` and `Participant::max_version`")]
        pub fn max_version(&self, participant: &[u8]) -> Option<u64> {
            Some(self.participant(participant)?.max_version())
        }

        /// Returns the generation of a participant.
        #[deprecated(note = "use `participant(id)` and `Participant::generation`")]
        pub fn generation_of(&self, participant: &[u8]) -> Option<u64> {
            Some(self.participant(participant)?.generation())
        }

        /// Returns the version up to which the copy of a participant is compacted.
        #[deprecated(note = "use `participant(id)` and `Participant::gc_version`")]
        pub fn gc_version(&self, participant: &[u8]) -> Option<u64> {
            Some(self.participant(participant)?.gc_version())
        }

        /// Returns the number of keys of a participant, or 0 if it is unknown.
        #[deprecated(note = "use `participant(id)` and `Participant::len`")]
        pub fn len(&self, participant: &[u8]) -> usize {
            self.participant(participant).map_or(0, |found| found.len())
        }

        /// Returns the milliseconds since a participant's last sign of life.
        #[deprecated(note = "use `participant(id)` and `Participant::last_heard`")]
        pub fn last_heard(&self, participant: &[u8]) -> Option<u64> {
            self.participant(participant)?.last_heard().map(millis)
        }

        /// Returns the milliseconds since the copy of a participant was complete.
        #[deprecated(note = "use `participant(id)` and `Participant::staleness`")]
        pub fn staleness(&self, participant: &[u8]) -> Option<u64> {
            self.participant(participant)?.staleness().map(millis)
        }
    };
}

impl Host {
    participant_methods!();

    /// Returns the sorted ids of the participants with the given status, or of all with `None`.
    #[deprecated(note = "use `view().participants()`")]
    pub fn participants(&self, status: Option<Status>) -> Vec<&[u8]> {
        let all = self.view().participants().into_iter();
        let selected = all.filter(|found| status.is_none_or(|status| found.status() == status));
        selected.map(|found| found.id()).collect()
    }

    /// The number of departed participants that the host has forgotten.
    #[deprecated(note = "use `view().forgotten()`")]
    pub const fn forgotten(&self) -> u64 {
        self.view().forgotten()
    }

    /// The host's clock in milliseconds, or `None` before the first [`tick`](Host::tick).
    #[deprecated(note = "use `view().now()`")]
    pub fn now_ms(&self) -> Option<u64> {
        self.view().env.now_ms()
    }
}

impl View {
    participant_methods!();

    /// The number of participants and shared keys that the host knows.
    #[deprecated(note = "use `held_count`")]
    pub const fn total(&self) -> usize {
        self.held_count()
    }

    /// Serializes the view like [`Host::snapshot`]. If the host has a store, the view must come
    /// from `persist::stored_view`.
    #[deprecated(note = "use `Host::snapshot`, or `persist::snapshot`")]
    pub fn snapshot(&self) -> Vec<u8> {
        persist::snapshot(self)
    }
}
