//! The two representations of a log: a plain byte buffer while it is small, and an indexed one when
//! it is large.

use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::maps::log::batches::Batches;
use crate::maps::log::index::{Index, KeyHasher};
use crate::maps::log::scan::{Scan, entry_at};
use crate::maps::log::subject::Subject;
use crate::wire::entry::Entry;

/// The entries of a log.
#[derive(Clone, Debug)]
pub(super) enum EntryStore {
    /// The concatenated entries in wire format. Lookups scan them linearly.
    Small(Vec<u8>),
    /// The entries with an index, copy-on-write.
    Large(Arc<Index>),
}

impl Default for EntryStore {
    fn default() -> Self {
        EntryStore::Small(Vec::new())
    }
}

impl EntryStore {
    /// Returns the newest entry about `subject`, and its location: a position in the index, or an
    /// offset in the bytes of a small log.
    pub(super) fn find(
        &self,
        subject: Subject<'_>,
        batches: &Batches,
        hasher: &KeyHasher,
    ) -> Option<(usize, Entry<'_>)> {
        match self {
            EntryStore::Small(small) => find_in(small, subject, batches),
            EntryStore::Large(index) => {
                let at = index.find(batches, subject, hasher)?;
                Some((at, index.entry(at)))
            }
        }
    }

    /// Returns the location of the first entry above `version`: a position in the index, or a byte
    /// offset in a small log.
    pub(super) fn position(&self, version: u64) -> usize {
        match self {
            EntryStore::Large(index) => index.position(version),
            EntryStore::Small(_) if version == 0 => 0,
            EntryStore::Small(small) => position_in(small, version),
        }
    }
}

/// Returns the offset of the first entry above `version` in the bytes of a small log.
pub(super) fn position_in(small: &[u8], version: u64) -> usize {
    Scan::new(small).find(|(_, held)| held.version > version).map_or(small.len(), |(at, _)| at)
}

/// Returns the newest entry about `subject` in the bytes of a small log, and its offset.
pub(super) fn find_in<'a>(
    small: &'a [u8],
    subject: Subject<'_>,
    batches: &Batches,
) -> Option<(usize, Entry<'a>)> {
    let mut newest = None;
    for (at, held) in Scan::new(small) {
        newest = if subject.is_in(&held, batches) { Some(at) } else { newest };
    }
    newest.map(|at| (at, entry_at(small, at)))
}
