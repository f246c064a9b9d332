//! The generations of a host's own participant, and other processes with its id.
//!
//! A host takes a new generation when its peers know more of its map than it does, and when another
//! host has evicted it. Then its peers replace their copies with its present map.
//!
//! Two processes with the same id are *twins*. Each of them finds that the other one has overtaken
//! it, so they would take new generations forever. To prevent this, the pauses between new
//! generations grow. The host that is overtaken after its third one gives way: it does not write
//! until its twin has been silent for a minute. The twin has the greatest generation and continues.

use crate::error::{Error, Limit};
use crate::host::sent::SentVersions;
use crate::host::{Host, Identity, RenewalReason};
use crate::replica::change::OwnChange;
use crate::replica::former::SILENCE_MS;
use crate::replica::status::Status;
use crate::wire::bounds::{MAX_GENERATION, MAX_ID_BYTES};
use crate::wire::short::short_id;

/// The pause after the first new generation because of a twin. Each further one is twice as long.
const TWIN_BACKOFF_MS: u64 = 2_000;

/// A host that overtakes a twin takes a generation above that of the twin by less than this. The
/// generations of two processes differ by more when they start, unless they start at the same time.
const MAX_OVERTAKE_GAP: u64 = 1 << 18;

/// After so many new generations in a row, the host gives way to its twin.
const MAX_ATTEMPTS: u32 = 3;

/// The pause after a new generation because others lack the map. They show the map of an evicted
/// participant for longer than that.
const BAD_COPIES_BACKOFF_MS: u64 = SILENCE_MS / 2;

impl Host {
    /// React to an eviction of this host in `generation`. A host that is present comes back in a
    /// new generation. A host that had left stays away.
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

    /// Take a new generation soon, so that other hosts replace their copies.
    pub(super) fn request_renewal(&mut self) {
        self.identity.pending_renewal =
            self.identity.pending_renewal.max(Some(RenewalReason::BadCopies));
    }

    /// React to news of another process that writes, or wrote, under this host's id.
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
        // From now on, the host knows what its file has forgotten.
        identity.taken_over = None;
        self.state.note_conflict();
    }

    /// React to the news that a process with this host's id was alive `age_ms` ago. Its generation
    /// ends in `generation`.
    pub(super) fn note_twin_alive(&mut self, generation: u16, age_ms: u64) {
        let seen = self.identity.seen.0;
        if seen > self.own().generation && seen as u16 == generation {
            let at = self.state.elapsed_ms.saturating_sub(age_ms);
            self.identity.twin_at = self.identity.twin_at.max(at);
        }
    }

    /// Take the new generation that the host needs, or give way to a twin.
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
            // If the twin comes back within a minute, the host gives way at once.
            identity.twin_at = now;
        } else if pending_renewal == RenewalReason::Overtaken {
            identity.attempts += 1;
        }
        // If no generation is left above the one that a message claims, this is no accident.
        let generation = self.next_generation();
        self.identity.is_fenced = generation.is_err();
        if let Ok(generation) = generation {
            (self.identity.pending_renewal, self.identity.renewed_at) = (None, Some(now));
            self.take_generation(generation, self.own().status);
        }
    }

    /// A generation above all that the host has seen of itself. Two processes with the same id draw
    /// different ones, even if they have the same seed.
    pub(crate) fn next_generation(&mut self) -> Result<u64, Error> {
        self.generation_above(self.own().generation.max(self.identity.seen.0))
    }

    fn generation_above(&mut self, above: u64) -> Result<u64, Error> {
        let process = short_id(self.state.nonce, self.id()) as u16;
        let generation = above + 1 + u64::from(self.rng.u16(..) ^ process);
        Limit::Generation.check(generation, 0, MAX_GENERATION)?;
        Ok(generation)
    }

    /// Take a new generation, above all that were ever seen of this participant. Returns it. The
    /// host keeps its entries and versions.
    ///
    /// This ends [`Error::Conflict`] and [`Error::Left`]: the host writes again. After
    /// [`leave`](Host::leave), it comes back with an empty map. After a conflict, it continues by
    /// itself when the other process has been silent for a minute. Call this if you know before
    /// that the other process has stopped.
    ///
    /// # Errors
    ///
    /// [`Error::Limit`] if no greater generation is left, and [`Error::Store`] if the host's file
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

    /// Whether this process should take another id ([`rename`](Host::rename)) because another one
    /// has the same. The other process finds that it should not, so one of them keeps the id.
    pub const fn should_rename(&self) -> bool {
        self.identity.is_second
    }

    /// Continue under another id, in a new generation. Returns the generation. The host keeps its
    /// map, with all versions and deadlines, and its copies of other participants. Readers of
    /// changes begin again ([`Change::Reset`](crate::Change::Reset)).
    ///
    /// This ends a conflict with another process for good: the other one keeps the old id. To other
    /// hosts, this host is a new participant. They show its map under the old id too, until the
    /// other process has replaced it.
    ///
    /// # Errors
    ///
    /// [`Error::Conflict`] if a participant with that id is present. [`Error::Limit`] if the id has
    /// not 1 to 128 bytes, or if no greater generation is left. [`Error::Store`] if the host's file
    /// has failed or was closed.
    pub fn rename(&mut self, id: &[u8]) -> Result<u64, Error> {
        Limit::IdBytes.check(id.len() as u64, 1, MAX_ID_BYTES as u64)?;
        if self.is_read_only() {
            return Err(Error::Store);
        }
        let before = self.state.at(self.state.short(id));
        if before.is_some_and(|copy| copy.status == Status::Present || *copy.id != *id) {
            return Err(Error::Conflict);
        }
        let before = before.map_or(0, |copy| copy.generation);
        let generation = self.generation_above(self.own().generation.max(before))?;
        self.identity = Identity { conflicts: self.identity.conflicts, ..Identity::default() };
        self.change_own(&OwnChange::Rename { id, generation });
        Ok(generation)
    }

    /// Continue in `generation`. Late messages of earlier processes have an older generation, so
    /// they need not be recognised any more.
    pub(crate) fn take_generation(&mut self, generation: u64, status: Status) {
        self.identity.earlier_nonces.clear();
        self.identity.sent = SentVersions::default();
        self.identity.taken_over = None;
        self.change_own(&OwnChange::Membership { generation, status, leave_entry: None });
    }
}
