//! Changes of the host's own participant. Live writes and recovery from a file apply them with the
//! same code.

use alloc::sync::Arc;

use crate::ground::membership::Status;
use crate::maps::copy::{CopySettings, Replica};
use crate::maps::expiry::Expiry;
use crate::wire::entry::{Body, Entry};

/// One change of the host's own participant.
#[derive(Clone, Copy, Debug)]
pub(crate) enum OwnChange<'a> {
    /// An entry was added to the map.
    Entry(Entry<'a>),
    /// The value with this version got a deadline.
    Deadline { version: u64, deadline: u64 },
    /// The participant's generation or status changed. If it left, `leave_entry` is its `Leave`
    /// entry.
    Membership { generation: u64, status: Status, leave_entry: Option<Entry<'a>> },
    /// The clock was set for the first time.
    Start { now_ms: u64, wall_ms: u64 },
    /// The participant switched to another id and a newer generation.
    Rename { id: &'a [u8], generation: u64 },
}

impl OwnChange<'_> {
    /// Returns whether this change is valid for the state `own`. A corrupt file may contain invalid
    /// changes.
    pub(crate) fn can_follow(&self, own: &Replica) -> bool {
        match self {
            OwnChange::Deadline { version, .. } => (1..=own.max_version).contains(version),
            OwnChange::Entry(entry) => {
                let is_next = entry.version > own.max_version;
                is_next && own.status == Status::Present && entry.body != Body::Leave
            }
            OwnChange::Membership { generation, status, leave_entry } => {
                // A generation falls only at a present host whose clock was corrected.
                let may_fall = *status == Status::Present && own.status == Status::Present;
                let leaves = *status == Status::Left && own.status == Status::Present;
                let is_valid_leave = leave_entry.is_none_or(|leave_entry| {
                    leave_entry.body == Body::Leave && leave_entry.version > own.max_version
                });
                (*generation >= own.generation || may_fall)
                    && leaves == leave_entry.is_some()
                    && is_valid_leave
            }
            OwnChange::Start { .. } => true,
            OwnChange::Rename { generation, .. } => *generation > own.generation,
        }
    }

    /// Applies the change to `own`, and to the deadlines of its values.
    pub(crate) fn apply(
        &self,
        own: &mut Replica,
        expiry: &mut Arc<Expiry>,
        settings: CopySettings<'_>,
    ) {
        match self {
            OwnChange::Entry(entry) => append(own, expiry, entry, settings),
            OwnChange::Deadline { version, deadline } => {
                Arc::make_mut(expiry).insert(*version, *deadline);
            }
            OwnChange::Membership { generation, status, leave_entry } => {
                let first = own.first_generation().min(*generation);
                own.generation = *generation;
                if own.status != *status {
                    *expiry = Arc::default();
                    own.depart(*status, settings.hasher);
                } else {
                    own.extras.change(|extras| extras.first_generation = Some(first));
                }
                if let Some(leave_entry) = leave_entry {
                    own.max_version = leave_entry.version;
                    own.log.append(leave_entry, true, settings.hasher);
                }
            }
            OwnChange::Rename { id, generation } => {
                own.id = (*id).into();
                own.generation = *generation;
            }
            OwnChange::Start { now_ms, .. } => Arc::make_mut(expiry).start(*now_ms),
        }
    }
}

/// Appends an entry to the participant's map, and cancels the deadlines of the replaced values.
#[inline(always)]
pub(crate) fn append(
    own: &mut Replica,
    expiry: &mut Arc<Expiry>,
    entry: &Entry<'_>,
    settings: CopySettings<'_>,
) {
    if !expiry.is_empty() {
        for older in entry.ops().filter_map(|op| own.log.get(op.key, settings.hasher)) {
            if expiry.has(older.version) {
                Arc::make_mut(expiry).cancel(older.version);
            }
        }
    }
    own.log.append(entry, settings.config.state.history, settings.hasher);
    own.max_version = entry.version;
    own.horizon = entry.version;
    if let Body::Compact { up_to } = entry.body {
        own.compact(up_to, settings.hasher);
    }
}
