//! One copy of a participant's state, and the limits on it. The participant is the *owner*.

use crate::config::Config;
use crate::error::{Error, Limit};
use crate::ground::journal::CopyState;
use crate::ground::membership::{MemberState, Status};
use crate::ground::memory::{COPY_COST, COPY_LEN, Cost, Size};
use crate::maps::evidence::Evidence;
use crate::maps::expiry::CopyExpiry;
use crate::maps::extras::LazyExtras;
use crate::maps::id::Id;
use crate::maps::log::Log;
use crate::maps::log::index::KeyHasher;
use crate::maps::log::subject::Subject;
use crate::sketch::Numbers;
use crate::wire::bounds::EVICTED;
use crate::wire::entry::{Body, Entry};
use crate::wire::keep::CatchUp;
use crate::wire::reserved::{self, MARKER, is_reserved};

/// The settings of the host that concern every copy.
#[derive(Clone, Copy)]
pub(crate) struct CopySettings<'a> {
    pub(crate) config: &'a Config,
    pub(crate) hasher: &'a KeyHasher,
}

/// One copy of a participant's state. A large log is copy-on-write, so cloning is cheap.
#[derive(Clone, Debug)]
pub(crate) struct Replica {
    pub(crate) id: Id,
    pub(crate) generation: u64,
    pub(crate) status: Status,
    /// The copy holds every update up to this version, or one that replaced it.
    pub(crate) max_version: u64,
    /// The copy is compacted up to this version, so it has no tombstones up to here.
    pub(crate) gc_version: u64,
    /// The highest version that the owner is known to have reached. While `max_version` is below
    /// it, entries of this copy may have been replaced by updates that have not arrived yet.
    pub(crate) horizon: u64,
    pub(crate) log: Log,
    pub(crate) extras: LazyExtras,
    /// The position of the copy's latest record in the journal, the host's list of changed copies.
    pub(crate) changed_at: u64,
}

impl Replica {
    pub(crate) fn new(id: &[u8], generation: u64) -> Self {
        Replica {
            id: id.into(),
            generation,
            status: Status::Present,
            max_version: 0,
            gc_version: 0,
            horizon: 0,
            log: Log::default(),
            extras: LazyExtras::default(),
            changed_at: 0,
        }
    }

    /// The generation and version of the copy. A greater pair is newer. An eviction counts as a
    /// version above all others.
    pub(crate) const fn reached(&self) -> (u64, u64) {
        let version = match self.status {
            Status::Evicted => EVICTED,
            Status::Present | Status::Left => self.max_version,
        };
        (self.generation, version)
    }

    /// The (generation, version) that the copy adds to a sketch, the summary by which hosts compare
    /// their copies. A participant that has never written adds (0, 0), because it is not gossiped.
    pub(crate) const fn numbers(&self) -> Numbers {
        let (generation, version) = self.reached();
        if version == 0 { (0, 0) } else { (generation, version) }
    }

    /// What the journal records before the copy changes.
    pub(super) fn journal_state(&self) -> CopyState {
        let Replica { generation, status, max_version, .. } = *self;
        let member_state = Some(self.extras.member_state);
        CopyState { generation, status: Some(status), version: max_version, member_state }
    }

    /// Returns the participant's signs of life with one added, or `None` if it has departed.
    #[inline]
    pub(crate) fn evidence_with(
        &self,
        now: u64,
        age_ms: u64,
        version: Option<u64>,
    ) -> Option<Evidence> {
        let mut evidence = self.extras.evidence.unwrap_or(Evidence::new(now));
        evidence.add(now.saturating_sub(age_ms), version, self.max_version);
        (self.status == Status::Present).then_some(evidence)
    }

    /// The progress of the catch-up after a missed compaction, if one is running.
    pub(crate) fn catch_up(&self) -> Option<CatchUp> {
        self.extras.missed.as_ref()?.catch_up
    }

    /// Whether the copy is catching up, or has a partly received update.
    pub(crate) fn is_unfinished(&self) -> bool {
        self.extras.partial.is_some() || self.catch_up().is_some()
    }

