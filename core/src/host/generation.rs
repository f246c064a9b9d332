//! New generations of the host's own participant, and the resolution of id conflicts.
//!
//! A host starts a new generation when peers hold a higher version of its map than it does, or when
//! another host has evicted it. The peers then replace their copies with its current map.
//!
//! Two processes with the same id are *twins*. Left alone, they would overtake each other with new
//! generations forever. So new generations use exponential backoff, and a host that is overtaken
//! again after its third attempt yields: it refuses writes until its twin has been silent for a
//! minute. The twin has the higher generation and continues.

use crate::error::{Error, Limit};
use crate::host::{Host, Identity, RenewalReason};
use crate::maps::change::OwnChange;
use crate::maps::former::SILENCE_MS;
use crate::maps::sent::SentVersions;
use crate::maps::status::Status;
use crate::wire::bounds::{MAX_GENERATION, MAX_ID_BYTES};
use crate::wire::short::short_id;

/// The backoff after the first new generation caused by a twin. It doubles with each further
/// attempt.
const TWIN_BACKOFF_MS: u64 = 2_000;

/// If a twin's generation is ahead by less than this, the twin is assumed to have overtaken this
/// host deliberately. The initial generations of two processes are further apart, unless the
/// processes start within a few milliseconds.
const MAX_OVERTAKE_GAP: u64 = 1 << 18;

/// The number of consecutive new generations after which the host yields to its twin.
const MAX_ATTEMPTS: u32 = 3;

/// The minimum time between new generations caused by evictions or wrong copies. It is shorter than
/// the time for which peers still show an evicted participant's map, so the map does not disappear.
const BAD_COPIES_BACKOFF_MS: u64 = SILENCE_MS / 2;

impl Host {
    /// Handles the eviction of this host in `generation`. A present host returns in a new
    /// generation. A host that had left accepts the eviction.
    pub(super) fn handle_own_eviction(&mut self, generation: u64) {
        if self.own().status == Status::Left {
            self.change_own(&OwnChange::Membership {
                generation,
                status: Status::Evicted,
                leave_entry: None,
            });
        }
        self.request_renewal();
    }

    /// Schedules a new generation, so that peers replace their copies of this host's map.
    pub(super) fn request_renewal(&mut self) {
        self.identity.pending_renewal =
            self.identity.pending_renewal.max(Some(RenewalReason::BadCopies));
    }

    /// Records that another process writes, or wrote, under this host's id, and schedules a new
    /// generation.
    pub(super) fn conflict(&mut self) {
        let generation = self.own().generation;
        let (now, identity) = (self.state.elapsed_ms, &mut self.identity);
        identity.conflicts += 1;
        if now - identity.twin_at >= SILENCE_MS {
            identity.attempts = 0;
        }
        if identity.attempts == 0 {
            let ahead = identity.seen.0.saturating_sub(generation);
            identity.is_second = (1..MAX_OVERTAKE_GAP).contains(&ahead);
        }
        identity.twin_at = now;
        identity.pending_renewal = Some(RenewalReason::Overtaken);
        // Stop checking for an outdated file: the new generation resolves that case too.
        identity.taken_over = None;
        self.state.note_conflict();
    }

    /// Handles a report that a process with this host's id was alive `age_ms` ago. It counts only
    /// if `generation` matches the low 16 bits of a twin that is ahead of this host.
    pub(super) fn note_twin_alive(&mut self, generation: u16, age_ms: u64) {
        let seen = self.identity.seen.0;
        if seen > self.own().generation && seen as u16 == generation {
            let at = self.state.elapsed_ms.saturating_sub(age_ms);
            self.identity.twin_at = self.identity.twin_at.max(at);
        }
    }

