//! The deadlines of the values with a TTL in a participant's map.
//!
//! The owner deletes an expired value at its next *tick*, the call that tells a host the time. It
//! may be frozen or dead by then, so each other host hides the value by its own clock.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::error::Error;
use crate::ground::env::Env;
use crate::maps::log::Log;
use crate::maps::log::index::KeyHasher;
use crate::wire::bounds::MAX_GENERATION;
use crate::wire::entry::{Body, Entry, Op};
use crate::wire::reader::Reader;
use crate::wire::reserved::is_reserved;
use crate::wire::varint;

/// The approximate size of a deadline in memory, in bytes.
const DEADLINE_BYTES: usize = 64;

/// The deadline of a value whose end the change feed has reported.
const REPORTED: u64 = 0;

/// The times at which the values of one map expire, by the host's clock. Before the first tick, the
/// numbers of the host's own map are TTLs instead.
#[derive(Clone, Debug, Default)]
pub(crate) struct Expiry {
    by_version: BTreeMap<u64, u64>,
    by_deadline: BTreeSet<(u64, u64)>,
}

/// The deadlines of one map, with the clock by which readers judge them.
#[derive(Clone, Copy)]
pub(crate) struct Deadlines<'a> {
    pub(crate) expiry: &'a Expiry,
    pub(crate) env: &'a Env,
}

impl Deadlines<'_> {
    fn now_ms(&self) -> u64 {
        self.env.current_clock().map_or(0, |clock| clock.now_ms)
    }

    /// Whether the value with `version` has expired. Only a value with a TTL needs the time.
    pub(crate) fn has_expired(&self, version: u64) -> bool {
        self.expiry.by_version.get(&version).is_some_and(|deadline| *deadline <= self.now_ms())
    }

    /// The number of values that have expired.
    pub(crate) fn expired(&self) -> usize {
        self.expiry.by_deadline.range(..=(self.now_ms(), u64::MAX)).count()
    }
}

impl Expiry {
    /// Sets the deadline of the update with the given version.
    pub(crate) fn insert(&mut self, version: u64, deadline: u64) {
        self.cancel(version);
        let deadline = deadline.min(MAX_GENERATION);
        self.by_version.insert(version, deadline);
        self.by_deadline.insert((deadline, version));
    }

    /// Removes the deadline of an update that was replaced.
    pub(crate) fn cancel(&mut self, version: u64) {
        if let Some(deadline) = self.by_version.remove(&version) {
            self.by_deadline.remove(&(deadline, version));
        }
    }

    /// Returns the version of an update whose deadline has passed.
    pub(crate) fn due(&self, now: u64) -> Option<u64> {
        let (deadline, version) = *self.by_deadline.first()?;
        (deadline <= now).then_some(version)
    }

    /// Converts the stored TTLs to absolute deadlines at the first tick, whose time is `now`.
    pub(crate) fn start(&mut self, now: u64) {
        for (version, ttl) in core::mem::take(self).by_version {
            self.insert(version, now.saturating_add(ttl));
        }
    }

    /// Returns whether the update with the given version has a deadline.
    pub(crate) fn has(&self, version: u64) -> bool {
        self.by_version.contains_key(&version)
    }

    pub(crate) fn get(&self, version: u64) -> Option<u64> {
        self.by_version.get(&version).copied()
    }

    pub(crate) fn has_any_above(&self, version: u64) -> bool {
        self.by_version.last_key_value().is_some_and(|(last, _)| *last > version)
    }

    /// Iterates over the deadlines after `time`, as (deadline, version), earliest first.
    fn after(&self, time: u64) -> impl Iterator<Item = (u64, u64)> {
        self.by_deadline.range((time + 1, 0)..).copied()
    }

    fn retain(&mut self, keep: impl Fn(u64) -> bool) {
        self.by_version.retain(|version, _| keep(*version));
        self.by_deadline.retain(|(_, version)| self.by_version.contains_key(version));
    }

    pub(crate) fn len(&self) -> usize {
        self.by_version.len()
    }

    /// The approximate memory use of the deadlines, in bytes.
    pub(crate) fn memory(&self) -> usize {
        DEADLINE_BYTES * self.by_version.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.by_version.is_empty()
    }