    /// The checksum of the map, or 0 if it is not tracked or the copy may be incomplete.
    pub(crate) fn checksum(&self) -> u32 {
        let is_complete = self.extras.missed.is_none() && self.horizon <= self.max_version;
        match self.log.checksum() {
            Some(checksum) if is_complete => checksum.0,
            _ => 0,
        }
    }

    /// Whether the participant is present, and the copy is not recovering from a missed compaction.
    pub(crate) fn is_plain(&self) -> bool {
        self.status == Status::Present && self.extras.missed.is_none()
    }

    /// The oldest generation that the current map continues without a reset. Readers that last saw
    /// that generation or a later one need not get the whole map again.
    pub(crate) fn first_generation(&self) -> u64 {
        self.extras.first_generation.unwrap_or(self.generation)
    }

    /// Resets the copy to an empty map in a newer generation.
    pub(crate) fn restart(&mut self, generation: u64) {
        *self = Replica { changed_at: self.changed_at, ..Replica::new(&self.id, generation) };
    }

    /// Appends an entry to the copy of another participant.
    #[inline(always)]
    pub(crate) fn append(&mut self, entry: &Entry<'_>, settings: CopySettings<'_>) {
        if let Some(expiry) = self.extras.expiry_mut() {
            expiry.replace(entry, &self.log, settings.hasher);
        }
        self.log.append(entry, settings.config.state.history, settings.hasher);
    }

    /// The earliest deadline of a value that the change feed has not reported as expired.
    pub(super) fn next_deadline(&self) -> Option<u64> {
        self.extras.expiry.as_ref()?.next_deadline()
    }

    /// Notes that the values which have expired by now end at this `position` of the journal.
    pub(super) fn report_expired(&mut self, now_ms: u64, position: u64) {
        if let Some(expiry) = self.extras.expiry_mut() {
            expiry.report(now_ms, position);
        }
    }

    /// Sets `max_version`, and drops a partly received update that this makes obsolete.
    pub(crate) fn advance_to(&mut self, version: u64) {
        self.max_version = version;
        if self.extras.partial.as_ref().is_some_and(|partial| partial.version() <= version) {
            self.extras.clear(|extras| extras.partial = None);
        }
    }

    /// Records that the participant left or was evicted, and drops its entries. After a leave, the
    /// reserved keys, which carry the program's messages, stay for hosts that still lack them.
    pub(crate) fn depart(&mut self, status: Status, hasher: &KeyHasher) {
        if status == Status::Left && self.has_marker(hasher) {
            self.log.retain(hasher, |entry| reserved::set_by(entry).is_some());
        } else {
            self.log = Log::default();
        }
        self.status = status;
        self.gc_version = 0;
        self.horizon = 0;
        self.extras = LazyExtras::default();
    }

    /// Whether the participant is present, and not marked as failed or stopped.
    pub(crate) fn is_running(&self) -> bool {
        self.status == Status::Present
            && matches!(self.extras.member_state, MemberState::Alive | MemberState::Suspect)
    }

    /// Whether the participant has ever used a reserved key.
    pub(crate) fn has_marker(&self, hasher: &KeyHasher) -> bool {
        self.log.get(&MARKER, hasher).is_some()
    }

    /// Records that the owner compacted up to `up_to`. The copy is compacted later, once it has
    /// received all entries before the compaction.
    pub(crate) fn schedule_compaction(&mut self, up_to: u64) {
        if up_to > self.gc_version.max(self.extras.compact_to) {
            self.extras.change(|extras| extras.compact_to = up_to);
        }
    }

    /// Raises `gc_version` to `up_to`, and clears a scheduled compaction that this covers.
    pub(crate) fn mark_compacted(&mut self, up_to: u64) {
        self.gc_version = self.gc_version.max(up_to);
        if self.extras.compact_to <= self.gc_version {
            self.extras.clear(|extras| extras.compact_to = 0);
        }
    }

