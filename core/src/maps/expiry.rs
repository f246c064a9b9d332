//! The deadlines of the host's own values. A *tick* is a call that tells the host the time.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use crate::error::Error;
use crate::ground::clock::{Clock, TimeSource};
use crate::wire::bounds::MAX_GENERATION;
use crate::wire::reader::Reader;
use crate::wire::varint;

/// The approximate size of a deadline in memory, in bytes.
const DEADLINE_BYTES: usize = 64;

/// The times at which the host's own values expire, by the host's clock. Before the first tick, the
/// stored numbers are TTLs instead of absolute times.
#[derive(Clone, Debug, Default)]
pub(crate) struct Expiry {
    by_version: BTreeMap<u64, u64>,
    by_deadline: BTreeSet<(u64, u64)>,
}

/// The deadlines of a host's own values, with the current time. The host hides an expired value
/// until its next tick deletes it.
#[derive(Clone, Copy)]
pub(crate) struct Deadlines<'a> {
    pub(crate) expiry: &'a Expiry,
    pub(crate) ticked: &'a Option<Clock>,
    pub(crate) source: &'a TimeSource,
}

impl Deadlines<'_> {
    fn now_ms(&self) -> u64 {
        Clock::advance(*self.ticked, self.source.wall_ms()).now_ms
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
            varint::put(out, (*deadline).min(MAX_GENERATION));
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