    /// Returns the deadlines of all updates above `version`, as (version, deadline).
    pub(crate) fn above(&self, version: u64) -> Vec<(u64, u64)> {
        self.by_version.range(version + 1..).map(|(version, at)| (*version, *at)).collect()
    }

    /// Appends `<count> (<version> <deadline (Varint)>)*`, in ascending order of the versions.
    pub(crate) fn put(&self, out: &mut Vec<u8>) {
        varint::put(out, self.by_version.len() as u64);
        for (version, deadline) in &self.by_version {
            varint::put(out, *version);
            varint::put(out, *deadline);
        }
    }

    /// Reads the deadlines that [`put`](Expiry::put) wrote. A version above `max_version` is
    /// refused.
    pub(crate) fn read(reader: &mut Reader<'_>, max_version: u64) -> Result<Self, Error> {
        let mut expiry = Expiry::default();
        let mut last = 0;
        for _ in 0..reader.varint()? {
            let version = reader.version()?;
            let deadline = reader.varint()?;
            if version <= last || version > max_version {
                return Err(Error::Malformed("a stored deadline has an invalid version"));
            }
            last = version;
            expiry.insert(version, deadline);
        }
        Ok(expiry)
    }
}

/// The deadlines in the copy of another participant's map.
#[derive(Clone, Debug, Default)]
pub(crate) struct CopyExpiry {
    pub(crate) deadlines: Arc<Expiry>,
    /// The position in the journal at which each expired value has ended. It passes on to the
    /// owner's delete of that value, so that the change feed reports only one of the two.
    ended: Arc<Expiry>,
}

impl CopyExpiry {
    /// Sets the deadline of the value with `version`, unless it has one or is not in the `log`.
    pub(super) fn add(&mut self, version: u64, deadline: u64, log: &Log, hasher: &KeyHasher) {
        if let Some(entry) = log.at(version)
            && let Body::One(Op { key, value: Some(_) }) = entry.body
            && !is_reserved(key)
            && log.is_current(&entry, key, hasher)
            && !self.deadlines.has(version)
        {
            Arc::make_mut(&mut self.deadlines).insert(version, deadline.max(REPORTED + 1));
        }
    }

    /// The earliest deadline that has not been reported.
    pub(super) fn next_deadline(&self) -> Option<u64> {
        self.deadlines.after(REPORTED).next().map(|(deadline, _)| deadline)
    }

    /// Notes that the values which have expired by now end at this `position` of the journal.
    pub(super) fn report(&mut self, now_ms: u64, position: u64) {
        let due = self.deadlines.after(REPORTED).take_while(|(deadline, _)| *deadline <= now_ms);
        for (_, version) in Vec::from_iter(due) {
            Arc::make_mut(&mut self.deadlines).insert(version, REPORTED);
            Arc::make_mut(&mut self.ended).insert(version, position);
        }
    }

    /// The position in the journal at which the key of the entry with `version` has expired.
    pub(crate) fn ended_at(&self, version: u64) -> Option<u64> {
        self.ended.get(version)
    }

    /// The versions of the entries whose keys have expired after this `position` of the journal.
    pub(crate) fn ended_since(&self, position: u64) -> impl Iterator<Item = u64> {
        self.ended.after(position).map(|(_, version)| version)
    }

    /// Forgets the entries of the `log` that `entry` is about to replace.
    pub(super) fn replace(&mut self, entry: &Entry<'_>, log: &Log, hasher: &KeyHasher) {
        for older in entry.ops().filter_map(|op| log.get(op.key, hasher)) {
            if self.deadlines.has(older.version) {
                Arc::make_mut(&mut self.deadlines).cancel(older.version);
            }
            if let Some(position) = self.ended.get(older.version) {
                let ended = Arc::make_mut(&mut self.ended);
                ended.cancel(older.version);
                if matches!(entry.body, Body::One(Op { value: None, .. })) {
                    ended.insert(entry.version, position);
                }
            }
        }
    }

    /// Forgets the entries that the `log` no longer has.
    pub(super) fn prune(&mut self, log: &Log) {
        for list in [&mut self.deadlines, &mut self.ended] {
            Arc::make_mut(list).retain(|version| log.at(version).is_some());
        }
    }

    pub(super) fn memory(&self) -> usize {
        self.deadlines.memory() + self.ended.memory()
    }
}