    /// Compacts the log up to version `up_to`.
    pub(crate) fn compact(&mut self, up_to: u64, hasher: &KeyHasher) {
        self.mark_compacted(up_to);
        let deleted = self.log.compact(self.gc_version, hasher);
        self.forget_deletes(deleted);
    }

    /// Records that tombstones up to version `up_to` are gone. Readers that are behind that version
    /// get the whole map again.
    pub(crate) fn forget_deletes(&mut self, up_to: u64) {
        if up_to > self.extras.forgotten_deletes {
            self.extras.change(|extras| extras.forgotten_deletes = up_to);
        }
        if let Some(expiry) = self.extras.expiry_mut() {
            expiry.prune(&self.log);
        }
    }

    /// The size of the copy.
    pub(crate) fn cost(&self) -> Cost {
        let stored = COPY_LEN + self.id.len() + self.log.len();
        let deadlines = self.extras.expiry.as_ref().map_or(0, CopyExpiry::memory);
        Cost { memory: COPY_COST + self.id.len() + self.log.memory() + deadlines, stored }
    }

    /// Checks that appending `entry` stays within the limits. `state_free` is the unused part of
    /// `state_bytes`. `overhead` is memory outside of the log that counts towards
    /// `participant_bytes`.
    ///
    /// Entries that make the copy smaller are always accepted: a `Leave`, a compaction, and
    /// tombstones of keys that have a value. Otherwise a full copy could never be emptied.
    #[inline]
    pub(crate) fn check_limits(
        &self,
        entry: &Entry<'_>,
        settings: CopySettings<'_>,
        state_free: u64,
        overhead: usize,
    ) -> Result<(), Error> {
        let limits = &settings.config.limits;
        let values = match entry.body {
            Body::One(op) => u64::from(op.value.is_some()),
            _ => entry.ops().filter(|op| op.value.is_some()).count() as u64,
        };
        let max_growth = Size::of(entry).max_growth() as u64;
        let free = limits.participant_bytes.saturating_sub((self.log.memory() + overhead) as u64);
        if self.log.keys() as u64 + values <= limits.keys_per_participant
            && max_growth <= free.min(state_free)
        {
            return Ok(());
        }
        self.check_limits_exactly(entry, values, settings, state_free, overhead)
    }

    /// The slow path of `check_limits`, used near a limit. It accounts for the older entries that
    /// `entry` replaces.
    #[cold]
    fn check_limits_exactly(
        &self,
        entry: &Entry<'_>,
        values: u64,
        CopySettings { config, hasher }: CopySettings<'_>,
        state_free: u64,
        overhead: usize,
    ) -> Result<(), Error> {
        let limits = &config.limits;
        let mut keys = self.log.keys() as u64;
        let mut freed = Size::default();
        let mut shrinks = values == 0;
        for op in entry.ops() {
            let older = self.log.get(op.key, hasher);
            let had_value = older.is_some_and(|older| older.value.is_some());
            match op.value {
                _ if is_reserved(op.key) => {}
                Some(_) => keys += u64::from(!had_value),
                None => keys -= u64::from(had_value),
            }
            shrinks &= had_value;
            if !config.state.history && matches!(entry.body, Body::One(_)) {
                freed = self.log.freed_by(Subject::Key(op.key), hasher);
            }
        }
        if let Body::Card(_) = entry.body {
            freed = self.log.freed_by(Subject::Card, hasher);
        }
        if shrinks && !matches!(entry.body, Body::Evict { .. } | Body::Card(_)) {
            return Ok(());
        }
        Limit::KeysPerParticipant.check(keys, 0, limits.keys_per_participant)?;
        let size = self.log.size();
        let after = (size + Size::of(entry) - freed).memory();
        Limit::ParticipantBytes.check((after + overhead) as u64, 0, limits.participant_bytes)?;
        Limit::StateBytes.check(after.saturating_sub(size.memory()) as u64, 0, state_free)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The size of the struct dominates memory use when many participants have few updates each.
    #[cfg(target_pointer_width = "64")]
    #[test]
    fn a_copy_is_small() {
        assert!(size_of::<Replica>() <= 128, "{}", size_of::<Replica>());
    }
}
