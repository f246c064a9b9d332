//! Decides to which peers a change is pushed. That depends only on where it has come from. A
//! *parent* forwards changes for its *children*. The *ring* is the shared memory of one machine.
//!
//! | A change from | goes to |
//! |---|---|
//! | the parent, or a direct peer | the children |
//! | a push of a child | all targets that are no direct peers of that child |
//! | this node, or anywhere else | all targets: the parent, the direct peers and the children |
//!
//! The readers of this node's ring get no pushes on their connections. A change from the ring
//! counts as one of this node.
//!
//! A host passes on only what is new to it, so a cycle costs one copy and no more.
//!
//! The members of a group push directly to each other. Their gateway would add a hop, and would
//! have to send every copy itself.

use std::collections::{BTreeMap, BTreeSet};

use plasmid_core::internal::{Fanout, Source};
use plasmid_core::wire::ShortId;

/// The ring in shared memory, as a source.
pub(crate) const RING: ShortId = Fanout::PEER;

#[derive(Debug, Default)]
pub(crate) struct Routes {
    pub(super) own: ShortId,
    pub(super) parent: Option<ShortId>,
    /// The *direct peers*: nearby members with the same parent, which push straight to each other.
    pub(super) direct: BTreeSet<ShortId>,
    /// The children, each with its direct peers in ascending order. A bridge is a child too. That
    /// is a peer that links this node to a separate tree of parents.
    pub(super) children: BTreeMap<ShortId, Vec<ShortId>>,
    /// The peers whose parent this node is. Unlike the children, they include no bridge.
    pub(super) below: BTreeSet<ShortId>,
    /// The peers that no node runs. They know nothing of parents, and get local writes.
    pub(super) plain: BTreeSet<ShortId>,
    /// The peers that read this node's ring, if it has one.
    pub(super) on_ring: Option<BTreeSet<ShortId>>,
    /// All targets and `plain` peers that do not read the ring, with the nearest first.
    pub(crate) peers: Vec<ShortId>,
}

impl Routes {
    pub(crate) fn carries(&self, source: Source, to: ShortId) -> bool {
        !self.reads_ring(to) && self.leads(source, to)
    }

    /// Whether a step from one peer to another follows the tree of parents. Such steps form no
    /// cycle, and take no change back to where it has come from.
    pub(crate) fn follows_tree(&self, from: ShortId, to: ShortId) -> bool {
        self.is_below(from) || self.is_below(to)
    }

    pub(crate) fn is_below(&self, peer: ShortId) -> bool {
        self.below.contains(&peer)
    }

    /// Whether the peer `to` gets the pushes of `from` only through this node.
    pub(crate) fn lies_between(&self, from: ShortId, to: ShortId) -> bool {
        let is_direct = self.children.get(&to).is_some_and(|direct| direct.contains(&from));
        from != to && !is_direct && (self.is_below(to) || self.is_below(from) && self.is_above(to))
    }

    /// Whether the peer `to` is behind while this node waits for changes from `source`.
    pub(crate) fn passes_lag(&self, source: Source, to: ShortId) -> bool {
        self.follows_tree(source.host, to) && self.leads(source, to)
    }

    /// Whether changes from `source` go to a peer, on its connection or through the ring.
    fn leads(&self, source: Source, to: ShortId) -> bool {
        let from = source.host;
        let lists = |child, peer| {
            self.children.get(&child).is_none_or(|direct| direct.binary_search(&peer).is_ok())
        };
        if from == to {
            false
        } else if self.children.contains_key(&from) {
            // Two children push directly only if both say so. One may have found the link broken.
            self.is_target(to) && !(source.is_push && lists(from, to) && lists(to, from))
        } else if self.is_above(from) {
            self.children.contains_key(&to)
        } else {
            self.is_target(to) || self.is_own(source) && self.plain.contains(&to)
        }
    }

    pub(crate) fn reads_ring(&self, peer: ShortId) -> bool {
        self.on_ring.as_ref().is_some_and(|all| all.contains(&peer))
    }

    /// The peers whose changes stay out of the ring. Those of its readers are in there already.
    /// But a node with children skips none: a reader can bring it changes that were never in the
    /// ring.
    pub(crate) fn skipped_by_ring(&self) -> BTreeSet<ShortId> {
        match &self.on_ring {
            Some(readers) if self.children.is_empty() => readers.clone(),
            _ => BTreeSet::new(),
        }
    }

    /// The number of ways on which changes leave this node. The ring is one.
    pub(super) fn count(&self) -> usize {
        self.peers.len() + usize::from(self.on_ring.is_some())
    }

    /// The targets that get their pushes through the ring, with the parent first.
    pub(crate) fn readers(&self) -> impl Iterator<Item = ShortId> {
        self.parent.iter().chain(self.children.keys()).copied().filter(|it| self.reads_ring(*it))
    }

    pub(crate) const fn is_own(&self, source: Source) -> bool {
        source.host == self.own
    }

    /// The parent and the direct peers.
    pub(crate) fn above(&self) -> impl Iterator<Item = ShortId> {
        self.direct.iter().copied().chain(self.parent)
    }

    fn is_above(&self, peer: ShortId) -> bool {
        self.parent == Some(peer) || self.direct.contains(&peer)
    }

    pub(crate) fn is_target(&self, peer: ShortId) -> bool {
        self.is_above(peer) || self.children.contains_key(&peer)
    }

    /// Whether the changes from this peer go to any other.
    pub(crate) fn passes_on(&self, peer: ShortId) -> bool {
        if peer == RING {
            return !self.peers.is_empty();
        }
        let feeds_ring = self.on_ring.is_some() && !self.reads_ring(peer);
        feeds_ring || !self.children.is_empty() || !self.is_above(peer)
    }

    /// Tells the host the sources whose changes go no further.
    pub(crate) fn set_last_stops(&self, host: &mut plasmid_core::Host) {
        let stops = self.above().chain([RING]).filter(|peer| !self.passes_on(*peer));
        if self.count() > 0 {
            host.forward_all_but(stops.collect())
        } else {
            host.forward_nothing()
        }
    }

    /// Whether any child needs this node to reach another peer.
    pub(crate) fn is_forwarding(&self) -> bool {
        self.children.values().any(|direct| direct.len() + 1 < self.count())
    }
}
