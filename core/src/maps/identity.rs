//! New generations of the host's own participant, and the resolution of id conflicts.
//!
//! A host starts a new generation when peers hold a higher version of its map than it does, or when
//! another host has evicted it. The peers then replace their copies with its current map.
//!
//! Two processes with the same id are *twins*. Left alone, they would overtake each other with new
//! generations forever. So new generations use exponential backoff, and a host that is overtaken
//! again after its third attempt yields: it refuses writes until its twin has been silent for a
//! minute. The twin has the higher generation and continues.

use alloc::vec::Vec;

use crate::error::{Error, Limit};
use crate::ground::membership::Status;
use crate::maps::change::OwnChange;
use crate::maps::copies::CopiesMut;
use crate::maps::copy::Replica;
use crate::maps::evidence::SILENCE_MS;
use crate::maps::own::{OwnSink, OwnWriter};
use crate::maps::sent::SentVersions;
use crate::wire::bounds::{EVICTED, MAX_GENERATION, MAX_ID_BYTES};
use crate::wire::lines::Acked;
use crate::wire::message::Message;
use crate::wire::short::short_id;

/// The backoff after the first new generation caused by a twin. It doubles with each further
/// attempt.
const TWIN_BACKOFF_MS: u64 = 2_000;

/// If a twin's generation is ahead by less than this, the twin is assumed to have overtaken this
/// host deliberately. The initial generations of two processes are further apart, unless the
/// processes start within a few milliseconds.
const MAX_OVERTAKE_GAP: u64 = 1 << 18;

/// The number of consecutive new generations after which the host yields to its twin. It is above
/// 0, so that one forged message or a short-lived process stops no writer.
const MAX_ATTEMPTS: u32 = 3;

/// The minimum time between new generations caused by evictions or wrong copies. It is shorter than
/// the time for which peers still show an evicted participant's map, so the map does not disappear.
const BAD_COPIES_BACKOFF_MS: u64 = SILENCE_MS / 2;

/// The maximum number of earlier processes of one generation whose nonces the host remembers. A
/// nonce is the random number that identifies a process in its messages. A delayed message from an
/// even earlier process looks like an id conflict, and causes a new generation.
const MAX_EARLIER_NONCES: usize = 16;

/// The reason why a host must start a new generation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum RenewalReason {
    /// Peers have evicted this host or hold a wrong copy of its map. Only a new generation replaces
    /// their copies.
    BadCopies,
    /// Another process writes, or wrote, under this host's id.
    Overtaken,
}

/// The state for detecting and resolving conflicts with *twins*: other processes with this host's
/// id. All times are values of `Env::elapsed_ms`.
#[derive(Debug, Default)]
pub(crate) struct Identity {
    /// The number of messages that revealed a past or present twin.
    conflicts: u64,
    /// The number of those that an earlier process with a later clock cannot explain.
    live_conflicts: u64,
    /// The time when another process with this id last gave a sign of life.
    twin_at: u64,
    /// The highest (generation, version) of this participant in any received message.
    seen: (u64, u64),
    /// Set if the host must start a new generation as soon as the backoff allows.
    pending_renewal: Option<RenewalReason>,
    /// The time at which the host last started a new generation automatically.
    renewed_at: Option<u64>,
    /// The number of consecutive new generations caused by a twin.
    attempts: u32,
    /// Whether the twin detected the conflict first, and had already overtaken this process.
    /// Decides which of the two should change its id.
    is_second: bool,
    /// The (generation, version) that this process recovered from its file. Used to detect an
    /// outdated file.
    taken_over: Option<(u64, u64)>,
    /// The nonces of the earlier processes of this generation, oldest first.
    earlier_nonces: Vec<u64>,
}

impl Identity {
    pub(crate) const fn conflicts(&self) -> u64 {
        self.conflicts
    }

    pub(crate) const fn live_conflicts(&self) -> u64 {
        self.live_conflicts
    }

    /// Whether peers ignore the updates of `own`, this host's map, until it has a new generation.
    pub(crate) fn awaits_renewal(&self, own: &Replica) -> bool {
        self.pending_renewal.is_some() && own.status != Status::Evicted
    }

    pub(crate) const fn should_rename(&self) -> bool {
        self.is_second
    }

    pub(crate) fn earlier_nonces(&self) -> &[u64] {
        &self.earlier_nonces
    }

    /// Records the nonce of an earlier process as the most recent one.
    pub(crate) fn add_earlier_nonce(&mut self, nonce: u64) {
        self.earlier_nonces.retain(|other| *other != nonce);
        if self.earlier_nonces.len() >= MAX_EARLIER_NONCES {
            self.earlier_nonces.remove(0);
        }
        self.earlier_nonces.push(nonce);
    }

