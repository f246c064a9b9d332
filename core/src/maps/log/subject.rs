//! The subjects of entries. A newer entry replaces the older entries about the same subject.

use crate::maps::log::batches::Batches;
use crate::maps::log::scan::entry_at;
use crate::wire::entry::{Body, Entry, Op};

/// One change of a key, as readers see it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Update<'a> {
    /// The version of the change.
    pub version: u64,
    /// The key.
    pub key: &'a [u8],
    /// The new value. `None` if the key was deleted.
    pub value: Option<&'a [u8]>,
}

impl<'a> Update<'a> {
    pub(crate) fn new(version: u64, op: Op<'a>) -> Self {
        Update { version, key: op.key, value: op.value }
    }

    /// Returns all changes of keys in an entry.
    pub(crate) fn all(entry: Entry<'a>) -> impl Iterator<Item = Self> {
        entry.ops().map(move |op| Update::new(entry.version, op))
    }
}

/// The part of a participant's state that an entry changes. A newer entry replaces the older
/// entries about the same subject.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Subject<'a> {
    /// The value of a key.
    Key(&'a [u8]),
    /// The last compaction.
    Compaction,
    /// The eviction of the participant with this id.
    Eviction(&'a [u8]),
    /// The owner's card: a small text beside its keys, such as its addresses.
    Card,
}

impl<'a> Subject<'a> {
    /// Returns the subject of an entry. `None` for a batch, which has several, and for a `Leave`,
    /// which has none.
    pub(crate) fn of(entry: &Entry<'a>) -> Option<Self> {
        match entry.body {
            Body::One(op) => Some(Subject::Key(op.key)),
            Body::Compact { .. } => Some(Subject::Compaction),
            Body::Evict { participant, .. } => Some(Subject::Eviction(participant)),
            Body::Card(_) => Some(Subject::Card),
            Body::Batch(_) | Body::Leave => None,
        }
    }

    /// Calls `visit` with every subject of an entry.
    pub(crate) fn each(entry: &Entry<'a>, mut visit: impl FnMut(Self, Option<Op<'a>>)) {
        match entry.body {
            Body::Batch(ops) => ops.for_each(|op| visit(Subject::Key(op.key), Some(op))),
            Body::One(op) => visit(Subject::Key(op.key), Some(op)),
            _ => {
                if let Some(subject) = Subject::of(entry) {
                    visit(subject, None);
                }
            }
        }
    }

    /// Returns the relation of the entry at offset `at` to this subject.
    #[inline(always)]
    pub(crate) fn relation_at(&self, bytes: &[u8], at: usize, batches: &Batches) -> Relation {
        match (self, Entry::key_at(bytes, at)) {
            (Subject::Key(key), Some(held)) if *key == held => Relation::SingleSet,
            (Subject::Key(_), Some(_)) => Relation::Unrelated,
            _ if self.is_in(&entry_at(bytes, at), batches) => Relation::OtherChange,
            _ => Relation::Unrelated,
        }
    }

    /// Returns whether an entry is about this subject. `batches` are the batches of the same log.
    #[inline]
    pub(crate) fn is_in(&self, entry: &Entry<'_>, batches: &Batches) -> bool {
        match (self, entry.body) {
            (Subject::Key(key), Body::One(op)) => op.key == *key,
            (Subject::Key(key), Body::Batch(_)) => batches.op(entry, key).is_some(),
            (Subject::Compaction, Body::Compact { .. }) => true,
            (Subject::Card, Body::Card(_)) => true,
            (Subject::Eviction(id), Body::Evict { participant, .. }) => participant == *id,
            _ => false,
        }
    }
}

/// The relation of an entry to a subject.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Relation {
    /// The entry does not affect the subject.
    Unrelated,
    /// The entry is a plain `Set` of the key. This common case has a fast path.
    SingleSet,
    /// The entry affects the subject, and has to be decoded in full: for example a delete, a batch
    /// or a card.
    OtherChange,
}

/// Returns whether a compaction must keep the newest entry about `subject`. Tombstones can be
/// removed. So can evictions, because the status of the evicted participant's copy preserves them.
pub(crate) fn survives_compaction(subject: Subject<'_>, op: Option<Op<'_>>) -> bool {
    match op {
        Some(op) => op.value.is_some(),
        None => !matches!(subject, Subject::Eviction(_)),
    }
}
