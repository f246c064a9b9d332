//! Writes the host's own map. Each change is an entry with the next version (Scuttlebutt, §3.2).
//!
//! A host with full durability keeps its own participant twice: the *written* copy, and the
//! *visible* one that readers and peers see. A change goes into the written copy at once. It goes
//! into the visible copy only when it is stored. So a change that could still be lost is never
//! visible, and the host is never locked during disk I/O.

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::time::Duration;

use fastrand::Rng;

use crate::config::millis;
use crate::error::{Error, Limit, RESERVED_KEY};
use crate::ground::clock::Clock;
use crate::ground::env::Env;
use crate::ground::membership::Status;
use crate::ground::memory::Size;
use crate::ground::sink::{Sink, Storage};
use crate::maps::acks::Acks;
use crate::maps::change::OwnChange;
use crate::maps::copies::{Copies, CopiesMut};
use crate::maps::copy::Replica;
use crate::maps::expiry::Expiry;
use crate::maps::log::subject::Subject;
use crate::maps::sent::SentVersions;
use crate::wire::bounds::{MAX_GENERATION, MAX_VERSION};
use crate::wire::entry::{self, Entry, MAX_CARD_BYTES, Op};
use crate::wire::reserved::is_reserved;

/// An upper bound for the size of a compaction entry, in bytes.
const COMPACTION_LEN: usize = 32;

/// The host does not compact its map to save fewer bytes than this.
const MIN_COMPACTED: usize = 4096;

/// The host's own participant and its deadlines, including unsaved changes.
#[derive(Debug)]
struct Written {
    own: Replica,
    expiry: Arc<Expiry>,
}

/// What only the owner of a map knows about it.
#[derive(Debug, Default)]
pub(crate) struct OwnMap {
    /// `None` if changes are visible at once.
    written: Option<Box<Written>>,
    /// The buffer in which the host encodes its entries.
    scratch: Vec<u8>,
    /// The log size in bytes below which non-urgent compactions are skipped. This avoids a retry on
    /// every write when a compaction frees little.
    next_compaction: usize,
    /// Samples of (time, version) of the map, oldest first. They give the age of tombstones.
    versions: Vec<(u64, u64)>,
    /// Whether writes are refused, because the host has yielded to another process with its id, or
    /// its store has failed or was closed.
    pub(super) is_fenced: bool,
    pub(crate) acks: Acks,
    /// The versions that this process has recently sent in this generation.
    pub(crate) sent: SentVersions,
}

impl OwnMap {
    /// The host's own participant, including unsaved changes.
    #[inline]
    pub(crate) fn newest<'a>(&'a self, copies: &'a Copies) -> &'a Replica {
        self.written.as_ref().map_or(copies.own(), |written| &written.own)
    }

    /// Keeps all further changes out of `copies` until they are stored.
    pub(crate) fn hide_unsaved(&mut self, copies: &Copies) {
        let own = copies.own().clone();
        let expiry = Arc::clone(&copies.expiry);
        self.written = Some(Box::new(Written { own, expiry }));
    }

    /// Forgets the changes that are not visible yet.
    pub(crate) fn drop_unsaved(&mut self) {
        self.written = None;
    }

    /// Refuses all further writes.
    pub(crate) const fn fence(&mut self) {
        self.is_fenced = true;
    }
}

/// Is notified of each change of the host's own participant, for example to store it.
pub(crate) trait OwnSink: Sink {
    fn on_own_change(&mut self, change: &OwnChange<'_>);
}

/// The host's own map, with the other state that a write needs to change.
pub(crate) struct OwnWriter<'a, S> {
    pub(crate) map: &'a mut OwnMap,
    pub(crate) copies: CopiesMut<'a>,
    /// Picks new generations.
    pub(crate) rng: &'a mut Rng,
    pub(crate) sink: &'a mut S,
}

