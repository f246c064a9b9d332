//! Sequential reading of concatenated entries.

use crate::read_count;
use crate::wire::entry::Entry;

/// Iterator over concatenated entries and their byte offsets.
pub(crate) struct Scan<'a> {
    bytes: &'a [u8],
    at: usize,
}

impl<'a> Scan<'a> {
    pub(crate) fn new(bytes: &'a [u8]) -> Self {
        Scan { bytes, at: 0 }
    }
}

impl<'a> Iterator for Scan<'a> {
    type Item = (usize, Entry<'a>);

    #[inline(always)]
    fn next(&mut self) -> Option<Self::Item> {
        let at = self.at;
        if at >= self.bytes.len() {
            return None;
        }
        let entry = entry_at(self.bytes, at);
        self.at += entry.bytes.len();
        Some((at, entry))
    }
}

/// Decodes the entry at offset `at`. The entry was validated before it was stored.
#[inline(always)]
pub(crate) fn entry_at(bytes: &[u8], at: usize) -> Entry<'_> {
    read_count::add(1);
    Entry::stored(bytes, at)
}

/// The maximum number of bytes and of entries to copy from a log into a message.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Quota {
    pub(crate) bytes: usize,
    pub(crate) entries: usize,
}

/// The measurements of the leading entries that fit into a [`Quota`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Prefix {
    /// The size of the entries, in bytes.
    pub(crate) len: usize,
    /// The number of entries.
    pub(crate) count: usize,
    /// The version of the last entry that fits, or 0 if none fits.
    pub(crate) last: u64,
    /// The size of the first entry that did not fit, in bytes. `None` if all entries fit.
    pub(crate) next_len: Option<usize>,
}

impl Prefix {
    /// Measures the longest prefix of `entries` that fits into `quota`.
    pub(crate) fn of<'a>(entries: impl Iterator<Item = Entry<'a>>, quota: Quota) -> Self {
        let mut prefix = Prefix::default();
        for entry in entries {
            if prefix.len + entry.bytes.len() > quota.bytes || prefix.count == quota.entries {
                prefix.next_len = Some(entry.bytes.len());
                break;
            }
            prefix.len += entry.bytes.len();
            prefix.count += 1;
            prefix.last = entry.version;
        }
        prefix
    }
}
