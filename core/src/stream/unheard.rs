//! The members that nodes know only from a file. A node that learns of one from a peer must not
//! take it for alive.

use alloc::vec::Vec;

use crate::round::compare::Missing;
use crate::state::view::View;
use crate::wire::delta::ParticipantDelta;
use crate::wire::extensions::Extensions;
use crate::wire::message::Message;
use crate::wire::short::ShortId;
use crate::wire::unheard::MAX_UNHEARD;

/// The section `unheard` of the message that is being applied.
#[derive(Debug, Default)]
pub(crate) struct Unheard(Vec<ShortId>);

impl Unheard {
    /// Returns the section for a message with these updates.
    pub(crate) fn among(view: &View, missing: &[Missing<'_>]) -> Vec<ShortId> {
        let unheard = missing.iter().filter(|missing| view.is_unheard(&missing.copy));
        unheard.map(|missing| missing.short).take(MAX_UNHEARD).collect()
    }

    pub(crate) fn read(&mut self, view: &View, message: &Message<'_>) {
        if view.is_node()
            && let Some(shorts) = Extensions::unheard(message)
        {
            self.0 = shorts;
        }
    }

    /// Whether these updates bring a process of which neither this host nor their sender has heard.
    pub(crate) fn is_new(&self, view: &View, updates: &ParticipantDelta<'_>) -> bool {
        !self.0.is_empty()
            && self.0.binary_search(&updates.short(view.cluster)).is_ok()
            && view.copy(updates.id).is_none_or(|copy| copy.generation < updates.generation)
    }

    pub(crate) fn clear(&mut self) {
        self.0.clear();
    }
}
