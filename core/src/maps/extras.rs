//! The optional fields of a host's copy of a participant's map. They share one lazy allocation,
//! which keeps each of the very many copies small.

use alloc::boxed::Box;
use alloc::sync::Arc;
use core::ops::Deref;

use crate::ground::fragments::PartialUpdate;
use crate::ground::membership::MemberState;
use crate::maps::evidence::Evidence;
use crate::maps::expiry::CopyExpiry;
use crate::maps::suspects::Suspects;
use crate::wire::keep::CatchUp;

/// [`Extras`] that are allocated only while a field differs from its default. Dereferences to the
/// defaults otherwise.
#[derive(Clone, Debug, Default)]
pub(crate) struct LazyExtras(Option<Box<Extras>>);

/// The optional fields of a copy.
#[derive(Clone, Debug, Default)]
pub(crate) struct Extras {
    /// Set while the copy recovers from a missed compaction.
    pub(crate) missed: Option<Box<MissedCompaction>>,
    /// The version up to which a pending compaction will compact this copy, or 0 if none is
    /// pending.
    pub(crate) compact_to: u64,
    /// The highest version of a delete whose tombstone is gone. A reader that is behind this
    /// version gets the whole map again.
    pub(crate) forgotten_deletes: u64,
    /// The next update, if only some of its fragments have arrived.
    pub(crate) partial: Option<Arc<PartialUpdate>>,
    /// The evidence that the participant is alive. Only hosts with a clock have it.
    pub(crate) evidence: Option<Evidence>,
    /// See [`Replica::first_generation`](super::copy::Replica::first_generation).
    pub(crate) first_generation: Option<u64>,
    /// The liveness of the participant, as set by `Host::mark`.
    pub(crate) member_state: MemberState,
    /// Set once another participant's map has had a value with a TTL.
    pub(crate) expiry: Option<CopyExpiry>,
}

/// The work that is left for a copy that missed a compaction.
#[derive(Clone, Debug, Default)]
pub(crate) struct MissedCompaction {
    /// The progress of the catch-up, which finds the entries whose deletes the copy has missed.
    /// `None` once it has ended, and only `suspects` remain to be dropped.
    pub(crate) catch_up: Option<CatchUp>,
    /// The entries that the owner may have deleted.
    pub(crate) suspects: Suspects,
}

static EMPTY: Extras = Extras {
    missed: None,
    compact_to: 0,
    forgotten_deletes: 0,
    partial: None,
    evidence: None,
    first_generation: None,
    member_state: MemberState::Alive,
    expiry: None,
};

impl LazyExtras {
    /// Calls `change` on the fields, allocating them if needed. Frees them afterwards if all have
    /// their default values.
    pub(crate) fn change<R>(&mut self, change: impl FnOnce(&mut Extras) -> R) -> R {
        let extras = self.0.get_or_insert_default();
        let result = change(extras);
        if extras.is_empty() {
            self.0 = None;
        }
        result
    }

    /// Like [`change`](LazyExtras::change), for a closure that only resets fields. Does nothing if
    /// the fields are not allocated.
    pub(crate) fn clear(&mut self, clear: impl FnOnce(&mut Extras)) {
        if self.0.is_some() {
            self.change(clear);
        }
    }

    #[inline]
    pub(super) fn expiry_mut(&mut self) -> Option<&mut CopyExpiry> {
        self.0.as_mut()?.expiry.as_mut()
    }
}

impl Extras {
    fn is_empty(&self) -> bool {
        matches!(
            self,
            Extras {
                missed: None,
                compact_to: 0,
                forgotten_deletes: 0,
                partial: None,
                evidence: None,
                first_generation: None,
                member_state: MemberState::Alive,
                expiry: None,
            }
        )
    }
}

impl Deref for LazyExtras {
    type Target = Extras;

    fn deref(&self) -> &Extras {
        self.0.as_deref().unwrap_or(&EMPTY)
    }
}