    /// Records that the most recent earlier process has started a generation. The nonces of those
    /// before it no longer matter.
    pub(crate) fn note_earlier_renewal(&mut self) {
        self.earlier_nonces.drain(..self.earlier_nonces.len().saturating_sub(1));
    }

    /// Records that this process continues the generation of a recovered map.
    pub(crate) const fn take_over(&mut self, own: &Replica) {
        self.taken_over = Some((own.generation, own.max_version));
    }
}

// The detection of conflicts.
impl Identity {
    /// Reacts to what a message shows about this host's own participant. `own` is the generation
    /// and version of the sender's copy of this host's map.
    ///
    /// The message can reveal an eviction, a twin or a wrong copy. It never changes the map's keys.
    pub(crate) fn on_message(
        &mut self,
        writer: &mut OwnWriter<'_, impl OwnSink>,
        message: &Message<'_>,
        own: Option<(u64, u64)>,
    ) {
        let made = (writer.own().generation, writer.own().max_version);
        let evicted = writer.copies.take_own_eviction().filter(|generation| *generation >= made.0);
        let shown = shown_in(&writer.copies, message)
            .max(own)
            .filter(|shown| !writer.env().is_too_far_ahead(shown.0));
        let shown = shown.unwrap_or_default();
        let seen = self.seen;
        let evicted_at = evicted.map_or((0, 0), |generation| (generation, EVICTED));
        self.seen = seen.max(shown).max(evicted_at);
        // A twin with an older generation is ignored here. It detects the conflict itself when it
        // sees this host's generation.
        let is_own_id = *message.sender.id == *writer.copies.own().id;
        let nonce = message.sender.nonce;
        // Whether this process, or an earlier one with the same file, has sent the message.
        let has_come_back =
            is_own_id && (nonce == writer.env().nonce || self.earlier_nonces.contains(&nonce));
        let is_twin = is_own_id && !has_come_back && shown.0 >= made.0;
        // Check whether a peer holds updates that were missing from this host's file. An echo of
        // the host's own message is no evidence of that.
        let is_forgotten = !has_come_back && self.is_forgotten(writer, shown)
            || acked_in(&writer.copies, message)
                .is_some_and(|acked| self.is_forgotten(writer, acked));
        // A (generation, version) that was seen before is not a new conflict: peers keep reporting
        // it until this host starts a newer generation.
        let is_overtaken = shown > made.max(seen);

        if shown.1 == EVICTED && shown.0 >= made.0 {
            self.handle_own_eviction(writer, shown.0.max(evicted.unwrap_or_default()));
        } else if is_twin || is_overtaken || is_forgotten {
            // Until a peer accepts this process, a higher generation can be its predecessor's.
            let is_accepted = writer.map.acks.all(&writer.copies).any(|version| version > 0);
            if is_twin || is_accepted || self.attempts > 0 {
                self.live_conflicts += 1;
            }
            self.conflict(writer);
        } else if let Some(generation) = evicted {
            self.handle_own_eviction(writer, generation);
        } else if !is_own_id && has_bad_copy(writer, message) {
            self.request_renewal();
        }
        self.renew_if_due(writer);
    }

    /// Handles a report that a process with this host's id was alive `age_ms` ago. It counts only
    /// if `generation` matches the low 16 bits of a twin that is ahead of this host.
    pub(crate) fn note_twin_alive(
        &mut self,
        writer: &OwnWriter<'_, impl OwnSink>,
        generation: u16,
        age_ms: u64,
    ) {
        let seen = self.seen.0;
        if seen > writer.own().generation && seen as u16 == generation {
            let at = writer.env().elapsed_ms.saturating_sub(age_ms);
            self.twin_at = self.twin_at.max(at);
        }
    }

    /// Returns whether a peer's (generation, version) of this host's map is above both the
    /// recovered version and every version that this process has sent. If so, an earlier process
    /// sent those updates, and this one started from an outdated file.
    fn is_forgotten(&self, writer: &OwnWriter<'_, impl OwnSink>, holds: (u64, u64)) -> bool {
        self.taken_over.is_some_and(|(generation, version)| {
            holds.0 == generation && holds.1 > version.max(writer.map.sent.version())
        })
    }

    /// Handles the eviction of this host in `generation`. A present host returns in a new
    /// generation. A host that had left accepts the eviction. Otherwise its digest would differ
    /// from all others for ever.
    fn handle_own_eviction(&mut self, writer: &mut OwnWriter<'_, impl OwnSink>, generation: u64) {
        if writer.own().status == Status::Left {
            writer.change(&OwnChange::Membership {
                generation,
                status: Status::Evicted,
                leave_entry: None,
            });
        }
        self.request_renewal();
    }

