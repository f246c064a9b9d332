//! An iterator over the tail of a log. The start is looked up once, and the entries can then be
//! read, counted and copied without another search.

use alloc::vec::Vec;

use crate::maps::log::index::LogIndex;
use crate::maps::log::scan::{Prefix, Quota, Scan, entry_at};
use crate::wire::entry::Entry;

#[derive(Clone, Copy, Debug)]
enum EntrySource<'a> {
    /// One entry that belongs to no log, and its version.
    One(&'a [u8], u64),
    Small(&'a [u8]),
    Large(&'a LogIndex),
}

/// Iterator over the entries of a log above some version, in version order.
#[derive(Clone, Debug)]
pub(crate) struct After<'a> {
    store: EntrySource<'a>,
    /// The location of the next entry: a position in the index, or a byte offset in a small log.
    at: usize,
}

impl<'a> After<'a> {
    /// Iterates over all entries of a large log.
    pub(super) const fn indexed(index: &'a LogIndex) -> Self {
        After { store: EntrySource::Large(index), at: 0 }
    }

    /// Iterates over valid entries that belong to no log.
    pub(crate) const fn of(entries: &'a [u8]) -> Self {
        After { store: EntrySource::Small(entries), at: 0 }
    }

    /// Iterates over one valid entry with this version. Measuring it needs no decoding.
    pub(crate) const fn one(entry: &'a [u8], version: u64) -> Self {
        After { store: EntrySource::One(entry, version), at: 0 }
    }

    /// Moves the iterator to the first entry above `version`.
    pub(crate) fn skip_to(&mut self, version: u64) {
        self.at = match self.store {
            EntrySource::Large(index) => index.position(version),
            EntrySource::Small(small) | EntrySource::One(small, _) => {
                let first = Scan::new(small).find(|(_, held)| held.version > version);
                first.map_or(small.len(), |(at, _)| at)
            }
        };
    }

    /// The number of remaining entries.
    pub(crate) fn remaining(&self) -> usize {
        match self.store {
            EntrySource::Large(index) => index.count(self.at),
            EntrySource::Small(_) => self.clone().count(),
            EntrySource::One(..) => usize::from(self.len() > 0),
        }
    }

    /// An upper bound for the number of remaining entries, which is quick to compute.
    pub(crate) fn max_remaining(&self) -> usize {
        match self.store {
            EntrySource::Large(index) => index.max_count(self.at),
            _ => self.remaining(),
        }
    }

    /// An upper bound for the size of the remaining entries, in bytes. It includes the holes that
    /// removed entries have left.
    pub(crate) fn len(&self) -> usize {
        match self.store {
            EntrySource::Large(index) => index.len_from(self.at),
            EntrySource::Small(small) | EntrySource::One(small, _) => small.len() - self.at,
        }
    }

    /// Measures the longest prefix of the remaining entries that fits into `quota`.
    pub(crate) fn prefix(&self, quota: Quota) -> Prefix {
        match self.store {
            EntrySource::Large(index) if index.holes() == 0 => index.prefix(self.at, quota),
            EntrySource::One(_, last)
                if quota.entries > 0 && (1..=quota.bytes).contains(&self.len()) =>
            {
                Prefix { len: self.len(), count: 1, last, next_len: None }
            }
            _ => Prefix::of(self.clone(), quota),
        }
    }

    /// Appends the next `len` bytes of entries to `out`. `len` must end at an entry boundary.
    pub(crate) fn copy(&self, len: usize, out: &mut Vec<u8>) {
        match self.store {
            EntrySource::Large(index) => index.copy(self.at, len, out),
            EntrySource::Small(small) | EntrySource::One(small, _) => {
                out.extend_from_slice(&small[self.at..self.at + len])
            }
        }
    }
}

impl<'a> Iterator for After<'a> {
    type Item = Entry<'a>;

    #[inline]
    fn next(&mut self) -> Option<Entry<'a>> {
        match self.store {
            EntrySource::Small(small) | EntrySource::One(small, _) => {
                if self.at >= small.len() {
                    return None;
                }
                let entry = entry_at(small, self.at);
                self.at += entry.bytes.len();
                Some(entry)
            }
            EntrySource::Large(index) => {
                self.at = index.skip_holes(self.at)? + 1;
                Some(index.entry(self.at - 1))
            }
        }
    }
}
