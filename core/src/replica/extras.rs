//! The parts that only a few copies have. They are kept behind one pointer, because there can be
//! very many copies.

use alloc::boxed::Box;
use alloc::sync::Arc;
use core::ops::Deref;

use crate::replica::evidence::Evidence;
use crate::replica::fragments::PartialUpdate;
use crate::replica::member_state::MemberState;
use crate::replica::suspects::Suspects;
use crate::wire::keep::CatchUp;

/// A pointer to the rare parts, or nothing. Read them as [`Parts`].
#[derive(Clone, Debug, Default)]
pub(crate) struct LazyExtras(Option<Box<Extras>>);

/// The rare parts of a copy.
#[derive(Clone, Debug, Default)]
pub(crate) struct Extras {
    /// The copy missed a compaction, and has not caught up yet.
    pub(crate) missed: Option<Box<MissedCompaction>>,
    /// The owner compacted up to this version, and the copy has not followed yet. 0: it has.
    pub(crate) compact_to: u64,
    /// The greatest version of the deletes that the log has forgotten. A reader of changes that
    /// stopped before it gets all keys again.
    pub(crate) forgotten_deletes: u64,
    /// The first pieces of the next update.
    pub(crate) partial: Option<Arc<PartialUpdate>>,
    /// The evidence that the participant is alive. Only hosts with a clock have it.
    pub(crate) evidence: Option<Evidence>,
    /// See [`Replica::first_generation`](super::copy::Replica::first_generation).
    pub(crate) first_generation: Option<u64>,
    /// Whether the participant is alive, as the program has said.
    pub(crate) member_state: MemberState,
}

/// The work that is left for a copy that missed a compaction.
#[derive(Clone, Debug, Default)]
pub(crate) struct MissedCompaction {
    /// The progress of the copy. `None`: all of its old entries were checked.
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
};

impl LazyExtras {
    /// Change the parts. If no part is left, they take no memory.
    pub(crate) fn change<R>(&mut self, change: impl FnOnce(&mut Extras) -> R) -> R {
        let extras = self.0.get_or_insert_default();
        let result = change(extras);
        if extras.is_empty() {
            self.0 = None;
        }
        result
    }

    /// Remove some parts, if there are any.
    pub(crate) fn clear(&mut self, clear: impl FnOnce(&mut Extras)) {
        if self.0.is_some() {
            self.change(clear);
        }
    }
}

impl Extras {
    fn is_empty(&self) -> bool {
        let Extras {
            missed,
            compact_to,
            forgotten_deletes,
            partial,
            evidence,
            first_generation,
            member_state,
        } = self;
        let has_numbers = *compact_to > 0 || *forgotten_deletes > 0 || first_generation.is_some();
        let is_marked = *member_state != MemberState::Alive;
        let has_more = missed.is_some() || partial.is_some() || evidence.is_some();
        !has_numbers && !is_marked && !has_more
    }
}

impl Deref for LazyExtras {
    type Target = Extras;

    fn deref(&self) -> &Extras {
        self.0.as_deref().unwrap_or(&EMPTY)
    }
}
