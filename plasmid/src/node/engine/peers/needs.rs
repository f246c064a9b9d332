//! The members with which the other parts of the engine need connections.

use std::collections::BTreeSet;

type Id = Vec<u8>;

/// The number of possible relays to which a node stays connected.
const RELAYS: usize = 2;

#[derive(Debug, Default)]
pub(super) struct Needs {
    /// The [wishes](crate::node::engine::layout::Wishes) of the layout, and the peers that it uses.
    pub(super) relays: Vec<Id>,
    pub(super) group: Vec<Id>,
    pub(super) unproven: Vec<Id>,
    pub(super) routed: BTreeSet<Id>,
    /// The members that this node would watch, and those that it watches or that watch it.
    pub(super) successors: Vec<Id>,
    pub(super) watched: BTreeSet<Id>,
    /// The members from which a wait needs receipts.
    pub(super) wanted: BTreeSet<Id>,
}

impl Needs {
    /// The members to call, unless a connection exists. Relays count as far as they are `usable`.
    pub(super) fn calls(&self, is_usable: impl Fn(&Id) -> bool) -> impl Iterator<Item = &Id> {
        let (mut usable, mut relays) = (BTreeSet::new(), Vec::new());
        for id in &self.relays {
            if usable.len() < RELAYS {
                usable.extend(is_usable(id).then_some(id));
                relays.push(id);
            }
        }
        relays.into_iter().chain(&self.wanted).chain(&self.successors).chain(&self.group)
    }

    /// Whether a connection that exists is of use, although the node would not open it.
    pub(super) fn uses(&self, id: &Id) -> bool {
        self.routed.contains(id) || self.watched.contains(id)
    }
}
