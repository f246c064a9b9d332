//! The items of the change feed, and the filter that selects them.

/// One change of a host's state, as reported by [`Host::changes`](crate::Host::changes).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change<'a> {
    /// A key has a new value.
    Set {
        /// The participant that the key belongs to.
        origin: Origin<'a>,
        /// The key.
        key: &'a [u8],
        /// Its new value.
        value: &'a [u8],
    },
    /// A key was deleted.
    Delete {
        /// The participant that the key belonged to.
        origin: Origin<'a>,
        /// The key.
        key: &'a [u8],
    },
    /// A participant is new to the reader, or has returned after it left or was evicted. Its keys
    /// follow as `Set` changes.
    Join(Origin<'a>),
    /// A participant has left, and its keys are gone.
    Leave(Origin<'a>),
    /// A participant was evicted, and its keys are gone.
    Evict(Origin<'a>),
    /// The reader must discard all keys of this participant. The current keys follow as `Set`
    /// changes. This happens when the participant restarts without its earlier state, or when the
    /// reader has fallen too far behind.
    Replace(Origin<'a>),
    /// The participant may not be running. A node says so only of a member that is known from a
    /// state file, and that nobody has heard since. A gossiper or a program can also
    /// [mark](crate::Host::mark) other members.
    ///
    /// Only the latest member state is reported. After [`Join`](Change::Join) and
    /// [`Replace`](Change::Replace), a participant is alive unless the next change reports another
    /// state.
    Suspect(Origin<'a>),
    /// The participant does not answer. Its process has probably ended.
    Fail(Origin<'a>),
    /// The participant was stopped on purpose. It can come back.
    Stop(Origin<'a>),
    /// The participant is alive again, or a suspicion has turned out to be false.
    Recover(Origin<'a>),
    /// Another process writes, or wrote, under the host's own id.
    Conflict(Origin<'a>),
    /// The reader must discard all participants and their keys. The host's whole state follows.
    /// This happens when the host cannot continue from a cursor: the cursor belongs to another host
    /// or to an earlier process, or is so old that the host no longer knows which participants are
    /// gone.
    Reset,
}

/// The participant that a change belongs to. For [`Change::Reset`], all fields are empty or 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Origin<'a> {
    /// The id of the participant.
    pub participant: &'a [u8],
    /// The generation of the participant.
    pub generation: u64,
    /// The version of the set or delete. For other changes, the current version of the
    /// participant's copy.
    pub version: u64,
    /// Whether the change concerns a shared key. Then `participant` is the one that wrote it, and
    /// its generation is not known (0).
    pub is_shared: bool,
}

impl<'a> Change<'a> {
    /// The name of the variant: `set`, `delete`, `join`, `leave`, `evict`, `replace`, `suspect`,
    /// `fail`, `stop`, `recover`, `conflict` or `reset`.
    pub const fn name(&self) -> &'static str {
        match self {
            Change::Set { .. } => "set",
            Change::Delete { .. } => "delete",
            Change::Join(_) => "join",
            Change::Leave(_) => "leave",
            Change::Evict(_) => "evict",
            Change::Replace(_) => "replace",
            Change::Suspect(_) => "suspect",
            Change::Fail(_) => "fail",
            Change::Stop(_) => "stop",
            Change::Recover(_) => "recover",
            Change::Conflict(_) => "conflict",
            Change::Reset => "reset",
        }
    }

    /// The participant that the change belongs to.
    pub const fn origin(&self) -> Origin<'a> {
        match *self {
            Change::Set { origin, .. }
            | Change::Delete { origin, .. }
            | Change::Join(origin)
            | Change::Leave(origin)
            | Change::Evict(origin)
            | Change::Replace(origin)
            | Change::Suspect(origin)
            | Change::Fail(origin)
            | Change::Stop(origin)
            | Change::Recover(origin)
            | Change::Conflict(origin) => origin,
            Change::Reset => {
                Origin { participant: &[], generation: 0, version: 0, is_shared: false }
            }
        }
    }

    /// The key that was set or deleted.
    pub const fn key(&self) -> Option<&'a [u8]> {
        match *self {
            Change::Set { key, .. } | Change::Delete { key, .. } => Some(key),
            _ => None,
        }
    }

    /// The value that was set.
    pub const fn value(&self) -> Option<&'a [u8]> {
        match *self {
            Change::Set { value, .. } => Some(value),
            _ => None,
        }
    }
}

/// Selects the changes that a reader receives. The default selects all.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Filter<'a> {
    /// Selects only keys with this prefix. Changes without a key, such as joins, are not affected.
    pub prefix: &'a [u8],
    /// If set, selects only the changes of the participant with this id.
    pub participant: Option<&'a [u8]>,
}
