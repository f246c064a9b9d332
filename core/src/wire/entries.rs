//! `Entries := <Entry>*`: the entries of one participant delta, in ascending version order.

use super::entry::{Body, Entry};
use super::reader::Reader;
use crate::error::Error;

/// Iterator over the entries of one participant delta. They were validated when the message was
/// decoded.
#[derive(Clone, Copy, Debug)]
pub struct Entries<'a> {
    reader: Reader<'a>,
}

impl<'a> Entries<'a> {
    pub(crate) const fn new(bytes: &'a [u8]) -> Self {
        Entries { reader: Reader::new(bytes) }
    }

    /// The total encoded size of the entries, in bytes.
    pub const fn byte_len(&self) -> usize {
        self.reader.rest().len()
    }

    /// Checks that the entries are well-formed, have ascending versions in `(from, to]`, include at
    /// most one compaction, and stop after a `Leave`. Returns whether there is a `Leave`.
    pub(crate) fn check(&self, from: u64, to: u64) -> Result<bool, Error> {
        let mut reader = self.reader;
        let mut last = from;
        let mut compactions = 0;
        let mut has_left = false;
        while !reader.is_empty() {
            // Nearly all entries are short `Set`s, which need no further checks.
            if let Some(set) = Entry::short_set(reader.rest())
                && set.version > last
                && !has_left
            {
                last = set.version;
                reader.skip(set.bytes.len());
                continue;
            }
            let entry = Entry::read(&mut reader)?;
            if entry.version <= last {
                return Err(Error::Malformed("versions are not in ascending order"));
            }
            if has_left {
                return Err(Error::Malformed("an entry follows a Leave"));
            }
            last = entry.version;
            match entry.body {
                Body::Compact { .. } if compactions == 1 => {
                    return Err(Error::Malformed("a participant delta has two compactions"));
                }
                Body::Compact { .. } => compactions = 1,
                Body::Leave => has_left = true,
                _ => {}
            }
        }
        if last > to || (has_left && last < to) {
            return Err(Error::Malformed("the entries do not match the delta's version range"));
        }
        Ok(has_left)
    }

    /// Skips the entries up to and including `version`.
    pub(crate) fn after(mut self, version: u64) -> Self {
        let mut rest = self;
        while let Some(entry) = rest.next()
            && entry.version <= version
        {
            self = rest;
        }
        self
    }

    /// Splits off the entries that start in the first `len` bytes, and returns them with their last
    /// version. Returns `None` and changes nothing if no entry would remain.
    #[inline]
    pub(crate) fn split_first(&mut self, len: usize) -> Option<(Self, u64)> {
        let all = self.bytes();
        let most = self.byte_len().checked_sub(len)?;
        let mut rest = *self;
        let last = loop {
            let entry = rest.next()?;
            if rest.byte_len() == 0 {
                return None;
            }
            if rest.byte_len() <= most {
                break entry.version;
            }
        };
        *self = rest;
        Some((Entries::new(&all[..all.len() - rest.byte_len()]), last))
    }

    #[inline(never)]
    fn next_long(&mut self) -> Option<Entry<'a>> {
        Entry::read(&mut self.reader).ok()
    }

    /// The encoded entries.
    pub fn bytes(&self) -> &'a [u8] {
        self.reader.rest()
    }
}

impl<'a> Iterator for Entries<'a> {
    type Item = Entry<'a>;

    #[inline(always)]
    fn next(&mut self) -> Option<Entry<'a>> {
        let Some(set) = Entry::short_set(self.reader.rest()) else {
            return if self.reader.is_empty() { None } else { self.next_long() };
        };
        self.reader.skip(set.bytes.len());
        Some(set)
    }
}
