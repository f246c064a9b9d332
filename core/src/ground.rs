//! What the two kinds of maps (the participants' own maps and the shared map) have in common: one
//! clock, one memory limit, and one order of changes. Nothing here depends on either kind.

pub(crate) mod clock;
pub(crate) mod env;
pub(crate) mod events;
pub(crate) mod fragments;
pub(crate) mod journal;
pub(crate) mod membership;
pub(crate) mod memory;
pub(crate) mod outcome;
pub(crate) mod sink;
pub(crate) mod usage;

use alloc::collections::BTreeSet;
use alloc::sync::Arc;

use crate::ground::env::Env;
use crate::ground::fragments::PartialUpdate;
use crate::ground::journal::Journal;
use crate::ground::usage::Usage;
use crate::sketch::{FullSketch, Numbers};
use crate::wire::short::ShortId;

/// All that a map borrows while it changes.
pub(crate) struct Ground<'a> {
    pub(crate) env: &'a Env,
    pub(crate) journal: &'a mut Journal,
    pub(crate) usage: &'a mut Usage,
    pub(crate) summary: &'a mut Summary,
    /// The other kind of map. A participant and a shared key must not have the same short id.
    pub(crate) other_kind: &'a dyn ShortIds,
}

/// Tells which short ids (hashes of participant ids or of shared keys) a map has in use.
pub(crate) trait ShortIds {
    fn contains(&self, short: ShortId) -> bool;
}

/// A summary of all participants and shared keys, so that a gossip round need not visit each one.
#[derive(Clone, Default)]
pub(crate) struct Summary {
    /// The versions of everything except the host's own map, summed into a few cells for comparison
    /// with a peer. `None` until it is first needed.
    pub(crate) full_sketch: Option<Arc<FullSketch>>,
    /// The maps and keys with a partly received update, or in repair after a missed compaction.
    pub(crate) unfinished: Arc<BTreeSet<ShortId>>,
}

impl Ground<'_> {
    /// Records that the generation or the version of a participant has changed.
    #[inline]
    pub(crate) fn update_sketch(&mut self, short: ShortId, before: Numbers, after: Numbers) {
        if before != after
            && let Some(sketch) = &mut self.summary.full_sketch
        {
            Arc::make_mut(sketch).change(short, before, after);
        }
    }

    /// Records the partly received update of a participant or shared key, or that it has none.
    #[inline]
    pub(crate) fn add_partial(
        &mut self,
        short: ShortId,
        partial: Option<&PartialUpdate>,
        is_unfinished: bool,
    ) {
        self.usage.add_partial(short, partial.map(PartialUpdate::memory));
        let unfinished = &mut self.summary.unfinished;
        match (unfinished.contains(&short), is_unfinished) {
            (false, true) => Arc::make_mut(unfinished).insert(short),
            (true, false) => Arc::make_mut(unfinished).remove(&short),
            _ => return,
        };
    }
}