    /// Schedules a new generation, so that peers replace their copies of this host's map.
    fn request_renewal(&mut self) {
        self.pending_renewal = self.pending_renewal.max(Some(RenewalReason::BadCopies));
    }

    /// Records that another process writes, or wrote, under this host's id, and schedules a new
    /// generation.
    fn conflict(&mut self, writer: &mut OwnWriter<'_, impl OwnSink>) {
        let generation = writer.own().generation;
        let now = writer.env().elapsed_ms;
        self.conflicts += 1;
        if now - self.twin_at >= SILENCE_MS {
            self.attempts = 0;
        }
        if self.attempts == 0 {
            let ahead = self.seen.0.saturating_sub(generation);
            self.is_second = (1..MAX_OVERTAKE_GAP).contains(&ahead);
        }
        self.twin_at = now;
        self.pending_renewal = Some(RenewalReason::Overtaken);
        // Stop checking for an outdated file: the new generation resolves that case too.
        self.taken_over = None;
        writer.copies.note_conflict();
    }
}

// New generations.
impl Identity {
    /// Starts the pending new generation if its backoff has elapsed. After too many attempts,
    /// yields to the twin instead.
    pub(crate) fn renew_if_due(&mut self, writer: &mut OwnWriter<'_, impl OwnSink>) {
        let Some(pending_renewal) = self.pending_renewal else {
            return;
        };
        if writer.is_read_only() || writer.own().status == Status::Evicted {
            return;
        }
        let is_behind = self.seen.0 > writer.own().generation;
        let now = writer.env().elapsed_ms;
        if pending_renewal == RenewalReason::Overtaken && self.attempts >= MAX_ATTEMPTS && is_behind
        {
            writer.map.is_fenced = true;
        }
        let (since, backoff) = match pending_renewal {
            _ if writer.map.is_fenced => (Some(self.twin_at), SILENCE_MS),
            RenewalReason::BadCopies => (self.renewed_at, BAD_COPIES_BACKOFF_MS),
            RenewalReason::Overtaken if self.attempts == 0 => (None, 0),
            RenewalReason::Overtaken => (self.renewed_at, TWIN_BACKOFF_MS << (self.attempts - 1)),
        };
        if since.is_some_and(|since| now - since < backoff) {
            return;
        }
        if writer.map.is_fenced {
            // Keep `attempts` from being reset for another minute, so that the host yields
            // immediately if the twin reappears.
            self.twin_at = now;
        } else if pending_renewal == RenewalReason::Overtaken {
            self.attempts += 1;
        }
        // This fails only if a message claimed a generation near the maximum, which does not happen
        // by accident. The host then stops writing.
        let generation = self.next_generation(writer);
        writer.map.is_fenced = generation.is_err();
        if let Ok(generation) = generation {
            self.pending_renewal = None;
            self.renewed_at = Some(now);
            self.take_generation(writer, generation, writer.own().status);
        }
    }

    pub(crate) fn renew(&mut self, writer: &mut OwnWriter<'_, impl OwnSink>) -> Result<u64, Error> {
        if writer.is_read_only() {
            return Err(Error::Store);
        }
        let generation = self.next_generation(writer)?;
        self.pending_renewal = None;
        self.renewed_at = None;
        writer.map.is_fenced = false;
        self.take_generation(writer, generation, Status::Present);
        Ok(generation)
    }

    /// Replaces a generation from the far future, which no peer accepts, by one of the present.
    pub(crate) fn renew_at(
        &mut self,
        writer: &mut OwnWriter<'_, impl OwnSink>,
        wall_ms: u64,
    ) -> Result<(), Error> {
        writer.check_writable()?;
        let generation = generation_above(writer, wall_ms << 16)?;
        self.seen = (0, 0);
        self.take_generation(writer, generation, Status::Present);
        Ok(())
    }

    pub(crate) fn rename(
        &mut self,
        writer: &mut OwnWriter<'_, impl OwnSink>,
        id: &[u8],
    ) -> Result<u64, Error> {
        Limit::IdBytes.check(id.len() as u64, 1, MAX_ID_BYTES as u64)?;
        if writer.is_read_only() {
            return Err(Error::Store);
        }
        let short = writer.env().short(id);
        let before = writer.copies.at(short);
        if before.is_some_and(|copy| copy.status == Status::Present || *copy.id != *id)
            || writer.copies.ground.other_kind.contains(short)
        {
            return Err(Error::Conflict);
        }
        let before = before.map_or(0, |copy| copy.generation);
        let generation = generation_above(writer, writer.own().generation.max(before))?;
        (writer.map.is_fenced, writer.map.sent) = Default::default();
        let Identity { conflicts, live_conflicts, .. } = *self;
        *self = Identity { conflicts, live_conflicts, ..Identity::default() };
        writer.change(&OwnChange::Rename { id, generation });
        Ok(generation)
    }

