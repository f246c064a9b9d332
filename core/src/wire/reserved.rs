//! The *reserved keys* of a map, in which the library carries data of its own.
//!
//! Readers do not see them, they have no history, and they do not count as keys. In a map that has
//! the [`MARKER`], their values also outlast a `Leave`.

use crate::wire::entry::{Body, Entry, Op};

/// A reserved key. It is text, because earlier releases show it to their programs.
pub(crate) type Key = [u8; 12];

pub(crate) const PREFIX: [u8; 8] = *b"\0plasmid";

/// The key that a map has from its first use of any reserved key.
pub(crate) const MARKER: Key = *b"\0plasmidlast";

#[inline(always)]
pub(crate) fn is_reserved(key: &[u8]) -> bool {
    key.len() == size_of::<Key>() && key.starts_with(&PREFIX)
}

/// Returns the key and the value, if an entry sets one reserved key.
pub(crate) fn set_by<'a>(entry: &Entry<'a>) -> Option<(&'a [u8], &'a [u8])> {
    match entry.body {
        Body::One(Op { key, value }) if is_reserved(key) => Some((key, value?)),
        _ => None,
    }
}

/// Whether an entry sets a reserved key other than the marker.
pub(crate) fn has_data(entry: &Entry<'_>) -> bool {
    set_by(entry).is_some_and(|(key, _)| *key != MARKER)
}
