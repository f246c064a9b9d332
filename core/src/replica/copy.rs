//! One copy of a participant's state, and the limits on it.

use core::ops::{AddAssign, SubAssign};

use crate::config::Config;
use crate::error::{Error, Limit};
use crate::log::Log;
use crate::log::index::KeyHasher;
use crate::log::memory::Size;
use crate::log::subject::Subject;
use crate::replica::extras::LazyExtras;
use crate::replica::id::Id;
use crate::replica::status::Status;
use crate::sketch::Numbers;
use crate::wire::bounds::EVICTED;
use crate::wire::entry::{Body, Entry};
use crate::wire::keep::CatchUp;

/// The approximate size of a copy in bytes, without its entries: the copy itself, and its places in
/// the table, in the journal and among the peers. This size counts towards `state_bytes`, so a peer
/// that invents ids cannot take more memory than that.
pub(crate) const COPY_COST: usize = 220;

/// The approximate size of a stored copy in bytes, without its id and its entries.
const COPY_LEN: usize = 24;

/// The size of a copy, or of many copies.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Cost {
    /// The bytes that count towards `state_bytes`.
    pub(crate) memory: usize,
    /// The bytes in a store.
    pub(crate) stored: usize,
}

impl AddAssign for Cost {
    fn add_assign(&mut self, more: Cost) {
        self.memory += more.memory;
        self.stored += more.stored;
    }
}

impl SubAssign for Cost {
    fn sub_assign(&mut self, less: Cost) {
        self.memory -= less.memory;
        self.stored -= less.stored;
    }
}

/// The settings of the host that concern every copy.
#[derive(Clone, Copy)]
pub(crate) struct Settings<'a> {
    pub(crate) config: &'a Config,
    pub(crate) hasher: &'a KeyHasher,
}

/// One copy of a participant's state. A clone shares a large log.
#[derive(Clone, Debug)]
pub(crate) struct Replica {
    pub(crate) id: Id,
    pub(crate) generation: u64,
    pub(crate) status: Status,
    /// Whether this is a shared key instead of a participant. Its id is the key.
    pub(crate) is_shared: bool,
    /// The copy holds every update up to this version, or one that replaced it.
    pub(crate) max_version: u64,
    /// The copy is compacted up to this version, so it has no tombstones up to here.
    pub(crate) gc_version: u64,
    /// The greatest version that this host knows of. Updates that replace entries of this copy may
    /// exist up to this version.
    pub(crate) horizon: u64,
    pub(crate) log: Log,
    pub(crate) extras: LazyExtras,
    /// The place of the copy's last record in the journal.
    pub(crate) changed_at: u64,
}

