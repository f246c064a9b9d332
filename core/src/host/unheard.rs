//! An *unheard* member is one whose map a host has, but which it does not know to be alive. The map
//! may come from a file, for example. A peer that gets the map must not take the member for alive.

use alloc::vec::Vec;

use crate::round::compare::Missing;
use crate::state::view::View;
use crate::wire::delta::ParticipantDelta;
use crate::wire::extensions::Extensions;
use crate::wire::message::Message;
use crate::wire::short::ShortId;
use crate::wire::unheard::MAX_UNHEARD;

/// A datagram may list one unheard member for each this many bytes of its maximum size.
const BUDGET_PER_MEMBER: usize = 100;

/// The section `unheard` of the message that is being applied.
#[derive(Debug, Default)]
pub(crate) struct Unheard(Vec<ShortId>);

impl Unheard {
    /// Lists the unheard members among the owners of the maps that the peer lacks. They fill
    /// at most a quarter of the `budget`.
    pub(crate) fn among(view: &View, missing: &[Missing<'_>], budget: usize) -> Vec<ShortId> {
        let max = MAX_UNHEARD.min(budget / (4 * size_of::<ShortId>()));
        let unheard = missing.iter().filter(|missing| view.is_unheard(&missing.copy));
        unheard.map(|missing| missing.short).take(max).collect()
    }

    /// Lists the unheard members that are new to the peer, for an answer in a datagram. Members
    /// that do not fit into the list are removed from `missing`, so their maps are sent later.
    pub(crate) fn in_datagram(
        view: &View,
        missing: &mut Vec<Missing<'_>>,
        budget: usize,
    ) -> Vec<ShortId> {
        let mut unheard = Vec::new();
        let max = budget / BUDGET_PER_MEMBER;
        missing.retain(|missing| {
            let is_unheard = missing.numbers() > 1 && view.is_unheard(&missing.copy);
            if is_unheard {
                unheard.push(missing.short);
            }
            !is_unheard || unheard.len() <= max
        });
        unheard.truncate(max);
        unheard
    }

    pub(crate) fn read(&mut self, view: &View, message: &Message<'_>) {
        if view.env.is_node()
            && let Some(shorts) = Extensions::unheard(message)
        {
            self.0 = shorts;
        }
    }

    /// Whether the sender lists the owner of `updates` as unheard, and its generation is new here.
    pub(crate) fn is_new(&self, view: &View, updates: &ParticipantDelta<'_>) -> bool {
        !self.0.is_empty()
            && self.0.binary_search(&updates.short(view.env.cluster)).is_ok()
            && view.copy(updates.id).is_none_or(|copy| copy.generation < updates.generation)
    }

    pub(crate) fn clear(&mut self) {
        self.0.clear();
    }
}
