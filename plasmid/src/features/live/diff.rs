//! The entries of a live view, and their differences.

use std::sync::Arc;

/// One key of a [live view](crate::Live).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LiveEntry {
    /// The id of the member that has the key. It is empty for a shared key.
    pub member: Arc<[u8]>,
    /// The key, with its prefix.
    pub key: Arc<[u8]>,
    /// The value.
    pub value: Arc<[u8]>,
}

/// The difference between two states of a [live view](crate::Live). Each list is sorted by member
/// and then by key.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Diff {
    /// The new entries.
    pub added: Vec<LiveEntry>,
    /// The entries that have another value: first the old one, and then the new one.
    pub changed: Vec<(LiveEntry, LiveEntry)>,
    /// The entries that are gone, with their last values.
    pub removed: Vec<LiveEntry>,
}

impl Diff {
    /// Adds the difference between two states of one key, if there is any.
    pub(super) fn add(&mut self, old: Option<LiveEntry>, new: Option<LiveEntry>) {
        match (old, new) {
            (None, Some(new)) => self.added.push(new),
            (Some(old), None) => self.removed.push(old),
            (Some(old), Some(new)) if old != new => self.changed.push((old, new)),
            _ => {}
        }
    }
}