    /// Starts a new generation of at least `lowest`, because a store has lost changes.
    pub(crate) fn renew_after_loss(
        &mut self,
        writer: &mut OwnWriter<'_, impl OwnSink>,
        lowest: u64,
    ) -> Result<(), Error> {
        let generation = self.next_generation(writer)?.max(lowest);
        self.take_generation(writer, generation, writer.own().status);
        Ok(())
    }

    /// Picks a random generation above all that the host has seen for its id. The nonce is mixed
    /// in, so twins pick different generations even if they have the same seed.
    fn next_generation(&self, writer: &mut OwnWriter<'_, impl OwnSink>) -> Result<u64, Error> {
        generation_above(writer, writer.own().generation.max(self.seen.0))
    }

    /// Switches to `generation` and `status`. The nonces of earlier processes are dropped, because
    /// their delayed messages now have an older generation and cannot cause a conflict.
    fn take_generation(
        &mut self,
        writer: &mut OwnWriter<'_, impl OwnSink>,
        generation: u64,
        status: Status,
    ) {
        self.earlier_nonces.clear();
        writer.map.sent = SentVersions::default();
        self.taken_over = None;
        writer.change(&OwnChange::Membership { generation, status, leave_entry: None });
    }
}

fn generation_above(writer: &mut OwnWriter<'_, impl OwnSink>, above: u64) -> Result<u64, Error> {
    let process = short_id(writer.env().nonce, &writer.copies.own().id) as u16;
    let generation = above + 1 + u64::from(writer.rng.u16(..) ^ process);
    Limit::Generation.check(generation, 0, MAX_GENERATION)?;
    Ok(generation)
}

/// Returns whether the sender's copy of this host's map can be repaired only by a new
/// generation. Such a copy waits for updates or a compaction that never happened, or contains
/// data that this process never wrote. The cause is a forged message, or a host that was
/// restored from an outdated file.
fn has_bad_copy(writer: &OwnWriter<'_, impl OwnSink>, message: &Message<'_>) -> bool {
    let own = writer.own();
    let acked = message.acked.filter(|copy| copy.generation == own.generation);
    let Some(copy) = acked else {
        return false;
    };
    let mut catch_up = message.catch_up.into_iter().flatten();
    let catch_up = catch_up.find(|line| line.short == writer.copies.own_short());
    let waits_for_compaction =
        catch_up.is_some_and(|line| line.catch_up.compacted_to > own.gc_version);
    let waits = copy.horizon > own.max_version || waits_for_compaction;
    // After this host has left, correct copies can differ: each peer keeps a different part.
    own.status == Status::Present && (waits || has_wrong_checksum(writer, copy))
}

/// Returns whether the checksum of a peer's copy differs from that of this host's map at the
/// same version. `false` if either checksum is unknown.
fn has_wrong_checksum(writer: &OwnWriter<'_, impl OwnSink>, copy: Acked) -> bool {
    let own = writer.copies.own();
    let expected = if copy.version == own.max_version {
        own.log.checksum()
    } else {
        writer.map.sent.checksum(copy.version)
    };
    copy.checksum != 0 && expected.is_some_and(|expected| expected.0 != copy.checksum)
}

/// Returns the highest (generation, version) that the message contains for this host's id.
fn shown_in(copies: &CopiesMut<'_>, message: &Message<'_>) -> Option<(u64, u64)> {
    let Message { sender, digest, .. } = message;
    let id = &*copies.own().id;
    let short = copies.own_short();
    let sent = (*sender.id == *id).then_some((sender.generation, 0));
    let sections = message.updates().filter(|section| !section.is_shared && *section.id == *id);
    let lines = digest.iter().flat_map(|digest| digest.lines());
    let lines = lines.filter(|line| line.short == short);
    let lines = lines.map(|line| (line.generation, line.max_version));
    let all = lines.chain(sections.map(|section| section.reaches())).chain(sent);
    all.filter(|shown| !copies.env().is_too_far_ahead(shown.0)).max()
}

/// Returns the (generation, version) of this host's map that the sender acknowledges. An
/// acknowledgement contains no id, and may have been meant for another host. So it is trusted
/// only if the message also requests this host's updates from that version on.
fn acked_in(copies: &CopiesMut<'_>, message: &Message<'_>) -> Option<(u64, u64)> {
    let short = copies.own_short();
    let asked = message.want?.lines().find(|line| line.short == short)?;
    let acked = message.acked.filter(|acked| acked.version == asked.from)?;
    Some((acked.generation, acked.version))
}