    /// Starts the pending new generation if its backoff has elapsed. After too many attempts,
    /// yields to the twin instead.
    pub(super) fn renew_if_due(&mut self) {
        let Some(pending_renewal) = self.identity.pending_renewal else {
            return;
        };
        if self.is_read_only() || self.own().status == Status::Evicted {
            return;
        }
        let is_behind = self.identity.seen.0 > self.own().generation;
        let (now, identity) = (self.state.elapsed_ms, &mut self.identity);
        if pending_renewal == RenewalReason::Overtaken
            && identity.attempts >= MAX_ATTEMPTS
            && is_behind
        {
            identity.is_fenced = true;
        }
        let (since, backoff) = match pending_renewal {
            _ if identity.is_fenced => (Some(identity.twin_at), SILENCE_MS),
            RenewalReason::BadCopies => (identity.renewed_at, BAD_COPIES_BACKOFF_MS),
            RenewalReason::Overtaken if identity.attempts == 0 => (None, 0),
            RenewalReason::Overtaken => {
                (identity.renewed_at, TWIN_BACKOFF_MS << (identity.attempts - 1))
            }
        };
        if since.is_some_and(|since| now - since < backoff) {
            return;
        }
        if identity.is_fenced {
            // Keep `attempts` from being reset for another minute, so that the host yields
            // immediately if the twin reappears.
            identity.twin_at = now;
        } else if pending_renewal == RenewalReason::Overtaken {
            identity.attempts += 1;
        }
        // This fails only if a message claimed a generation near the maximum, which does not happen
        // by accident. The host then stops writing.
        let generation = self.next_generation();
        self.identity.is_fenced = generation.is_err();
        if let Ok(generation) = generation {
            (self.identity.pending_renewal, self.identity.renewed_at) = (None, Some(now));
            self.take_generation(generation, self.own().status);
        }
    }

    /// Picks a random generation above all that the host has seen for its id. The nonce is mixed
    /// in, so twins pick different generations even if they have the same seed.
    pub(crate) fn next_generation(&mut self) -> Result<u64, Error> {
        self.generation_above(self.own().generation.max(self.identity.seen.0))
    }

    fn generation_above(&mut self, above: u64) -> Result<u64, Error> {
        let process = short_id(self.state.nonce, self.id()) as u16;
        let generation = above + 1 + u64::from(self.rng.u16(..) ^ process);
        Limit::Generation.check(generation, 0, MAX_GENERATION)?;
        Ok(generation)
    }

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
        if self.is_read_only() {
            return Err(Error::Store);
        }
        let generation = self.next_generation()?;
        let identity = &mut self.identity;
        (identity.pending_renewal, identity.renewed_at, identity.is_fenced) = (None, None, false);
        self.take_generation(generation, Status::Present);
        Ok(generation)
    }

    /// Whether this process should [`rename`](Host::rename) itself to resolve an id conflict. The
    /// other process in the conflict gets `false`, and keeps the id.
    pub const fn should_rename(&self) -> bool {
        self.identity.is_second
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
        Limit::IdBytes.check(id.len() as u64, 1, MAX_ID_BYTES as u64)?;
        if self.is_read_only() {
            return Err(Error::Store);
        }
        let short = self.state.short(id);
        let before = self.state.at(short);
        if before.is_some_and(|copy| copy.status == Status::Present || *copy.id != *id)
            || self.state.shared.get(short).is_some()
        {
            return Err(Error::Conflict);
        }
        let before = before.map_or(0, |copy| copy.generation);
        let generation = self.generation_above(self.own().generation.max(before))?;
        self.identity = Identity { conflicts: self.identity.conflicts, ..Identity::default() };
        self.change_own(&OwnChange::Rename { id, generation });
        if !self.is_searching() {
            // Readers would get them again, from the new id.
            self.delete_messages(u64::MAX);
        }
        Ok(generation)
    }

    /// Switches to `generation` and `status`. The nonces of earlier processes are dropped, because
    /// their delayed messages now have an older generation and cannot cause a conflict.
    pub(crate) fn take_generation(&mut self, generation: u64, status: Status) {
        self.identity.earlier_nonces.clear();
        self.identity.sent = SentVersions::default();
        self.identity.taken_over = None;
        self.change_own(&OwnChange::Membership { generation, status, leave_entry: None });
    }
}
