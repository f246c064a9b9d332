//! Read access to one participant.

use alloc::vec::Vec;
use core::fmt;
use core::time::Duration;

use crate::ground::membership::{MemberState, Status};
use crate::maps::copy::Replica;
use crate::maps::expiry::Deadlines;
use crate::maps::log::index::KeyHasher;
use crate::maps::log::subject::Update;

/// A read-only handle to a host's copy of one participant, returned by
/// [`View::participant`](crate::View::participant).
#[derive(Clone, Copy)]
pub struct Participant<'a> {
    pub(crate) copy: &'a Replica,
    pub(crate) hasher: &'a KeyHasher,
    /// The host's clock, if it has one.
    pub(crate) now_ms: Option<u64>,
    pub(crate) is_own: bool,
    /// Set if the map has values with a TTL.
    pub(crate) deadlines: Option<Deadlines<'a>>,
}

impl<'a> Participant<'a> {
    /// The id of the participant.
    pub fn id(&self) -> &'a [u8] {
        &self.copy.id
    }

    /// Whether the participant is present, has left, or was evicted.
    pub const fn status(&self) -> Status {
        self.copy.status
    }

    /// The same as [`status`](Self::status), under the name that all language bindings use.
    pub const fn presence(&self) -> Status {
        self.status()
    }

    /// The generation of the participant.
    pub const fn generation(&self) -> u64 {
        self.copy.generation
    }

    /// The version that this copy has reached. 0 if the participant has not written anything, or
    /// was evicted.
    pub fn max_version(&self) -> u64 {
        if self.copy.status == Status::Evicted { 0 } else { self.copy.max_version }
    }

    /// The version up to which this copy is compacted: it holds no replaced values and no
    /// tombstones up to here.
    pub const fn gc_version(&self) -> u64 {
        self.copy.gc_version
    }

    /// The same as [`gc_version`](Self::gc_version), under the name that all language bindings use.
    pub const fn compacted_version(&self) -> u64 {
        self.gc_version()
    }

    /// Returns the newest value of a key.
    pub fn get(&self, key: &[u8]) -> Option<&'a [u8]> {
        let update = self.copy.log.get(key, self.hasher)?;
        if self.deadlines.is_some_and(|all| all.has_expired(update.version)) {
            return None;
        }
        update.value
    }

    /// Returns all stored changes of a key, newest first.
    ///
    /// A host that keeps no history forwards only the newest value. So the history of another
    /// participant can be incomplete.
    pub fn history(&self, key: &[u8]) -> Vec<Update<'a>> {
        self.copy.log.history(key, self.hasher)
    }

    /// The newest value of every key that has one, sorted by key.
    pub fn entries(&self) -> Vec<Update<'a>> {
        let mut entries = self.copy.log.newest();
        if let Some(deadlines) = self.deadlines {
            entries.retain(|entry| !deadlines.has_expired(entry.version));
        }
        entries
    }

    /// Iterates over all stored changes in version order. The changes of a batch have the same
    /// version.
    pub fn updates(&self) -> impl Iterator<Item = Update<'a>> + use<'a> {
        self.copy.log.updates()
    }

    /// The number of keys that have a value.
    pub fn len(&self) -> usize {
        self.copy.log.keys().saturating_sub(self.deadlines.map_or(0, |all| all.expired()))
    }

    /// Whether no key has a value.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The participant's newest card, the small text that it publishes beside its map
    /// ([`Host::set_card`](crate::Host::set_card)). `None` if it has never written one.
    pub fn card(&self) -> Option<&'a [u8]> {
        self.copy.log.card(self.hasher)
    }

    /// The version of plasmid in the line `version` of the card. It has only ASCII letters, digits
    /// and `.+-`, so it is safe to print. `None` if the card has no such line.
    pub fn library_version(&self) -> Option<&'a str> {
        const MAX_BYTES: usize = 64;
        let mut lines = self.card()?.split(|byte| *byte == b'\n');
        let version = lines.find_map(|line| line.strip_prefix(b"version "))?;
        let is_valid = (1..=MAX_BYTES).contains(&version.len())
            && version.iter().all(|byte| byte.is_ascii_alphanumeric() || b".+-".contains(byte));
        if is_valid { core::str::from_utf8(version).ok() } else { None }
    }

    /// The liveness of the participant, as last set by [`Host::mark`](crate::Host::mark).
    pub fn member_state(&self) -> MemberState {
        self.copy.extras.member_state
    }

    /// The time since the participant's last known sign of life: a message that it sent to this
    /// host, or one that another host has reported. 0 for the host itself. `None` if there was no
    /// sign of life, or if the host has no clock ([`Host::tick`](crate::Host::tick)).
    ///
    /// Reports take several rounds to spread. In a cluster of N hosts, a live participant can
    /// appear silent for up to N/2 rounds.
    pub fn last_heard(&self) -> Option<Duration> {
        self.since(self.copy.extras.evidence.as_ref().and_then(|evidence| evidence.heard_at))
    }

    /// The time since this copy was last known to be complete. Only changes made since then can be
    /// missing. 0 for the host itself. `None` if the copy was never known to be complete, or if the
    /// host has no clock ([`Host::tick`](crate::Host::tick)).
    pub fn staleness(&self) -> Option<Duration> {
        let evidence = self.copy.extras.evidence.as_ref();
        self.since(evidence.and_then(|evidence| evidence.complete_at(self.copy.max_version)))
    }

    fn since(&self, at: Option<u64>) -> Option<Duration> {
        let now = self.now_ms?;
        let at = if self.is_own { now } else { at? };
        Some(Duration::from_millis(now.saturating_sub(at)))
    }
}

impl fmt::Debug for Participant<'_> {
    /// Shows a summary only, because the state can be large.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Participant")
            .field("id", &format_args!("{}", self.id().escape_ascii()))
            .field("status", &self.status())
            .field("generation", &self.generation())
            .field("max_version", &self.max_version())
            .finish_non_exhaustive()
    }
}
