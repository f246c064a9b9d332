//! The former way to tell changes apart.

use crate::feed::change::Change;

/// The kind of a [`Change`].
#[deprecated(note = "match on the variants of `Change`")]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChangeKind {
    /// A key has a new value.
    Set,
    /// A key was deleted.
    Delete,
    /// A participant is new to the reader, or has returned.
    Join,
    /// A participant has left.
    Leave,
    /// A participant was evicted.
    Evict,
    /// The reader must discard all keys of a participant.
    Replace,
    /// Another process writes, or wrote, under the host's own id.
    Conflict,
}

impl ChangeKind {
    /// The same name as [`Change::name`] returns.
    #[deprecated(note = "use `Change::name`")]
    pub const fn name(self) -> &'static str {
        match self {
            ChangeKind::Set => "set",
            ChangeKind::Delete => "delete",
            ChangeKind::Join => "join",
            ChangeKind::Leave => "leave",
            ChangeKind::Evict => "evict",
            ChangeKind::Replace => "replace",
            ChangeKind::Conflict => "conflict",
        }
    }
}

impl Change<'_> {
    /// Stands in for the former field `kind`. Returns `None` for changes of a member state, and for
    /// [`Change::Reset`], which a reader must handle too.
    #[deprecated(note = "match on the variants of `Change`")]
    pub const fn kind(&self) -> Option<ChangeKind> {
        match self {
            Change::Set { .. } => Some(ChangeKind::Set),
            Change::Delete { .. } => Some(ChangeKind::Delete),
            Change::Join(_) => Some(ChangeKind::Join),
            Change::Leave(_) => Some(ChangeKind::Leave),
            Change::Evict(_) => Some(ChangeKind::Evict),
            Change::Replace(_) => Some(ChangeKind::Replace),
            Change::Conflict(_) => Some(ChangeKind::Conflict),
            Change::Suspect(_)
            | Change::Fail(_)
            | Change::Stop(_)
            | Change::Recover(_)
            | Change::Reset => None,
        }
    }
}