impl<S: OwnSink> OwnWriter<'_, S> {
    pub(crate) const fn env(&self) -> &Env {
        self.copies.env()
    }

    /// The host's own participant, including unsaved changes that readers do not see yet.
    #[inline]
    pub(crate) fn own(&self) -> &Replica {
        self.map.newest(&self.copies)
    }

    /// The deadlines of the host's own values, including unsaved ones.
    fn expiry(&self) -> &Expiry {
        self.map.written.as_ref().map_or(&self.copies.expiry, |written| &written.expiry)
    }

    /// Whether writes are permanently refused, because the store has failed or was closed.
    pub(super) fn is_read_only(&self) -> bool {
        self.sink.storage() == Storage::Closed
    }

    pub(crate) fn check_writable(&self) -> Result<(), Error> {
        if self.map.is_fenced || self.own().status != Status::Present {
            return Err(self.why_not_writable());
        }
        Ok(())
    }

    #[cold]
    fn why_not_writable(&self) -> Error {
        if self.is_read_only() {
            Error::Store
        } else if self.map.is_fenced {
            Error::Conflict
        } else {
            Error::Left
        }
    }

    /// Validates `ops`, which must be sorted by key, and writes them as one entry. Returns the
    /// map's version afterwards.
    pub(crate) fn write(&mut self, ops: &[Op<'_>]) -> Result<u64, Error> {
        self.check_writable()?;
        for op in ops {
            self.env().config.limits.check_op(*op)?;
            if is_reserved(op.key) {
                return Err(Error::Malformed(RESERVED_KEY));
            }
        }
        let own = self.own();
        let has_value = |key: &[u8]| {
            own.log.get(key, &self.copies.hasher).is_some_and(|held| held.value.is_some())
        };
        // Deleting a key without a value changes nothing.
        let changes = |op: &Op<'_>| op.value.is_some() || has_value(op.key);
        if !ops.iter().all(changes) {
            let ops: Vec<Op<'_>> = ops.iter().filter(|op| changes(op)).copied().collect();
            return self.write_all(&ops);
        }
        self.write_all(ops)
    }

    /// Like [`write`](OwnWriter::write) without the validation, so the keys can be reserved ones.
    pub(crate) fn write_all(&mut self, ops: &[Op<'_>]) -> Result<u64, Error> {
        if ops.is_empty() {
            return Ok(self.own().max_version);
        }
        let version = match self.write_alone(ops) {
            Err(Error::Limit { limit: Limit::ParticipantBytes, .. })
                if self.compact_to_fit(ops.len()) =>
            {
                self.write_alone(ops)?
            }
            result => result?,
        };
        self.compact_if_worthwhile();
        Ok(version)
    }

    /// Like [`write_all`](OwnWriter::write_all), but no compaction precedes or follows the entry.
    #[inline]
    pub(crate) fn write_alone(&mut self, ops: &[Op<'_>]) -> Result<u64, Error> {
        self.append_next(ops, |out, version| entry::put_ops(out, version, ops))
    }

    pub(crate) fn set_card(&mut self, card: &[u8]) -> Result<u64, Error> {
        self.check_writable()?;
        Limit::CardBytes.check(card.len() as u64, 0, MAX_CARD_BYTES as u64)?;
        self.append_next(&[], |out, version| entry::put_card(out, version, card))
    }

    pub(crate) fn leave(&mut self) -> Result<u64, Error> {
        self.check_writable()?;
        let version = self.next_version()?;
        let own = self.own();
        let short = self.copies.own_short();
        let generation = self.copies.remembered_generation(own.generation, short);
        Limit::Generation.check(generation, 0, MAX_GENERATION)?;
        let mut leave_entry = Vec::new();
        entry::put_leave(&mut leave_entry, version);
        let leave_entry = Some(Entry::written(version, &[], &leave_entry));
        self.change(&OwnChange::Membership { generation, status: Status::Left, leave_entry });
        Ok(version)
    }

    pub(crate) fn evict(&mut self, participant: &[u8]) -> Result<u64, Error> {
        if *participant == *self.copies.own().id {
            return Err(Error::OwnParticipant);
        }
        let copy = self.copies.get(self.env(), participant).ok_or(Error::UnknownParticipant)?;
        let generation = copy.generation;
        let status = copy.status;
        self.check_writable()?;
        let short = self.env().short(participant);
        if status == Status::Evicted {
            self.copies.show_eviction(short);
            return Ok(self.own().max_version);
        }
        let generation = self.copies.remembered_generation(generation, short);
        Limit::Generation.check(generation, 0, MAX_GENERATION)?;
        self.append_next(&[], |out, version| {
            entry::put_evict(out, version, participant, generation)
        })
    }

    fn next_version(&self) -> Result<u64, Error> {
        let version = self.own().max_version + 1;
        Limit::Version.check(version, 1, MAX_VERSION)?;
        Ok(version)
    }

    /// Appends an entry with the next version, and returns that version. `put` encodes the entry
    /// into `scratch`. `ops` are its changes of keys, of which a compaction has none, for example.
    #[inline]
    fn append_next(
        &mut self,
        ops: &[Op<'_>],
        put: impl FnOnce(&mut Vec<u8>, u64),
    ) -> Result<u64, Error> {
        let version = self.next_version()?;
        self.map.scratch.clear();
        put(&mut self.map.scratch, version);
        self.append(version, ops)?;
        Ok(version)
    }

    /// Checks the limits, and appends the entry in `scratch`. `version` and `ops` must match that
    /// entry.
    fn append(&mut self, version: u64, ops: &[Op<'_>]) -> Result<(), Error> {
        // Peers reassemble an update from fragments only up to `message_bytes`.
        let max_len = self.env().config.limits.message_bytes;
        Limit::MessageBytes.check(self.map.scratch.len() as u64, 0, max_len)?;
        let deadlines = self.expiry().memory();
        let OwnWriter { map, copies, sink, .. } = self;
        let entry = Entry::written(version, ops, &map.scratch);
        map.newest(copies).check_limits(&entry, copies.settings(), u64::MAX, deadlines)?;
        match sink.storage() {
            Storage::None => copies.append(&entry),
            _ => apply(&OwnChange::Entry(entry), &mut map.written, copies, *sink),
        }
        if !ops.is_empty() {
            sink.on_write(map.scratch.len());
        }
        Ok(())
    }

    /// Applies a change other than a plain log entry, such as a deadline or a new generation.
    pub(super) fn change(&mut self, change: &OwnChange<'_>) {
        apply(change, &mut self.map.written, &mut self.copies, self.sink);
    }
}

// Values with a TTL.
impl<S: OwnSink> OwnWriter<'_, S> {
    pub(crate) fn set_expiring(
        &mut self,
        key: &[u8],
        value: &[u8],
        ttl: Duration,
    ) -> Result<u64, Error> {
        let now = self.env().current_clock().map_or(0, |clock| clock.now_ms);
        let version = self.write(&[Op { key, value: Some(value) }])?;
        self.change(&OwnChange::Deadline { version, deadline: now.saturating_add(millis(ttl)) });
        Ok(version)
    }

    /// Starts the TTLs that were set before the first tick of this process, which has set `clock`.
    /// `before` is the outdated clock of a restored host.
    pub(crate) fn start_deadlines(&mut self, before: Option<Clock>, clock: Clock) {
        let Clock { now_ms, wall_ms, .. } = clock;
        let Some(before) = before else {
            return self.change(&OwnChange::Start { now_ms, wall_ms });
        };
        // Postpone the deadlines that were computed from the outdated clock.
        if let Some(version) = self.env().untimed_above
            && !self.is_read_only()
        {
            self.sink.on_clock_jump(clock);
            for (version, deadline) in self.expiry().above(version) {
                let deadline = deadline.saturating_add(now_ms - before.now_ms);
                self.change(&OwnChange::Deadline { version, deadline });
            }
        }
    }

    pub(crate) fn delete_expired(&mut self, now_ms: u64) {
        while let Some(version) = self.expiry().due(now_ms) {
            let op = self.own().log.at(version).and_then(|entry| entry.ops().next());
            let Some(key) = op.map(|op| op.key.to_vec()) else {
                self.cancel_deadline(version);
                continue;
            };
            // If the host cannot write now, it tries again at a later tick.
            if self.write(&[Op { key: &key, value: None }]).is_err() {
                break;
            }
            if self.expiry().has(version) {
                // The key had no value, so the delete did nothing and left the deadline in place.
                self.cancel_deadline(version);
            }
        }
    }

    /// Removes the deadline of the value with `version`, which no longer exists.
    fn cancel_deadline(&mut self, version: u64) {
        match &mut self.map.written {
            Some(written) => Arc::make_mut(&mut written.expiry).cancel(version),
            None => self.copies.cancel_deadline(version),
        }
    }
}

// Compaction, which removes replaced values and tombstones, here and at all other hosts.
impl<S: OwnSink> OwnWriter<'_, S> {
    pub(crate) fn compact(&mut self, up_to: Option<u64>) -> Result<u64, Error> {
        self.check_writable()?;
        Limit::Version.check(up_to.unwrap_or(0), 0, self.own().max_version)?;
        if up_to.is_none() && self.own().log.dead() > 0 {
            self.rewrite_blocking_batches(self.own().max_version);
        }
        let own = self.own();
        let gc_version = own.gc_version;
        let up_to = up_to.unwrap_or(own.max_version);
        let (up_to, _) = own.log.compactable(up_to, &self.copies.hasher);
        if up_to <= gc_version || own.log.removable(up_to, &self.copies.hasher).next().is_none() {
            return Ok(gc_version);
        }
        self.append_next(&[], |out, version| entry::put_compact(out, version, up_to))?;
        Ok(up_to)
    }

    /// Compacts the map if that frees enough of `participant_bytes` for the entry in `scratch`.
    /// `changes` is the number of keys in that entry. Returns whether the map was compacted.
    fn compact_to_fit(&mut self, changes: usize) -> bool {
        let log = &self.own().log;
        if !self.env().config.auto_compact || log.dead() == 0 || log.has_batches() {
            return false;
        }
        // Estimate the log afterwards: the surviving entries with one key each, plus the compaction
        // entry and the new entry.
        let kept = log.size().entries - log.removable(u64::MAX, &self.copies.hasher).count();
        let needed = Size {
            len: log.len() - log.dead() + self.map.scratch.len() + COMPACTION_LEN,
            entries: kept + 2,
            keys: kept + 1 + changes,
            batches: usize::from(changes > 1),
        };
        let needed = (needed.memory() + self.expiry().memory()) as u64;
        needed <= self.env().config.limits.participant_bytes && self.compact(None).is_ok()
    }

    /// Rewrites the current values of *blocking* batches as new entries, so that the batches become
    /// removable. Such a batch also sets a key that was deleted later. It would bring that key back
    /// if a compaction up to `up_to` removed the tombstone.
    fn rewrite_blocking_batches(&mut self, up_to: u64) {
        let (_, blocking) = self.own().log.compactable(up_to, &self.copies.hasher);
        for batch in blocking {
            let Ok(version) = self.next_version() else { return };
            let own = self.own();
            let held = own.log.at(batch);
            let is_live = |op: &Op<'_>| {
                let key = Subject::Key(op.key);
                op.value.is_some() && own.log.is_newest(key, batch, &self.copies.hasher)
            };
            let ops: Vec<Op<'_>> =
                held.iter().flat_map(|held| held.ops()).filter(is_live).collect();
            if ops.is_empty() {
                return;
            }
            let mut rewritten = Vec::new();
            entry::put_ops(&mut rewritten, version, &ops);
            self.map.scratch = rewritten;
            // If the rewrite exceeds a limit, the batch stays, and the compaction stops early.
            if self.append(version, &[]).is_err() {
                return;
            }
        }
    }

    /// Rewrites blocking batches and then compacts up to `up_to`, ignoring errors.
    fn auto_compact(&mut self, up_to: Option<u64>) {
        if let Some(up_to) = up_to
            && self.check_writable().is_ok()
        {
            self.rewrite_blocking_batches(up_to);
        }
        // This fails only if the host cannot write at all.
        let _ = self.compact(up_to);
    }

    /// Compacts the map if replaced values and tombstones use more than half of it.
    ///
    /// Entries that a present peer has not acknowledged are kept, because that peer would need
    /// extra traffic to catch up. The host stops waiting for such peers when the removable data
    /// reaches four times the live data.
    fn compact_if_worthwhile(&mut self) {
        let own = self.own();
        let len = own.log.len();
        let dead = own.log.dead();
        if !self.env().config.auto_compact || dead < MIN_COMPACTED || dead < len / 2 {
            return;
        }
        let is_urgent = dead / 4 >= len - dead;
        if !is_urgent && len < self.map.next_compaction {
            return;
        }
        let acked = if is_urgent { None } else { self.map.acks.all(&self.copies).min() };
        let up_to = acked.filter(|acked| *acked < own.max_version);
        self.auto_compact(up_to);
        let len = self.own().log.len();
        self.map.next_compaction = len + len / 4;
    }

    pub(crate) fn compact_old_tombstones(&mut self, now_ms: u64) {
        let Some(age) = self.env().config.tombstone_age.map(millis) else {
            return;
        };
        if !self.env().config.auto_compact {
            return;
        }
        let own = self.own();
        let is_due = |last: &(u64, u64)| now_ms - last.0 > age / 8;
        if own.log.dead() > 0 && self.map.versions.last().is_none_or(is_due) {
            let version = own.max_version;
            self.map.versions.push((now_ms, version));
        }
        let is_old = |(at, _): &&(u64, u64)| now_ms - *at >= age;
        let old = self.map.versions.iter().take_while(is_old).count();
        let newest_old = self.map.versions.drain(..old).next_back();
        if let Some((_, version)) = newest_old {
            self.auto_compact(Some(version));
        }
    }
}

/// Tells the sink of a change, and applies it to the written copy, or else to the visible one.
#[inline(never)]
fn apply(
    change: &OwnChange<'_>,
    written: &mut Option<Box<Written>>,
    copies: &mut CopiesMut<'_>,
    sink: &mut impl OwnSink,
) {
    if sink.storage() == Storage::Closed {
        return;
    }
    sink.on_own_change(change);
    match written.as_deref_mut() {
        None => copies.apply_own(change),
        Some(Written { own, expiry }) => change.apply(own, expiry, copies.settings()),
    }
}