impl Replica {
    pub(crate) fn new(id: &[u8], generation: u64) -> Self {
        Replica {
            id: id.into(),
            generation,
            status: Status::Present,
            is_shared: false,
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

    /// The numbers that the copy adds to a sketch. A participant that has not written adds nothing,
    /// because hosts do not tell each other about it.
    pub(crate) const fn numbers(&self) -> Numbers {
        let (generation, version) = self.reached();
        if version == 0 { (0, 0) } else { (generation, version) }
    }

    /// The progress of the copy in catching up, if it missed a compaction.
    pub(crate) fn catch_up(&self) -> Option<CatchUp> {
        self.extras.missed.as_ref()?.catch_up
    }

    /// Whether the copy has to catch up, or holds a part of its next update.
    pub(crate) fn is_unfinished(&self) -> bool {
        self.extras.partial.is_some() || self.catch_up().is_some()
    }

    /// The checksum of the map. 0: it is not known, or the copy can lack values.
    pub(crate) fn checksum(&self) -> u32 {
        let is_complete = self.extras.missed.is_none() && self.horizon <= self.max_version;
        self.log.checksum().filter(|_| is_complete).map_or(0, |checksum| checksum.0)
    }

    /// Whether the participant is present and its copy consists of nothing but entries.
    pub(crate) fn is_plain(&self) -> bool {
        self.status == Status::Present && self.extras.missed.is_none() && !self.is_shared
    }

    /// The first generation that had this map. Since then, there were only further changes.
    pub(crate) fn first_generation(&self) -> u64 {
        self.extras.first_generation.unwrap_or(self.generation)
    }

    /// Begin a newer generation with an empty copy.
    pub(crate) fn restart(&mut self, generation: u64) {
        let id = core::mem::take(&mut self.id);
        *self = Replica { id, changed_at: self.changed_at, ..Replica::new(&[], generation) };
    }

    /// Record that the log now goes up to `version`. The pieces of an update up to there are no
    /// longer needed.
    pub(crate) fn advance_to(&mut self, version: u64) {
        self.max_version = version;
        if self.extras.partial.as_ref().is_some_and(|partial| partial.version() <= version) {
            self.extras.clear(|extras| extras.partial = None);
        }
    }

    /// Record that the participant left or was evicted. Its generation and version are kept, and
    /// everything else is dropped.
    pub(crate) fn depart(&mut self, status: Status) {
        self.status = status;
        self.gc_version = 0;
        self.horizon = 0;
        self.log = Log::default();
        self.extras = LazyExtras::default();
    }

    /// Record that the owner compacted up to `up_to`. The copy does the same when it has everything
    /// that came before the compaction.
    pub(crate) fn schedule_compaction(&mut self, up_to: u64) {
        if up_to > self.gc_version.max(self.extras.compact_to) {
            self.extras.change(|extras| extras.compact_to = up_to);
        }
    }

    /// Record that the log has no tombstones up to `up_to` any more.
    pub(crate) fn mark_compacted(&mut self, up_to: u64) {
        self.gc_version = self.gc_version.max(up_to);
        if self.extras.compact_to <= self.gc_version {
            self.extras.clear(|extras| extras.compact_to = 0);
        }
    }

    /// Compact the log as its owner did.
    pub(crate) fn compact(&mut self, up_to: u64, hasher: &KeyHasher) {
        self.mark_compacted(up_to);
        let deleted = self.log.compact(self.gc_version, hasher);
        self.forget_deletes(deleted);
    }

    /// Record that the log no longer shows all deletes up to `up_to`.
    pub(crate) fn forget_deletes(&mut self, up_to: u64) {
        if up_to > self.extras.forgotten_deletes {
            self.extras.change(|extras| extras.forgotten_deletes = up_to);
        }
    }

    /// The size of the copy.
    pub(crate) fn cost(&self) -> Cost {
        let stored = COPY_LEN + self.id.len() + self.log.len();
        // A host without room must remember deletes all the same. Otherwise it would receive them
        // again and again.
        if self.shared().is_some_and(|shared| shared.value.is_none()) {
            return Cost { memory: 0, stored };
        }
        Cost { memory: COPY_COST + self.id.len() + self.log.memory(), stored }
    }

    /// Refuse an entry for which the copy has no room. `room` is the number of bytes that all
    /// copies together may still take. `besides` is the number of bytes that this participant takes
    /// besides its entries.
    ///
    /// Entries that make the copy smaller are always accepted: a `Leave`, a compaction, and
    /// tombstones of keys that have a value. Otherwise a full copy could never be emptied.
    #[inline]
    pub(crate) fn check_limits(
        &self,
        entry: &Entry<'_>,
        settings: Settings<'_>,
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

    /// Check the limits exactly. Near a limit, it matters which older entries the new one replaces.
    #[cold]
    fn check_limits_exactly(
        &self,
        entry: &Entry<'_>,
        values: u64,
        Settings { config, hasher }: Settings<'_>,
        state_free: u64,
        overhead: usize,
    ) -> Result<(), Error> {
        let limits = &config.limits;
        let (mut keys, mut freed) = (self.log.keys() as u64, Size::default());
        let mut shrinks = matches!(entry.body, Body::Leave | Body::Compact { .. }) || values == 0;
        for op in entry.ops() {
            let older = self.log.get(op.key, hasher);
            let had_value = older.is_some_and(|older| older.value.is_some());
            match op.value {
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

    /// There can be very many participants with very few updates.
    #[cfg(target_pointer_width = "64")]
    #[test]
    fn a_copy_is_small() {
        assert!(size_of::<Replica>() <= 128, "{}", size_of::<Replica>());
    }
}
