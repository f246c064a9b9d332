//! The entries of a log above some version. The log is searched for the first of them only once.
//! Then the entries can be read, counted and copied.

use alloc::vec::Vec;

use crate::log::scan::{Prefix, Quota, entry_at};
use crate::log::store::Store;
use crate::wire::entry::Entry;

/// Iterator over the last entries of a log, in the order of their versions.
#[derive(Clone, Debug)]
pub(crate) struct After<'a> {
    store: &'a Store,
    /// A position in the index, or an offset in the bytes of a small log.
    at: usize,
}

impl<'a> After<'a> {
    pub(super) fn new(store: &'a Store, at: usize) -> Self {
        After { store, at }
    }

    /// Continue with the first entry above `version`.
    pub(crate) fn skip_to(&mut self, version: u64) {
        self.at = self.store.position(version);
    }

    /// The number of entries.
    pub(crate) fn remaining(&self) -> usize {
        match self.store {
            Store::Large(index) => index.count(self.at),
            Store::Small(_) => self.clone().count(),
        }
    }

    /// The size of these entries in bytes, or a little more if there are holes between them.
    pub(crate) fn len(&self) -> usize {
        match self.store {
            Store::Large(index) => index.len_from(self.at),
            Store::Small(small) => small.len() - self.at,
        }
    }

    /// The first entries that fit into `room`.
    pub(crate) fn prefix(&self, quota: Quota) -> Prefix {
        match self.store {
            Store::Large(index) if index.holes() == 0 => index.prefix(self.at, quota),
            _ => Prefix::of(self.clone(), quota),
        }
    }

    /// Append the first entries to `out`, `len` bytes in total.
    pub(crate) fn copy(&self, len: usize, out: &mut Vec<u8>) {
        match self.store {
            Store::Large(index) => index.copy(self.at, len, out),
            Store::Small(small) => out.extend_from_slice(&small[self.at..self.at + len]),
        }
    }
}

impl<'a> Iterator for After<'a> {
    type Item = Entry<'a>;

    #[inline]
    fn next(&mut self) -> Option<Entry<'a>> {
        match self.store {
            Store::Small(small) => {
                let entry = (self.at < small.len()).then(|| entry_at(small, self.at))?;
                self.at += entry.bytes.len();
                Some(entry)
            }
            Store::Large(index) => {
                self.at = index.skip_holes(self.at)? + 1;
                Some(index.entry(self.at - 1))
            }
        }
    }
}
